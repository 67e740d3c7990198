//! Tests explanations of the states that policy cases reach. Each must name the true cause and suggest a helpful
//! command that the state accepts.

use super::next_command;
use super::script::run_step;
use crate::world::World;
use cluster_state::explain::{Explanation, Statement};
use cluster_state::outcome::ObjectKind;
use model::WallTime;
use std::fmt::Write;
use std::path::Path;

use ObjectKind::{Cluster, Group, Network, Node, Resource};

/// Case name, number of steps to run after its setup, kind and name of the object to explain, expected text, and
/// expected suggested command.
type Scenario = (&'static str, usize, ObjectKind, &'static str, &'static str, &'static str);

const STUCK: &[Scenario] = &[
    ("34-roles/pending-while-waiting", 1, Group, "Copies@n3", "copies have been notified", "group show Copies"),
    ("34-roles/pending-while-waiting", 5, Resource, "db@n3", "copies have been notified", "group show Copies"),
    ("34-roles/pending-while-waiting", 11, Group, "Copies@n1", "\"DB\", which needs it, has stopped", "explain DB"),
    ("8-start/waits-for-the-preferred-node", 1, Group, "Web", "It prefers n2, which is down", "group online Web"),
    (
        "8-start/levels-one-after-the-other",
        1,
        Group,
        "Low",
        "Groups of higher priority start first",
        "group online Low",
    ),
    ("8-start/group-start-delay", 1, Group, "Web", "Its GroupStartDelay ends in 90 s", "group online Web"),
    ("12-nodes/evict-owner-while-all-are-down", 0, Group, "Web", "Its owner n1 is down", "explain n1"),
    ("12-nodes/resume-starts-what-waits", 1, Group, "Web", "Its owner n1 is paused", "node resume n1"),
    ("12-stop/cluster-shutdown-starts-nothing", 2, Group, "Web", "The cluster is shut down", "node list"),
    (
        "8-start/preempts-after-a-failover",
        1,
        Group,
        "High",
        "Groups of lower priority are making room for it",
        "group list",
    ),
    ("8-start/preempts-after-a-failover", 4, Group, "Low", "It made room for group \"High\"", "explain High"),
    (
        "9-placement/parked-without-a-possible-owner",
        1,
        Group,
        "Web",
        "No node that can run it is available",
        "explain n1",
    ),
    ("11-sets/group-starts-after-a-group", 1, Group, "Web", "It starts after group \"Db\"", "group online Db"),
    ("11-sets/set-is-ready-when-all-are", 0, Group, "Web", "It starts after group set \"Base\"", "group-set show Base"),
    ("8-start/cold-start-never", 6, Group, "Web", "Its ColdStartSetting is 1", "group online Web"),
    ("8-start/priority-0", 1, Group, "Web", "Its priority is 0", "group online Web"),
    ("8-start/persistent-state-ignored", 1, Group, "Web", "with persistent states ignored", "group online Web"),
    ("22-remains/harmless-copies", 1, Group, "Web", "`terminate` may still be running on n1", "explain n1"),
    ("22-remains/silent-node", 1, Group, "Web", "may still run part of it", "node confirm-off n1"),
    ("22-remains/maintenance-on-a-silent-node", 1, Group, "Web", "started by hand", "node confirm-off n1"),
    ("22-remains/terminate-failed", 1, Group, "Web", "`terminate` failed on n1", "node confirm-off n1"),
    ("22-remains/unterminated", 2, Group, "Job", "joins once a retry succeeds", "resource log job"),
    ("9-affinity/enforced-waits-until-the-other-stops", 0, Group, "B", "anti-affine to it", "group show A"),
    ("9-affinity/different-node-hard", 1, Group, "A", "Affinity rules exclude every node", "affinity show Apart"),
    ("9-placement/room-none-left", 1, Group, "A", "No node that could run it has room", "node resume n3"),
    ("8-start/group-without-resources", 0, Group, "Empty", "It has no resources", "resource create --help"),
    ("1-dependencies/while-being-deleted", 0, Group, "Web", "It is being deleted", "group show Web"),
    ("10-locked/locked-from-moving", 5, Group, "Web", "only a request starts it", "group online Web"),
    ("13-quarantine/threshold", 5, Node, "n1", "It is quarantined", "node clear-quarantine n1"),
    ("6-failover/owner-leaves", 1, Node, "n1", "it stopped responding and its lease expired", "node list"),
    (
        "16-networks/loss-of-the-network",
        1,
        Network,
        "Cluster Network 1",
        "none of its interfaces works",
        "network interface list",
    ),
    ("9-placement/room-none-left", 1, Cluster, "", "n3 is Paused", "explain n1"),
    ("17-volumes/unavailable-on-a-node", 1, Group, "Volume1", "n2 does not have the volume", "volume list"),
    (
        "17-volumes/unavailable-on-a-node",
        6,
        Group,
        "Volume1",
        "no node has the volume",
        "volume maintenance Volume1 off",
    ),
    ("17-volumes/unavailable-on-a-node", 9, Group, "Volume1", "programs that read or write there wait", "volume list"),
];

const FAILED: &[Scenario] = &[
    ("5-restart/dont-restart", 1, Group, "Web", "its RestartAction is 0", "resource online app"),
    ("5-restart/threshold-exceeded-without-failover", 7, Group, "Web", "its RestartAction is 1", "resource online app"),
    ("5-restart/restart-in-place", 2, Resource, "disk", "Resource \"disk\" is started again", "resource online disk"),
    ("5-restart/retry-after-period", 4, Resource, "app", "does not fail over: its limit is 0", "resource online app"),
    ("5-restart/retry-after-period", 4, Resource, "app", "and no sooner because", "resource online app"),
    (
        "36-preconditions/frozen-predecessor",
        5,
        Resource,
        "app",
        "because it may still be frozen on n1",
        "resource online app",
    ),
    ("6-failover/threshold-0-never", 1, Group, "Web", "does not fail over: its limit is 0", "resource online app"),
    ("6-failover/nowhere-to-go", 1, Group, "Web", "there is no other node for group", "resource online app"),
    ("4-polling/maintenance-what-ended-is-failed", 1, Group, "Web", "maintenance mode", "resource maintenance app off"),
    (
        "16-networks/loss-of-the-network",
        2,
        Group,
        "Web",
        "as soon as the network is back",
        "explain 'Cluster Network 1'",
    ),
    ("2-order/provider-fails-during-online-for-good", 4, Resource, "app", "needs \"disk\"", "explain disk"),
    ("2-order/offline-resource-takes-dependents", 3, Resource, "app", "is set to stay offline", "resource online app"),
];

/// Situations in which something blocks a request or pins a group.
const REFUSED: &[Scenario] = &[
    (
        "10-locked/locked-from-moving",
        0,
        Group,
        "Web",
        "its property LockedFromMoving",
        "group set Web LockedFromMoving=0",
    ),
    ("10-locked/move-is-refused", 0, Group, "Web", "\"disk\" is locked by its type", "resource show disk"),
    ("10-queue/target-down", 2, Group, "Web", "Its queued move waits", "group cancel Web"),
    (
        "12-drain/remain-on-error",
        2,
        Group,
        "Web",
        "stays on n1, which is being drained",
        "resource owners app --add n2",
    ),
    ("12-drain/remain-on-error", 2, Node, "n1", "The drain of n1 has failed", "node resume n1"),
    ("7-failback/prevented-by-default", 1, Group, "Web", "its AutoFailbackType is 0", "group move Web"),
    ("7-failback/window-outside", 1, Group, "Web", "It goes back to n1, from 2:00", "plan node-loss n2"),
];

const MOVED: &[Scenario] = &[
    ("6-failover/owner-leaves", 2, Group, "Web", "n1 is Down: it stopped responding", "plan node-loss n3"),
    (
        "22-remains/machine-switched-off",
        4,
        Group,
        "Web",
        "n1 is Down: its machine was switched off",
        "plan node-loss n3",
    ),
    (
        "6-failover/threshold-exceeded",
        6,
        Group,
        "Web",
        "It has used up its 1 restart within 15 min",
        "plan node-loss n2",
    ),
    (
        "12-drain/moves-every-group",
        4,
        Group,
        "Web",
        "n1 is paused and being drained",
        "node resume n1 --failback immediate",
    ),
    ("12-resume/immediate", 2, Group, "Web", "n1 was resumed", "plan node-loss n1"),
    ("7-failback/at-once-without-a-window", 4, Group, "Web", "n1 joined and is Up", "plan node-loss n1"),
    ("10-moves/return-to-source", 4, Group, "Web", "The move of group \"Web\" has failed", "plan node-loss n1"),
    ("10-moves/cancel-at-the-target", 5, Group, "Web", "The move of group \"Web\" was cancelled", "plan node-loss n1"),
    ("9-affinity/same-node-moves-together", 2, Group, "B", "Request to move group \"A\"", "plan node-loss n2"),
    ("16-networks/cut-off-from-clients", 2, Group, "Web", "is cut off on n1", "plan node-loss n3"),
    ("12-nodes/evict-owner-while-all-are-down", 3, Group, "Web", "because n1 was evicted", "plan node-loss n2"),
];

/// Runs a case's setup and its first `steps` steps.
fn world(case: &str, steps: usize) -> World {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("cases").join(case).with_extension("case");
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{case}: {error}"));
    let mut world = World::new();
    let (setup, rest) = text.split_once("\n---\n").unwrap_or_else(|| panic!("{case} has no scene"));
    let is_step = |line: &&str| !line.is_empty() && !line.starts_with('#') && !line.starts_with("->");
    let rest: Vec<&str> = rest.lines().map(str::trim).filter(is_step).collect();
    assert!(rest.len() >= steps, "{case} has {} steps", rest.len());
    for step in setup.lines().map(str::trim).filter(is_step).chain(rest.into_iter().take(steps)) {
        run_step(&mut world, step).unwrap_or_else(|problem| panic!("{case}: {step}: {problem}"));
    }
    world
}

fn page(explained: &Explanation) -> String {
    let mut page = format!("{}\n", explained.summary);
    let sections = [
        ("in the way", &explained.obstacles),
        ("there", &explained.placed.clone().into_iter().collect()),
        ("others", &explained.nodes),
        ("ahead", &explained.upcoming),
    ];
    for (title, statements) in sections {
        for Statement { text, rule, next, in_ms, .. } in statements {
            let when = in_ms.map_or(String::new(), |ms| format!("in {ms} ms: "));
            let _ = writeln!(page, "{title}: {when}{text} [{rule}] {next}");
        }
    }
    for event in &explained.chain {
        let _ = writeln!(page, "chain: {}", event.text);
    }
    for next in &explained.next {
        let _ = writeln!(page, "next: {next}");
    }
    page
}

#[test]
fn explanations_name_the_cause_and_a_command_that_helps() {
    let (mut pages, mut errors) = (String::new(), Vec::new());
    for (case, steps, kind, name, cause, suggestion) in [STUCK, FAILED, REFUSED, MOVED].concat() {
        let state = world(case, steps).state;
        let explained = state.explain(Some(kind), name).unwrap_or_else(|refused| panic!("{case}: {refused}"));
        let page = page(&explained);
        let suggestion = format!("quorate {suggestion}");
        let is_correct = page.contains(cause) && explained.next.contains(&suggestion);
        let refused = explained.next.iter().find_map(|next| next_command::failure(&state, next));
        if !is_correct || refused.is_some() {
            errors.push(format!("{case} {steps}: {cause:?}, `{suggestion}` {}\n{page}", refused.unwrap_or_default()));
        }
        let _ = writeln!(pages, "## {case}, step {steps}: {kind:?} {name}\n{page}");
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
    insta::assert_snapshot!(pages);
}

#[test]
fn the_past_is_told_from_the_events_and_says_what_it_lacks() {
    let state = world("13-quarantine/threshold", 5).state;
    let started_at = state.events_after(0, 1)[0].wall;
    let then = state.explain_past(Some(Node), "n1", WallTime(started_at.0 + 30_000)).expect("there is such a node");
    assert_eq!(then.summary, "According to the events, n1 was Down.");
    assert_eq!(then.upcoming.first().map(|next| next.text.as_str()), Some("n1 joined and is Up."));
    assert!(!then.not_recorded.is_empty());
}
