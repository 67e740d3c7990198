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
            let hooks = Hooks::new(member, &members[0], hook_user);
            if is_active { hooks.entering(State::Master) } else { hooks.standby() }
        };
        let command = command_by_node(members, &members.iter().map(command_of).collect::<Vec<_>>());
        let is_part = |notify: &&Notify| notify.state.is_none_or(|state| (state == State::Master) == is_active);
        for Notify { construct, state, .. } in members.iter().flat_map(notifies).filter(is_part) {
            let (verdict, reason) = judge(*state, members);
            report.add(construct, verdict, reason);
            if command.is_none() {
                report.refuse(construct, format!("{property} is {NEEDS_NAMES}"));
            }
        }
        if let Some(command) = command.filter(|command| command != NOTHING) {
            group.properties.push(property, text(command));
        }
    }
    if !users.is_empty() {
        group.properties.push("HookStyle", text("keepalived"));
    }
    if hook_user != "root" {
        group.properties.push("HookUser", text(hook_user));
    }
}

fn judge(state: Option<State>, members: &[Member]) -> (Verdict, &'static str) {
    match state {
        Some(State::Master) => (Verdict::Exact, "OnActiveCommand"),
        Some(_) => (Verdict::Exact, "OnStandbyCommand"),
        None if members[0].node.name.is_none() || members.iter().any(super::checks::has_weights) => {
            (Verdict::Approximated, "OnActiveCommand and OnStandbyCommand, with a fixed priority as the last argument")
        }
        None => (Verdict::Exact, "OnActiveCommand and OnStandbyCommand"),
    }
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
    priority: i32,
}

impl<'a> Hooks<'a> {
    fn new(member: &'a Member<'a>, master: &Member, hook_user: &'a str) -> Hooks<'a> {
        // Nodes without names have to share one command.
        Hooks {
            member,
            hook_user,
            priority: if member.node.name.is_some() { member.priority() } else { master.priority() },
        }
    }

    fn standby(&self) -> String {
        let [fault, stop, backup] = [State::Fault, State::Stop, State::Backup].map(|state| self.entering(state));
        shell::case("QUORATE_CAUSE", &[("fault", &fault), ("stop", &stop)], &backup)
    }

    fn entering(&self, state: State) -> String {
        let mut commands = Vec::new();
        for block in self.member.blocks() {
            if let Some(notify) = block.reactions.notify(Some(state)) {
                commands.push(self.as_user(notify, &notify.command));
            }
            if let Some(notify) = block.reactions.notify(None) {
                let (kind, priority) = if block.is_sync_group { ("GROUP", 0) } else { ("INSTANCE", self.priority) };
                let (name, state) = (shell::quote(block.name), state.name());
                commands.push(self.as_user(notify, &format!("{} {kind} {name} {state} {priority}", notify.command)));
            }
        }
        match commands.as_slice() {
            [] => NOTHING.into(),
            [only] => only.clone(),
            // keepalived does not let one script wait for another.
            _ => format!("{} & wait", commands.join(" & ")),
        }
    }

    fn as_user(&self, notify: &Notify, command: &str) -> String {
        let user = user(self.member, notify);
        if user == self.hook_user { shell::isolate(command) } else { shell::as_user(user, command) }
    }
}
