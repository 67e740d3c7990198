//! What an agent finds in its environment.

use super::debian::{parameter_for, version_file};
use super::name::AgentName;
use crate::context::Context;
use crate::context::environment::text;
use crate::exec::user_path::{PathError, UserPath};
use model::fold;
use std::cell::OnceCell;
use std::time::Duration;

/// What an agent is told of one call.
pub struct ActionVariables {
    pub timeout: Duration,
    /// Zero for a call that is not repeated: so agents know the first look at a service.
    pub interval: Duration,
    /// Of `monitor`.
    pub depth: u32,
}

/// Of every call: which agent it is, for which resource, and how it is to speak.
pub fn agent_variables(agent: &AgentName, instance: &str) -> Vec<(String, String)> {
    let own = [
        ("OCF_ROOT", AgentName::root().display().to_string()),
        ("OCF_RA_VERSION_MAJOR", "1".into()),
        ("OCF_RA_VERSION_MINOR", "1".into()),
        ("OCF_RESOURCE_PROVIDER", agent.provider.clone()),
        ("OCF_RESOURCE_TYPE", agent.name.clone()),
        ("OCF_RESOURCE_INSTANCE", instance.to_owned()),
        ("HA_debug", "0".into()),
        // Each line has its time already.
        ("HA_DATEFMT", " ".into()),
    ];
    own.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

pub fn action_variables(action: &str, settings: &ActionVariables) -> Vec<(String, String)> {
    let own = [
        ("OCF_RESKEY_CRM_meta_name", action.to_owned()),
        ("OCF_RESKEY_CRM_meta_timeout", settings.timeout.as_millis().to_string()),
        ("OCF_RESKEY_CRM_meta_interval", settings.interval.as_millis().to_string()),
        ("OCF_CHECK_LEVEL", settings.depth.to_string()),
    ];
    own.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// The agent's parameters among the private properties of a resource. Its [`version_file`] is read into `version` once, within `limit`.
pub(super) async fn parameters(
    context: &Context,
    agent: &AgentName,
    version: &OnceCell<String>,
    timeout: Duration,
) -> Result<Vec<(String, String)>, String> {
    let properties = context.start.properties.iter().filter(|(name, _)| is_parameter(name));
    let set = properties.map(|(name, value)| (name.clone(), text(value))).filter(|(_, value)| !value.contains('\0'));
    let set: Vec<(String, String)> = set.collect();
    if let Some(file) = version_file(agent, &set).filter(|_| version.get().is_none()) {
        match UserPath::new(context, file, timeout).run("cat", &[]).await {
            Ok(read) => drop(version.set(read)),
            // The agent says what is missing.
            Err(PathError::Failed(_)) => {}
            Err(PathError::TimedOut(why)) => return Err(why),
        }
    }
    Ok(parameter_variables(set, version.get().map(String::as_str)))
}

/// With what the agent needs on this system and was not given. `version`: what its [`version_file`] says.
pub fn parameter_variables(mut set: Vec<(String, String)>, version: Option<&str>) -> Vec<(String, String)> {
    set.extend(version.and_then(parameter_for));
    set.into_iter().map(|(name, value)| (format!("OCF_RESKEY_{name}"), value)).collect()
}

/// Whether a private property may be a parameter: a name that a shell can use, and none of the cluster's own.
pub fn is_parameter(name: &str) -> bool {
    let has_valid_start = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_');
    let is_identifier = has_valid_start && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    is_identifier && !super::TYPE.optional.iter().any(|own| fold::equals(own.name, name))
}

/// Agents make names of files and patterns of this, so it has only letters, digits, `.`, `_` and `-`; `id` keeps names apart that differ in the
/// rest.
pub fn instance_name(resource: &str, id: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if resource.chars().all(plain) && !resource.starts_with(['.', '-']) {
        return resource.to_owned();
    }
    let sanitized: String = resource.chars().map(|c| if plain(c) { c } else { '_' }).collect();
    format!("{}-{id}", sanitized.trim_start_matches(['.', '-']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_properties_are_not_parameters() {
        assert!(is_parameter("pgdata") && is_parameter("START_WAITTIME") && is_parameter("_x1"));
        for name in ["MonitorDepth", "monitortimeout", "TerminateTimeout", "my name", "a=b", "1x", ""] {
            assert!(!is_parameter(name), "{name}");
        }
    }

    #[test]
    fn instance_name_is_a_safe_file_name() {
        assert_eq!(instance_name("db-1", "x"), "db-1");
        assert_eq!(instance_name("my db", "7"), "my_db-7");
        assert_eq!(instance_name("../db", "7"), "_db-7");
    }
}
