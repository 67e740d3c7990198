//! Tests the HTTP API.

use super::fixture::{Https, response};
use crate::support::stdout;
use serde_json::{Value as Json, json};
use std::io::{BufRead, BufReader};
use std::process::Stdio;

const CREATE_SHOP: &str = r#"POST /roles/application {"name": "Shop", "command": "sleep 100000", "directory": "/"}"#;

fn with_query(request: &str, query: &str) -> String {
    let mut parts = Vec::from_iter(request.splitn(3, ' ').map(str::to_owned));
    parts[1] = format!("{}{}{query}", parts[1], if parts[1].contains('?') { '&' } else { '?' });
    parts.join(" ")
}

fn configuration(https: &Https) -> [Json; 3] {
    [&["export"][..], &["history", "--limit", "0"], &["access", "list"]].map(|words| https.services.json(1, words))
}

#[test]
fn results_and_errors_are_those_of_the_command_line() {
    let Some(https) = Https::start(2) else { return };
    assert_eq!(https.expect(200, CREATE_SHOP)["state"], "Online");
    assert_eq!(https.expect(200, "POST /groups/Shop/move?reason=a+test")["owner"], "n2");
    assert_eq!(https.expect(200, "GET /groups/Shop"), https.services.json(1, &["group", "show", "Shop"]));
    assert_eq!(https.expect(404, "GET /groups/Shep"), https.services.refused(1, &["group", "show", "Shep"]));
    let events = https.expect(200, "GET /events?object=Shop");
    assert!(
        events.as_array().unwrap().iter().any(|it| it["account"] == "key:admin" && it["reason"] == "a test"),
        "{events}"
    );

    let periods = https.expect(200, "GET /timeline?group=Shop");
    assert_eq!(json!([periods[0]["node"], periods[1]["node"], periods[1]["end"]]), json!(["n1", "n2", null]));
    assert!(
        periods[0]["end"].as_str().unwrap() < periods[1]["start"].as_str().unwrap()
            && periods[1]["phases"]["online"].is_u64(),
        "{periods}"
    );
    assert_eq!(https.expect(200, "GET /trends")["lease_margin_ms"][1]["node"], "n2");

    let set = r#"PATCH /resources/Shop/properties {"private": true, "properties": {"DbPassword": "10.9.8.7", "Environment": ["TOKEN=10.9.8.7", "HOSTS=10.9.8.7,b"]}}"#;
    assert!(https.expect(200, set)["notes"][0].as_str().unwrap().contains("DbPassword is not a known property"));
    let found = https.expect(200, "GET /search?text=10.9.8");
    assert_eq!(
        json!([found[0]["name"], found[0]["value"], found[1]]),
        json!(["Shop", "HOSTS=10.9.8.7,b", null]),
        "passwords do not match"
    );

    https.expect(200, r#"POST /groups {"name": "--a/b ü?"}"#);
    https.expect(200, "DELETE /groups/--a%2Fb%20%C3%BC%3F");
    https.expect(400, r#"PATCH /groups/Shop/properties {"properties": {"Priority": 5000}}"#);
    https.expect(409, CREATE_SHOP);
    https.expect(404, "GET /nothing");
    https.expect(202, "POST /groups/Shop/offline?no_wait=true");
}

#[test]
fn plan_changes_nothing_and_its_token_applies_it() {
    let Some(https) = Https::start(2) else { return };
    let share = tempfile::tempdir().unwrap();
    let set_witness = format!("PUT /quorum/witness {}", json!({ "file_share": share.path() }));
    for (request, expected) in [
        (&set_witness[..], "becomes the witness"),
        (CREATE_SHOP, "sleep 100000"),
        (r#"PATCH /groups/Shop/properties {"properties": {"Priority": 3000}}"#, r#""after":3000,"before":2000"#),
        ("POST /history/last/revert", r#""after":2000,"before":3000"#),
        ("PUT /configuration apiVersion: quorate/v1\ngroups: {Wiki: {}}", "Wiki"),
        ("PUT /secrets/db hunter2", "db"),
        (r#"POST /alerts {"alert": "ops", "command": "true"}"#, "ops"),
        ("POST /alerts/ops/test", "test message"),
        (r#"POST /tasks {"name": "Nightly", "schedule": "@yearly", "command": "true"}"#, "@yearly"),
        ("POST /tasks/Nightly/run", "runs now"),
        (r#"POST /resources/Shop/signal {"signal": "WINCH"}"#, "SIGWINCH"),
        (r#"POST /roles/database {"name": "DB", "replicas": 2, "offline": true}"#, "PostgreSQL"),
        (
            r#"POST /roles/address {"name": "Front", "address": ["192.0.2.1"], "check": ["true"], "offline": true}"#,
            "node_check",
        ),
        ("DELETE /groups/Shop?force=true", "deleted"),
        (r#"POST /cluster/update {"command": "true", "nodes": ["n2"]}"#, "check, drain, update, resume"),
    ] {
        let before = configuration(&https);
        let plan = https.expect(200, &with_query(request, "plan=true"));
        assert!(
            json!([plan["changes"], plan["notes"]]).to_string().contains(expected)
                && !plan.to_string().contains("hunter2"),
            "{request}: {plan}"
        );
        https.expect(412, &with_query(request, "if_unchanged=1-ff"));
        https.expect(404, "GET /cluster/update");
        assert_eq!(configuration(&https), before, "{request}");
        https.expect(200, &with_query(request, &format!("if_unchanged={}", plan["token"].as_str().unwrap())));
        assert!(plan["changes"] == json!([]) || configuration(&https) != before, "{request}");
    }
    assert_eq!(https.expect(200, "GET /tasks/Nightly")["runs"].as_array().unwrap().len(), 1);
}

#[test]
fn token_does_not_depend_on_the_ids_of_new_groups() {
    let Some(https) = Https::start(3) else { return };
    let group = "{online: true, properties: {Copies: 2}, resources: {a: {type: Generic Application, properties: {CommandLine: a}}}}";
    let fingerprint = |_| {
        let plan =
            https.expect(200, &format!("PUT /configuration?plan=true apiVersion: quorate/v1\ngroups: {{A: {group}}}"));
        plan["token"].as_str().unwrap().split_once('-').unwrap().1.to_owned()
    };
    assert_eq!(std::collections::BTreeSet::from_iter((0..10).map(fingerprint)).len(), 1);
}

#[test]
fn no_route_gives_a_token_more_than_its_rights() {
    let Some(https) = Https::start(1) else { return };
    https.expect(200, CREATE_SHOP);
    let (reader, operator) = (https.token("reader", "read"), https.token("operator", "operate"));
    let (before, mut changes) = (configuration(&https), 0);
    for (path, methods) in https.expect(200, "GET /openapi.json")["paths"].as_object().unwrap() {
        let path =
            Vec::from_iter(path.split('/').map(|part| if part.starts_with('{') { "Shop" } else { part })).join("/");
        for (method, operation) in methods.as_object().unwrap().iter().filter(|_| path != "/events/stream") {
            let request = format!("{} {path}", method.to_uppercase());
            let status =
                |token: &str| response(https.curl(1, token, &request).args(["--header", "Idempotency-Key: 1"])).0;
            assert_eq!(status(&reader) == 403, method != "get" || path.ends_with("/log"), "{request}");
            assert!(operation["x-rights"] != "full" || status(&operator) == 403, "{request}");
            changes += usize::from(method != "get");
        }
    }
    assert!(changes > 70, "{changes}");
    assert_eq!(configuration(&https), before);
    assert_eq!(response(&mut https.curl(1, &"07".repeat(32), "GET /groups")).0, 401);
    assert_eq!(response(&mut https.curl(1, &operator, "POST /groups/Shop/offline")).1["state"], "Offline");
}

#[test]
fn repeated_request_is_executed_once_on_any_node() {
    let Some(https) = Https::start(2) else { return };
    let send = |node, key: &str, request| {
        response(https.curl(node, &https.admin, request).args(["--header", &format!("Idempotency-Key: {key}")]))
    };
    assert_eq!(send(1, "b", "POST /groups/Shop/move").0, 404, "a refusal does not use up the key");
    let created = send(1, "a", CREATE_SHOP);
    assert_eq!((created.0, send(2, "a", CREATE_SHOP)), (200, created.clone()));
    assert_eq!(send(1, "a", "POST /groups/Shop/move").0, 422);

    let racing = [1, 2, 1, 2].map(|node| {
        https
            .curl(node, &https.admin, "POST /groups/Shop/move")
            .args(["--header", "Idempotency-Key: b"])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    });
    for text in racing.map(|curl| stdout(&curl.wait_with_output().unwrap())) {
        assert!(text.contains("\"Online\"") || text.contains("still in progress"), "{text}");
    }
    assert_eq!(send(2, "b", "POST /groups/Shop/move").1["owner"], "n2");
    assert_eq!(https.expect(200, "GET /groups/Shop")["epoch"], created.1["epoch"].as_u64().unwrap() + 1);
}

#[test]
fn event_stream_resumes_and_ends_with_the_token() {
    let Some(https) = Https::start(1) else { return };
    let token = https.token("reader", "read");
    let last = https.expect(200, "GET /events?limit=1")[0]["sequence"].as_u64().unwrap();
    let mut curl = https
        .curl(1, &token, &format!("GET /events/stream?after={}", last - 1))
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(curl.stdout.take().unwrap()).lines().map(Result::unwrap).filter(|line| !line.is_empty());
    let mut items = lines.map(|line| serde_json::from_str::<Json>(&line).unwrap());
    assert_eq!(items.next().unwrap()["sequence"], last);
    https.expect(200, CREATE_SHOP);
    assert!(items.any(|event| event["subject_name"] == "Shop"));
    https.expect(200, "DELETE /access/key:reader");
    assert_eq!(response(&mut https.curl(1, &token, "GET /groups")).0, 401);
    assert_eq!(items.last().unwrap()["error"]["name"], "ERROR_ACCESS_DENIED");
    assert!(curl.wait().unwrap().success());
    https.expect(404, "GET /events/stream?object=Nothing");
}

#[test]
fn limits_apply_to_each_account() {
    let Some(https) = Https::start(1) else { return };
    let large = https.dir.path().join("large");
    std::fs::write(&large, vec![b' '; service::web_limits::BODY_BYTES_MAX + 1]).unwrap();
    https.expect(413, &format!("PUT /configuration @{}", large.display()));

    let token = https.token("reader", "read");
    let open_stream = |_| {
        let mut curl = https.curl(1, &token, "GET /events/stream").stdout(Stdio::piped()).spawn().unwrap();
        assert_eq!(BufReader::new(curl.stdout.as_mut().unwrap()).lines().next().unwrap().unwrap(), "");
        curl
    };
    let streams = Vec::from_iter((0..service::web_limits::OPEN_REQUESTS_PER_ACCOUNT).map(open_stream));
    let status = || response(&mut https.curl(1, &token, "GET /groups")).0;
    assert_eq!(status(), 429);
    https.expect(200, "GET /groups");
    for mut curl in streams {
        curl.kill().and_then(|()| curl.wait()).unwrap();
    }
    crate::support::wait_until("closed streams no longer count", crate::support::DEADLINE, || {
        (status() == 200).then_some(())
    });
    // On a busy machine, one request after the other stays below the limit.
    let flood =
        https.curl(1, &token, "DELETE /groups/[1-1500]").args(["--parallel", "--parallel-max", "8"]).output().unwrap();
    assert!(stdout(&flood).contains("requests a second"));
}

#[test]
fn lists_are_stored_as_they_are_sent() {
    let Some(https) = Https::start(1) else { return };
    https.expect(200, CREATE_SHOP);
    let list = json!(["CERT=first\nlast\n", "PS1=a> ", "HOSTS=a,b"]);
    let property = |scope: &str, name: &str| {
        let all = https.expect(200, &format!("GET /resources/Shop/properties{scope}"));
        all.as_array().unwrap().iter().find(|it| it["name"] == name).unwrap()["value"].clone()
    };
    let set = |properties: Json| {
        https.expect(200, &format!("PATCH /resources/Shop/properties {}", json!({ "properties": properties })))
    };
    set(json!({ "Environment": list, "Description": "old" }));
    assert_eq!(property("?private=true", "Environment"), list);
    set(json!({ "Environment": [], "Description": null }));
    assert_eq!([property("?private=true", "Environment"), property("", "Description")], [json!([]), json!("")]);
}

#[test]
fn token_expires() {
    let Some(https) = Https::start(1) else { return };
    let status_with = |name: &str, lifetime: &str| {
        let token = https.services.json(1, &["access", "token", name, "read", "--expires", lifetime]);
        response(&mut https.curl(1, token["bearer"].as_str().unwrap(), "GET /groups")).0
    };
    assert_eq!([status_with("lasting", "1d"), status_with("brief", "1ms")], [200, 401]);
    assert_eq!(
        https.expect(200, "GET /access").as_array().unwrap().iter().filter(|it| it["expires"].is_string()).count(),
        2
    );
}

#[test]
fn failed_update_can_be_read_with_its_output() {
    let Some(https) = Https::start(2) else { return };
    https.services.refused(1, &["cluster", "update", "--command", "echo one; echo two; false", "--retries", "0"]);
    let update = https.expect(200, "GET /cluster/update");
    assert_eq!(update["output"], "one\ntwo\n", "{update}");
}
