//! The OCF agents that are installed on this machine: which there are, what they say of themselves, and which of them no cluster of this version can
//! run.
//!
//! Never here: running a resource, which is the resource host's, and what the cluster remembers of an agent, which is the service's.
//!
//! Start reading at [`read`].

mod call;
mod definition;
mod installed;
mod refused;

pub use call::{Call, Outcome};
pub use definition::{Action, Definition, Parameter, ValueType};
pub use installed::{Listed, installed};
pub use refused::{Refused, check_allowed};

use resource_types::ocf::{ActionVariables, AgentName, action_variables, agent_variables};
use std::io;
use std::time::Duration;

/// The slowest agents are interpreters that load libraries.
const META_DATA_LIMIT: Duration = Duration::from_secs(20);

/// Why there is nothing to read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Unreadable {
    NotInstalled,
    /// In words.
    Broken(String),
}

/// What an agent says of itself. Runs its `meta-data`.
pub fn read(agent: &AgentName) -> Result<Definition, Unreadable> {
    let path = agent.path();
    if let Err(error) = std::fs::metadata(&path) {
        return Err(match error.kind() {
            io::ErrorKind::NotFound => Unreadable::NotInstalled,
            _ => Unreadable::Broken(format!("{} cannot be read: {error}", path.display())),
        });
    }
    let told = ActionVariables { limit: META_DATA_LIMIT, interval: Duration::ZERO, depth: 0 };
    let mut variables = agent_variables(agent, "meta-data");
    variables.extend(action_variables("meta-data", &told));
    let limit = META_DATA_LIMIT;
    let call = Call { program: &path, argument: "meta-data", variables: &variables, limit, meanwhile: &|_| () };
    let broken = |why: String| Unreadable::Broken(format!("the agent {agent} does not describe itself: {why}"));
    let outcome = call.run().map_err(|error| broken(error.to_string()))?;
    match outcome.status {
        None => Err(broken(format!("`meta-data` did not end within {} s", META_DATA_LIMIT.as_secs()))),
        // Some end with another status, and have said everything.
        Some(status) if outcome.stdout.trim().is_empty() => Err(broken(format!("`meta-data` wrote nothing; {status}"))),
        Some(_) => Definition::parse(&outcome.stdout).map_err(broken),
    }
}
