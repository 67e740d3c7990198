//! Compares the stored facts in two sets of JSON answers. The newer set may have more members, rows and events.

use serde_json::Value as Json;
use std::collections::BTreeMap;

/// JSON answers by their question, which is a command line.
pub(super) type Answers = BTreeMap<String, Json>;

/// Values by their path in the answers.
type Facts = BTreeMap<String, Json>;

/// The members that are stored facts, for the questions that contain these words. In other answers, all of them are.
const STORED_MEMBERS: [(&str, &str); 12] = [
    ("cluster show", "name instance"),
    ("node list", "id name address storage"),
    ("group list", "id name resources preferred_owners persistent_state priority group_type depends_on group_set"),
    ("resource list", "id name type group dependencies possible_owners persistent_state maintenance"),
    ("group-set list", "id name groups depends_on startup_setting"),
    ("affinity list", "id name type enabled groups"),
    ("fault-domain list", "id name type parent children"),
    ("access list", "sid kind rights"),
    ("node-check list", "name probe target interval_ms timeout_ms rise fall invert groups"),
    ("replica list", "resource node"),
    ("properties", "name syntax value"),
    // A release may reword the text of an event.
    ("events", "sequence time level subject_kind subject_id subject_name reason account machine number"),
];

/// Keys, values and properties that describe the running program, its machine or the moment.
const NOT_STORED: [&str; 6] = [
    "ClusterFunctionalLevel",
    "NodeHighestVersion",
    "NodeLowestVersion",
    "NetworkInterfaces",
    "LastMoveTime",
    "StatusInformation",
];

/// A row is identified by the first of these members that it has, or else by its position.
const ROW_KEYS: [&str; 5] = ["sequence", "number", "id", "name", "sid"];

/// Returns a line for each stored fact of `old` that is missing or different in `new`.
pub(super) fn lost(old: &Answers, new: &Answers) -> Vec<String> {
    let new = facts(new);
    let mut lines = Vec::new();
    for (path, was) in facts(old) {
        match new.get(&path) {
            Some(is) if *is == was => {}
            Some(is) => lines.push(format!("{path}: was {was}, is {is}")),
            None => lines.push(format!("{path}: was {was}, is gone")),
        }
    }
    lines
}

fn facts(answers: &Answers) -> Facts {
    let mut found = Facts::new();
    for (question, answer) in answers {
        let members = STORED_MEMBERS.iter().find(|(words, _)| question.contains(*words)).map(|(_, members)| *members);
        collect(question, answer, members, &mut found);
    }
    found
}

fn collect(path: &str, value: &Json, members: Option<&str>, found: &mut Facts) {
    match value {
        // A default is not stored, and may change with the level.
        Json::Object(_) if value["is_default"] == true || NOT_STORED.iter().any(|name| value["name"] == *name) => {}
        Json::Object(object) => {
            for (name, member) in object {
                if members.is_none_or(|members| members.split(' ').any(|stored| stored == name.as_str())) {
                    collect(&format!("{path}/{name}"), member, None, found);
                }
            }
        }
        Json::Array(rows) if rows.iter().all(Json::is_object) => {
            for (position, row) in rows.iter().enumerate() {
                let key = ROW_KEYS.iter().find_map(|key| row.get(*key)).cloned().unwrap_or(Json::from(position));
                collect(&format!("{path}/{key}"), row, members, found);
            }
        }
        _ => {
            found.insert(path.to_owned(), value.clone());
        }
    }
}

#[test]
fn only_changed_and_missing_facts_are_lost() {
    let groups = |rows: Json| Answers::from([("group list".to_owned(), rows)]);
    let old = groups(serde_json::json!([{"id": 1, "priority": 1000, "owner": "n1"}, {"id": 2}]));
    let grown = groups(serde_json::json!([{"id": 3}, {"id": 2, "name": "B"}, {"id": 1, "priority": 1000}]));
    assert_eq!(lost(&old, &grown), Vec::<String>::new());
    let damaged = groups(serde_json::json!([{"id": 1, "priority": 2000}]));
    assert_eq!(lost(&old, &damaged), ["group list/1/priority: was 1000, is 2000", "group list/2/id: was 2, is gone"]);
}
