//! Measures how long it takes to apply a file of 500 groups, and to find that applying it again changes nothing.
//! Excludes network and disk time.
//!
//!     cargo run --release -p config-file --example large_file

use cluster_state::State;
use cluster_state::command::{Command, Transaction};
use config_file::{desired_config, plan_steps};
use model::{Guid, NodeId};
use state_fixture::{apply_ok, joined};
use std::fmt::Write;
use std::time::{Duration, Instant};

const GROUPS: usize = 500;

fn file() -> String {
    let mut text = String::from("apiVersion: quorate/v1\nscope: cluster\ngroups:\n");
    for number in 0..GROUPS {
        let _ = write!(
            text,
            "  Web {number}:\n    preferredOwners: [n1, n2]\n    properties: {{Priority: 3000, FailoverThreshold: 2}}\n    \
             resources:\n      data {number}: {{type: Generic Application, properties: {{CommandLine: /bin/true}}}}\n      \
             page {number}:\n        type: Generic Application\n        dependsOn: [data {number}]\n        \
             properties: {{CommandLine: /usr/bin/python3 -m http.server {number}, RestartDelay: 700}}\n"
        );
    }
    text
}

fn apply(state: &mut State, text: &str, new_id: &mut dyn FnMut() -> Guid) -> (usize, Duration) {
    let started_at = Instant::now();
    let file = desired_config(state.hive(), text, true, new_id).unwrap_or_else(|problem| panic!("{problem}"));
    let planned = plan_steps(state.hive(), &file.hive, NodeId(1), new_id);
    let count = planned.len();
    if count > 0 {
        let planned = planned.into_iter().map(|step| step.command).collect();
        apply_ok(state, Command::Transaction(Transaction { steps: planned, seen: None }));
    }
    (count, started_at.elapsed())
}

fn main() {
    let mut last = 0_u64;
    let mut new_id = || {
        last += 1;
        let mut bytes = [0; 16];
        bytes[8..].copy_from_slice(&last.to_be_bytes());
        Guid(bytes)
    };
    let (mut state, text) = (joined(3), file());
    for what in ["new", "again"] {
        let (count, took) = apply(&mut state, &text, &mut new_id);
        println!("{GROUPS} groups, {what}: {count} steps in {} ms", took.as_millis());
    }
}
