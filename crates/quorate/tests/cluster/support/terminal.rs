//! A shell in which `quorate` is the binary under test and connects to the test cluster.

use super::{program, stderr, stdout};
use lab::Services;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

pub struct Terminal {
    pub bin: PathBuf,
    /// The value of QUORATE_CLUSTER.
    cluster: PathBuf,
}

impl Terminal {
    pub fn new(dir: &Path, services: &Services) -> Terminal {
        Terminal::for_cluster(dir, services.socket(1))
    }

    /// Creates a shell for `cluster`, which is a service socket or a `quorate dev` directory.
    pub fn for_cluster(dir: &Path, cluster: PathBuf) -> Terminal {
        let bin = dir.join("bin");
        std::fs::create_dir_all(&bin).unwrap();
        std::os::unix::fs::symlink(program(), bin.join("quorate")).unwrap();
        // Tests run as root or as the service's own user, so `sudo` has nothing to do.
        lab::write_script(&bin.join("sudo"), "#!/bin/sh\nexec \"$@\"\n");
        Terminal { bin, cluster }
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new("sh");
        let path = std::env::var("PATH").unwrap_or_default();
        command.args(["-ec", line]).current_dir(&self.bin).stdin(Stdio::null());
        command.env("PATH", format!("{}:{path}", self.bin.display())).env("QUORATE_CLUSTER", &self.cluster);
        command
    }

    pub fn run(&self, line: &str) -> Output {
        self.command(line).output().expect("there is a shell")
    }

    #[track_caller]
    pub fn run_ok(&self, line: &str) -> String {
        let output = self.run(line);
        assert!(output.status.success(), "{line}: {}{}", stdout(&output), stderr(&output));
        stdout(&output)
    }
}

pub fn add_sleeper(terminal: &Terminal, group: &str, resource: &str) {
    terminal.run_ok(&format!("quorate group create {group}"));
    terminal.run_ok(&format!("quorate resource create {resource} --group {group} --type 'Generic Application'"));
    terminal.run_ok(&format!("quorate resource set {resource} CommandLine='sleep 1000' CurrentDirectory=/"));
    terminal.run_ok(&format!("quorate group online {group}"));
}
