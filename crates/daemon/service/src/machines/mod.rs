//! Virtual machines that go to another node while they run. The service of the source has QEMU copy the memory, and brings it over the links between
//! nodes ([`source`]) to the service of the target, which takes it to the QEMU that waits there ([`target`]).
//!
//! Nothing is decided here: the state says which machine goes where, and whether it goes on there (docs/decisions/0027-live-migration.md).

mod compatibility;
mod memory_stream;
mod source;
mod target;

use crate::api::ClientApi;
use cluster_state::State;
use model::ResourceId;
use resource_host::qmp::QmpConnection;
use resource_types::{MACHINE_MIGRATION, resource_directory};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// Between two looks at machines that are on their way.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// For one answer of a QEMU on this machine.
const QMP_TIMEOUT: Duration = Duration::from_secs(10);

/// Shared by all tasks.
#[derive(Clone)]
pub struct LiveMigrations {
    api: ClientApi,
}

impl LiveMigrations {
    pub fn new(api: ClientApi) -> LiveMigrations {
        LiveMigrations { api }
    }

    /// Kept for as long as the service runs.
    pub fn start(api: ClientApi, runtime: &Runtime) -> LiveMigrations {
        let migrations = LiveMigrations::new(api);
        runtime.spawn(migrations.clone().run());
        migrations
    }

    async fn run(self) {
        let mut latest = self.api.router.latest.clone();
        let mut outgoing: BTreeMap<ResourceId, JoinHandle<()>> = BTreeMap::new();
        loop {
            outgoing.retain(|_, task| !task.is_finished());
            let desired = latest.get().state.migrations_from(self.api.me());
            for (id, migration) in &desired {
                outgoing.entry(*id).or_insert_with(|| tokio::spawn(self.clone().migrate(*id, *migration)));
            }
            let is_running = match desired.is_empty() && outgoing.is_empty() {
                true => latest.changed().await,
                // Another move of the same machine waits for the end of the one before.
                false => timeout(POLL_INTERVAL, latest.changed()).await.unwrap_or(true),
            };
            if !is_running {
                return;
            }
        }
    }

    /// Where the sockets of its QEMU are.
    fn socket_directory(&self, id: ResourceId) -> PathBuf {
        resource_directory(&self.api.settings.state_dir, id)
    }

    /// Waits for a state of which that is so.
    async fn wait_until(&self, condition: impl Fn(&State) -> bool) {
        let mut latest = self.api.router.latest.clone();
        while !condition(&latest.get().state) && latest.changed().await {}
    }
}

/// With the QEMU whose sockets are there.
async fn connect_qmp(directory: &Path) -> Result<QmpConnection, String> {
    let handshake = async {
        let mut qmp = QmpConnection::connect(&directory.join(MACHINE_MIGRATION)).await?;
        qmp.execute(r#"{"execute":"qmp_capabilities"}"#).await?;
        Ok(qmp)
    };
    timeout(QMP_TIMEOUT, handshake).await.unwrap_or_else(|_| Err("QEMU does not answer".into()))
}

/// One command that ends what is under way.
async fn send_best_effort(directory: &Path, command: &str) {
    let send = async { connect_qmp(directory).await?.execute(command).await };
    // It may have ended.
    drop(timeout(QMP_TIMEOUT, send).await);
}

/// Switches on what a migration can do.
fn enable_capabilities(names: &[&str]) -> String {
    let on: Vec<serde_json::Value> =
        names.iter().map(|name| serde_json::json!({"capability": name, "state": true})).collect();
    serde_json::json!({"execute": "migrate-set-capabilities", "arguments": {"capabilities": on}}).to_string()
}

/// `migrate` or `migrate-incoming` by way of a socket on this machine.
fn migrate_command(command: &str, socket: &Path) -> String {
    let uri = format!("unix:{}", socket.display());
    serde_json::json!({"execute": command, "arguments": {"uri": uri}}).to_string()
}
