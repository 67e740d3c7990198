//! `Virtual Machine`: a machine that QEMU runs as a process of the node, so that it ends with the lease like every application. It is asked to shut
//! down as by its power button, and the agent of QEMU in the guest says whether its system works (docs/roles.md).
//!
//! When its group moves, it goes along while it runs: the services of both nodes have its memory copied by way of [`MIGRATION`] and [`MEMORY`]
//! (docs/decisions/0027-live-migration.md). Here the source only sees that it was, and the target goes on with it.

use super::USE_RESERVATIONS;
use crate::built_in::BuiltInType;
use crate::command_line::split_command_line;
use crate::disk::DiskOrder;
use crate::health_check::{HEALTH_CHECK, HEALTH_CHECK_TIMEOUT, Health, STARTUP_TIME};
use crate::installed::find_program;
use crate::last_words::LastWords;
use crate::leftover::LeftoverRule;
use crate::machine_image::format_of;
use crate::machine_storage::{IMAGE, TAKE_FROM_OTHERS, cache_mode, disk_to_reserve, leftover};
use crate::process::{Exit, Identity, LineReceiver, Process, ProcessCommand, Stream};
use crate::start::Start;
use crate::{Call, Context, Failure, ResourceType, short_command};
use model::Win32Code;
use model::property::Range::{Any, Within};
use model::property::row::{SWITCH, dword, text};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(
            "Bridge",
            "the bridge of the node to which its network card is connected; when empty it can only connect to others, through the node",
        ),
        HEALTH_CHECK,
        HEALTH_CHECK_TIMEOUT,
        text(IMAGE, "its disk: a file or a device, by the same path on every node").required(),
        dword("Memory", 1024, Within(16, 16 * 1024 * 1024), "its memory").unit("MB"),
        text("Options", "further options of QEMU: -cdrom /srv/debian.iso -vnc :1"),
        dword("Processors", 1, Within(1, 1024), "how many it has"),
        STARTUP_TIME,
        dword(
            TERMINATE_DELAY,
            180_000,
            Any,
            "how long its operating system may take to shut down before the machine is switched off",
        )
        .unit("ms"),
    ],
    optional: &[
        dword(TAKE_FROM_OTHERS, 0, SWITCH, "also take its device from a cluster or program that has reserved it")
            .since(3),
        dword(
            USE_RESERVATIONS,
            1,
            SWITCH,
            "reserve an Image that is a device. With 0 its group waits until a silent node is back, or known to be off",
        )
        .since(3),
    ],
    level: 2,
    migrates: true,
    ..BuiltInType::new(VIRTUAL_MACHINE, "virtual-machine", LeftoverRule::Depends(leftover), || {
        Box::<VirtualMachine>::default()
    })
};

/// The name of the type.
pub const VIRTUAL_MACHINE: &str = "Virtual Machine";
const TERMINATE_DELAY: &str = "TerminateDelay";
/// As a health check: the agent in the guest is asked.
const GUEST_AGENT: &str = "guest-agent";
/// The sockets of QEMU, in the folder of the resource.
const MONITOR: &str = "monitor";
const AGENT: &str = "agent";
/// The monitor by which its memory is copied, and the way of the memory: of the source out of QEMU, and of the target into it.
pub const MIGRATION: &str = "migration";
pub const MEMORY: &str = "memory";
const HELLO: &str = r#"{"execute":"qmp_capabilities"}"#;
const POWER_BUTTON: [&str; 2] = [HELLO, r#"{"execute":"system_powerdown"}"#];
const STATUS: [&str; 2] = [HELLO, r#"{"execute":"query-status"}"#];
/// The switches of its network learn where it is now.
const GO_ON: [&str; 3] = [
    HELLO,
    r#"{"execute":"cont"}"#,
    r#"{"execute":"announce-self","arguments":{"initial":50,"max":550,"rounds":5,"step":100}}"#,
];
/// Looks at a machine that is being handed over, and the time between two of them. The service gives up long before.
const LOOKS: u32 = 10_000;
const LOOK_AGAIN: Duration = Duration::from_millis(5);
const MONITOR_LIMIT: Duration = Duration::from_secs(10);
/// Where Red Hat has it.
const RED_HAT_PROGRAM: &str = "/usr/libexec/qemu-kvm";

#[derive(Default)]
struct VirtualMachine {
    program: PathBuf,
    arguments: Vec<String>,
    directory: PathBuf,
    health: Health,
    /// Its image, if that is a device that it reserves.
    disk: Option<DiskOrder>,
    process: Option<Box<dyn Process>>,
    last_words: LastWords,
}

impl VirtualMachine {
    async fn read_properties(&mut self, context: &Context) -> Result<(), String> {
        let name = format!("qemu-system-{}", std::env::consts::ARCH);
        let red_hat = || Some(PathBuf::from(RED_HAT_PROGRAM)).filter(|program| program.is_file());
        self.program = find_program(&name).or_else(red_hat).ok_or_else(|| format!("this node has no {name}"))?;
        self.directory = context.make_resource_directory()?;
        let format = format_of(context, context.start.text(IMAGE).trim()).await?;
        self.disk = disk_to_reserve(context).await?;
        self.arguments = arguments(&context.start, &self.directory, format, cache_mode(context).await?)?;
        self.health = Health::read(&context.start)?;
        Ok(())
    }

    fn command(&self, program: &str, arguments: &[String], receive_line: LineReceiver) -> ProcessCommand {
        ProcessCommand {
            program: program.to_owned(),
            arguments: arguments.to_vec(),
            directory: self.directory.clone(),
            environment: Vec::new(),
            receive_line,
            identity: Identity::default(),
        }
    }

    async fn run_check(&self, context: &Context, line: &str, limit: Duration) -> Result<(), String> {
        if line == GUEST_AGENT {
            let socket = self.directory.join(AGENT);
            return context.probes().command(&socket, &[r#"{"execute":"guest-ping"}"#], limit).await.map(drop);
        }
        let words = split_command_line(line).map_err(|error| error.to_string())?;
        let command = self.command(&words[0], &words[1..], Rc::new(|_, _| {}));
        short_command::run(context, command, limit).await.map(drop)
    }

    async fn start(&mut self, context: &Context, more: &[&str]) -> Result<Box<dyn Process>, Failure> {
        self.last_words = LastWords::default();
        let lines = self.last_words.listen(context.log_lines());
        let mut arguments = self.arguments.clone();
        arguments.extend(more.iter().map(|word| (*word).to_owned()));
        context.start_process(self.command(&self.program.display().to_string(), &arguments, lines)).await
    }

    async fn run(&mut self, context: &Context) -> Result<(), Failure> {
        let mut process = self.start(context, &[]).await?;
        let check = async |line: &str, limit| self.run_check(context, line, limit).await;
        match self.health.wait_until_up(context, process.as_mut(), check).await {
            Ok(()) => {
                self.process = Some(process);
                Ok(())
            }
            Err(exit) => Err(ended(process.as_mut(), exit, &self.last_words).await),
        }
    }

    /// QEMU waits for the memory of the machine, and runs nothing (`-S`).
    async fn wait_for_memory(&mut self, context: &Context) -> Result<(), Failure> {
        let mut process = self.start(context, &["-incoming", "defer", "-S"]).await?;
        let socket = self.directory.join(MONITOR);
        while context.probes().command(&socket, &STATUS, MONITOR_LIMIT).await.is_err() {
            if let Some(exit) = process.exited_within(LOOK_AGAIN).await {
                return Err(ended(process.as_mut(), exit, &self.last_words).await);
            }
        }
        self.process = Some(process);
        Ok(())
    }

    /// The memory is there, and the source has ended.
    async fn go_on(&self, context: &Context) -> Result<(), Failure> {
        let socket = self.directory.join(MONITOR);
        let went_on = match context.probes().command(&socket, &STATUS, MONITOR_LIMIT).await {
            Ok(status) if !has_status(&status, "paused") => Err(format!("its memory is not whole: {status}")),
            Ok(_) => context.probes().command(&socket, &GO_ON, MONITOR_LIMIT).await.map(drop),
            Err(why) => Err(why),
        };
        let failed = |why| format!("the machine came from another node and does not go on: {why}");
        went_on.map_err(|why| Failure::new(Win32Code::ERROR_RESOURCE_FAILED, failed(why)))
    }

    /// Whether another node has everything of it. QEMU knows: it pauses the machine for the last step, and runs it again if that fails.
    async fn is_handed_over(&mut self, context: &Context) -> bool {
        let socket = self.directory.join(MONITOR);
        for _ in 0..LOOKS {
            match context.probes().command(&socket, &STATUS, MONITOR_LIMIT).await {
                Ok(status) if has_status(&status, "finish-migrate") => {}
                status => return status.is_ok_and(|status| has_status(&status, "postmigrate")),
            }
            let Some(process) = &mut self.process else { return false };
            if process.exited_within(LOOK_AGAIN).await.is_some() {
                return false;
            }
        }
        false
    }

    /// As by its power button. What does not go then is switched off by the host.
    async fn stop(&mut self, context: &Context) {
        let Some(process) = &mut self.process else { return };
        let socket = self.directory.join(MONITOR);
        if let Err(why) = context.probes().command(&socket, &POWER_BUTTON, MONITOR_LIMIT).await {
            return context.forced(&format!("it could not be asked to shut down: {why}"));
        }
        let delay_ms = context.start.dword(TERMINATE_DELAY, 180_000);
        let group_ended = async |patience| process.group_ended(patience).await.then_some(());
        if context.wait_for_end(Duration::from_millis(delay_ms.into()), group_ended).await.is_none() {
            context.forced(&format!("it had not shut down {delay_ms} ms after it was asked to ({TERMINATE_DELAY})"));
        }
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        let Some(process) = &mut self.process else {
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the machine was not started"));
        };
        if let Some(exit) = process.exited_within(Duration::ZERO).await {
            return Err(ended(process.as_mut(), exit, &self.last_words).await);
        }
        let check = async |line: &str, limit| self.run_check(context, line, limit).await;
        self.health.ask(context, check).await.map_err(|why| {
            Failure::new(Win32Code::ERROR_RESOURCE_FAILED, format!("its health check was not good: {why}"))
        })
    }
}

fn has_status(answer: &str, status: &str) -> bool {
    answer.contains(&format!("\"{status}\""))
}

async fn ended(process: &mut dyn Process, exit: Exit, last_words: &LastWords) -> Failure {
    process.output_received().await;
    let message = match last_words.any() {
        _ if exit.success() => "the machine was shut down from inside".to_owned(),
        said if said.is_empty() => format!("QEMU {exit}"),
        said => format!("QEMU {exit}: {said}"),
    };
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message)
}

fn arguments(start: &Start, directory: &Path, format: &str, cache: &str) -> Result<Vec<String>, String> {
    // A comma begins the next setting.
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
        ("-m", format!("{}M", start.dword("Memory", 1024))),
        ("-smp", start.dword("Processors", 1).to_string()),
        (
            "-drive",
            format!("file={},format={format},if=virtio,cache={cache}", quoted(Path::new(start.text(IMAGE).trim()))),
        ),
        ("-nic", network),
        ("-display", "none".into()),
        ("-qmp", format!("unix:{}", socket(MONITOR))),
        ("-qmp", format!("unix:{}", socket(MIGRATION))),
        ("-chardev", format!("socket,id=agent,path={}", socket(AGENT))),
        ("-device", "virtio-serial".into()),
        ("-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0".into()),
    ];
    let mut arguments: Vec<String> = pairs.into_iter().flat_map(|(name, value)| [name.to_owned(), value]).collect();
    match start.text("Options").trim() {
        "" => {}
        line => arguments.extend(split_command_line(line).map_err(|why| format!("Options cannot be used: {why}"))?),
    }
    Ok(arguments)
}

impl ResourceType for VirtualMachine {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.read_properties(context)
                .await
                .map_err(|why| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why))
        })
    }

    fn receive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.wait_for_memory(context))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if let Some(disk) = &self.disk {
                context.disks().hold(context, disk).await?;
            }
            match self.process {
                Some(_) => self.go_on(context).await,
                None => self.run(context).await,
            }
        })
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            match self.is_handed_over(context).await {
                true => context.handed_over(),
                false => self.stop(context).await,
            }
            // A reservation that stays is taken over by the next owner.
            if let Some(disk) = &self.disk
                && let Err(failure) = context.disks().let_go(context, disk).await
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
            for socket in [MONITOR, AGENT, MIGRATION, MEMORY] {
                let _ = std::fs::remove_file(directory.join(socket));
            }
            // Only when it is empty.
            let _ = std::fs::remove_dir(directory);
        })
    }

    fn failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        let (process, last_words) = (self.process.as_mut()?, &self.last_words);
        Some(Box::pin(async move {
            let exit = process.exited().await;
            ended(process.as_mut(), exit, last_words).await
        }))
    }

    fn looks_closer(&self) -> bool {
        self.health.is_checked()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Value;

    fn machine(properties: &[(&str, &str)]) -> String {
        let properties: Vec<_> = properties.iter().map(|(name, text)| (*name, Value::Sz((*text).into()))).collect();
        let start = Start::of_test("Virtual Machine", &properties);
        arguments(&start, Path::new("/run/vm"), "qcow2", "none").unwrap().join(" ")
    }

    #[test]
    fn a_machine_is_the_same_one_on_every_node() {
        let line = machine(&[("Image", "/srv/a,b.qcow2")]);
        for part in [
            "-uuid 01010101-0101-0101-0101-010101010101 ",
            "-m 1024M -smp 1 -drive file=/srv/a,,b.qcow2,format=qcow2,if=virtio,cache=none",
            "-nic user,model=virtio-net-pci,mac=52:54:00:01:01:01",
            "-qmp unix:/run/vm/monitor,server=on,wait=off",
        ] {
            assert!(line.contains(part), "{part}: {line}");
        }
        let line = machine(&[("Image", "/srv/a"), ("Bridge", "br0"), ("Options", "-vnc ':1'")]);
        assert!(line.contains("-nic bridge,br=br0,model") && line.ends_with(" -vnc :1"), "{line}");
    }
}
