//! Confines QEMU, so that a guest that breaks out of it does not own the node: a filter for system calls, and a user
//! without rights.
//!
//! QEMU starts as the user of the service, opens its disks and devices, and then changes its user. So no file changes
//! its owner. Whatever has to open a file or run a program later would fail, so `Options` decide how far this goes.

use crate::config_error::ConfigError;
use crate::context::Context;
use crate::context::process::{Exit, ProcessCommand};
use crate::exec::short_command;
use model::ResourceId;
use resource_schema::types::virtual_machine::SANDBOX;
use std::fs::{Permissions, metadata, set_permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::Path;
use std::time::Duration;

/// The first of 2^24 user and group ids that neither accounts nor containers get by default. Each machine has its own.
const FIRST_ID: u32 = 0x7E00_0000;
/// QEMU's group may create the socket for a migration, passes on to the service's socket, and cannot replace others.
const DIRECTORY_MODE: u32 = 0o3770;
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// The kernel kills a process of the attempt when its parent dies, unless it has changed its user. So QEMU runs in a PID
/// namespace, which ends with a shell that stays root.
const IN_PID_NAMESPACE: [&str; 8] = ["unshare", "--pid", "--fork", "--kill-child", "sh", "-c", r#""$@"; exit"#, "sh"];
/// A shell exits with this plus the number of the signal that ended its command.
const SIGNALLED: i32 = 128;

/// Options without a value that need no rights once the guest runs.
const FLAGS: &str = "S enable-kvm no-acpi no-hpet no-reboot no-shutdown no-user-config nodefaults nographic usb";
/// Options with a value that need none either, unless the value has one of [`OPENS_LATER`].
const SETTINGS: &str = "L M accel action append bios boot cdrom chardev cpu device dtb fw_cfg global initrd k kernel m \
                        machine name numa rtc serial smbios smp usbdevice uuid vga vnc watchdog-action";
const OPENS_LATER: [&str; 6] = ["reconnect", "sasl", "tls-", "vfio", "vhost", "usb-host"];
/// Options with a value that open files later, but run no programs. QEMU opens a disk again for writing when it has
/// been migrated.
const FILES: &str = "blockdev drive fda hda hdb hdc hdd mem-path pflash qmp tpmdev";
const OPENED_ONCE: [&str; 3] = ["readonly=on", "media=cdrom", "auto-read-only=off"];

/// What QEMU needs while the guest runs, from least to most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Needs {
    Nothing,
    Files,
    /// An option may run programs, or is unknown.
    Anything,
}

#[derive(Clone, Default)]
pub(super) struct Sandbox {
    arguments: Vec<String>,
    changes_user: bool,
    /// Says why QEMU is not fully confined. Empty if it is, or if that was not asked for.
    pub(super) status: String,
}

impl Sandbox {
    /// Chooses the strictest confinement that the options allow and that works on this node.
    pub(super) async fn prepare(
        context: &Context,
        qemu: &Path,
        directory: &Path,
        options: &[String],
    ) -> Result<Sandbox, ConfigError> {
        let start = &context.start;
        if start.dword(SANDBOX, 1) == 0 {
            return Ok(Sandbox::default());
        }
        let is_root = metadata("/proc/self").is_ok_and(|own| own.uid() == 0);
        let (has_bridge, id) = (!start.text("Bridge").trim().is_empty(), user_id(start.resource));
        let mut problem = String::new();
        for mut sandbox in candidates(options, is_root, has_bridge, id) {
            if let Err(why) = sandbox.probe(context, qemu).await {
                problem = why;
                continue;
            }
            if sandbox.changes_user {
                let shared = chown(directory, None, Some(id))
                    .and_then(|()| set_permissions(directory, Permissions::from_mode(DIRECTORY_MODE)));
                shared.map_err(|source| ConfigError::CreateDirectory { path: directory.to_owned(), source })?;
            } else if !problem.is_empty() {
                sandbox.status = format!("QEMU is not fully confined on this node: {problem}");
            }
            return Ok(sandbox);
        }
        Ok(Sandbox::default())
    }

    /// Starts QEMU without a guest. That shows whether its version, the kernel and a container around the node allow
    /// this confinement.
    async fn probe(&self, context: &Context, qemu: &Path) -> Result<(), String> {
        if self.arguments.is_empty() {
            return Ok(());
        }
        let empty = ["-machine", "none", "-nodefaults", "-display", "none", "-monitor", "stdio"].map(str::to_owned);
        let (program, arguments) = self.command_line(qemu, &empty);
        let script = ["-c".to_owned(), r#"echo quit | "$0" "$@""#.to_owned(), program];
        let command = ProcessCommand::new("sh", script.into_iter().chain(arguments));
        short_command::run(context, command, PROBE_TIMEOUT).await.map(drop).map_err(|error| error.to_string())
    }

    /// Returns the program and its arguments that run QEMU in this confinement.
    pub(super) fn command_line(&self, qemu: &Path, arguments: &[String]) -> (String, Vec<String>) {
        let before = IN_PID_NAMESPACE.into_iter().filter(|_| self.changes_user).map(str::to_owned);
        let qemu = [qemu.display().to_string()];
        let mut words: Vec<String> =
            before.chain(qemu).chain(self.arguments.iter().chain(arguments).cloned()).collect();
        (words.remove(0), words)
    }

    /// Returns what to append to the options of the machine's disk. By default the target of a migration opens it for
    /// writing only when the guest resumes, which the new user may not do.
    pub(super) fn drive_options(&self) -> &'static str {
        if self.changes_user { ",auto-read-only=off" } else { "" }
    }
}

/// Returns how QEMU has ended, given the exit of [`Sandbox::command_line`]. QEMU itself has no such high status.
pub(super) fn exit_of_qemu(exit: Exit) -> Exit {
    match exit {
        Exit::Status(status) if (SIGNALLED + 1..=SIGNALLED + 64).contains(&status) => Exit::Signal(status - SIGNALLED),
        exit => exit,
    }
}

fn user_id(resource: ResourceId) -> u32 {
    let [.., a, b, c] = resource.0.0;
    FIRST_ID | u32::from_be_bytes([0, a, b, c])
}

/// Returns the confinements to try, the strictest first. The last one has no arguments, and so always works.
fn candidates(options: &[String], is_root: bool, has_bridge: bool, id: u32) -> Vec<Sandbox> {
    let (needs, option) = needs(options);
    let unconfined = |status: String| Sandbox { status, ..Sandbox::default() };
    if needs == Needs::Anything {
        return vec![unconfined(format!("QEMU runs without its sandbox, because Options has `{option}`"))];
    }
    // The filter takes the rights of a setuid program away, and only root can attach to a bridge without one.
    if has_bridge && !is_root {
        return vec![unconfined("QEMU runs without its sandbox, because its bridge helper needs setuid".to_owned())];
    }
    // The filter is installed first, so it has to allow the bridge helper and the change of the user.
    let filter = |changes_user: bool| {
        let rule = |is_allowed| if is_allowed { "allow" } else { "deny" };
        let (spawn, setuid) = (rule(has_bridge), rule(changes_user || has_bridge));
        vec!["-sandbox".to_owned(), format!("on,obsolete=deny,spawn={spawn},elevateprivileges={setuid}")]
    };
    let mut all = Vec::new();
    if is_root && needs == Needs::Nothing {
        // QEMU 9.1 has replaced the first option by the second.
        for user in [["-runas".to_owned(), format!("{id}:{id}")], ["-run-with".to_owned(), format!("user={id}:{id}")]] {
            all.push(Sandbox {
                arguments: [filter(true), user.to_vec()].concat(),
                changes_user: true,
                status: String::new(),
            });
        }
    }
    let status = match needs == Needs::Files && is_root {
        true => format!("QEMU runs as root, because Options has `{option}`"),
        false => String::new(),
    };
    all.extend([Sandbox { arguments: filter(false), changes_user: false, status }, Sandbox::default()]);
    all
}

/// Returns the most that any option needs, and that option.
fn needs(options: &[String]) -> (Needs, &str) {
    let (mut most, mut words) = ((Needs::Nothing, ""), options.iter());
    while let Some(option) = words.next() {
        let is_in =
            |list: &str| option.starts_with('-') && list.split(' ').any(|name| name == option.trim_start_matches('-'));
        if is_in(FLAGS) {
            continue;
        }
        let value = words.next().map_or("", String::as_str);
        let has_any = |parts: &[&str]| parts.iter().any(|part| value.contains(part));
        let needs = match () {
            () if is_in("append") || (is_in(SETTINGS) && !has_any(&OPENS_LATER)) => Needs::Nothing,
            () if is_in("drive") && has_any(&OPENED_ONCE) && !has_any(&["://", "snapshot", "rbd:", "nbd:"]) => {
                Needs::Nothing
            }
            // Libraries for network storage may run programs.
            () if (is_in(SETTINGS) || is_in(FILES)) && !has_any(&["://", "rbd", "sasl"]) => Needs::Files,
            () => Needs::Anything,
        };
        if needs > most.0 {
            most = (needs, option);
        }
    }
    most
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        line.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn options_decide_what_qemu_needs() {
        for (line, expected) in [
            ("", (Needs::Nothing, "")),
            ("-cdrom /srv/debian.iso -vnc :1 -S --cpu max -append -netdev", (Needs::Nothing, "")),
            ("-drive file=/srv/b,auto-read-only=off -drive file=/srv/c,readonly=on", (Needs::Nothing, "")),
            ("-usb -drive file=/srv/b.raw -vga none", (Needs::Files, "-drive")),
            ("-device vfio-pci,host=01:00.0", (Needs::Files, "-device")),
            ("-hdb /srv/b -netdev tap,id=a,script=/etc/up -hdc /srv/c", (Needs::Anything, "-netdev")),
            ("-drive file=rbd:pool/b,readonly=on", (Needs::Anything, "-drive")),
            ("-runas mail", (Needs::Anything, "-runas")),
            ("/srv/b.raw", (Needs::Anything, "/srv/b.raw")),
        ] {
            assert_eq!(needs(&words(line)), expected, "{line}");
        }
    }

    #[test]
    fn strictest_confinement_that_can_work_comes_first() {
        let first =
            |line: &str, is_root, has_bridge| candidates(&words(line), is_root, has_bridge, 7)[0].arguments.join(" ");
        assert_eq!(first("", true, false), "-sandbox on,obsolete=deny,spawn=deny,elevateprivileges=allow -runas 7:7");
        assert_eq!(first("", true, true), "-sandbox on,obsolete=deny,spawn=allow,elevateprivileges=allow -runas 7:7");
        assert_eq!(first("", false, false), "-sandbox on,obsolete=deny,spawn=deny,elevateprivileges=deny");
        assert_eq!(first("-hdb /srv/b", true, false), first("", false, false));
        assert_eq!([first("", false, true), first("-sandbox off", true, false)], ["", ""]);
    }

    #[test]
    fn signal_is_recognized_behind_the_shell() {
        assert_eq!(exit_of_qemu(Exit::Status(137)), Exit::Signal(9));
        assert_eq!(exit_of_qemu(Exit::Status(1)), Exit::Status(1));
    }
}
