//! Tests the web console of a real cluster: login over HTTP, and content and keyboard operation in Chromium.

use crate::support::{DEADLINE, DevCluster, program, wait_until};
use lab::browser;
use lab::services::free_ports;
use serde_json::{Value as Json, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;

fn address_and_ticket(dev: &DevCluster) -> (String, String) {
    let url = wait_until("the page is served", DEADLINE, || dev.try_json(&["web"])?["url"].as_str().map(str::to_owned));
    let (address, ticket) = url.strip_prefix("http://").unwrap().split_once("/#ticket=").unwrap();
    (address.to_owned(), ticket.to_owned())
}

/// Sends an HTTP request, and returns the status and body.
fn http_request(address: &str, method: &str, path: &str, headers: &str, body: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    let length = body.len();
    write!(stream, "{method} {path} HTTP/1.1\r\nConnection: close\r\nContent-Length: {length}\r\n{headers}\r\n{body}")
        .unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let (head, text) = response.split_once("\r\n\r\n").unwrap();
    (head.split(' ').nth(1).unwrap().parse().unwrap(), text.to_owned())
}

#[test]
fn login_requires_ticket_or_token() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    let (address, ticket) = address_and_ticket(&dev);
    let own_host = format!("Host: {address}\r\n");
    let log_in =
        |headers: &str, credentials: Json| http_request(&address, "POST", "/login", headers, &credentials.to_string());

    assert_eq!(http_request(&address, "GET", "/", &own_host, "").0, 200);
    assert_eq!(http_request(&address, "GET", "/", "Host: evil.example\r\n", "").0, 421, "a name that leads here");
    let other = format!("{own_host}Origin: https://evil.example\r\n");
    assert_eq!(log_in(&other, json!({ "ticket": ticket })).0, 421, "a page of somebody else");
    for path in ["/live", "/api/v1/groups"] {
        let method = if path == "/api/v1/groups" { "POST" } else { "GET" };
        assert_eq!(http_request(&address, method, path, &own_host, "{}").0, 401, "{path}");
        let forged = format!("{own_host}Authorization: Quorate 99999999999999.0.00 00\r\n");
        assert_eq!(http_request(&address, method, path, &forged, "{}").0, 401, "{path}");
    }

    assert_eq!(log_in(&own_host, json!({ "ticket": ticket })).0, 200);
    let (status, body) = log_in(&own_host, json!({ "ticket": ticket }));
    assert!(status == 403 && body.contains("quorate web"), "a ticket counts once: {body}");

    let token = dev.json(&["access", "token", "ada", "read"])["file"].as_str().unwrap().to_owned();
    assert_eq!(log_in(&own_host, json!({ "token": token.replace('\n', "\r\n") })).0, 200);
    assert_eq!(log_in(&own_host, json!({ "token": token.replace("token ", "token 00") })).0, 403);
    let bearer = dev.json(&["access", "token", "script", "read"])["bearer"].as_str().unwrap().to_owned();
    let (status, body) =
        http_request(&address, "GET", "/api/v1/groups", &format!("{own_host}Authorization: Bearer {bearer}\r\n"), "");
    assert!(status == 401 && body.contains("quorate web enable"), "no bearer tokens without HTTPS: {body}");
    dev.json(&["access", "remove", "key:ada"]);
    let (status, body) = log_in(&own_host, json!({ "token": token }));
    assert!(status == 403 && body.contains("ERROR_ACCESS_DENIED"), "{body}");
}

fn run_in_browser(script: &str, dev_args: &[&str]) {
    let dir = tempfile::tempdir().unwrap();
    let _dev = DevCluster::start(dir.path(), dev_args);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("web/test").join(script);
    let (program, cluster, port) =
        (program().display().to_string(), dir.path().display().to_string(), free_ports(3).to_string());
    browser::run_script(
        &script,
        &[("QUORATE", &program), ("QUORATE_CLUSTER", &cluster), ("HTTPS_PORT", &port)],
        |_| {},
    );
}

#[test]
fn incidents_are_handled_by_keyboard() {
    run_in_browser("incidents.js", &[]);
}

#[test]
fn empty_cluster_is_configured_by_keyboard_over_https() {
    if lab::program_or_skip("certutil").is_some() {
        run_in_browser("configuration.js", &["--no-demo"]);
    }
}

#[test]
fn console_gives_true_answers() {
    run_in_browser("answers.js", &["--no-demo"]);
}

#[test]
fn storage_and_witnesses_are_operated_and_the_address_is_followed() {
    if lab::program_or_skip("certutil").and_then(|_| lab::program_or_skip("moto_server")).is_some() {
        run_in_browser("stand-ins.js", &["--no-demo"]);
    }
}
