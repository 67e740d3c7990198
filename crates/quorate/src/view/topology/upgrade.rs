//! The remaining steps of an upgrade, in the order of docs/upgrade.md.

use crate::shell;
use model::level::{COMPATIBILITY_CHECK, REACHABLE_CHECK, RESOURCE_HOST_CHECK, SUPPORTED_VERSIONS};
use model::{PRODUCT_VERSION, Refusal, Win32Code};
use proto::client::{ClusterView, Finding, NodeView};
use schemars::JsonSchema;
use serde::Serialize;

const RESTART: &str = "systemctl restart quorate";

/// Output of `cluster upgrade --plan`.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct UpgradePlanView {
    /// The latest version among the nodes and this command.
    pub(crate) version: String,
    pub(crate) functional_level: u32,
    pub(crate) target_level: u32,
    /// What would fail or behave differently at its next start.
    pub(crate) warnings: Vec<String>,
    /// Empty when the upgrade is complete.
    pub(crate) steps: Vec<UpgradeStepView>,
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct UpgradeStepView {
    pub(crate) action: Action,
    /// Where the commands run; null for any node.
    pub(crate) node: Option<String>,
    pub(crate) text: String,
    pub(crate) commands: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema, Debug)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Action {
    Start,
    Install,
    Restart,
    Resume,
    Resolve,
    RaiseLevel,
}

/// Returns the numbers of a version such as `0.4.0`, for comparisons.
fn numbers(version: &str) -> Vec<u32> {
    version.split(['.', '-', '+']).map_while(|number| number.parse().ok()).collect()
}

fn resume_command(node: &str) -> String {
    shell::quorate(&["node", "resume", node, "--failback", "immediate"])
}

impl UpgradePlanView {
    /// `obstacle` is the reason why the level cannot be raised now.
    pub(crate) fn new(
        cluster: &ClusterView,
        nodes: &[NodeView],
        findings: &[Finding],
        obstacle: Option<&Refusal>,
    ) -> Self {
        let versions = nodes.iter().map(|node| node.version.as_str()).chain([PRODUCT_VERSION]);
        let mut plan = UpgradePlanView {
            version: versions.max_by_key(|version| numbers(version)).unwrap_or_default().to_owned(),
            functional_level: cluster.functional_level,
            target_level: nodes
                .iter()
                .filter_map(NodeView::highest_level)
                .fold(SUPPORTED_VERSIONS.highest.level.into(), u32::max),
            warnings: Self::incompatibilities(findings),
            steps: Vec::new(),
        };
        nodes.iter().for_each(|node| plan.add_node(node, findings, nodes.len() == 1));
        plan.add_levels(cluster, obstacle);
        if plan.steps.iter().any(|step| step.action == Action::Install) {
            plan.warnings.push(
                "old services do not check what would fail at its next start; plan again before the restarts".into(),
            );
        }
        // A paused node is restarted and resumed first, so that it can take the groups of the others.
        let paused = Vec::from_iter(nodes.iter().filter(|node| node.state == "Paused").map(|node| node.name.clone()));
        if plan.steps.iter().any(|step| step.action != Action::Start) {
            for name in &paused {
                plan.add(
                    Action::Resume,
                    None,
                    format!("Resume {name}, unless it has to stay paused:"),
                    &[&resume_command(name)],
                );
            }
        }
        plan.steps.sort_by_key(|step| match (&step.node, step.action) {
            (Some(node), Action::Restart) if !paused.contains(node) => (Action::Resume, true),
            (_, action) => (action, false),
        });
        plan
    }

    /// Returns the plan for a cluster that is too old for a rolling upgrade, and `None` for any other.
    pub(crate) fn with_downtime(cluster: &ClusterView) -> Option<Self> {
        if cluster.allows_rolling_upgrade() {
            return None;
        }
        let mut plan = UpgradePlanView {
            version: PRODUCT_VERSION.into(),
            functional_level: cluster.functional_level,
            target_level: SUPPORTED_VERSIONS.highest.level.into(),
            warnings: vec!["there is no rolling upgrade from this level, so all groups are interrupted".into()],
            steps: Vec::new(),
        };
        for (action, text, command) in [
            (Action::Resolve, "Back up, because the upgrade cannot be undone:", "quorate cluster backup saved"),
            (Action::Resolve, "On all nodes, stop the service:", "systemctl stop quorate"),
            (Action::Install, "On all nodes, install the package.", ""),
            (Action::Start, "On all nodes, start the service, which raises the level:", "systemctl start quorate"),
        ] {
            plan.add(action, None, text.into(), &[command]);
        }
        Some(plan)
    }

    pub(crate) fn incompatibilities(findings: &[Finding]) -> Vec<String> {
        let found = findings.iter().filter(|it| it.check == COMPATIBILITY_CHECK);
        found.map(|it| if it.node.is_empty() { it.text.clone() } else { format!("{}: {}", it.node, it.text) }).collect()
    }

    pub(crate) fn drained_nodes(&self) -> Vec<String> {
        let drains = self.steps.iter().filter(|step| step.action == Action::Restart && step.commands != [RESTART]);
        drains.filter_map(|step| step.node.clone()).collect()
    }

    pub(crate) fn begin_with_end_of_maintenance(&mut self, commands: Vec<String>) {
        if !commands.is_empty() {
            let text =
                "Stop what you have started by hand, or a drain starts a second copy. Then end maintenance mode:";
            self.steps.insert(0, UpgradeStepView { action: Action::Resolve, node: None, text: text.into(), commands });
        }
    }

    fn add(&mut self, action: Action, node: Option<&str>, text: String, commands: &[&str]) {
        let commands = commands.iter().filter(|it| !it.is_empty()).map(|it| (*it).to_owned()).collect();
        self.steps.push(UpgradeStepView { action, node: node.map(str::to_owned), text, commands });
    }

    fn add_node(&mut self, node: &NodeView, findings: &[Finding], is_alone: bool) {
        let (name, is_paused) = (node.name.as_str(), node.state == "Paused");
        let has = |check: &str| findings.iter().any(|it| it.node == name && it.check == check);
        let is_old = node.highest_level().is_some_and(|level| level < self.target_level)
            || !node.version.is_empty() && numbers(&node.version) < numbers(&self.version);
        if has(REACHABLE_CHECK) || node.state != "Up" && !is_paused {
            let text = format!(
                "On {name}, which does not answer, start the service; if that fails, see `journalctl -u quorate`:"
            );
            self.add(Action::Start, Some(name), text, &["systemctl start quorate"]);
        }
        if is_old {
            let text = format!(
                "On {name}, install the package of version {}. If that does not replace the service, run:",
                self.version
            );
            self.add(Action::Install, Some(name), text, &["systemctl reload quorate"]);
        }
        if !is_old && !has(RESOURCE_HOST_CHECK) {
            return;
        }
        let text = format!("On {name}, restart the service to replace its old resource host:");
        if is_alone {
            self.warnings.push("the restart of the only node interrupts all groups".into());
            return self.add(Action::Restart, Some(name), text, &[RESTART]);
        }
        let drain = shell::quorate(&["node", "drain", name]);
        let wait = shell::quorate(&["wait", &format!("node:{name}"), "--for", "paused"]);
        let resume = if is_paused { String::new() } else { resume_command(name) };
        self.add(Action::Restart, Some(name), text, &[&drain, RESTART, &wait, &resume]);
    }

    fn add_levels(&mut self, cluster: &ClusterView, obstacle: Option<&Refusal>) {
        if cluster.upgrade_in_progress {
            self.add(
                Action::Resolve,
                None,
                "Complete the interrupted upgrade:".into(),
                &["quorate cluster upgrade --clear"],
            );
        }
        // Old nodes have their own steps.
        let obstacle = obstacle.filter(|it| {
            cluster.upgrade_target != 0 || it.code != Win32Code::ERROR_CLUSTER_UPGRADE_INCOMPATIBLE_VERSIONS
        });
        if let Some(obstacle) = obstacle.filter(|_| self.target_level > self.functional_level) {
            self.add(Action::Resolve, None, obstacle.message.clone(), &[&obstacle.next]);
        }
        for level in self.functional_level + 1..=self.target_level {
            let text = format!("Raise the functional level to {level}, which cannot be undone:");
            self.add(Action::RaiseLevel, None, text, &["quorate cluster upgrade"]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEVEL: u32 = SUPPORTED_VERSIONS.highest.level as u32;

    fn node(name: &str, state: &str, version: &str, level: u32) -> NodeView {
        NodeView {
            name: name.into(),
            state: state.into(),
            version: version.into(),
            highest_version: level.to_string(),
            ..Default::default()
        }
    }

    fn steps(level: u32, nodes: &[NodeView], findings: &[(&str, &str)]) -> Vec<String> {
        let cluster = ClusterView { functional_level: level, ..Default::default() };
        let finding = |(node, check): &(&str, &str)| Finding {
            node: (*node).into(),
            check: (*check).into(),
            ..Default::default()
        };
        let plan = UpgradePlanView::new(&cluster, nodes, &Vec::from_iter(findings.iter().map(finding)), None);
        plan.steps.iter().map(|step| format!("{:?} {}", step.action, step.node.as_deref().unwrap_or("-"))).collect()
    }

    #[test]
    fn packages_come_before_restarts_and_each_level_is_a_step() {
        let nodes = [node("n1", "Up", PRODUCT_VERSION, LEVEL), node("n2", "Up", "0.1.0", LEVEL - 2)];
        let expected = ["Install n2", "Restart n1", "Restart n2", "RaiseLevel -", "RaiseLevel -"];
        assert_eq!(steps(LEVEL - 2, &nodes, &[("n1", RESOURCE_HOST_CHECK)]), expected);
    }

    #[test]
    fn only_a_cluster_below_the_lowest_level_is_stopped() {
        let plan =
            |functional_level| UpgradePlanView::with_downtime(&ClusterView { functional_level, ..Default::default() });
        let lowest = u32::from(SUPPORTED_VERSIONS.lowest.level);
        assert!(plan(lowest).is_none());
        assert_eq!(plan(lowest - 1).unwrap().steps[1].commands, ["systemctl stop quorate"]);
    }

    #[test]
    fn silent_node_is_not_taken_for_upgraded() {
        let nodes = [node("n1", "Up", PRODUCT_VERSION, LEVEL), node("n2", "Down", "", LEVEL)];
        assert!(steps(LEVEL, &nodes[..1], &[]).is_empty());
        assert_eq!(steps(LEVEL, &nodes, &[("n1", REACHABLE_CHECK)]), ["Start n1", "Start n2"]);
    }

    #[test]
    fn failed_check_is_a_step_in_a_mixed_cluster() {
        let nodes = [node("n1", "Up", PRODUCT_VERSION, LEVEL), node("n2", "Up", "0.1.0", LEVEL - 1)];
        let is_step = |code| {
            let plan = UpgradePlanView::new(&ClusterView::default(), &nodes, &[], Some(&Refusal::new(code, "No")));
            plan.steps.iter().any(|step| step.action == Action::Resolve)
        };
        assert!(is_step(Win32Code::ERROR_TIMEOUT));
        assert!(!is_step(Win32Code::ERROR_CLUSTER_UPGRADE_INCOMPATIBLE_VERSIONS));
    }

    #[test]
    fn paused_node_is_resumed_before_another_is_drained() {
        let nodes = [node("n1", "Up", PRODUCT_VERSION, LEVEL), node("n2", "Paused", PRODUCT_VERSION, LEVEL)];
        let old_hosts = [("n1", RESOURCE_HOST_CHECK), ("n2", RESOURCE_HOST_CHECK)];
        assert_eq!(steps(LEVEL, &nodes, &old_hosts), ["Restart n2", "Resume -", "Restart n1"]);
        assert!(steps(LEVEL, &nodes, &[]).is_empty());
    }

    #[test]
    fn only_node_is_not_drained() {
        let plan = UpgradePlanView::new(&ClusterView::default(), &[node("n1", "Up", "0.1.0", LEVEL - 1)], &[], None);
        assert_eq!(plan.steps[1].commands, [RESTART]);
    }

    #[test]
    fn latest_version_of_a_node_is_the_target() {
        let nodes = [node("n1", "Up", "90.9.0", LEVEL), node("n2", "Up", "90.10.0", LEVEL)];
        assert_eq!(steps(LEVEL, &nodes, &[]), ["Install n1", "Restart n1"]);
    }
}
