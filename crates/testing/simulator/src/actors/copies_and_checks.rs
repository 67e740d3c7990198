//! Gives groups copies and node checks, and lets the services report random results of those checks.

use crate::actors::administrator::dword;
use crate::world::World;
use cluster_state::command::{
    BatchStep, CheckResults, Command, GroupCommand, GroupDependency, MemberCommand, PropertyChange, PropertyScope,
    RegistryCommand,
};
use model::{NodeId, Value};

const CHECKS: [&str; 2] = ["service", "uplink"];

impl World {
    /// Returns the commands for a new group that is still offline.
    pub(crate) fn configure_copies_and_checks(&mut self, group: &str) -> Vec<Command> {
        let set = |changes| {
            Command::Group(GroupCommand::SetProperties { group: group.into(), scope: PropertyScope::Common, changes })
        };
        let config = self.oracle.state().config();
        let template =
            config.groups.values().find(|other| config.is_template(other.id)).map(|other| other.name.clone());
        let mut commands = match self.random.chance(if template.is_none() { 70 } else { 15 }) {
            true => vec![set(vec![dword("Copies", self.random.pick(&[1, 2, u32::MAX.into(), u32::MAX.into()]))])],
            false => {
                let named = self.random.pick(&[&["service"][..], &["uplink:10"], &["service", "uplink:10"]]);
                let value = Some(Value::MultiSz(named.iter().map(ToString::to_string).collect()));
                let stops = dword("StopWhenChecksFail", self.random.chance(30).into());
                vec![create_checks(), set(vec![PropertyChange { name: "NodeChecks".into(), value }, stops])]
            }
        };
        if let Some(provider) = template.filter(|_| self.random.chance(60)) {
            commands.push(Command::Group(GroupCommand::Depend {
                group: group.into(),
                change: GroupDependency::Add { provider },
            }));
        }
        commands
    }

    /// Sometimes returns the results of a node. A service sends them as a client would, with retries.
    pub(crate) fn random_check_results(&mut self) -> Option<MemberCommand> {
        if !self.profile.copies_and_checks || !self.oracle.state().is_formed() || !self.random.chance(25) {
            return None;
        }
        let node = self.random.pick(&self.computers.keys().copied().collect::<Vec<NodeId>>());
        let incarnation = self.computers[&node].service.as_ref()?.incarnation;
        let results = CHECKS.map(|check| (check.into(), self.random.chance(30).then(|| "it is down".into()))).into();
        Some(MemberCommand::CheckResults(CheckResults { node, incarnation, results, probed_after: None }))
    }
}

fn create_checks() -> Command {
    let steps = CHECKS.into_iter().flat_map(|name| {
        [
            BatchStep::CreateKey { path: format!("ClusterNodeChecks\\{name}") },
            BatchStep::SetValue { name: "process".into(), value: Value::Sz(name.into()) },
        ]
    });
    Command::Registry(RegistryCommand::Batch { root: String::new(), steps: steps.collect() })
}
