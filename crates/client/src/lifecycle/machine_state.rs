//! Queries whether a machine is a node and which cloud it runs in. The responses are self-reported and unauthenticated,
//! and no decision depends on them.

use super::machines::Machines;
use crate::nodes::joining::{JoinStatus, JoiningMachine};
use crate::{Client, Endpoint};
use model::{Refusal, Win32Code, fold};
use proto::join::CloudType as Wire;
use std::path::Path;

/// Settings file, written when a machine becomes a node.
const SETTINGS_PATH: &str = "/etc/quorate/node.toml";
/// Path at which the package installs the binary.
const PROGRAM_PATH: &str = "/usr/bin/quorate";

/// State of the cluster service on a machine (NODE_CLUSTER_STATE).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u32)]
pub enum MachineState {
    NotInstalled = 0,
    NotConfigured = 1,
    /// The machine is a node, but its service is stopped.
    NotRunning = 3,
    Running = 19,
}

/// The cloud that a machine runs in (CLUSTER_CLOUD_TYPE).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(i32)]
pub enum CloudType {
    Unknown = -1,
    None = 0,
    Azure = 1,
}

/// Returns the state of the named machine, or of this one for `None`. Fails with RPC_S_SERVER_UNAVAILABLE if a remote
/// machine does not respond.
pub async fn machine_state(name: Option<&str>) -> Result<MachineState, Refusal> {
    let local = match Client::connect(&Endpoint::meant()?).await {
        Ok(client) => Some(client.status().await),
        Err(_) => None,
    };
    let is_local = match (name, &local) {
        (None, _) => true,
        (Some(name), Some(Ok(status))) => fold::equals(&status.node_name, name),
        _ => false,
    };
    if !is_local {
        return remote_machine_state(name.unwrap_or_default()).await;
    }
    Ok(match local {
        Some(Ok(_)) => MachineState::Running,
        // The service is running and reports that the machine is not a node.
        Some(Err(refusal)) if refusal.code != Win32Code::RPC_S_SERVER_UNAVAILABLE => MachineState::NotConfigured,
        _ => state_from_files(Path::new(SETTINGS_PATH), Path::new(PROGRAM_PATH)),
    })
}

/// Derives the state from the installed files when no local service is running.
fn state_from_files(settings: &Path, program: &Path) -> MachineState {
    match (settings.exists(), program.exists()) {
        (true, _) => MachineState::NotRunning,
        (false, true) => MachineState::NotConfigured,
        (false, false) => MachineState::NotInstalled,
    }
}

async fn remote_machine_state(name: &str) -> Result<MachineState, Refusal> {
    let unavailable = |refusal: Refusal| Refusal { code: Win32Code::RPC_S_SERVER_UNAVAILABLE, ..refusal };
    let address = Machines::known()?.address(name).await.map_err(unavailable)?;
    let machine = JoiningMachine::connect(&address.to_string()).await.map_err(unavailable)?;
    Ok(match machine.join_status().await.map_err(unavailable)? {
        JoinStatus::Configured(_) => MachineState::Running,
        JoinStatus::Unconfigured(_) => MachineState::NotConfigured,
    })
}

/// Returns the cloud type that each machine reports. Fails with ERROR_CLUSTER_NODE_DOWN if one does not respond.
pub async fn cloud_types(names: &[String]) -> Result<Vec<CloudType>, Refusal> {
    let machines = Machines::known()?;
    let mut types = Vec::new();
    for name in names {
        let address = machines.address(name).await.map_err(|refusal| no_cloud_type(name, &refusal))?;
        types.push(cloud_type_at(&address.to_string()).await.map_err(|refusal| no_cloud_type(name, &refusal))?);
    }
    Ok(types)
}

async fn cloud_type_at(address: &str) -> Result<CloudType, Refusal> {
    let reported = match JoiningMachine::connect(address).await?.join_status().await? {
        JoinStatus::Configured(node) => node.cloud_type(),
        JoinStatus::Unconfigured(machine) => machine.cloud_type(),
    };
    Ok(match reported {
        Wire::Unknown => CloudType::Unknown,
        Wire::None => CloudType::None,
        Wire::Azure => CloudType::Azure,
    })
}

fn no_cloud_type(name: &str, why: &Refusal) -> Refusal {
    let message = format!("The machine {name} did not report where it runs: {}", why.message);
    Refusal::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("systemctl status quorate")
}

impl Client {
    /// Returns the cloud type of each node, in id order. A node that does not respond is reported as
    /// [`CloudType::Unknown`].
    pub async fn node_cloud_types(&self) -> Result<Vec<CloudType>, Refusal> {
        let mut types = Vec::new();
        for node in self.nodes().await? {
            types.push(cloud_type_at(&node.address).await.unwrap_or(CloudType::Unknown));
        }
        Ok(types)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stopped_machine_state_follows_from_files() {
        let dir = tempfile::tempdir().expect("a folder");
        let (settings, program) = (dir.path().join("node.toml"), dir.path().join("quorate"));
        assert_eq!(state_from_files(&settings, &program), MachineState::NotInstalled);
        std::fs::write(&program, "").expect("written");
        assert_eq!(state_from_files(&settings, &program), MachineState::NotConfigured);
        std::fs::write(&settings, "").expect("written");
        assert_eq!(state_from_files(&settings, &program), MachineState::NotRunning);
    }
}
