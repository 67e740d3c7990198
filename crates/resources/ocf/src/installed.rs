//! Lists the agents installed on this machine.

use crate::MetadataError;
use crate::unsupported::check_allowed;
use resource_schema::ocf::AgentName;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Summary of one installed agent.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InstalledAgent {
    pub agent: AgentName,
    pub description: String,
    /// The reason why the cluster cannot run this agent, if any.
    pub refused: Option<String>,
}

/// Returns all installed agents, sorted by name. Reads their metadata in parallel, with one worker per CPU.
pub fn installed() -> Vec<InstalledAgent> {
    let agents = agent_names();
    let (next, found) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..workers {
            scope.spawn(|| {
                while let Some(agent) = agents.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let listed = inspect(agent);
                    found.lock().expect("no worker panics").push(listed);
                }
            });
        }
    });
    let mut found = found.into_inner().expect("no worker panics");
    found.sort_by(|a, b| a.agent.cmp(&b.agent));
    found
}

fn inspect(agent: &AgentName) -> InstalledAgent {
    let (description, refused) = match crate::read_metadata(agent) {
        Ok(definition) => (definition.description.clone(), check_allowed(agent).err().map(|refused| refused.why)),
        Err(MetadataError::NotInstalled) => (String::new(), Some("it was removed just now".to_owned())),
        Err(MetadataError::Invalid(why)) => (String::new(), Some(why)),
    };
    InstalledAgent { agent: agent.clone(), description, refused }
}

fn agent_names() -> Vec<AgentName> {
    let root = AgentName::providers_directory();
    let mut agent_names = Vec::new();
    for provider in files_in(&root) {
        for name in files_in(&root.join(&provider)) {
            // Files whose names do not parse are helpers or backups, not agents.
            agent_names.extend(AgentName::parse(&format!("ocf:{provider}:{name}")).ok());
        }
    }
    agent_names.sort();
    agent_names
}

fn files_in(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}
