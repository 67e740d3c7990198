//! Tests that every field of every route that edits an object can be set, changed and reset.

use super::fixture::{Https, response};
use serde_json::{Value as Json, json};
use std::collections::BTreeSet;

/// A parameter, the member that shows it, and values with what is shown for each. The last one is the default, if null.
type Field = (&'static str, &'static str, Vec<(Json, Json)>);

fn same(values: Json) -> Vec<(Json, Json)> {
    values.as_array().unwrap().iter().map(|value| (value.clone(), value.clone())).collect()
}

fn shown(values: Json, results: Json) -> Vec<(Json, Json)> {
    values.as_array().unwrap().iter().cloned().zip(results.as_array().unwrap().iter().cloned()).collect()
}

fn alert_fields() -> Vec<Field> {
    vec![
        ("on", "events", shown(json!([["all"], ["error"], null]), json!([["all"], ["error"], ["warning"]]))),
        ("for", "objects", shown(json!([["G"], ["node:n1"], null]), json!([["group:G"], ["node:n1"], []]))),
        ("at_most", "at_most", shown(json!([1, 2, null]), json!([1, 2, 10]))),
        ("enable", "enabled", shown(json!([false, true, false, null]), json!([false, true, false, true]))),
        ("disable", "enabled", shown(json!([true, false]), json!([false, true]))),
        ("mail", "mail", same(json!([["a@example.org"], ["b@example.org"]]))),
        ("command", "command", same(json!(["true", ":"]))),
        ("user", "user", same(json!(["nobody", "root", null]))),
        ("webhook", "way", shown(json!(["http://127.0.0.1:1/a"]), json!(["webhook"]))),
        ("text", "text_only", shown(json!([true, false, true, null]), json!([true, false, true, false]))),
        ("secret", "signed", shown(json!(["a", "b", null]), json!([true, true, false]))),
    ]
}

fn node_check_fields() -> Vec<Field> {
    vec![
        ("interval", "interval_ms", shown(json!(["2s", "3s", null]), json!([2000, 3000, 1000]))),
        ("probe_timeout", "timeout_ms", shown(json!(["1s", "3s", null]), json!([1000, 3000, 2000]))),
        ("rise", "rise", shown(json!(["1", "3", null]), json!([1, 3, 2]))),
        ("fall", "fall", shown(json!(["1", "3", null]), json!([1, 3, 2]))),
        ("invert", "invert", shown(json!(["yes", "no", "yes", null]), json!([true, false, true, false]))),
        ("http", "target", same(json!(["http://127.0.0.1:1/a", "http://127.0.0.1:1/b"]))),
        ("tcp", "target", same(json!(["127.0.0.1:1", "127.0.0.1:2"]))),
        ("process", "target", same(json!(["a", "b"]))),
        ("link", "target", same(json!(["lo", "lo0"]))),
        ("ping", "target", same(json!(["127.0.0.1", "127.0.0.2"]))),
        ("command", "target", same(json!(["true", ":"]))),
        ("user", "user", same(json!(["nobody", "root", null]))),
    ]
}

#[test]
fn fields_are_set_changed_and_reset() {
    let Some(https) = Https::start(1) else { return };
    https.expect(200, r#"POST /groups {"name": "G"}"#);
    https.expect(200, r#"POST /alerts {"alert": "it", "command": "true", "on": ["quorum"]}"#);
    https.expect(200, r#"POST /node-checks {"check": "it", "link": "lo"}"#);
    https.expect(200, r#"POST /tasks {"name": "it", "schedule": "0 0 29 2 *", "command": "true"}"#);
    let task = vec![
        ("schedule", "schedule", same(json!(["1 0 29 2 *", "2 0 29 2 *"]))),
        ("command", "command", same(json!([":", "false"]))),
    ];
    let mut random = fastrand::Rng::with_seed(1);
    let paths = &https.expect(200, "GET /openapi.json")["paths"];
    for (route, fields) in
        [("/alerts/{alert}", alert_fields()), ("/node-checks/{check}", node_check_fields()), ("/tasks/{task}", task)]
    {
        let schema = &paths[route]["patch"]["requestBody"]["content"]["application/json"]["schema"]["properties"];
        let offered = schema.as_object().unwrap().keys().map(String::as_str).filter(|name| *name != "properties");
        assert_eq!(BTreeSet::from_iter(offered), fields.iter().map(|field| field.0).collect(), "{route}");
        let path = format!("{}it", route.split('{').next().unwrap());
        for (parameter, member, values) in &fields {
            let patch = |value: &Json| format!("PATCH {path} {}", json!({ *parameter: value }));
            for (value, expected) in values {
                https.expect(200, &patch(value));
                assert_eq!(&https.expect(200, &format!("GET {path}"))[member], expected, "{}", patch(value));
            }
            if !values.last().unwrap().0.is_null() {
                https.expect(400, &patch(&Json::Null));
            }
        }
        edit_at_random(&https, &path, &fields, &mut random);
    }
}

/// An edit is made and leaves the other fields alone, or is refused and changes nothing.
fn edit_at_random(https: &Https, path: &str, fields: &[Field], random: &mut fastrand::Rng) {
    // These depend on the kind of the alert or the probe.
    let dependent = ["way", "mail", "command", "user", "text_only", "signed"];
    let read = || https.expect(200, &format!("GET {path}"));
    let mut shown = read();
    for _ in 0..10 * fields.len() {
        let (parameter, member, values) = random.choice(fields).unwrap();
        let (value, expected) = random.choice(values).unwrap();
        let request = format!("PATCH {path} {}", json!({ *parameter: value }));
        let is_made = response(&mut https.curl(1, &https.admin, &request)).0 == 200;
        let before = std::mem::replace(&mut shown, read());
        for (_, other, _) in fields {
            match is_made {
                true if other == member => assert_eq!(&shown[member], expected, "{request}"),
                true if dependent.contains(other) => {}
                _ => assert_eq!(shown[other], before[other], "{other} after {request}"),
            }
        }
    }
}

#[test]
fn property_of_a_task_is_reset() {
    let Some(https) = Https::start(1) else { return };
    https.expect(200, r#"POST /tasks {"name": "it", "schedule": "0 0 29 2 *", "command": "true"}"#);
    let properties = || https.expect(200, "GET /resources/it/properties?private=true");
    let before = properties();
    https.expect(200, r#"PATCH /tasks/it {"properties": {"RunTimeout": "1h"}}"#);
    assert_ne!(properties(), before);
    https.expect(200, r#"PATCH /tasks/it {"properties": {"RunTimeout": null}}"#);
    assert_eq!(properties(), before);
}

#[test]
fn owners_and_dependencies_are_set_changed_and_reset() {
    let Some(https) = Https::start(2) else { return };
    for name in ["G", "A", "B"] {
        https.expect(200, &format!(r#"POST /groups {{"name": "{name}"}}"#));
        https.expect(200, &format!(r#"POST /resources {{"name": "{name}", "group": "G", "type": "Generic Script"}}"#));
    }
    https.services.json(1, &["group-set", "create", "S"]);
    let edit = |route: &str, member: &str, steps: Json| {
        let object = route.split([' ', '/']).skip(2).take(2).collect::<Vec<_>>().join("/");
        for step in steps.as_array().unwrap() {
            https.expect(200, &format!("{route} {}", step[0]));
            assert_eq!(https.expect(200, &format!("GET /{object}"))[member], step[1], "{route} {}", step[0]);
        }
    };
    let steps = json!([[{"nodes": ["n1"]}, ["n1"]], [{"nodes": ["n2", "n1"]}, ["n2", "n1"]], [{"clear": true}, []]]);
    edit("PUT /groups/G/owners", "preferred_owners", steps);
    let steps = json!([[{"remove": ["n2"]}, ["n1"]], [{"add": ["n2"]}, ["n1", "n2"]]]);
    edit("PATCH /resources/G/owners", "possible_owners", steps);
    let steps = json!([[{"add": "A"}, ["A"]], [{"on": "[B]"}, ["B"]], [{"remove": "B"}, []], [{"add": "A"}, ["A"]], [{"on": ""}, []]]);
    edit("PATCH /groups/G/dependencies", "depends_on", steps);
    edit(
        "PATCH /groups/G/dependencies",
        "depends_on_set",
        json!([[{"add_set": "S"}, "S"], [{"remove_set": "S"}, null]]),
    );
    let steps = json!([[{"add": "A"}, "[A]"], [{"on": "[B]"}, "[B]"], [{"remove": "B"}, null], [{"add": "A"}, "[A]"], [{"on": ""}, null]]);
    edit("PATCH /resources/G/dependencies", "dependencies", steps);
}

/// Returns a value of the property's type near its default. The cluster may still refuse it.
fn any_value(property: &Json, random: &mut fastrand::Rng) -> Json {
    let word = String::from_iter((0..4).map(|_| random.lowercase()));
    match property["syntax"].as_str().unwrap() {
        "SZ" | "EXPAND_SZ" => json!(word),
        "MULTI_SZ" => json!([format!("{word}=1")]),
        _ => json!(property["default"].as_u64().unwrap_or(0) ^ random.u64(0..2)),
    }
}

#[test]
fn every_property_is_changed_or_refused_and_can_be_reset() {
    let Some(https) = Https::start(1) else { return };
    https.expect(200, r#"POST /groups {"name": "G"}"#);
    https.expect(200, r#"POST /resources {"name": "R", "group": "G", "type": "Generic Application"}"#);
    https.expect(200, r#"POST /affinity-rules {"rule": "A", "type": "same-node"}"#);
    let mut random = fastrand::Rng::with_seed(1);
    let common = ["/cluster", "/nodes/n1", "/groups/G", "/affinity-rules/A", "/resources/R"].map(|it| (it, false));
    for (object, private) in common.into_iter().chain([("/resources/R", true)]) {
        let read = || https.expect(200, &format!("GET {object}/properties?private={private}"));
        let (mut shown, mut changes) = (read(), 0);
        let mut rows = Vec::from_iter(shown.as_array().unwrap().iter().cloned().enumerate());
        rows.retain(|(_, row)| row["read_only"] == false && row["is_default"] == true);
        random.shuffle(&mut rows);
        for (nth, row) in &rows {
            for value in [any_value(row, &mut random), any_value(row, &mut random), Json::Null] {
                let body = json!({ "private": private, "properties": { row["name"].as_str().unwrap(): value } });
                let request = format!("PATCH {object}/properties {body}");
                let (status, answer) = response(&mut https.curl(1, &https.admin, &request));
                let before = std::mem::replace(&mut shown, read())[nth]["value"].clone();
                let expected = match status {
                    200 if value.is_null() => row["value"].clone(),
                    200 => value,
                    400..500 if !value.is_null() || before == row["value"] => before.clone(),
                    _ => panic!("{request}: {answer}"),
                };
                assert_eq!(shown[nth]["value"], expected, "{request}: {answer}");
                changes += usize::from(before != expected);
            }
        }
        assert!(changes >= rows.len() / 2, "{object}: {changes} changes of {} properties", rows.len());
    }
}
