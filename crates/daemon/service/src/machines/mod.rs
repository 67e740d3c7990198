//! Virtual machines that go to another node while they run. The service of the source has QEMU copy the memory, and brings it over the links between
//! nodes ([`source`]) to the service of the target, which takes it to the QEMU that waits there ([`target`]).
//!
//! Nothing is decided here: the state says which machine goes where, and whether it goes on there (docs/decisions/0027-live-migration.md).

mod needs;
mod source;
mod target;
mod way;

use crate::api::ClientApi;
use cluster_state::State;
use model::ResourceId;
use resource_host::qmp::Conversation;
use resource_types::{MACHINE_MIGRATION, resource_directory};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// Between two looks at machines that are on their way.
const LOOK_AGAIN: Duration = Duration::from_millis(200);
/// For one answer of a QEMU on this machine.
const ANSWER_LIMIT: Duration = Duration::from_secs(10);

/// Shared by all tasks.
#[derive(Clone)]
pub struct Machines {
    api: ClientApi,
}

impl Machines {
    pub fn new(api: ClientApi) -> Machines {
        Machines { api }
    }

    /// Kept for as long as the service runs.
    pub fn start(api: ClientApi, runtime: &Runtime) -> Machines {
        let machines = Machines::new(api);
        runtime.spawn(machines.clone().keep());
        machines
    }

    async fn keep(self) {
        let mut latest = self.api.router.latest.clone();
        let mut leaving: BTreeMap<ResourceId, JoinHandle<()>> = BTreeMap::new();
        loop {
            leaving.retain(|_, task| !task.is_finished());
            let wanted = latest.get().state.migrations_from(self.api.me());
            for (id, migration) in &wanted {
                leaving.entry(*id).or_insert_with(|| tokio::spawn(self.clone().bring(*id, *migration)));
            }
            let goes_on = match wanted.is_empty() && leaving.is_empty() {
                true => latest.changed().await,
                // Another move of the same machine waits for the end of the one before.
                false => timeout(LOOK_AGAIN, latest.changed()).await.unwrap_or(true),
            };
            if !goes_on {
                return;
            }
        }
    }

    /// Where the sockets of its QEMU are.
    fn folder(&self, id: ResourceId) -> PathBuf {
        resource_directory(&self.api.settings.state_dir, id)
    }

    /// Waits for a state of which that is so.
    async fn until(&self, is_so: impl Fn(&State) -> bool) {
        let mut latest = self.api.router.latest.clone();
        while !is_so(&latest.get().state) && latest.changed().await {}
    }
}

/// With the QEMU whose sockets are there.
async fn converse(folder: &Path) -> Result<Conversation, String> {
    let begun = async {
        let mut machine = Conversation::begin(&folder.join(MACHINE_MIGRATION)).await?;
        machine.ask(r#"{"execute":"qmp_capabilities"}"#).await?;
        Ok(machine)
    };
    timeout(ANSWER_LIMIT, begun).await.unwrap_or_else(|_| Err("QEMU does not answer".into()))
}

/// One command that ends what is under way.
async fn order(folder: &Path, command: &str) {
    let ordered = async { converse(folder).await?.ask(command).await };
    // It may have ended.
    drop(timeout(ANSWER_LIMIT, ordered).await);
}

/// Switches on what a migration can do.
fn capabilities(names: &[&str]) -> String {
    let on: Vec<serde_json::Value> =
        names.iter().map(|name| serde_json::json!({"capability": name, "state": true})).collect();
    serde_json::json!({"execute": "migrate-set-capabilities", "arguments": {"capabilities": on}}).to_string()
}

/// `migrate` or `migrate-incoming` by way of a socket on this machine.
fn by_way_of(command: &str, socket: &Path) -> String {
    let uri = format!("unix:{}", socket.display());
    serde_json::json!({"execute": command, "arguments": {"uri": uri}}).to_string()
}
