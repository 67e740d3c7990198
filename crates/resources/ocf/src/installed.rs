//! The agents of this machine.

use crate::Unreadable;
use crate::refused::check_allowed;
use resource_types::ocf::AgentName;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// An agent, and what is known of it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Listed {
    pub agent: AgentName,
    pub meaning: String,
    /// Why no cluster can run it.
    pub refused: Option<String>,
}

/// All there are, in the order of their names. Each is asked what it is, as many at a time as the machine has processors.
pub fn installed() -> Vec<Listed> {
    let agents = names();
    let (next, found) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..workers {
            scope.spawn(|| {
                while let Some(agent) = agents.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let listed = look_at(agent);
                    found.lock().expect("no worker panics").push(listed);
                }
            });
        }
    });
    let mut found = found.into_inner().expect("no worker panics");
    found.sort_by(|a, b| a.agent.cmp(&b.agent));
    found
}

fn look_at(agent: &AgentName) -> Listed {
    let (meaning, refused) = match crate::read(agent) {
        Ok(definition) => {
            (definition.meaning.clone(), check_allowed(agent, &definition).err().map(|refused| refused.why))
        }
        Err(Unreadable::NotInstalled) => (String::new(), Some("it was removed just now".to_owned())),
        Err(Unreadable::Broken(why)) => (String::new(), Some(why)),
    };
    Listed { agent: agent.clone(), meaning, refused }
}

fn names() -> Vec<AgentName> {
    let root = AgentName::providers();
    let mut names = Vec::new();
    for provider in files_in(&root) {
        for name in files_in(&root.join(&provider)) {
            // Others are no agents: helpers and backups have such names.
            names.extend(AgentName::parse(&format!("ocf:{provider}:{name}")).ok());
        }
    }
    names.sort();
    names
}

fn files_in(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}
