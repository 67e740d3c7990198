//! Turns what instances track into node checks.

use super::weights::{self, Candidate, Effect};
use super::{Member, NEEDS_NAMES, command_by_node};
use crate::configuration::{CHECKS_MAX, Group, NodeCheck, Probe};
use crate::keepalived::config::{Config, Kind, OWNER_PRIORITY, Track, Weight};
use crate::{Configuration, Construct, Report, Verdict, shell};
use config_file::writer::Tree;
use std::collections::{BTreeMap, BTreeSet};

/// A tracked file that lowers the priority by this much causes a fault.
const FAULT_WEIGHT: i32 = -254;

/// A check as one node tracks it.
struct Tracked<'a> {
    /// The items of lists that name it.
    items: Vec<&'a Construct>,
    definition: Option<&'a Construct>,
    check: NodeCheck,
    /// Added while the check passes if positive, and while it fails if negative. With 0, a failure is a fault.
    weight: i32,
    /// The weight is in a sync group that allows none.
    is_ignored: bool,
}

type TrackedByName<'a> = BTreeMap<(Kind, &'a str), Tracked<'a>>;

pub(super) fn convert(members: &[Member], group: &mut Group, configuration: &mut Configuration, report: &mut Report) {
    let by_member: Vec<TrackedByName> = members.iter().map(|member| tracked_by(member, report)).collect();
    let keys: BTreeSet<_> = by_member.iter().flat_map(BTreeMap::keys).collect();
    let has_several_weights = by_member.iter().any(|tracked| weights_of(tracked).count() > 1);
    let bonuses: Vec<i32> = by_member.iter().map(|tracked| weights_of(tracked).filter(|it| *it > 0).sum()).collect();
    let (mut entries, mut can_fault) = (Vec::new(), false);
    for key @ (kind, name) in keys {
        let copies: Vec<Option<&Tracked>> = by_member.iter().map(|tracked| tracked.get(key)).collect();
        let Some(first) = copies.iter().flatten().next() else { continue };
        let name = if *kind == Kind::Interface { format!("link-{name}") } else { (*name).to_owned() };
        let Some(check) = merge(members, &copies, first, report) else {
            report_all(&copies, Verdict::Refused, NEEDS_NAMES, report);
            continue;
        };
        let Some(name) = configuration.add_check(&name, check) else {
            report_all(&copies, Verdict::Refused, &format!("a cluster has at most {CHECKS_MAX} node checks"), report);
            continue;
        };
        for definition in copies.iter().flatten().filter_map(|copy| copy.definition) {
            report.exact(definition, format!("node check {name}"));
        }
        let entry = if first.weight == 0 { name.clone() } else { format!("{name}:{}", first.weight.abs()) };
        let effect = match first.weight {
            0 => Effect::Moves,
            _ if first.is_ignored => Effect::Stays("keepalived ignores weights in a sync group"),
            _ => match weights::effect(&candidates(members, &copies, &bonuses)) {
                Effect::Moves if has_several_weights => {
                    Effect::MayMove("where different checks fail, their weights decide without the priorities")
                }
                effect => effect,
            },
        };
        let (verdict, reason) = describe(&effect, &entry, *kind);
        report_all(&copies, verdict, &reason, report);
        can_fault |= first.weight == 0;
        if !matches!(effect, Effect::Stays(_)) {
            entries.push(entry);
        }
    }
    for link in watch_interfaces(members, configuration, report) {
        can_fault = true;
        entries.retain(|entry| entry.split(':').next() != Some(&link));
        entries.push(link);
    }
    group.properties.push_non_empty("NodeChecks", Tree::texts(entries));
    if can_fault {
        group.properties.push("StopWhenChecksFail", Tree::Bool(true));
    }
}

/// Returns checks of the interfaces that the instances use, since the loss of any is a fault of all. An address watches
/// its own interface, so they are needed only if there is another one.
fn watch_interfaces(members: &[Member], configuration: &mut Configuration, report: &mut Report) -> Vec<String> {
    fn interfaces<'a>(member: &Member<'a>) -> BTreeSet<&'a String> {
        let primary =
            member.instances.iter().filter(|it| it.tracks_interface).filter_map(|it| Some(&it.interface.as_ref()?.0));
        let addresses = member.instances.iter().flat_map(|it| &it.addresses);
        primary.chain(addresses.filter_map(|it| it.device.as_ref())).collect()
    }
    let instances = || members.iter().flat_map(|member| &member.instances);
    let used = interfaces(&members[0]);
    if used.len() < 2 && instances().any(|it| !it.addresses.is_empty()) {
        return Vec::new();
    }
    let add =
        |name: &&String| configuration.add_check(&format!("link-{name}"), NodeCheck::new(Probe::Link((*name).clone())));
    let checks = members.iter().all(|it| interfaces(it) == used).then(|| used.iter().map(add).collect::<Option<_>>());
    checks.flatten().unwrap_or_else(|| {
        for instance in instances() {
            report.approximate(&instance.construct, "only the interfaces with addresses are watched, each for itself");
        }
        Vec::new()
    })
}

pub(super) fn has_weights(member: &Member) -> bool {
    weights_of(&tracked_by(member, &mut Report::default())).next().is_some()
}

fn weights_of(tracked: &TrackedByName) -> impl Iterator<Item = i32> {
    tracked.values().filter(|it| it.weight != 0 && !it.is_ignored).map(|it| it.weight)
}

fn candidates(members: &[Member], copies: &[Option<&Tracked>], bonuses: &[i32]) -> Vec<Candidate> {
    let candidate = |(index, member): (usize, &Member)| Candidate {
        priority: member.priority(),
        bonus: bonuses[index],
        loss: copies[index].map_or(0, |copy| copy.weight.abs()),
        preempts: member.preempts(),
    };
    members.iter().enumerate().map(candidate).collect()
}

fn describe(effect: &Effect, entry: &str, kind: Kind) -> (Verdict, String) {
    let difference = match effect {
        Effect::Moves if kind == Kind::Script => return (Verdict::Exact, format!("{entry} in NodeChecks")),
        Effect::Moves => format!("{entry} in NodeChecks: it is probed every second, whereas keepalived is notified"),
        Effect::MayMove(reservation) => format!("{entry} in NodeChecks: {reservation}"),
        Effect::Stays(reason) => {
            format!("{reason}, so the check moves nothing; if it should, add {entry} to NodeChecks")
        }
    };
    (Verdict::Approximated, difference)
}

fn report_all(copies: &[Option<&Tracked>], verdict: Verdict, reason: &str, report: &mut Report) {
    for copy in copies.iter().flatten() {
        let definition = copy.definition.filter(|_| verdict == Verdict::Refused);
        copy.items.iter().copied().chain(definition).for_each(|construct| report.add(construct, verdict, reason));
    }
}

/// Returns one check that probes on each node what that node tracks, or `None` if that needs the names of the nodes.
fn merge(members: &[Member], copies: &[Option<&Tracked>], first: &Tracked, report: &mut Report) -> Option<NodeCheck> {
    let with_probe = |probe: &Probe| NodeCheck { probe: probe.clone(), ..first.check.clone() };
    for copy in copies.iter().flatten() {
        if copy.check != with_probe(&copy.check.probe) || copy.weight != first.weight {
            let reason = format!("the weight, timing and user are taken from {}", first.items[0].location);
            report.approximate(copy.items[0], reason);
        }
    }
    if copies.iter().all(|copy| copy.is_some_and(|copy| copy.check.probe == first.check.probe)) {
        return Some(first.check.clone());
    }
    let command = |copy: &Option<&Tracked>| match copy.map(|copy| &copy.check.probe) {
        Some(Probe::Command(command)) => shell::isolate(command),
        Some(Probe::Process(name)) => format!("pgrep -x -- {}", shell::quote(name)),
        Some(Probe::Ping(host)) => format!("ping -c 1 -- {}", shell::quote(host)),
        Some(Probe::Link(name)) => format!("grep -qsx 1 /sys/class/net/{name}/carrier"),
        None => if first.check.invert { "false" } else { "true" }.to_owned(),
    };
    let command = command_by_node(members, &copies.iter().map(command).collect::<Vec<_>>())?;
    Some(with_probe(&Probe::Command(command)))
}

fn tracked_by<'a>(member: &Member<'a>, report: &mut Report) -> TrackedByName<'a> {
    let allows_weights = member.sync_groups.values().all(|group| group.allows_weights);
    let mut all = TrackedByName::new();
    for block in member.blocks() {
        for track in &block.reactions.tracks {
            let allows_weight = allows_weights || block.is_sync_group;
            let Some(mut tracked) = resolve(track, &member.node.config, allows_weight, report) else { continue };
            // keepalived drops an address owner's weighted check, but only the weight if its sync group tracks it.
            if block.is_sync_group && member.priority() == OWNER_PRIORITY {
                tracked.weight = 0;
            }
            let Some(earlier) = all.get_mut(&(track.kind, track.name.as_str())) else {
                all.insert((track.kind, &track.name), tracked);
                continue;
            };
            if earlier.weight != tracked.weight || earlier.check != tracked.check {
                report.approximate(&track.construct, "the group tracks this twice, with different weights");
            }
            earlier.items.push(&track.construct);
            // A fault of one instance is a fault of the whole sync group.
            if earlier.is_ignored || tracked.weight == 0 {
                *earlier = Tracked { items: std::mem::take(&mut earlier.items), ..tracked };
            }
        }
    }
    all
}

fn resolve<'a>(track: &'a Track, config: &'a Config, allows_weight: bool, report: &mut Report) -> Option<Tracked<'a>> {
    let Track { construct, kind, name, .. } = track;
    let (mut check, default, definition) = if *kind == Kind::Interface {
        (NodeCheck::new(Probe::Link(name.clone())), Weight::default(), None)
    } else {
        let tracker = config.trackers.get(&(*kind, name.clone()));
        let tracker =
            report.ok_or_refuse(construct, tracker.ok_or("it is not defined, so keepalived ignores it too"))?;
        let check = report.ok_or_refuse(construct, tracker.check.clone().ok_or("its definition is refused"))?;
        (check, tracker.weight, Some(&tracker.construct))
    };
    if *kind == Kind::Script {
        check.user = check.user.or_else(|| config.script_user.clone()).filter(|user| user != "root");
    }
    let mut weight = track.weight.value.or(default.value).unwrap_or(i32::from(*kind == Kind::File));
    if !allows_weight && matches!((kind, weight), (Kind::Interface, _) | (Kind::File, 1)) {
        weight = 0;
    }
    let is_ignored = !allows_weight && weight != 0 && *kind != Kind::Process;
    check.invert = track.weight.reverse.or(default.reverse).unwrap_or(false);
    if check.invert {
        weight = -weight;
    }
    // The weight of a file multiplies the number in it, and the probe passes if that is 0.
    if *kind == Kind::File && weight != 0 {
        if weight.abs() == 1 {
            report.refuse(construct, "the number in the file adjusts the priority, but a check only passes or fails");
            return None;
        }
        report.approximate(construct, "any number in the file other than 0 counts as 1");
        check.invert = weight > 0;
        weight = if weight == FAULT_WEIGHT && !is_ignored { 0 } else { weight };
    }
    Some(Tracked { items: vec![construct], definition, check, weight, is_ignored })
}

pub(super) fn report_untracked(config: &Config, report: &mut Report) {
    for tracker in config.trackers.values() {
        if !report.has_finding(&tracker.construct) {
            report.approximate(&tracker.construct, "left out, since no imported instance tracks it");
        }
    }
}
