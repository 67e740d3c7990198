//! The logs in `recorded-logs/` have to give the replies and states that they gave when they were written.

mod format;
mod migration;
pub(crate) mod recorder;

use cluster_state::{OLD_RULES, State, switch_off_old_rule};
use format::{Answer, Record};
use std::fs;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};

fn kept_logs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("recorded-logs")
}

/// Returns the logs in `LOGS` or else the kept ones, the smallest first.
fn logs() -> Vec<PathBuf> {
    let folder = std::env::var_os("LOGS").map_or_else(kept_logs, PathBuf::from);
    let mut logs = Vec::from_iter(fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()));
    logs.retain(|path| path.extension().is_some_and(|extension| extension == "gz"));
    logs.sort_by_cached_key(|path| (fs::metadata(path).unwrap().len(), path.clone()));
    assert!(!logs.is_empty());
    logs
}

/// Returns the last state, or the first entry with another answer. A digest costs as much as ten entries, so only every
/// `digest_interval`th is compared, and the last.
fn replay(log: &Path, digest_interval: usize) -> Result<State, String> {
    let (records, mut state) = (format::load(log), State::empty());
    // The few logs that fill the cache of replies have thousands of equal entries.
    let digest_interval = digest_interval.max(if records.len() > 4_000 { 100 } else { 1 });
    for (number, record) in (1..).zip(&records) {
        match record {
            Record::Snapshot(data) => {
                state = State::from_image(store_proto::snapshot::decode_snapshot(data).unwrap()).unwrap();
            }
            Record::Entry(data, recorded) => {
                let (entry, last_event) = (store_proto::decode_entry(data).unwrap(), state.last_event());
                let code = format::code(&state.apply(state.index() + 1, &entry));
                let is_compared = number % digest_interval == 0 || number == records.len();
                let answer =
                    Answer { code, digest: if is_compared { format::digest(&state) } else { recorded.digest } };
                if answer != *recorded {
                    let events = Vec::from_iter(state.events_after(last_event, 9).iter().map(|it| it.text.to_string()));
                    let (log, command) = (log.display(), entry.command);
                    return Err(format!(
                        "{log}, record {number}: {answer:?} for {recorded:?}\n {command:?}\n {events:?}"
                    ));
                }
            }
        }
    }
    Ok(state)
}

#[test]
fn recorded_logs_give_their_replies_and_digests() {
    let differences = Vec::from_iter(logs().iter().filter_map(|log| replay(log, 1).err()));
    assert!(differences.is_empty(), "{} logs differ:\n{}", differences.len(), differences.join("\n"));
}

fn is_noticed_by(log: &Path, rule: &'static str, digest_interval: usize) -> bool {
    switch_off_old_rule(rule);
    let result = catch_unwind(|| replay(log, digest_interval));
    switch_off_old_rule("");
    !matches!(result, Ok(Ok(_)))
}

#[test]
fn each_old_rule_is_needed_by_a_recorded_log() {
    let list = fs::read_to_string(kept_logs().join("needed-by.txt")).unwrap();
    let log_of = |rule| list.lines().find_map(|line| line.split_once(' ').filter(|(listed, _)| *listed == rule));
    let is_needed = |rule| {
        let log = log_of(rule).map(|(_, name)| kept_logs().join(name));
        log.is_some_and(|log| log.exists() && is_noticed_by(&log, rule, 1))
    };
    let unproved = Vec::from_iter(OLD_RULES.iter().map(|(rule, _)| *rule).filter(|rule| !is_needed(*rule)));
    assert!(unproved.is_empty(), "see recorded-logs/README.md; no log needs {unproved:?}");
}

/// Keeps the smallest log in `LOGS` that needs it, for each old rule that has none yet. A log of the rule's last level is
/// preferred, because it also shows that the rule does not end earlier.
#[test]
#[ignore = "writes files"]
fn choose_logs() {
    let (path, logs) = (kept_logs().join("needed-by.txt"), logs());
    let mut list = fs::read_to_string(&path).unwrap();
    let name = |log: &Path| log.file_name().unwrap().to_str().unwrap().to_owned();
    let of_level = |level| logs.iter().filter(move |log| name(log).starts_with(&format!("{level}-")));
    // A difference may last for one entry only, but the random logs are too long to compare every digest.
    let digest_interval = |log: &Path| if name(log).contains("-random-") { 50 } else { 1 };
    for (rule, last_level) in OLD_RULES {
        let mut candidates = (1..=*last_level).rev().flat_map(of_level);
        if !list.lines().any(|line| line.starts_with(&format!("{rule} ")))
            && let Some(log) = candidates.find(|log| is_noticed_by(log, rule, digest_interval(log)))
        {
            fs::write(kept_logs().join(name(log)), fs::read(log).unwrap()).unwrap();
            list.push_str(&format!("{rule} {}\n", name(log)));
            fs::write(&path, &list).unwrap();
        }
    }
}
