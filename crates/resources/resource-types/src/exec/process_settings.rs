//! The settings with which a Generic Application's programs run: working directory, environment, user, limits and
//! optional shell.

use crate::config_error::ConfigError;
use crate::context::Context;
use crate::context::process::Quota;
use crate::context::process::{Identity, LineReceiver, ProcessCommand};
use crate::context::resource_limit::ResourceLimit;
use crate::exec::command_line::{CommandLineError, split_command_line};
use resource_schema::types::generic_application::{CPU_LIMIT, MEMORY_LIMIT};
use resource_schema::types::generic_application::{GROUP, LIMITS, SHELL, USER};
use std::path::PathBuf;

#[derive(Default)]
pub(crate) struct ProcessSettings {
    directory: PathBuf,
    environment: Vec<(String, String)>,
    identity: Identity,
    /// Empty if no shell is used.
    shell: String,
}

impl ProcessSettings {
    /// Reads the properties and sets the quota. Creates the resource's own directory if no other is set.
    pub(crate) fn read(context: &Context) -> Result<ProcessSettings, ConfigError> {
        let start = &context.start;
        let given = start.text("CurrentDirectory");
        let user = start.text(USER.name).trim();
        let network_variables = context.network_variables();
        let host_name = start.host_names().map(|names| names.host.clone()).unwrap_or_default();
        let limits = start
            .list(LIMITS.name)
            .iter()
            .filter(|limit| !limit.trim().is_empty())
            .map(|limit| limit.parse::<ResourceLimit>());
        let identity = Identity {
            user: user.to_owned(),
            group: start.text(GROUP.name).trim().to_owned(),
            // Other users cannot enter the parent of the resource's own directory.
            start_in_home: given.is_empty() && !user.is_empty(),
            limits: limits.collect::<Result<_, _>>()?,
            host_name,
        };
        let directory = match given {
            "" if identity.start_in_home => PathBuf::from("/"),
            "" => context.create_resource_directory()?,
            given => PathBuf::from(given),
        };
        let mut environment = context.environment();
        environment.extend(network_variables);
        environment.extend(parse_variables(start.list("Environment"))?);
        context.processes().set_quota(Quota {
            memory_mb: start.dword(MEMORY_LIMIT.name, 0),
            cpu_percent: start.dword(CPU_LIMIT.name, 0),
        });
        Ok(ProcessSettings { directory, environment, identity, shell: start.text(SHELL.name).trim().to_owned() })
    }

    /// Returns the program and arguments for a command line.
    pub(crate) fn argv(&self, line: &str) -> Result<Vec<String>, CommandLineError> {
        if self.shell.is_empty() {
            return split_command_line(line);
        }
        match line.trim() {
            "" => Err(CommandLineError::Empty),
            _ => Ok(vec![self.shell.clone(), "-c".to_owned(), line.to_owned()]),
        }
    }

    pub(crate) fn command(&self, argv: &[String], receive_line: LineReceiver) -> ProcessCommand {
        ProcessCommand {
            program: argv[0].clone(),
            arguments: argv[1..].to_vec(),
            directory: self.directory.clone(),
            environment: self.environment.clone(),
            receive_line,
            identity: self.identity.clone(),
        }
    }
}

pub(crate) fn parse_variables(items: &[String]) -> Result<Vec<(String, String)>, ConfigError> {
    let parse = |item: &String| match item.split_once('=') {
        Some((name, value)) if !name.is_empty() && !item.contains('\0') => Ok((name.to_owned(), value.to_owned())),
        _ => Err(ConfigError::invalid(format!("Environment contains `{item}`, which is not NAME=VALUE"))),
    };
    items.iter().map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shell_is_only_used_when_configured() {
        let mut settings = ProcessSettings::default();
        let line = "cat /etc/passwd | wc -l";
        assert_eq!(settings.argv(line).unwrap(), ["cat", "/etc/passwd", "|", "wc", "-l"]);
        settings.shell = "/bin/sh".into();
        assert_eq!(settings.argv(line).unwrap(), ["/bin/sh", "-c", line]);
        assert!(settings.argv("  ").is_err());
    }
}
