//! Turns notify scripts into OnActiveCommand and OnStandbyCommand.

use super::{Member, NEEDS_NAMES, command_by_node};
use crate::configuration::{Group, text};
use crate::keepalived::config::{Notify, State};
use crate::{Report, Verdict, shell};
use std::collections::BTreeSet;

const NOTHING: &str = "true";

pub(super) fn convert(members: &[Member], group: &mut Group, report: &mut Report) {
    let users: BTreeSet<&str> = members.iter().flat_map(|member| notifies(member).map(|it| user(member, it))).collect();
    // A group has one HookUser, so scripts of several users start as root.
    let hook_user = users.first().copied().filter(|_| users.len() == 1).unwrap_or("root");
    for (property, is_active) in [("OnActiveCommand", true), ("OnStandbyCommand", false)] {
        let command_of = |member| {
            let hooks = Hooks { member, hook_user, highest_priority: members[0].priority() };
            if is_active { hooks.entering(State::Master) } else { hooks.standby() }
        };
        let command = command_by_node(members, &members.iter().map(command_of).collect::<Vec<_>>());
        let is_part = |notify: &&Notify| notify.state.is_none_or(|state| (state == State::Master) == is_active);
        for Notify { construct, state, .. } in members.iter().flat_map(notifies).filter(is_part) {
            let (verdict, reason) = judge(*state);
            report.add(construct, verdict, reason);
            if command.is_none() {
                report.refuse(construct, format!("{property} is {NEEDS_NAMES}"));
            }
        }
        if let Some(command) = command.filter(|command| command != NOTHING) {
            group.properties.push(property, text(command));
        }
    }
    if hook_user != "root" {
        group.properties.push("HookUser", text(hook_user));
    }
}

fn judge(state: Option<State>) -> (Verdict, &'static str) {
    let difference = match state {
        Some(State::Master) => return (Verdict::Exact, "OnActiveCommand"),
        Some(State::Stop) => return (Verdict::Exact, "OnStandbyCommand, when the service stops"),
        Some(State::Backup) => "OnStandbyCommand, at the start and on losing the group, not when a standby recovers",
        Some(State::Fault) => "OnStandbyCommand, on losing the group by a fault, not for faults of a standby",
        None => "OnActiveCommand and OnStandbyCommand, with a fixed priority, and not for faults of a standby",
    };
    (Verdict::Approximated, difference)
}

fn notifies<'a>(member: &'a Member) -> impl Iterator<Item = &'a Notify> {
    member.blocks().flat_map(|block| &block.reactions.notifies)
}

fn user<'a>(member: &'a Member, notify: &'a Notify) -> &'a str {
    notify.user.as_deref().or(member.node.config.script_user.as_deref()).unwrap_or("root")
}

/// Builds the commands of one node.
struct Hooks<'a> {
    member: &'a Member<'a>,
    hook_user: &'a str,
    /// Passed to scripts on all nodes, so that the priority alone does not make their commands differ.
    highest_priority: i32,
}

impl Hooks<'_> {
    fn standby(&self) -> String {
        let [fault, stop, backup] = [State::Fault, State::Stop, State::Backup].map(|state| self.entering(state));
        shell::case("QUORATE_CAUSE", &[("fault", &fault), ("stop", &stop)], &backup)
    }

    fn entering(&self, state: State) -> String {
        let mut commands = Vec::new();
        for block in self.member.blocks() {
            // keepalived runs notify_backup when a fault is over. The cluster runs nothing then, so it has to be now.
            let fallback = block.reactions.notify(Some(State::Backup)).filter(|_| state == State::Fault);
            if let Some(notify) = block.reactions.notify(Some(state)).or(fallback) {
                commands.push(self.as_user(notify, &notify.command));
            }
            if let Some(notify) = block.reactions.notify(None) {
                let (kind, priority) =
                    if block.is_sync_group { ("GROUP", 0) } else { ("INSTANCE", self.highest_priority) };
                let (name, state) = (shell::quote(block.name), state.name());
                commands.push(self.as_user(notify, &format!("{} {kind} {name} {state} {priority}", notify.command)));
            }
        }
        if commands.is_empty() { NOTHING.into() } else { commands.join("; ") }
    }

    fn as_user(&self, notify: &Notify, command: &str) -> String {
        let (user, command) = (user(self.member, notify), shell::isolate(command));
        if user == self.hook_user { command } else { format!("runuser -u {user} -- {command}") }
    }
}
