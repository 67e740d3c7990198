//! Runs shell lines against node 1 of a test cluster, as an administrator types them.

use super::{DEADLINE, Services, command, program, stderr, stdout, wait_until};
use serde_json::Value as Json;
use std::path::Path;
use std::process::{Output, Stdio};

/// `app GROUP COMMAND [PROPERTY=VALUE...]` creates a group on n1 with the application GROUP-app.
const FUNCTIONS: &str = r#"app() {
    group=$1 line=$2; shift 2
    quorate group create $group --owner n1
    quorate resource create $group-app --group $group --type 'Generic Application' \
        Shell=/bin/sh CurrentDirectory="$PWD" CommandLine="$line" "$@"
}"#;

/// A shell in the cluster's directory.
pub struct Shell<'a>(pub &'a Services);

impl Shell<'_> {
    pub fn run(&self, lines: &str) -> Output {
        let path = format!("{}:/usr/bin:/bin", program().parent().expect("it is in a directory").display());
        let mut shell = command(Path::new("/bin/sh"));
        shell.arg("-ec").arg(format!("{FUNCTIONS}\n{lines}")).current_dir(&self.0.dir).stdin(Stdio::null());
        shell.env("PATH", path).env("QUORATE_CLUSTER", self.0.socket(1)).output().expect("there is a shell")
    }

    /// Asserts that all lines succeed, and returns their output.
    #[track_caller]
    pub fn ok(&self, lines: &str) -> String {
        let output = self.run(lines);
        assert!(output.status.success(), "{lines}\n{}{}", stdout(&output), stderr(&output));
        stdout(&output)
    }

    #[track_caller]
    pub fn json(&self, line: &str) -> Json {
        serde_json::from_str(&self.ok(&format!("{line} -o json"))).expect("it is JSON")
    }

    #[track_caller]
    pub fn prints(&self, lines: &str, expected: &str) {
        let output = self.ok(lines);
        assert!(output.contains(expected), "{lines}\n{output}");
    }

    /// Asserts that the lines succeed, and print something other than `unexpected`. `! COMMAND | grep` would also pass
    /// if the command failed.
    #[track_caller]
    pub fn prints_no(&self, lines: &str, unexpected: &str) {
        let output = self.ok(lines);
        assert!(!output.is_empty() && !output.contains(unexpected), "{lines}\n{output}");
    }

    /// Asserts that a line fails, and prints `expected` on either stream.
    #[track_caller]
    pub fn fails(&self, line: &str, expected: &str) {
        let output = self.run(line);
        let text = stdout(&output) + &stderr(&output);
        assert!(!output.status.success() && text.contains(expected), "{line}: {}\n{text}", output.status);
    }

    #[track_caller]
    pub fn eventually(&self, line: &str) {
        wait_until(line, DEADLINE, || self.run(line).status.success().then_some(()));
    }
}
