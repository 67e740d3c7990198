//! Tests of the table, and of the translation of requests.

use super::command_line::Request;
use super::handler::parse;
use super::operation::Operation;
use super::parameter::{Kind, Location, Parameter};
use super::table::OPERATIONS;
use crate::commands::plan::can_be_planned;
use client::Rights;
use serde_json::{Map, Value as Json, json};
use std::collections::BTreeSet;

fn translate(id: &str, object: &str, query: &str, body: Json) -> String {
    let operation = OPERATIONS.iter().find(|operation| operation.id() == id).unwrap();
    let body = if body.is_null() { String::new() } else { body.to_string() };
    match (Request { path: path(operation, object), query, body: body.as_bytes() }).to_command_line(operation) {
        Ok(line) => line.words.join(" "),
        Err(failure) => failure.refusal.message,
    }
}

fn located(operation: &Operation, location: Location) -> impl Iterator<Item = &'static Parameter> {
    operation.signature().parameters.iter().filter(move |parameter| parameter.location == location)
}

fn path(operation: &Operation, object: &str) -> Vec<(String, String)> {
    located(operation, Location::Path).map(|parameter| (parameter.name.clone(), object.into())).collect()
}

/// Scripts rely on these names, so a line of the snapshot may only grow.
#[test]
fn routes_and_parameters_are_stable() {
    let describe = |operation: &Operation| {
        let parameters = &operation.signature().parameters;
        assert_eq!(
            BTreeSet::from_iter(parameters.iter().map(|it| &it.name)).len(),
            parameters.len(),
            "{}",
            operation.route
        );
        assert_eq!(located(operation, Location::Path).count(), operation.route.matches('{').count());
        assert!(!operation.is_change() || operation.rights != Rights::READ, "{}", operation.route);
        let own = parameters.iter().filter(|it| !it.is_global && it.location != Location::Path);
        format!(
            "{} {} [{}]{}\n",
            operation.route,
            operation.id(),
            operation.rights,
            String::from_iter(own.flat_map(|it| [" ", &it.name]))
        )
    };
    assert_eq!(BTreeSet::from_iter(OPERATIONS.iter().map(Operation::id)).len(), OPERATIONS.len());
    insta::assert_snapshot!(String::from_iter(OPERATIONS.iter().map(describe)));
}

#[test]
fn requests_become_command_lines() {
    let cases = [
        (
            translate("group-move", "Web", "plan=true", json!({ "node": "n2", "queue": false })),
            "group move Web n2 --plan",
        ),
        (translate("group-move", "--plan", "reason=-x", json!({})), "group move --reason=-x -- --plan"),
        (translate("export", "", "names=a&names=b+c", Json::Null), "export a b c"),
        (
            translate("group-set", "Web", "", json!({ "properties": { "A": ["x,y", "z"], "B": true } })),
            r"group set Web A=x\,y,z B=1",
        ),
        (translate("group-set", "Web", "", json!({ "properties": { "A": null } })), "group set Web A --reset"),
    ];
    cases.iter().for_each(|(line, expected)| assert_eq!(line, expected));
}

#[test]
fn doubtful_requests_are_refused() {
    let cases = [
        (translate("group-move", "Web", "plann=true", Json::Null), "did you mean plan?"),
        (translate("group-move", "Web", "plan", Json::Null), "true or false"),
        (translate("group-move", "Web", "plan=null", Json::Null), "true or false"),
        (translate("group-move", "Web", "plan=true&plan=false", Json::Null), "twice"),
        (translate("group-move", "Web", "timeout=9999999999", Json::Null), "from 1 to 3600"),
        (translate("group-delete", "Web", "", json!({ "plan": true })), "query string"),
        (translate("group-move", "Web", "cluster=/run/other", Json::Null), "no parameter"),
        (translate("export", "", "file=/etc/passwd", Json::Null), "no parameter"),
        (translate("secret-set", "a", "file=/etc/shadow", Json::Null), "no parameter"),
        (translate("cluster-update", "", "", json!({ "command": "true", "nodes": [] })), "left out"),
        (translate("group-set", "Web", "", json!({ "properties": { "A": null, "B": "" } })), "both set"),
        (translate("group-move", "W\0b", "", Json::Null), "NUL"),
        (translate("role-create-virtual-machine", "", "", json!({ "properties": { "A": 1 } })), "name is required"),
    ];
    cases.iter().for_each(|(message, expected)| assert!(message.contains(expected), "{message}"));
}

fn random_value(parameter: &Parameter, text: &str) -> Json {
    let item = match &parameter.kind {
        Kind::Flag => json!(true),
        Kind::Integer(_) => json!(2),
        Kind::Text => json!(text),
        Kind::Choice(choices) => json!(choices[0]),
        Kind::Properties => json!({ text: text }),
    };
    if parameter.is_list { json!([item, item]) } else { item }
}

#[test]
fn no_value_becomes_an_option_and_every_change_has_a_plan() {
    const TEXTS: [&str; 10] = ["--local", "--cluster=x", "--", "-", "", "help", "1", "1", "/a", "10.0.0.1"];
    let (mut random, mut parsed) = (fastrand::Rng::with_seed(1), 0);
    for operation in OPERATIONS.iter().filter(|operation| operation.is_change()).flat_map(|it| [it; 5]) {
        let given =
            Vec::from_iter(located(operation, Location::Body).filter(|it| it.is_required || random.u8(..4) == 0));
        let mut text = || random.choice(TEXTS).unwrap();
        let body =
            json!(Map::from_iter(given.iter().map(|it| (it.name.clone(), random_value(it, text()))))).to_string();
        let request = Request { path: path(operation, text()), query: "plan=true", body: body.as_bytes() };
        let Ok(cli) = request.to_command_line(operation).and_then(|line| parse(&line.words)) else { continue };
        assert!(cli.global.plan && !cli.global.local && cli.global.cluster.as_deref() != Some("x"), "{cli:?}");
        assert!(can_be_planned(&cli.command), "{}", operation.route);
        parsed += 1;
    }
    assert!(parsed > 200, "{parsed}");
}
