//! Discovers the OCF agents installed on this machine, reads their metadata, and decides which of them this version of
//! the cluster cannot run.
//!
//! Out of scope: running a resource (the resource host does that) and storing an agent's metadata in the cluster (the
//! service does that).
//!
//! Start reading at [`read_metadata`].

mod call;
mod installed;
mod metadata;
mod unsupported;

pub use call::{AgentCall, CallOutput};
pub use installed::{InstalledAgent, installed};
pub use metadata::{Action, AgentMetadata, Parameter, ParseError, ValueType};
pub use unsupported::{UnsupportedAgent, check_allowed, needs_promotion};

use resource_schema::ocf::{ActionVariables, AgentName, action_variables, agent_variables};
use std::io;
use std::time::Duration;

/// Timeout for `meta-data`. The slowest agents are interpreted and load many libraries.
const META_DATA_TIMEOUT: Duration = Duration::from_secs(20);

/// Error from reading an agent's metadata.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MetadataError {
    NotInstalled,
    /// The agent exists but gave no usable metadata. Holds the error message.
    Invalid(String),
}

/// Runs the agent's `meta-data` action and parses its output.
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
    let invalid = |why: String| MetadataError::Invalid(format!("cannot read the metadata of the agent {agent}: {why}"));
    let outcome = call.run().map_err(|error| invalid(error.to_string()))?;
    match outcome.status {
        None => Err(invalid(format!("`meta-data` did not finish within {} s", META_DATA_TIMEOUT.as_secs()))),
        // Some agents print complete metadata and still exit with a non-zero status.
        Some(status) if outcome.stdout.trim().is_empty() => {
            Err(invalid(format!("`meta-data` printed nothing; {status}")))
        }
        Some(_) => AgentMetadata::parse(&outcome.stdout).map_err(|error| invalid(error.to_string())),
    }
}
