//! Runs the scripts in `powershell/tests` against real services, through the command and through the HTTP API.

use crate::support::{Services, program, stderr, stdout, unconfigured};
use crate::web::fixture::Https;
use std::path::Path;
use std::process::{Command, Stdio};

fn run(script: &str, services: &Services, arguments: &[&str]) {
    run_script(script, &services.dir, &services.socket(1), arguments);
}

pub fn run_script(script: &str, dir: &Path, cluster: &Path, arguments: &[&str]) {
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
