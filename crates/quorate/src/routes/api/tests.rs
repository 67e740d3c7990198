//! Tests of the table, and of how requests are read.

use super::operation::Operation;
use super::parameter::{Kind, Location, Parameter};
use super::request::Request;
use super::table::OPERATIONS;
use crate::args::workloads::role::{RoleCommand, RoleKind};
use crate::args::{Cli, Command};
use crate::commands::plan::can_be_planned;
use clap::{CommandFactory, FromArgMatches};
use client::Rights;
use serde_json::{Map, Value as Json, json};
use std::collections::BTreeSet;

fn translate(id: &str, object: &str, query: &str, body: Json) -> String {
    let operation = OPERATIONS.iter().find(|operation| operation.id() == id).unwrap();
    let body = if body.is_null() { String::new() } else { body.to_string() };
    match (Request { path: path(operation, object), query, body: body.as_bytes() }).read(operation) {
        Ok(call) => call.global.typed.join(" "),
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
fn plans_show_the_equivalent_command_line() {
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
        (translate("group-move", "Web", "timeout=9999999999", Json::Null), "from 1 to 1814400"),
        (translate("group-delete", "Web", "", json!({ "plan": true })), "query string"),
        (translate("group-move", "Web", "cluster=/run/other", Json::Null), "no parameter"),
        (translate("export", "", "file=/etc/passwd", Json::Null), "no parameter"),
        (translate("secret-set", "a", "file=/etc/shadow", Json::Null), "no parameter"),
        (translate("cluster-update", "", "", json!({ "command": "true", "nodes": [] })), "left out"),
        (translate("group-owners", "Web", "", json!({ "nodes": ["n1"], "clear": true })), "cannot be used together"),
        (translate("group-move", "W\0b", "", Json::Null), "NUL"),
        (
            translate("role-create-virtual-machine", "", "", json!({ "properties": { "A": 1 } })),
            "name or domain is required",
        ),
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

/// The typed functions make the checks of roles, for every caller.
fn is_valid(command: &Command) -> bool {
    match command {
        Command::Role(RoleCommand::Create(RoleKind::VirtualMachine(machine))) if machine.domain.is_some() => true,
        Command::Role(RoleCommand::Create(kind)) => {
            crate::input::role::spec(kind).is_ok_and(|spec| role_planner::plan(&spec).is_ok())
        }
        _ => true,
    }
}

#[test]
fn requests_and_command_lines_give_the_same_arguments() {
    const TEXTS: [&str; 10] = ["--local", "a,b", "-", " ", "help", "1", "1", "/a", "10.0.0.1", "2026-01-01"];
    let (mut random, mut program, mut differences) = (fastrand::Rng::with_seed(1), Cli::command(), BTreeSet::new());
    for operation in OPERATIONS {
        let mut is_ever_accepted = false;
        for round in 0..240 {
            // Few random requests for a role are valid.
            if round >= 60 && is_ever_accepted {
                break;
            }
            let own =
                operation.signature().parameters.iter().filter(|it| !it.is_global && it.location != Location::Path);
            let given = Vec::from_iter(own.filter(|it| it.is_required || random.u8(..2 + round % 6) == 0));
            let mut text = |name: &str| match name {
                "address" if random.bool() => "10.0.0.1",
                "share" | "script" if random.bool() => "/a",
                _ => random.choice(TEXTS).unwrap(),
            };
            let values = Map::from_iter(given.iter().map(|it| (it.name.clone(), random_value(it, text(&it.name)))));
            let path = path(operation, text(""));
            let mut query = form_urlencoded::Serializer::new(String::new());
            for (name, value) in values.iter().filter(|_| !operation.has_json_body()) {
                for item in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
                    query.append_pair(name, &item.as_str().map_or_else(|| item.to_string(), str::to_owned));
                }
            }
            let body = if operation.has_json_body() { json!(values).to_string() } else { String::new() };
            let all = values.into_iter().chain(path.iter().map(|(name, text)| (name.clone(), json!(text)))).collect();
            let words = super::equivalent::words(operation, &all);
            let matches = program.try_get_matches_from_mut(["quorate".to_owned()].iter().chain(&words));
            let parsed = matches.ok().map(|matches| Cli::from_arg_matches(&matches).unwrap().command).filter(is_valid);
            let read = Request { path, query: &query.finish(), body: body.as_bytes() }.read(operation);
            let read = read.ok().map(|call| call.command).filter(is_valid);
            assert!(!operation.is_change() || read.as_ref().is_none_or(can_be_planned), "{}", operation.route);
            is_ever_accepted |= read.is_some();
            // Only a request can leave out an earlier positional argument.
            let describe =
                |command| format!("{command:?}").replace("resets_without_value: true", "resets_without_value: false");
            let skips_name = operation.id() == "role-create-virtual-machine" && !all.contains_key("name");
            let has_mask = words.iter().any(|word| word == model::secret::MASK);
            if describe(&read) != describe(&parsed) && !skips_name && !has_mask {
                differences.insert(format!("{words:?}: {read:?}, not {parsed:?}"));
                break;
            }
        }
        differences.extend((!is_ever_accepted).then(|| format!("{} accepts nothing", operation.route)));
    }
    assert!(differences.is_empty(), "{differences:#?}");
}
