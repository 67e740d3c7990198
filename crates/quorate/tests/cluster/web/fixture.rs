//! A cluster that serves HTTPS, and requests to it.

use crate::support::{DEADLINE, bootstrap, stderr, stdout, wait_until};
use lab::services::{Services, free_ports};
use serde_json::Value as Json;
use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;

pub struct Https {
    pub services: Services,
    pub port: u16,
    /// The certificate that curl trusts.
    pub trusted: PathBuf,
    /// A token with full rights.
    pub admin: String,
    pub dir: TempDir,
}

impl Https {
    pub fn start(nodes: u32) -> Option<Https> {
        lab::program_or_skip("curl")?;
        let (dir, port) = (tempfile::tempdir().unwrap(), free_ports(nodes as u16));
        let (services, trusted) = (bootstrap(dir.path(), nodes), dir.path().join("trusted.pem"));
        services.json(1, &["web", "enable", "--port", &port.to_string()]);
        std::fs::write(&trusted, services.text(1, &["web", "ca-certificate"])).unwrap();
        let mut https = Https { services, port, trusted, admin: String::new(), dir };
        https.admin = https.token("admin", "full");
        for node in 1..=nodes {
            wait_until("the node serves HTTPS", DEADLINE, || {
                (response(&mut https.curl(node, &https.admin, "GET /cluster")).0 == 200).then_some(())
            });
        }
        Some(https)
    }

    pub fn token(&self, name: &str, rights: &str) -> String {
        self.services.text(1, &["access", "token", name, rights, "--bearer"]).trim().to_owned()
    }

    /// `request` is a method and a path, and optionally a body.
    pub fn curl(&self, node: u32, token: &str, request: &str) -> Command {
        let (parts, port) = (Vec::from_iter(request.splitn(3, ' ')), self.port + node as u16 - 1);
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--show-error", "--no-buffer", "--noproxy", "*", "--max-time", "120", "--cacert"])
            .arg(&self.trusted);
        curl.args([
            "--oauth2-bearer",
            token,
            "--request",
            parts[0],
            &format!("https://127.0.0.1:{port}/api/v1{}", parts[1]),
        ]);
        curl.args(parts.get(2).into_iter().flat_map(|body| ["--data-binary", body]));
        curl
    }

    #[track_caller]
    pub fn expect(&self, status: u16, request: &str) -> Json {
        let (got, body) = response(&mut self.curl(1, &self.admin, request));
        assert_eq!(got, status, "{request}: {body}");
        body
    }
}

/// Returns the status and the body, or 0 and the error of curl.
pub fn response(curl: &mut Command) -> (u16, Json) {
    let output = curl.args(["--write-out", "\n%{http_code}"]).output().unwrap();
    let text = stdout(&output);
    let (body, status) = text.rsplit_once('\n').unwrap();
    (status.parse().unwrap(), serde_json::from_str(body).unwrap_or_else(|_| (stderr(&output) + body).into()))
}
