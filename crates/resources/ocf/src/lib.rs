//! The OCF agents that are installed on this machine: which there are, what they say of themselves, and which of them no cluster of this version can
//! run.
//!
//! Never here: running a resource, which is the resource host's, and what the cluster remembers of an agent, which is the service's.
//!
//! Start reading at [`read`].

mod call;
mod installed;
mod metadata;
mod unsupported;

pub use call::{AgentCall, CallOutput};
pub use installed::{InstalledAgent, installed};
pub use metadata::{Action, AgentMetadata, Parameter, ValueType};
pub use unsupported::{UnsupportedAgent, check_allowed};

use resource_types::ocf::{ActionVariables, AgentName, action_variables, agent_variables};
use std::io;
use std::time::Duration;

/// The slowest agents are interpreters that load libraries.
const META_DATA_TIMEOUT: Duration = Duration::from_secs(20);

/// Why there is nothing to read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MetadataError {
    NotInstalled,
    /// In words.
    Invalid(String),
}

/// What an agent says of itself. Runs its `meta-data`.
pub fn read_metadata(agent: &AgentName) -> Result<AgentMetadata, MetadataError> {
    let path = agent.path();
    if let Err(error) = std::fs::metadata(&path) {
        return Err(match error.kind() {
            io::ErrorKind::NotFound => MetadataError::NotInstalled,
            _ => MetadataError::Invalid(format!("{} cannot be read: {error}", path.display())),
        });
    }
    let action = ActionVariables { timeout: META_DATA_TIMEOUT, interval: Duration::ZERO, depth: 0 };
    let mut variables = agent_variables(agent, "meta-data");
    variables.extend(action_variables("meta-data", &action));
    let timeout = META_DATA_TIMEOUT;
    let call = AgentCall { program: &path, argument: "meta-data", variables: &variables, timeout, on_poll: &|_| () };
    let invalid = |why: String| MetadataError::Invalid(format!("the agent {agent} does not describe itself: {why}"));
    let outcome = call.run().map_err(|error| invalid(error.to_string()))?;
    match outcome.status {
        None => Err(invalid(format!("`meta-data` did not end within {} s", META_DATA_TIMEOUT.as_secs()))),
        // Some end with another status, and have said everything.
        Some(status) if outcome.stdout.trim().is_empty() => {
            Err(invalid(format!("`meta-data` wrote nothing; {status}")))
        }
        Some(_) => AgentMetadata::parse(&outcome.stdout).map_err(invalid),
    }
}
