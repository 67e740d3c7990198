//! `Container`: a podman or docker container, run through the engine's CLI. It is online once it passes its health
//! check or, without one, has stayed up briefly. It fails when it exits (docs/containers.md).
//!
//! With docker, its processes are not children of the host and do not die with the engine's command. It therefore runs
//! under a cgroup that the host and its guard can kill. That cgroup is unique to the resource and the node's
//! incarnation. The engine starts the container once and never restarts it.

use crate::config_error::ConfigError;
use crate::context::process::{Exit, LineReceiver, Process, ProcessCommand};
use crate::context::system_service::HeldCgroup;
use crate::exec::command_line::split_command_line;
use crate::exec::health_check::{CheckError, Health};
use crate::exec::output_tail::OutputTail;
use crate::exec::short_command::{self, CommandError};
use crate::exec::start_output::{self, Phase};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use resource_schema::types::container::TERMINATE_DELAY;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// The beginnings of the variables that change what Podman, Docker or their loader does.
const ENGINE_VARIABLES: [&str; 20] = [
    "ALL_PROXY=",
    "CONTAINER",
    "DBUS_",
    "DOCKER_",
    "GODEBUG=",
    "HOME=",
    "HTTPS_PROXY=",
    "HTTP_PROXY=",
    "LD_",
    "NO_PROXY=",
    "PATH=",
    "PODMAN_",
    "REGISTRY_AUTH_FILE=",
    "SSL_CERT_",
    "STORAGE_DRIVER=",
    "TMPDIR=",
    "XDG_",
    "http_proxy=",
    "https_proxy=",
    "no_proxy=",
];
/// Supported engines, in order of preference.
const ENGINES: [&str; 2] = ["podman", "docker"];
/// Options that the cluster sets itself, or that would take the container out of its control.
const RESERVED_OPTIONS: &[&str] =
    &["--cgroup-parent", "--cgroups", "--cidfile", "--detach", "--name", "--replace", "--restart", "--rm"];
/// Timeout for quick engine commands.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
/// Bounds of the backoff while polling for the container to run.
const POLL_BACKOFF_MIN: Duration = Duration::from_millis(20);
const POLL_BACKOFF_MAX: Duration = Duration::from_secs(1);
/// The exit status with which the engines report SIGKILL.
const KILLED: Exit = Exit::Status(128 + 9);

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<Container>::default()
}

#[derive(Default)]
struct Container {
    engine: String,
    name: String,
    /// The arguments of `run` that follow the fixed options.
    run_args: Vec<String>,
    health: Health,
    /// The `podman run` process, which exits with the container.
    process: Option<Box<dyn Process>>,
    output_tail: OutputTail,
    /// The engine may still have a record of the container.
    needs_removal: bool,
}

impl Container {
    fn read_properties(&mut self, context: &Context) -> Result<(), ConfigError> {
        let start = &context.start;
        let split = |property: &'static str| match start.text(property).trim() {
            "" => Ok(Vec::new()),
            line => split_command_line(line).map_err(|source| ConfigError::CommandLine { property, source }),
        };
        let (options, command, image) = (split("Options")?, split("Command")?, start.text("Image").trim());
        check_options(&options)?;
        if image.is_empty() || image.starts_with('-') || image.contains(char::is_whitespace) {
            return Err(ConfigError::invalid(format!("Image `{image}` is not a valid image name")));
        }
        self.engine = find_engine(start.text("Engine").trim())?;
        self.name = format!("quorate-{}", start.resource);
        self.run_args = options.into_iter().chain([image.to_owned()]).chain(command).collect();
        self.health = Health::read(start)?;
        Ok(())
    }

    fn is_podman(&self) -> bool {
        self.engine == ENGINES[0]
    }

    fn command(&self, context: &Context, args: &[&str], receive_line: LineReceiver) -> ProcessCommand {
        // Force podman to use plain cgroup paths, whatever its configuration says.
        let all = if self.is_podman() { &["--cgroup-manager=cgroupfs"][..] } else { &[] };
        ProcessCommand {
            environment: context.environment(),
            receive_line,
            ..ProcessCommand::new(&self.engine, all.iter().chain(args))
        }
    }

    async fn run_engine(&self, context: &Context, args: &[&str], limit: Duration) -> Result<String, CommandError> {
        short_command::run(context, self.command(context, args, Rc::new(|_, _| {})), limit).await
    }

    /// Returns the parent cgroup, both as the engine's argument and as a cgroup path.
    async fn parent_cgroup(&self, context: &Context) -> Result<(String, String), Failure> {
        let resource = context.start.resource.to_string().replace('-', "");
        let name = format!("quorate_{}_{resource}", context.node.incarnation);
        if self.is_podman() {
            return Ok((format!("/{name}"), format!("/{name}")));
        }
        let driver = self.run_engine(context, &["info", "--format", "{{.CgroupDriver}}"], COMMAND_TIMEOUT).await;
        match driver.map_err(Failure::failed)?.as_str() {
            "systemd" => Ok((format!("{name}.slice"), format!("/{name}.slice"))),
            _ => Ok((format!("/{name}"), format!("/{name}"))),
        }
    }

    async fn run(&mut self, context: &Context) -> Result<(), Failure> {
        let (parent, group) = self.parent_cgroup(context).await?;
        let group = context.services().hold_cgroup(&group).await?;
        // An earlier incarnation may have left a container with this name. Usually there is none.
        let _ = self.run_engine(context, &["rm", "--force", &self.name], COMMAND_TIMEOUT).await;
        // Pulling an image can take long, so the engine's output counts as progress.
        let phase = Rc::new(Cell::new(Phase::Preparing));
        self.output_tail = OutputTail::default();
        let lines = self.output_tail.record(start_output::log_lines(context, Rc::clone(&phase)));
        let variables = context.environment();
        let variables =
            variables.iter().map(|(name, _)| name.as_str()).filter(|name| !name.starts_with("QUORATE_PROPERTY_"));
        let parent = format!("--cgroup-parent={parent}");
        let mut args = vec!["run", "--rm", "--restart=no", "--name", &self.name, &parent];
        args.extend(variables.flat_map(|name| ["--env", name]));
        // The values go through the engine's environment, because every user can read a command line. The engine
        // would obey some variables itself, and those are no secrets, unless a proxy has a password.
        let is_for_engine = |item: &String| {
            context.start.secrets.redact(item) == *item
                && model::secret::mask_embedded(item) == *item
                && ENGINE_VARIABLES.iter().any(|prefix| item.starts_with(prefix))
        };
        let (plain, secret): (Vec<_>, Vec<_>) = context
            .start
            .list("Environment")
            .iter()
            .cloned()
            .partition(|item| is_for_engine(item) || !item.contains('='));
        let secret = crate::exec::process_settings::parse_variables(&secret)?;
        args.extend(plain.iter().chain(secret.iter().map(|(name, _)| name)).flat_map(|item| ["--env", item]));
        args.extend(self.run_args.iter().map(String::as_str));
        let mut command = self.command(context, &args, lines);
        command.environment.extend(secret);
        let mut process = context.start_process(command).await?;
        self.needs_removal = true;
        self.wait_until_running(context, process.as_mut(), group.as_ref()).await?;
        phase.set(Phase::Starting);
        let check = async |line: &str, limit| self.run_check(context, line, limit).await;
        let up = self.health.wait_until_up(context, process.as_mut(), check).await;
        phase.set(Phase::Running);
        if let Err(exit) = up {
            return Err(exit_failure(process.as_mut(), exit, &self.output_tail).await);
        }
        context.set_status(&format!("{} of {}", self.name, self.engine));
        self.process = Some(process);
        Ok(())
    }

    async fn wait_until_running(
        &self,
        context: &Context,
        process: &mut dyn Process,
        group: &dyn HeldCgroup,
    ) -> Result<(), Failure> {
        let mut pause = POLL_BACKOFF_MIN;
        let running = ["inspect", "--type", "container", "--format", "{{.State.Running}}", &self.name];
        loop {
            if let Some(exit) = process.exited_within(pause).await {
                return Err(exit_failure(process, exit, &self.output_tail).await);
            }
            // Checking the cgroup is cheap, but only the engine knows whether the container is ready or runs in another
            // cgroup.
            let may_run = group.is_populated() || pause == POLL_BACKOFF_MAX;
            if may_run && self.run_engine(context, &running, COMMAND_TIMEOUT).await.is_ok_and(|state| state == "true") {
                break;
            }
            pause = (pause * 2).min(POLL_BACKOFF_MAX);
        }
        if group.is_populated() {
            group.mark_complete();
            return Ok(());
        }
        let _ = self.run_engine(context, &["rm", "--force", &self.name], COMMAND_TIMEOUT).await;
        let message = format!(
            "{} runs the container where the cluster cannot kill it when the node has to release it: cgroup v2 is required",
            self.engine
        );
        Err(Failure::new(Win32Code::ERROR_NOT_SUPPORTED, message))
    }

    /// Runs the command of a health check inside the container.
    async fn run_check(&self, context: &Context, line: &str, limit: Duration) -> Result<(), CheckError> {
        let args = split_command_line(line)?;
        let mut all = vec!["exec", &self.name];
        all.extend(args.iter().map(String::as_str));
        self.run_engine(context, &all, limit).await?;
        Ok(())
    }

    /// Stops the container through the engine, which sends the image's stop signal and kills it after TerminateDelay.
    async fn stop(&mut self, context: &Context) -> Result<(), Failure> {
        let Some(mut process) = self.process.take() else { return Ok(()) };
        let delay_ms = context.start.dword(TERMINATE_DELAY, 10_000);
        let seconds = delay_ms.div_ceil(1000).to_string();
        let command = self.command(context, &["stop", "--time", &seconds, &self.name], context.log_lines());
        let mut stopping = context.start_process(command).await?;
        let limit = Duration::from_millis(delay_ms.into()) + COMMAND_TIMEOUT;
        let exit = context.wait_for_exit(limit, async |timeout| process.exited_within(timeout).await).await;
        let exit = exit.ok_or_else(|| Failure::failed(format!("{} did not stop it", self.engine)))?;
        if exit == KILLED {
            context.report_forced_stop(&format!(
                "it was still running {delay_ms} ms after it was asked to stop ({TERMINATE_DELAY})"
            ));
        }
        self.needs_removal = stopping.exited_within(COMMAND_TIMEOUT).await != Some(Exit::Status(0));
        Ok(())
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        let Some(process) = &mut self.process else {
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the container was not started"));
        };
        if let Some(exit) = process.exited_within(Duration::ZERO).await {
            return Err(exit_failure(process.as_mut(), exit, &self.output_tail).await);
        }
        let check = async |line: &str, limit| self.run_check(context, line, limit).await;
        let result = self.health.run_check(context, check).await;
        Ok(result?)
    }
}

async fn exit_failure(process: &mut dyn Process, exit: Exit, output_tail: &OutputTail) -> Failure {
    process.output_received().await;
    match output_tail.cause() {
        line if line.is_empty() => Failure::failed(format!("the container {exit}")),
        line => Failure::failed(format!("the container {exit}: {line}")),
    }
}

/// Returns the named engine, or the first installed one if none is named.
fn find_engine(named: &str) -> Result<String, ConfigError> {
    let engines: Vec<&str> = ENGINES.into_iter().filter(|engine| named.is_empty() || *engine == named).collect();
    if engines.is_empty() {
        return Err(ConfigError::invalid(format!("Engine must be podman or docker, not `{named}`")));
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_installed = |engine: &&str| std::env::split_paths(&path).any(|directory| directory.join(engine).is_file());
    let found = engines.iter().copied().find(is_installed);
    found.map(str::to_owned).ok_or_else(|| ConfigError::NotInstalled(engines.join(" and no ")))
}

pub(crate) fn check_options(options: &[String]) -> Result<(), ConfigError> {
    for option in options {
        let name = option.split_once('=').map_or(option.as_str(), |(name, _)| name);
        // Several flags may be combined in one argument: -dit.
        let flags = option.strip_prefix('-').filter(|flags| flags.bytes().all(|c| b"ditPq".contains(&c)));
        if RESERVED_OPTIONS.contains(&name) || flags.is_some_and(|flags| flags.contains('d')) {
            return Err(ConfigError::invalid(format!(
                "Options cannot contain {name}: the cluster starts and stops the container"
            )));
        }
    }
    Ok(())
}

impl ResourceType for Container {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { self.read_properties(context).map_err(Failure::from) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.run(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    /// The host kills the cgroup.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.process = None;
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    /// Removes a killed container, whose name and ports the engine would otherwise keep.
    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {
            if std::mem::take(&mut self.needs_removal) {
                // If this fails, the next start removes it.
                let _ = self.run_engine(context, &["rm", "--force", &self.name], COMMAND_TIMEOUT).await;
            }
        })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        let (process, output_tail) = (self.process.as_mut()?, &self.output_tail);
        Some(Box::pin(async move {
            let exit = process.exited().await;
            exit_failure(process.as_mut(), exit, output_tail).await
        }))
    }

    fn needs_looks_alive(&self) -> bool {
        self.health.has_check()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_options_are_rejected() {
        let check = |line: &str| check_options(&split_command_line(line).unwrap());
        for good in ["--publish 80:80 -v /srv:/data", "-e d=1", "-it", "--env-file /x", "-P -p 1:1"] {
            assert!(check(good).is_ok(), "{good}");
        }
        for bad in ["-d", "-itd", "--detach=true", "--restart always", "--restart=always", "-p 1:1 --name web", "--rm"]
        {
            assert!(check(bad).is_err(), "{bad}");
        }
    }
}
