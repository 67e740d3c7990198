//! Parses `ocf:PROVIDER:NAME` and maps it to the agent's path.

use crate::NameError;
use std::fmt;
use std::path::PathBuf;

const PREFIX: &str = "ocf:";
const PART_BYTES_MAX: usize = 64;
/// The default root directory of agents, which OCF_ROOT overrides.
const ROOT: &str = "/usr/lib/ocf";

/// An agent's provider and name. Both are validated file names, so they cannot escape the agents' directory.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct AgentName {
    pub provider: String,
    pub name: String,
}

impl AgentName {
    /// Returns true if the resource type name refers to an OCF agent.
    pub fn is_agent_type(type_name: &str) -> bool {
        type_name.starts_with(PREFIX)
    }

    /// Parses a resource type name.
    pub fn parse(type_name: &str) -> Result<AgentName, NameError> {
        let invalid = |reason| Err(NameError::InvalidAgent { name: type_name.to_owned(), reason });
        let Some(rest) = type_name.strip_prefix(PREFIX) else { return invalid("it does not begin with ocf:") };
        let Some((provider, name)) = rest.split_once(':') else {
            return invalid("it must have the form ocf:PROVIDER:NAME, such as ocf:heartbeat:pgsql");
        };
        if ![provider, name].into_iter().all(is_valid_part) {
            return invalid(
                "its parts may contain only letters, digits, `.`, `_` and `-`, and must begin with a letter or a digit",
            );
        }
        Ok(AgentName { provider: provider.to_owned(), name: name.to_owned() })
    }

    /// Returns the directory that agents receive as OCF_ROOT.
    pub fn root() -> PathBuf {
        let given = std::env::var_os("OCF_ROOT").map(PathBuf::from).filter(|root| root.is_absolute());
        given.unwrap_or_else(|| ROOT.into())
    }

    /// Returns the directory that contains one directory per provider.
    pub fn providers_directory() -> PathBuf {
        AgentName::root().join("resource.d")
    }

    pub fn path(&self) -> PathBuf {
        AgentName::providers_directory().join(&self.provider).join(&self.name)
    }
}

impl fmt::Display for AgentName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}:{}", self.provider, self.name)
    }
}

fn is_valid_part(part: &str) -> bool {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    part.len() <= PART_BYTES_MAX && part.starts_with(|c: char| c.is_ascii_alphanumeric()) && part.chars().all(allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agent_name_cannot_escape_agent_directory() {
        let agent = AgentName::parse("ocf:heartbeat:Pure-FTPd").expect("it is one");
        assert!(agent.path().ends_with("resource.d/heartbeat/Pure-FTPd"));
        assert_eq!(agent.to_string(), "ocf:heartbeat:Pure-FTPd");
        let long = format!("ocf:heartbeat:{}", "x".repeat(PART_BYTES_MAX + 1));
        let bad = [
            "pgsql",
            "ocf:pgsql",
            "ocf::pgsql",
            "ocf:heartbeat:",
            "ocf:heartbeat:../../sh",
            "ocf:..:x",
            "ocf:a:b:c",
            "ocf:a:b c",
        ];
        for name in bad.into_iter().chain([long.as_str()]) {
            assert!(AgentName::parse(name).is_err(), "{name}");
        }
        assert!(AgentName::is_agent_type("ocf:x") && !AgentName::is_agent_type("Generic Script"));
    }
}
