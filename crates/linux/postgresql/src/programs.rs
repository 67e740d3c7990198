//! Finds and runs the programs of PostgreSQL.

use crate::Config;
use crate::control::Control;
use crate::data_directory::DataDirectory;
use crate::error::{Error, Result, WithPath};
use os::{Program, ProgramError};
use rustix::process::{Pid, Signal, kill_process_group};
use std::env;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Command;

const VERSIONS: std::ops::Range<u32> = 14..100;

#[derive(Clone)]
pub(crate) struct Programs(PathBuf);

/// Kills a program with its children, such as the second process of `pg_basebackup`, when a run is cancelled.
struct ProcessGroup(Option<Pid>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // An error means that none of them is left.
        let _ = self.0.map(|group| kill_process_group(group, Signal::KILL));
    }
}

impl Programs {
    /// Finds the programs for a version of the data, or the newest ones if `version` is empty.
    pub fn find(config: &Config, version: &str) -> Result<Programs> {
        let versions = match version.parse() {
            _ if version.is_empty() => VERSIONS,
            Ok(number) if VERSIONS.contains(&number) => number..number + 1,
            _ => return Err(Error::TooOld(version.into())),
        };
        let packaged = versions.rev().flat_map(|it| {
            [
                format!("/usr/lib/postgresql/{it}/bin"),
                format!("/usr/pgsql-{it}/bin"),
                format!("/usr/lib/postgresql{it}/bin"),
            ]
        });
        let path = env::var_os("PATH").unwrap_or_default();
        let found = packaged.map(PathBuf::from).chain(env::split_paths(&path)).find(|it| it.join("postgres").exists());
        let missing = || Error::NotInstalled(if version.is_empty() { "14 or later" } else { version }.into());
        config.bin_directory.clone().or(found).map(Programs).ok_or_else(missing)
    }

    pub fn command(&self, program: &str) -> Command {
        Programs::with_clean_environment(Command::new(self.0.join(program)))
    }

    pub fn shell(line: &str) -> Command {
        let mut command = Programs::with_clean_environment(Command::new("/bin/sh"));
        command.args(["-c", line]);
        command
    }

    fn with_clean_environment(mut command: Command) -> Command {
        let is_private = |name: &str| {
            name.starts_with("PG")
                || name.starts_with("QUORATE_PROPERTY_")
                || ["HOME", "LANGUAGE", "LC_ALL"].contains(&name)
        };
        command.env_clear().envs(env::vars_os().filter(|(name, _)| !is_private(&name.to_string_lossy())));
        command.env("LC_MESSAGES", "C").current_dir("/").stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    pub async fn output(&self, program: &'static str, arguments: &[&str]) -> Result<String> {
        match Program::from(self.command(program).into_std()).args(arguments).output().await {
            Ok(output) => Ok(output.stdout.trim().into()),
            Err(ProgramError::Failed(output)) => {
                let reason = output.stderr.lines().next().map_or_else(|| output.status.to_string(), String::from);
                Err(Error::Program { program, reason })
            }
            Err(error) => Err(Error::NotRun(error)),
        }
    }

    /// Returns the value of a setting with this configuration file, or the error in that file.
    pub async fn configured_value(&self, data: &DataDirectory, file: impl AsRef<Path>, name: &str) -> Result<String> {
        let file = file.as_ref();
        let (directory, data) = (file.parent().unwrap_or(file).to_string_lossy(), data.path.display());
        let (file, data) = (format!("config_file={}", file.display()), format!("data_directory={data}"));
        self.output("postgres", &["-C", name, "-D", &directory, "-c", &file, "-c", &data]).await
    }

    pub async fn control(&self, data: &DataDirectory) -> Result<Control> {
        let text = self.output("pg_controldata", &[&data.path.to_string_lossy()]).await?;
        Control::parse(&text).ok_or(Error::Unexpected("control file"))
    }

    /// Runs a program with `--progress`, and passes on the percentages that it prints.
    pub async fn run_with_progress(
        &self,
        program: &'static str,
        arguments: &[&str],
        report: impl Fn(u8),
    ) -> Result<()> {
        let (mut command, path) = (self.command(program), self.0.join(program));
        let mut child = command
            .args(arguments)
            .arg("--progress")
            .process_group(0)
            .stderr(Stdio::piped())
            .spawn()
            .with_path(&path)?;
        let mut group = ProcessGroup(child.id().and_then(|id| Pid::from_raw(id.cast_signed())));
        let (mut lines, mut error) = (BufReader::new(child.stderr.take().expect("it is piped")).split(b'\n'), None);
        while let Some(line) = lines.next_segment().await.with_path(&path)? {
            let line = String::from_utf8_lossy(&line);
            match line.split_once("%)").and_then(|(before, _)| before.rsplit('(').next()?.parse().ok()) {
                Some(percent) => report(percent),
                // `pg_rewind` says this before it changes anything.
                None if line.contains("need to copy") => report(0),
                None => eprintln!("{line}"),
            }
            error = error
                .or(line.split_once("error: ").or(line.split_once("fatal: ")).map(|(_, reason)| reason.to_owned()));
        }
        let status = child.wait().await.with_path(&path)?;
        group.0 = None;
        if status.success() {
            Ok(())
        } else {
            Err(Error::Program { program, reason: error.unwrap_or_else(|| status.to_string()) })
        }
    }
}
