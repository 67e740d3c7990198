//! Tests that the JSON of released programs still reads back whole. Logs and snapshots keep it, and the supervisor of a
//! replica goes on sending it after its service has been upgraded.
//!
//! The samples have every variant, and every member with a value that is not its default. They are in a directory named
//! after the release that encodes them so. Never edit or regenerate one: add a directory for a release with more.
//! Messages are not stored, so only those of the last release are kept.

use replication::request::{AgentCall, AgentView, Assignment, Request};
use replication::{Change, Record};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

/// Decodes and encodes each line. Decoding alone would not notice a renamed member that is optional.
fn assert_round_trips<T: Serialize + DeserializeOwned>(samples: &str) {
    assert!(!samples.is_empty());
    for sample in samples.lines() {
        let decoded: T = serde_json::from_str(sample).unwrap_or_else(|error| panic!("{error}: {sample}"));
        let encoded = json!(decoded);
        assert!(preserves(&encoded, &serde_json::from_str(sample).unwrap()), "{sample}\nhas become\n{encoded}");
    }
}

/// Returns whether `new` equals `old`, apart from additional members, which an older program ignores.
fn preserves(new: &Json, old: &Json) -> bool {
    match (new, old) {
        (Json::Object(new), Json::Object(old)) => {
            old.iter().all(|(name, old)| new.get(name).is_some_and(|new| preserves(new, old)))
        }
        (Json::Array(new), Json::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| preserves(new, old))
        }
        _ => new == old,
    }
}

#[test]
fn records_in_snapshots() {
    assert_round_trips::<Record>(include_str!("d986f4b/records.jsonl"));
}

#[test]
fn changes_in_the_log() {
    assert_round_trips::<Change>(include_str!("d986f4b/changes.jsonl"));
}

#[test]
fn requests_and_responses_of_replicate() {
    assert_round_trips::<Request>(include_str!("732a08a/requests.jsonl"));
    assert_round_trips::<Assignment>(include_str!("732a08a/assignments.jsonl"));
    assert_round_trips::<AgentView>(include_str!("732a08a/agent_views.jsonl"));
}

#[test]
fn calls_to_the_resource_host() {
    assert_round_trips::<AgentCall>(include_str!("732a08a/agent_calls.jsonl"));
}

#[test]
#[should_panic(expected = "has become")]
fn dropped_member_is_noticed() {
    assert_round_trips::<Change>(r#"{"Force":{"former_name":2}}"#);
}
