//! Runs a program of `fence-agents`, which reads its options from its standard input (FenceAgentAPI).

use crate::program::Program;
use crate::vault::Vault;
use cluster_state::State;
use model::{NodeId, ResourceId, fold};
use resource_types::{POWER_AGENT, check_power_agent};

/// Exit status of `status` for a machine that is off.
const IS_OFF: i32 = 2;
/// Options whose values are not secret.
const PUBLIC_OPTIONS: &[&str] = &["ip", "ipaddr", "ipport", "plug", "port", "lanplus", "ssl", "ssl_insecure"];

/// The program for one node, with what it reads.
pub(super) struct Agent {
    program: String,
    options: String,
}

pub(super) enum Power {
    On,
    Off,
}

impl Agent {
    /// `None` for a node without one.
    pub(super) fn of(vault: &Vault, state: &State, node: NodeId) -> Option<Result<Agent, String>> {
        let name = &state.config().nodes.get(&node)?.name;
        let of_type = state.config().resources.values().filter(|resource| resource.type_name == POWER_AGENT);
        let is_for = |id: ResourceId| state.private_sz(id, "Node").is_some_and(|of| fold::equals(&of, name));
        let resource = of_type.map(|resource| resource.id).find(|id| is_for(*id))?;
        let text = |name: &str| state.private_sz(resource, name).unwrap_or_default();
        let opened = vault.open_text(state, resource, &text("Options"));
        let options = opened.map_err(|refusal| format!("its options cannot be read: {}", refusal.message));
        Some(check_power_agent(&text("Agent")).and(options).map(|options| Agent { program: text("Agent"), options }))
    }

    pub(super) async fn off(&self) -> Result<(), String> {
        self.run("off", &[0]).await.map(drop)
    }

    pub(super) async fn status(&self) -> Result<Power, String> {
        self.run("status", &[0, IS_OFF]).await.map(|status| if status == IS_OFF { Power::Off } else { Power::On })
    }

    /// Its exit status, if that is an expected one.
    async fn run(&self, action: &str, expected: &[i32]) -> Result<i32, String> {
        let input = format!("{}\naction={action}\n", self.options).into_bytes();
        let ended = Program { words: vec![&self.program], variables: Vec::new(), input }.run_to_end().await?;
        ended.status.code().filter(|code| expected.contains(code)).ok_or_else(|| {
            // A line that was cut may begin with the rest of a secret, which would not be recognized.
            let whole = ended.errors.split_once('\n').map_or("", |(_, whole)| whole);
            let reason = reason(if ended.is_cut { whole } else { &ended.errors }, &self.options);
            format!("{} {action} failed ({}): {reason}", self.program, ended.status)
        })
    }
}

/// The last error that an agent has logged, or its last line. Everybody who may read the cluster sees it, so values of options are hidden.
fn reason(errors: &str, options: &str) -> String {
    let values = options.lines().filter_map(|line| line.split_once('='));
    let secrets = values.filter(|(name, _)| !PUBLIC_OPTIONS.contains(&name.trim())).map(|(_, value)| value.trim());
    let mut secrets: Vec<&str> = secrets.filter(|value| !value.is_empty()).collect();
    // One may be a part of another.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    let errors = secrets.iter().fold(errors.to_owned(), |errors, secret| errors.replace(secret, "***"));
    let lines = || errors.lines().map(str::trim).filter(|line| !line.is_empty() && !line.contains("Please use '-h'"));
    let logged = lines().filter_map(|line| Some(line.split_once("ERROR: ")?.1)).next_back();
    model::name::cut(logged.or_else(|| lines().next_back()).unwrap_or("it gave no reason"), 200).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reason_is_the_last_error_without_secrets() {
        let errors = "2026-01-01 10:00:00,1 ERROR: Failed: 10.0.0.9 refuses admin:admin77\n\n\
                      2026-01-01 10:00:00,2 ERROR: Please use '-h' for usage\n";
        assert_eq!(reason(errors, "ip=10.0.0.9\nusername=admin\npassword=admin77"), "Failed: 10.0.0.9 refuses ***:***");
        assert_eq!(reason("", ""), "it gave no reason");
    }
}
