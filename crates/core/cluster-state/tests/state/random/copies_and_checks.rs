//! The random actions on a cluster with copies and node checks. The actions also name the copies themselves.

use super::*;
use cluster_state::command::{BatchStep, CheckResults, GroupDependency, RegistryCommand};

const CHECKS: [&str; 2] = ["a", "b"];

#[derive(Clone, Debug)]
enum Step {
    Act(Action),
    Checks(Index, &'static [&'static str]),
    Result(u32, &'static str, bool),
}

fn step() -> impl Strategy<Value = Step> {
    use proptest::sample::select;
    let settings = select(vec![
        ("Copies", 0),
        ("Copies", 2),
        ("Copies", u32::MAX),
        ("StopWhenChecksFail", 1),
        ("AutoFailbackType", 1),
        ("ResiliencyPeriod", 10),
    ]);
    let references = select(vec![&[][..], &["a"], &["b:5"], &["a", "b:5"], &["a:3", "b:5"]]);
    prop_oneof![
        20 => action().prop_map(Step::Act),
        2 => (any::<Index>(), settings).prop_map(|(group, (name, value))| Step::Act(Action::SetGroup(group, name, value))),
        2 => (any::<Index>(), references).prop_map(|(group, checks)| Step::Checks(group, checks)),
        5 => (node(), select(&CHECKS[..]), any::<bool>()).prop_map(|(node, check, fails)| Step::Result(node, check, fails)),
    ]
}

fn set(group: String, name: &str, value: Value) -> Command {
    let changes = vec![PropertyChange { name: name.into(), value: Some(value) }];
    Command::Group(GroupCommand::SetProperties { group, scope: PropertyScope::Common, changes })
}

impl Run {
    /// Makes templates of the first groups. Each of them is needed by the next group.
    fn with_templates(shapes: &[Vec<Dependencies>], counts: &[u32]) -> Run {
        let mut run = Run::new(shapes);
        for name in CHECKS {
            let steps = vec![
                BatchStep::CreateKey { path: api::node_check::path(name) },
                BatchStep::SetValue { name: "process".into(), value: Value::Sz(name.into()) },
            ];
            run.apply_ok(Command::Registry(RegistryCommand::Batch { root: String::new(), steps }));
        }
        for (number, count) in counts.iter().enumerate() {
            run.apply_ok(set(format!("G{number}"), "Copies", Value::Dword(*count)));
            let change = GroupDependency::Add { provider: format!("G{number}") };
            run.apply_ok(Command::Group(GroupCommand::Depend { group: format!("G{}", number + 1), change }));
        }
        for group in run.groups.clone() {
            run.apply_ok(Command::Group(GroupCommand::Online { group: group.to_string(), node: None, flags: 0 }));
            let config = run.world.state.config();
            for (_, copy) in config.copies_of(group).take(2) {
                run.groups.push(copy);
                run.resources.extend(&config.groups[&copy].resources);
            }
        }
        run.heal();
        run
    }

    fn step(&mut self, step: &Step) {
        match step {
            Step::Act(action) => self.act(action),
            Step::Checks(group, checks) => {
                self.world.apply(set(
                    self.group(group),
                    "NodeChecks",
                    Value::MultiSz(checks.iter().map(ToString::to_string).collect()),
                ));
            }
            Step::Result(node, check, fails) => {
                let Some(incarnation) = self.world.state.active_incarnation(NodeId(*node)) else { return };
                let results = vec![(check.to_string(), fails.then(|| "down".into()))];
                self.world.apply(MemberCommand::CheckResults(CheckResults {
                    probed_after: None,
                    node: NodeId(*node),
                    incarnation,
                    results,
                }));
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(), ..ProptestConfig::default() })]

    #[test]
    fn invariants_hold_and_groups_come_to_rest(
        shapes in proptest::collection::vec(group_shape(), 3..5),
        counts in proptest::collection::vec(prop_oneof![Just(u32::MAX), 1..4u32], 0..3),
        steps in proptest::collection::vec(step(), 1..120),
    ) {
        let mut run = Run::with_templates(&shapes, &counts);
        for step in &steps {
            run.step(step);
        }
        invariants::check_derived(&run.world.state);
        run.heal();
        check_converged(&run.world.state);
        invariants::check_derived(&run.world.state);
    }
}
