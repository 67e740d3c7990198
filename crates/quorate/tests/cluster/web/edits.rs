//! Tests that every field of every route that edits an object can be set, changed and reset.

use super::fixture::Https;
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
    let paths = &https.expect(200, "GET /openapi.json")["paths"];
    for (route, fields) in
        [("/alerts/{alert}", alert_fields()), ("/node-checks/{check}", node_check_fields()), ("/tasks/{task}", task)]
    {
        let schema = &paths[route]["patch"]["requestBody"]["content"]["application/json"]["schema"]["properties"];
        let offered = schema.as_object().unwrap().keys().map(String::as_str).filter(|name| *name != "properties");
        assert_eq!(BTreeSet::from_iter(offered), fields.iter().map(|field| field.0).collect(), "{route}");
        let path = format!("{}it", route.split('{').next().unwrap());
        for (parameter, member, values) in fields {
            let patch = |value: &Json| format!("PATCH {path} {}", json!({ parameter: value }));
            for (value, expected) in &values {
                https.expect(200, &patch(value));
                assert_eq!(&https.expect(200, &format!("GET {path}"))[member], expected, "{}", patch(value));
            }
            if !values.last().unwrap().0.is_null() {
                https.expect(400, &patch(&Json::Null));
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
fn properties_are_set_changed_and_reset() {
    let Some(https) = Https::start(1) else { return };
    https.expect(200, r#"POST /groups {"name": "G"}"#);
    https.expect(200, r#"POST /resources {"name": "R", "group": "G", "type": "Generic Application"}"#);
    for object in ["/cluster", "/nodes/n1", "/groups/G", "/resources/R"] {
        for value in [json!("a"), json!("b"), Json::Null] {
            https.expect(
                200,
                &format!("PATCH {object}/properties {}", json!({ "properties": { "Description": value } })),
            );
            let properties = https.expect(200, &format!("GET {object}/properties"));
            let stored = properties.as_array().unwrap().iter().find(|it| it["name"] == "Description").unwrap();
            assert_eq!(stored["value"].as_str().unwrap_or_default(), value.as_str().unwrap_or_default(), "{object}");
        }
    }
}
