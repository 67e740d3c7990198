//! Runs the scripts in `powershell/tests` against real services, through the command and through the HTTP API.

use crate::support::{DevCluster, Services, program, stderr, stdout, unconfigured};
use crate::web::fixture::Https;
use std::path::Path;
use std::process::{Command, Stdio};
use systemd::fake::FakeSystemd;

fn run(script: &str, services: &Services, arguments: &[&str]) {
    run_script(script, &services.dir, &services.socket(1), arguments);
}

fn run_script(script: &str, dir: &Path, cluster: &Path, arguments: &[&str]) {
    let Some(pwsh) = lab::program_or_skip("pwsh") else { return };
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../powershell");
    let mut command = Command::new(pwsh);
    command.args(["-NoProfile", "-NonInteractive", "-File"]).arg(root.join(format!("tests/{script}.ps1")));
    command.args(arguments).current_dir(dir).stdin(Stdio::null());
    command.env("PATH", format!("{}:/usr/bin:/bin", program().parent().unwrap().display()));
    command.env("PSModulePath", &root).env("QUORATE_CLUSTER", cluster);
    command.env("XDG_CACHE_HOME", dir.join("cache")).env("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "1");
    command.env("POWERSHELL_TELEMETRY_OPTOUT", "1").env("POWERSHELL_UPDATECHECK", "Off");
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
}

/// Runs a script that uses the command first, and then calls `Connect-WhenReady` for the HTTP API.
pub fn run_by_both_transports(script: &str, dev: &DevCluster) {
    let (dir, port) = (dev.dir.parent().unwrap(), lab::services::free_ports(3));
    dev.json(&["web", "enable", "--port", &port.to_string()]);
    std::fs::write(dir.join("ca.pem"), stdout(&dev.run(&["web", "ca-certificate"]))).unwrap();
    let token = stdout(&dev.run(&["access", "token", "admin", "full", "--bearer"]));
    run_script(script, dir, &dev.dir, &[&format!("https://127.0.0.1:{port}"), token.trim(), "ca.pem"]);
}

#[test]
fn cmdlet_creates_a_service_role_by_both_transports() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    let (dir, systemd) = (tempfile::tempdir().unwrap(), FakeSystemd::start());
    systemd.define("shop.service", "sleep 1000");
    let bus = [("DBUS_SYSTEM_BUS_ADDRESS", Path::new(&systemd.address))];
    let dev = DevCluster::start_with(&dir.path().join("dev"), &["--nodes", "1", "--no-demo"], &bus);
    run_by_both_transports("service", &dev);
}

#[test]
fn cmdlets_work_through_the_command() {
    let Some(https) = Https::start(3) else { return };
    run("cmdlets", &https.services, &[]);
}

#[test]
fn cmdlets_work_through_the_http_api() {
    let Some(https) = Https::start(3) else { return };
    let (url, trusted) = (format!("https://127.0.0.1:{}", https.port), https.trusted.to_str().unwrap());
    run("cmdlets", &https.services, &["-Url", &url, "-Token", &https.admin, "-Certificate", trusted]);
}

#[test]
fn cmdlets_form_a_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let services = unconfigured(dir.path(), 3);
    let machines =
        (1..=3).map(|id| format!("{}={}", services.nodes[id as usize - 1].arguments[1], services.socket(id).display()));
    run("new-cluster", &services, &Vec::from_iter(Vec::from_iter(machines).iter().map(String::as_str)));
}
