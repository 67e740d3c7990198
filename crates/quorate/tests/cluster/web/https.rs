//! Tests `quorate web enable` and `disable`, and logins over HTTPS.

use super::fixture::{Https, response};
use crate::support::shell::Shell;
use crate::support::{DEADLINE, wait_until};
use lab::services::free_address;
use serde_json::json;
use std::net::TcpListener;
use std::process::Command;

#[test]
fn login_is_valid_on_every_node_until_https_is_turned_off() {
    let Some(https) = Https::start(2) else { return };
    let post = |node, path: &str, body| response(&mut https.curl(node, "none", &format!("POST /../..{path} {body}")));
    let url = https.services.json(1, &["web"])["https_url"].as_str().unwrap().to_owned();
    let ticket = json!({ "ticket": url.strip_prefix(&format!("https://127.0.0.1:{}/#ticket=", https.port)).unwrap() });
    let (status, session) = post(2, "/login", &ticket);
    assert_eq!([status, post(1, "/login", &ticket).0, post(2, "/login", &ticket).0], [200, 403, 403]);
    let challenge = json!({ "name": session["name"], "nonce": "1" });
    assert_eq!(post(1, "/life", &challenge).0, 200);
    https.expect(404, "GET /../../metrics");

    https.services.json(1, &["web", "disable"]);
    https.expect(0, "GET /cluster");
    assert_eq!(https.services.refused(1, &["revert", "last"])["next"], "quorate web enable");
    https.services.json(1, &["web", "enable"]);
    assert_eq!(https.services.refused(1, &["revert", "last"])["next"], "quorate web disable");
    assert_eq!(post(1, "/life", &challenge).0, 401, "the CA and the port have stayed, but the session has ended");
}

#[test]
fn port_that_is_taken_changes_nothing() {
    let Some(https) = Https::start(1) else { return };
    let taken = TcpListener::bind(free_address()).unwrap();
    let history = https.services.json(1, &["history"]);
    assert!(history.to_string().contains("HTTPS") && !history.to_string().contains("SessionKey"), "{history}");
    let refusal =
        https.services.refused(1, &["web", "enable", "--port", &taken.local_addr().unwrap().port().to_string()]);
    assert!(refusal["message"].as_str().unwrap().contains("Address already in use"), "{refusal}");
    assert_eq!(https.services.json(1, &["history"]), history);
    https.expect(200, "GET /cluster");
}

#[test]
fn supplied_certificate_is_served_and_its_expiry_is_reported() {
    let (Some(openssl), Some(mut https)) = (lab::program_or_skip("openssl"), Https::start(1)) else {
        return;
    };
    let file = |name: &str| https.dir.path().join(name).display().to_string();
    for algorithm in ["rsa:2048", "ed25519"] {
        let line = "req -x509 -nodes -days 3 -subj /CN=lab -addext subjectAltName=DNS:lab.example,IP:127.0.0.1 -newkey";
        let files = [algorithm, "-out", &file(algorithm), "-keyout", &(file(algorithm) + ".key")];
        assert!(Command::new(&openssl).args(line.split(' ')).args(files).output().unwrap().status.success());
    }
    let to_der = ["x509", "-outform", "der", "-in", &file("rsa:2048"), "-out", &file("der")];
    assert!(Command::new(&openssl).args(to_der).status().unwrap().success());
    for (certificate, key, why) in [
        ("ed25519", "ed25519.key", "Ed25519"),
        ("rsa:2048", "ed25519.key", "does not belong"),
        ("der", "rsa:2048.key", "is in DER"),
        ("rsa:2048", "missing", "Cannot read"),
    ] {
        let refusal =
            https.services.refused(1, &["web", "enable", "--certificate", &file(certificate), "--key", &file(key)]);
        assert!(refusal["message"].as_str().unwrap().contains(why), "{refusal}");
    }
    https.expect(200, "GET /cluster");

    let shown =
        https.services.json(1, &["web", "enable", "--certificate", &file("rsa:2048"), "--key", &file("rsa:2048.key")]);
    assert_eq!(shown["url"], format!("https://lab.example:{}/", https.port));
    https.expect(0, "GET /cluster");
    https.trusted = file("rsa:2048").into();
    assert!(https.expect(200, "GET /validation").to_string().contains("is valid only until"));
    let stored = https.services.json(1, &["db", "get", "WebConsole"]).to_string();
    assert!(stored.contains("BEGIN CERTIFICATE") && !stored.contains("PRIVATE KEY"), "{stored}");
}

#[test]
fn eviction_retires_the_keys_that_the_machine_had() {
    let Some(https) = Https::start(3) else { return };
    let sh = Shell(&https.services);
    let post = |path: &str, body| response(&mut https.curl(1, "none", &format!("POST /../..{path} {body}")));
    let url = sh.json("quorate web")["https_url"].as_str().unwrap().to_owned();
    let session = post("/login", json!({ "ticket": url.split_once("#ticket=").unwrap().1 })).1;
    let challenge = json!({ "name": session["name"], "nonce": "1" });
    assert_eq!(post("/life", challenge.clone()).0, 200);
    let generation_of = |secret: &str| {
        let sealed = sh
            .ok(&format!("echo x | quorate secret set {secret} >&2; quorate db get 'ClusterSecrets\\{secret}' Value"));
        // The digits follow the prefix and the four bytes of the magic number.
        sealed.split_once("sealed:").unwrap().1[8..16].to_owned()
    };
    let before = generation_of("old");
    https.services.kill(3);
    sh.eventually("quorate node evict n3");
    let after = generation_of("new");
    assert_ne!(after, before);
    wait_until("the login has ended", DEADLINE, || (post("/life", challenge.clone()).0 == 401).then_some(()));
    assert_eq!(generation_of("later"), after);
}

#[test]
fn another_name_needs_a_new_authority() {
    let Some(https) = Https::start(1) else { return };
    let sh = Shell(&https.services);
    sh.fails("quorate web enable --name bank.example", "cannot vouch for bank.example");
    https.expect(200, "GET /cluster");
    sh.ok("quorate web enable --name lab.example --new-ca; quorate web ca-certificate >trusted.pem");
    let port = https.port;
    sh.ok(&format!(
        "curl -sS --noproxy '*' --cacert trusted.pem --connect-to ::127.0.0.1: https://lab.example:{port}/"
    ));
}
