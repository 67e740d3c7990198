//! `Virtual Machine`: a QEMU guest. QEMU runs as a process of the node, so it dies with the lease like any application.
//! The guest is shut down through its power button, and the QEMU guest agent can report its health
//! (docs/virtual-machines.md).
//!
//! When its group moves, the guest is migrated live: the services of both nodes copy its memory through [`MIGRATION`]
//! and [`MEMORY`] (docs/decisions/0022-live-migration.md). This module only detects on the source that the migration
//! has finished, and resumes the guest on the target.

pub(crate) mod disk_fencing;
pub mod disk_image;
pub mod run_state;
mod sandbox;

use crate::config_error::ConfigError;
use crate::context::disk::DiskSpec;
use crate::context::process::{Exit, LineReceiver, Process, ProcessCommand, Stream};
use crate::exec::command_line::split_command_line;
use crate::exec::health_check::{CheckError, Health};
use crate::exec::output_tail::OutputTail;
use crate::exec::path_lookup::find_program;
use crate::exec::short_command;
use crate::{Call, Context, Failure, QmpError, ResourceType, StatusUpdate};
use disk_fencing::{disk_to_reserve, io_options};
use disk_image::{check_paths, read_format};
use model::Win32Code;
use resource_schema::Start;
use resource_schema::types::virtual_machine::{DEFAULT_MEMORY_MB, IMAGE, MEMORY as MEMORY_SIZE, TERMINATE_DELAY};
use run_state::{Action, RunState, member};
use sandbox::Sandbox;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

/// The HealthCheck value that pings the QEMU guest agent.
const GUEST_AGENT: &str = "guest-agent";
/// Names of QEMU's sockets in the resource's directory. QEMU serves one client on each, so the administrator has a
/// monitor apart from the one that controls the machine.
const MONITOR: &str = "monitor";
const CONTROL: &str = "control";
const AGENT: &str = "agent";
/// Sockets for live migration: the monitor that controls it, and the stream that carries the memory out of QEMU on the
/// source and into it on the target.
pub const MIGRATION: &str = "migration";
pub const MEMORY: &str = "memory";
const QMP_HANDSHAKE: &str = r#"{"execute":"qmp_capabilities"}"#;
const POWER_BUTTON: &str = r#"{"execute":"system_powerdown"}"#;
const STATUS: &str = r#"{"execute":"query-status"}"#;
const MIGRATION_STATUS: &str = r#"{"execute":"query-migrate"}"#;
const DISKS: &str = r#"{"execute":"query-block"}"#;
const CONTINUE: &str = r#"{"execute":"cont"}"#;
const WAKE_UP: &str = r#"{"execute":"system_wakeup"}"#;
/// Announces the guest's new location to the network's switches.
const ANNOUNCE: &str = r#"{"execute":"announce-self","arguments":{"initial":50,"max":550,"rounds":5,"step":100}}"#;
/// Maximum number of status polls while a migration finishes, and their interval. The service gives up long before
/// that.
const POLLS_MAX: u32 = 10_000;
const POLL_INTERVAL: Duration = Duration::from_millis(5);
const MONITOR_TIMEOUT: Duration = Duration::from_secs(10);
/// The path of QEMU on Red Hat.
const RED_HAT_PROGRAM: &str = "/usr/libexec/qemu-kvm";

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<VirtualMachine>::default()
}

#[derive(Default)]
struct VirtualMachine {
    program: PathBuf,
    arguments: Vec<String>,
    directory: PathBuf,
    health: Health,
    /// The device to reserve, if the image is one.
    disk: Option<DiskSpec>,
    sandbox: Sandbox,
    /// The reason that the status gives for a guest that stands still.
    halt: Option<String>,
    process: Option<Box<dyn Process>>,
    output_tail: OutputTail,
}

impl VirtualMachine {
    async fn read_properties(&mut self, context: &Context) -> Result<(), ConfigError> {
        let name = format!("qemu-system-{}", std::env::consts::ARCH);
        let red_hat = || Some(PathBuf::from(RED_HAT_PROGRAM)).filter(|program| program.is_file());
        self.program = find_program(&name).or_else(red_hat).ok_or(ConfigError::NotInstalled(name))?;
        self.directory = context.create_resource_directory()?;
        let format = read_format(context, context.start.text(IMAGE).trim()).await?;
        check_paths(context, context.start.text(IMAGE).trim(), format).await?;
        self.disk = disk_to_reserve(context).await?;
        self.sandbox = Sandbox::prepare(context, &self.program, &self.directory, &options(&context.start)?).await?;
        let drive = format!("format={format},{}{}", io_options(context).await?, self.sandbox.drive_options());
        self.arguments = arguments(&context.start, &self.directory, &drive)?;
        self.health = Health::read(&context.start)?;
        Ok(())
    }

    fn command(&self, program: &str, arguments: &[String], receive_line: LineReceiver) -> ProcessCommand {
        ProcessCommand { directory: self.directory.clone(), receive_line, ..ProcessCommand::new(program, arguments) }
    }

    async fn run_check(&self, context: &Context, line: &str, timeout: Duration) -> Result<(), CheckError> {
        if line == GUEST_AGENT {
            let socket = self.directory.join(AGENT);
            context.probes().qmp_command(&socket, &[r#"{"execute":"guest-ping"}"#], timeout).await?;
            return Ok(());
        }
        let argv = split_command_line(line)?;
        let command = self.command(&argv[0], &argv[1..], Rc::new(|_, _| {}));
        short_command::run(context, command, timeout).await?;
        Ok(())
    }

    async fn start(&mut self, context: &Context, extra_args: &[&str]) -> Result<Box<dyn Process>, Failure> {
        self.output_tail = OutputTail::default();
        let lines = self.output_tail.record(context.log_lines());
        let mut arguments = self.arguments.clone();
        arguments.extend(extra_args.iter().map(|arg| (*arg).to_owned()));
        let (program, arguments) = self.sandbox.command_line(&self.program, &arguments);
        context.start_process(self.command(&program, &arguments, lines)).await
    }

    async fn execute(&self, context: &Context, command: &str) -> Result<String, QmpError> {
        context.probes().qmp_command(&self.directory.join(CONTROL), &[QMP_HANDSHAKE, command], MONITOR_TIMEOUT).await
    }

    async fn run_state(&self, context: &Context) -> Result<RunState, QmpError> {
        let reply = self.execute(context, STATUS).await?;
        let status = member(&reply, "status").unwrap_or_default();
        let details = match status {
            "postmigrate" => self.execute(context, MIGRATION_STATUS).await?,
            "io-error" => self.execute(context, DISKS).await?,
            _ => String::new(),
        };
        Ok(RunState::parse(status, &details))
    }

    async fn run(&mut self, context: &Context) -> Result<(), Failure> {
        check_no_memory_is_lost(context)?;
        let mut process = self.start(context, &[]).await?;
        let check = async |line: &str, timeout| self.run_check(context, line, timeout).await;
        match self.health.wait_until_up(context, process.as_mut(), check).await {
            Ok(()) => {
                self.process = Some(process);
                Ok(())
            }
            Err(exit) => Err(exit_failure(process.as_mut(), exit, &self.output_tail).await),
        }
    }

    /// Starts QEMU paused (`-S`), waiting for an incoming migration.
    async fn start_incoming(&mut self, context: &Context) -> Result<(), Failure> {
        let mut process = self.start(context, &["-incoming", "defer", "-S"]).await?;
        while self.execute(context, STATUS).await.is_err() {
            if let Some(exit) = process.exited_within(POLL_INTERVAL).await {
                return Err(exit_failure(process.as_mut(), exit, &self.output_tail).await);
            }
        }
        self.process = Some(process);
        Ok(())
    }

    /// Resumes the guest after its memory has arrived and the source has exited. A guest that stood still on the source
    /// arrives in that state.
    async fn resume(&self, context: &Context) -> Result<(), Failure> {
        let cannot_resume = |why: &dyn Display| {
            Failure::failed(format!("the machine was migrated from another node but cannot resume: {why}"))
        };
        let command = match self.run_state(context).await.map_err(|error| cannot_resume(&error))? {
            RunState::Incoming => return Err(cannot_resume(&"its memory is incomplete")),
            RunState::Dead(why) => return Err(cannot_resume(&why)),
            RunState::Suspended => WAKE_UP,
            _ => CONTINUE,
        };
        for command in [command, ANNOUNCE] {
            self.execute(context, command).await.map_err(|error| cannot_resume(&error))?;
        }
        Ok(())
    }

    /// Returns true if the migration to another node has completed. QEMU knows: it pauses the guest for the last step,
    /// and resumes it if that fails.
    async fn is_handed_over(&mut self, context: &Context) -> bool {
        for _ in 0..POLLS_MAX {
            match self.run_state(context).await {
                Ok(RunState::SwitchingOver) => {}
                state => return state.is_ok_and(|state| state == RunState::Migrated),
            }
            let Some(process) = &mut self.process else { return false };
            if process.exited_within(POLL_INTERVAL).await.is_some() {
                return false;
            }
        }
        false
    }

    /// Makes a guest that stands still run again, so that it notices the power button. Fails with the reason if it cannot.
    async fn press_power_button(&self, context: &Context) -> Result<(), String> {
        let execute = async |command| self.execute(context, command).await.map(drop).map_err(|error| error.to_string());
        match self.run_state(context).await.map_err(|error| error.to_string())? {
            RunState::Dead(why) => return Err(why.to_owned()),
            RunState::Suspended => execute(WAKE_UP).await?,
            RunState::DiskError { .. } | RunState::Paused | RunState::MigrationFailed => execute(CONTINUE).await?,
            _ => {}
        }
        execute(POWER_BUTTON).await
    }

    /// Presses the power button and waits. The host kills a guest that does not shut down.
    async fn stop(&mut self, context: &Context) {
        let pressed = self.press_power_button(context).await;
        let Some(process) = &mut self.process else { return };
        if let Err(why) = pressed {
            return context.report_forced_stop(&format!("it could not be asked to shut down: {why}"));
        }
        let delay_ms = context.start.dword(TERMINATE_DELAY, 180_000);
        let poll_group = async |timeout| process.wait_for_group(timeout).await.then_some(());
        if context.wait_for_exit(Duration::from_millis(delay_ms.into()), poll_group).await.is_none() {
            let halt = self.halt.as_ref().map(|why| format!("; {why}")).unwrap_or_default();
            context.report_forced_stop(&format!(
                "it had not shut down {delay_ms} ms after it was asked to ({TERMINATE_DELAY}){halt}"
            ));
        }
    }

    /// Resumes a guest that stands still if that may help, and keeps the status up to date. Returns whether the guest
    /// has been running, so that a health check says something about it.
    async fn check_run_state(&mut self, context: &Context) -> Result<bool, Failure> {
        let state = match self.run_state(context).await {
            Ok(state) => state,
            // The guest may run all the same: only a health check can tell.
            Err(why) => {
                self.show_halt(context, Some(format!("QEMU does not say whether the machine runs: {why}")));
                return Ok(true);
            }
        };
        let command = match state.action() {
            Action::Fail(why) => return Err(Failure::failed(why)),
            Action::Continue => Some(CONTINUE),
            Action::WakeUp => Some(WAKE_UP),
            Action::Wait => None,
        };
        if let Some(command) = command
            && let Err(why) = self.execute(context, command).await
        {
            context.log(Stream::Host, &format!("the machine cannot be resumed: {why}"));
        }
        if state != RunState::SwitchingOver {
            self.show_halt(context, state.reason());
        }
        Ok(state == RunState::Running)
    }

    fn show_halt(&mut self, context: &Context, halt: Option<String>) {
        if self.halt != halt {
            context.update_status(&match &halt {
                Some(why) => StatusUpdate::problem(Win32Code::ERROR_RESOURCE_NOT_AVAILABLE, why),
                None => StatusUpdate::healthy("the machine runs again"),
            });
            self.halt = halt;
        }
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        let Some(process) = &mut self.process else {
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the machine was not started"));
        };
        if let Some(exit) = process.exited_within(Duration::ZERO).await {
            return Err(exit_failure(process.as_mut(), exit, &self.output_tail).await);
        }
        if !self.check_run_state(context).await? {
            return Ok(());
        }
        let check = async |line: &str, timeout| self.run_check(context, line, timeout).await;
        match self.health.after_grace(context, self.health.run_check(context, check).await) {
            // A restart would lose the memory of a guest that was paused during the check.
            Err(why) if self.check_run_state(context).await? => Err(why.into()),
            _ => Ok(()),
        }
    }
}

/// Fails an attempt that is about to boot a guest which it should have resumed, so that the crash is reported.
pub(super) fn check_no_memory_is_lost(context: &Context) -> Result<(), Failure> {
    match context.start.continues {
        true => Err(Failure::failed("its memory was lost after the live migration, as in a power failure")),
        false => Ok(()),
    }
}

async fn exit_failure(process: &mut dyn Process, exit: Exit, output_tail: &OutputTail) -> Failure {
    process.output_received().await;
    let exit = sandbox::exit_of_qemu(exit);
    let message = match output_tail.cause() {
        _ if exit.success() => "the machine was shut down from inside".to_owned(),
        line if line.is_empty() => format!("QEMU {exit}"),
        line => format!("QEMU {exit}: {line}"),
    };
    Failure::failed(message)
}

fn options(start: &Start) -> Result<Vec<String>, ConfigError> {
    match start.text("Options").trim() {
        "" => Ok(Vec::new()),
        line => split_command_line(line).map_err(|source| ConfigError::CommandLine { property: "Options", source }),
    }
}

/// `drive` has the options of the machine's disk.
fn arguments(start: &Start, directory: &Path, drive: &str) -> Result<Vec<String>, ConfigError> {
    // QEMU treats a single comma as an option separator.
    let quoted = |path: &Path| path.display().to_string().replace(',', ",,");
    let machine = if std::env::consts::ARCH == "x86_64" { "q35" } else { "virt" };
    let [.., a, b, c] = start.resource.0.0;
    let card = format!("model=virtio-net-pci,mac=52:54:00:{a:02x}:{b:02x}:{c:02x}");
    let network = match start.text("Bridge").trim() {
        "" => format!("user,{card}"),
        bridge => format!("bridge,br={},{card}", bridge.replace(',', ",,")),
    };
    let socket = |name: &str| format!("{},server=on,wait=off", quoted(&directory.join(name)));
    let pairs = [
        ("-name", format!("guest={}", start.resource_name.replace(',', ",,"))),
        ("-uuid", start.resource.to_string()),
        ("-machine", format!("{machine},accel=kvm:tcg")),
        ("-cpu", "max".into()),
        ("-m", format!("{}M", start.dword(MEMORY_SIZE, DEFAULT_MEMORY_MB))),
        ("-smp", start.dword("Processors", 1).to_string()),
        ("-drive", format!("file={},if=virtio,{drive}", quoted(Path::new(start.text(IMAGE).trim())))),
        ("-nic", network),
        ("-display", "none".into()),
        ("-qmp", format!("unix:{}", socket(MONITOR))),
        ("-qmp", format!("unix:{}", socket(CONTROL))),
        ("-qmp", format!("unix:{}", socket(MIGRATION))),
        ("-chardev", format!("socket,id=agent,path={}", socket(AGENT))),
        ("-device", "virtio-serial".into()),
        ("-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0".into()),
    ];
    let mut arguments: Vec<String> = pairs.into_iter().flat_map(|(name, value)| [name.to_owned(), value]).collect();
    arguments.extend(options(start)?);
    Ok(arguments)
}

impl ResourceType for VirtualMachine {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { self.read_properties(context).await.map_err(Failure::from) })
    }

    fn receive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.start_incoming(context))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if let Some(disk) = &self.disk {
                context.disks().acquire(context, disk).await?;
            }
            context.set_status(&self.sandbox.status);
            match self.process {
                Some(_) => self.resume(context).await,
                None => self.run(context).await,
            }
        })
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            match self.is_handed_over(context).await {
                true => context.report_handed_over(),
                false => self.stop(context).await,
            }
            // If the reservation stays, the next owner preempts it.
            if let Some(disk) = &self.disk
                && let Err(failure) = context.disks().release(context, disk).await
            {
                context.log(Stream::Host, &format!("its disk stays reserved: {}", failure.message));
            }
            Ok(())
        })
    }

    /// Dropping the process kills its group.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.process = None;
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if let Some(disk) = &self.disk {
                context.disks().check(context, disk).await?;
            }
            self.check(context).await
        })
    }

    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {
            self.process = None;
            let directory = context.resource_directory();
            for socket in [MONITOR, CONTROL, AGENT, MIGRATION, MEMORY] {
                let _ = std::fs::remove_file(directory.join(socket));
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
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Value;

    fn machine(properties: &[(&str, &str)]) -> String {
        let properties: Vec<_> = properties.iter().map(|(name, text)| (*name, Value::Sz((*text).into()))).collect();
        let start = crate::fixture::start("Virtual Machine", &properties);
        arguments(&start, Path::new("/run/vm"), "format=qcow2,cache=none").unwrap().join(" ")
    }

    #[test]
    fn qemu_arguments_are_the_same_on_every_node() {
        let line = machine(&[("Image", "/srv/a,b.qcow2")]);
        for part in [
            "-uuid 01010101-0101-0101-0101-010101010101 ",
            "-m 1024M -smp 1 -drive file=/srv/a,,b.qcow2,if=virtio,format=qcow2,cache=none",
            "-nic user,model=virtio-net-pci,mac=52:54:00:01:01:01",
            "-qmp unix:/run/vm/monitor,server=on,wait=off",
        ] {
            assert!(line.contains(part), "{part}: {line}");
        }
        let line = machine(&[("Image", "/srv/a"), ("Bridge", "br0"), ("Options", "-vnc ':1'")]);
        assert!(line.contains("-nic bridge,br=br0,model") && line.ends_with(" -vnc :1"), "{line}");
    }
}
