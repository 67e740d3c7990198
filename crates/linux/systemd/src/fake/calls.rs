//! Handles the D-Bus calls of the fake systemd.

use super::processes::{self, Cgroups};
use super::{CANNOT_STOP, FORBIDDEN, UNIT_PATH, WANTS_DIRECTORY};
use crate::connection::{MANAGER, NAME, PATH, PROPERTIES};
use crate::service::{SERVICE, UNIT};
use futures_util::StreamExt;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use tokio::sync::{mpsc, oneshot};
use zbus::connection::Builder;
use zbus::message::{Header, Type};
use zbus::{Connection, Message, MessageStream, OwnedObjectPath, Variant};

const DENIED: &str = "org.freedesktop.DBus.Error.AccessDenied";
const UNITS: &str = "/org/freedesktop/systemd1/unit/";

/// The state of one service.
struct Unit {
    active: &'static str,
    result: &'static str,
    process: u32,
    /// Stop jobs that complete when the process exits.
    stopping: Vec<u32>,
    /// The `key=value` lines of the unit file and its drop-ins, as of the last reload.
    lines: Vec<String>,
    loaded: &'static str,
}

/// A service's name and the exit status of its main process.
type ServiceExit = (String, ExitStatus);

pub(super) struct Manager {
    bus: Connection,
    calls: MessageStream,
    root: PathBuf,
    groups: Option<Cgroups>,
    units: BTreeMap<String, Unit>,
    jobs: u32,
    /// Receives the exits of main processes.
    exits: mpsc::UnboundedReceiver<ServiceExit>,
    exit_sender: mpsc::UnboundedSender<ServiceExit>,
}

impl Manager {
    pub(super) async fn connect(address: &str, root: &Path) -> Manager {
        let bus = Builder::address(address).build().await.expect("the bus takes connections");
        let calls = MessageStream::from(&bus);
        bus.request_name(NAME).await.expect("the name is free");
        let (root, groups) = (root.to_owned(), Cgroups::create(root));
        let (exit_sender, exits) = mpsc::unbounded_channel();
        Manager { bus, calls, root, groups, units: BTreeMap::new(), jobs: 0, exits, exit_sender }
    }

    pub(super) fn has_cgroups(&self) -> bool {
        self.groups.is_some()
    }

    pub(super) async fn serve(mut self, mut end: oneshot::Receiver<()>) {
        loop {
            tokio::select! {
                _ = &mut end => break,
                call = self.calls.next() => match call {
                    Some(Ok(call)) if call.message_type() == Type::MethodCall => self.handle_call(&call).await,
                    Some(_) => {}
                    None => break,
                },
                Some((name, status)) = self.exits.recv() => self.handle_exit(&name, status).await,
            }
        }
        for name in self.units.keys() {
            self.groups.iter().for_each(|groups| groups.kill(&relative_cgroup(name)));
        }
    }

    async fn handle_call(&mut self, call: &Message) {
        let (header, body) = (call.header(), call.body());
        let member = header.member().map(|member| member.as_str().to_owned()).unwrap_or_default();
        let text = || body.deserialize::<String>().unwrap_or_default();
        match member.as_str() {
            "Subscribe" => self.reply(&header, &()).await,
            // The first argument is the list of unit names.
            "DisableUnitFiles" => match body.deserialize::<(Vec<String>, bool)>() {
                Ok((names, _)) if names.iter().any(|name| self.is_forbidden(name)) => {
                    self.reply_error(&header, DENIED).await;
                }
                Ok((names, _)) => {
                    names.iter().for_each(|name| self.disable(name));
                    self.reply(&header, &(false, Vec::<(String, String, String)>::new())).await;
                }
                Err(_) => self.reply_error(&header, "org.freedesktop.DBus.Error.InvalidArgs").await,
            },
            "Reload" => {
                self.units.iter_mut().for_each(|(name, unit)| unit.read(&self.root, name));
                self.reply(&header, &()).await;
            }
            "LoadUnit" => {
                let name = text();
                self.unit(&name);
                self.reply(&header, &unit_object(&name)).await;
            }
            "GetUnitByPID" => {
                let process: u32 = body.deserialize().unwrap_or_default();
                match self.units.iter().find(|(_, unit)| unit.process == process && process != 0) {
                    Some((name, _)) => self.reply(&header, &unit_object(name)).await,
                    None => self.reply_error(&header, "org.freedesktop.systemd1.NoUnitForPID").await,
                }
            }
            "StartUnit" | "StopUnit" => {
                let (name, _): (String, String) = body.deserialize().expect("a name and a mode");
                if self.is_forbidden(&name) {
                    return self.reply_error(&header, DENIED).await;
                }
                self.jobs += 1;
                let job = self.jobs;
                self.reply(&header, &job_object(job)).await;
                if member == "StartUnit" { self.start(&name, job).await } else { self.stop(&name, job).await }
            }
            "Get" => {
                let (interface, property): (String, String) = body.deserialize().expect("an interface and a property");
                let path = header.path().map(|path| path.as_str().to_owned()).unwrap_or_default();
                match self.property(&path, &interface, &property) {
                    Some(value) => self.reply(&header, &value).await,
                    None => self.reply_error(&header, "org.freedesktop.DBus.Error.UnknownProperty").await,
                }
            }
            _ => self.reply_error(&header, "org.freedesktop.DBus.Error.UnknownMethod").await,
        }
    }

    async fn reply<B: serde::Serialize + zbus::DynamicType>(&self, call: &Header<'_>, body: &B) {
        // The caller may be gone.
        let _ = self.bus.reply(call, body).await;
    }

    async fn reply_error(&self, call: &Header<'_>, error: &str) {
        let _ = self.bus.reply_error(call, error, &"refused").await;
    }

    fn is_forbidden(&self, name: &str) -> bool {
        self.root.join(FORBIDDEN).join(name).exists()
    }

    /// Removes the link that `enable` created.
    fn disable(&self, name: &str) {
        let _ = fs::remove_file(self.root.join(WANTS_DIRECTORY).join(name));
    }

    fn unit(&mut self, name: &str) -> &mut Unit {
        let root = &self.root;
        self.units.entry(name.to_owned()).or_insert_with(|| {
            let mut unit = Unit {
                active: "inactive",
                result: "success",
                process: 0,
                stopping: Vec::new(),
                lines: Vec::new(),
                loaded: "not-found",
            };
            unit.read(root, name);
            unit
        })
    }

    fn property(&self, path: &str, interface: &str, property: &str) -> Option<Variant<'static>> {
        let root = || self.groups.as_ref().map(|groups| groups.root.clone()).unwrap_or_default();
        if path == PATH && interface == MANAGER {
            return match property {
                "UnitPath" => Some(UNIT_PATH.map(|path| self.root.join(path).display().to_string()).to_vec().into()),
                "ControlGroup" => Some(root().into()),
                _ => None,
            };
        }
        let (name, unit) = self.units.iter().find(|(name, _)| unit_object(name).as_str() == path)?;
        Some(match (interface, property) {
            (UNIT, "Id") => name.clone().into(),
            (UNIT, "LoadState") => unit.loaded.into(),
            (UNIT, "ActiveState") => unit.active.into(),
            (UNIT, "Requires" | "BindsTo" | "BoundBy") => Vec::<String>::new().into(),
            (SERVICE, "ExecStart" | "ExecStop" | "ExecStopPost") => Vec::<crate::service::ExecCommand>::new().into(),
            (UNIT, "ConsistsOf" | "Wants") => unit.values("Wants").map(str::to_owned).collect::<Vec<_>>().into(),
            (SERVICE, "Type") => unit.values("Type").last().unwrap_or("simple").to_owned().into(),
            (SERVICE, "Result") => unit.result.into(),
            (SERVICE, "MainPID") => unit.process.into(),
            (SERVICE, "Slice") => "system.slice".into(),
            (SERVICE, "ControlGroup") if unit.process != 0 => format!("{}{}", root(), relative_cgroup(name)).into(),
            (SERVICE, "ControlGroup") => "".into(),
            _ => return None,
        })
    }

    async fn start(&mut self, name: &str, job: u32) {
        let group = self.groups.as_ref().map(|groups| groups.path(&relative_cgroup(name)));
        let unit = self.unit(name);
        if unit.process != 0 {
            return self.job_done(name, job, "done").await;
        }
        if unit.values("AssertPathExists").any(|path| !Path::new(path).exists()) {
            return self.job_done(name, job, "assert").await;
        }
        let command = unit.values("ExecStart").last().unwrap_or("false").to_owned();
        let files = String::from_iter(unit.values("EnvironmentFile").flat_map(fs::read_to_string));
        let variables: Vec<(String, String)> = files
            .lines()
            .filter_map(|line| line.split_once('='))
            .map(|(name, value)| (name.to_owned(), value.trim_matches('"').to_owned()))
            .collect();
        let mut process = processes::start(&command, group.as_deref(), &variables);
        if unit.is_oneshot() {
            let succeeded = process.wait().await.expect("it is a child").success();
            (unit.active, unit.result) = if succeeded { ("active", "success") } else { ("failed", "exit-code") };
            self.emit_changed(name).await;
            return self.job_done(name, job, if succeeded { "done" } else { "failed" }).await;
        }
        (unit.active, unit.result) = ("active", "success");
        unit.process = process.id().unwrap_or_default();
        let (sender, service) = (self.exit_sender.clone(), name.to_owned());
        tokio::spawn(async move {
            let status = process.wait().await.expect("it is a child");
            // The receiver is gone once the fake has stopped.
            let _ = sender.send((service, status));
        });
        self.emit_changed(name).await;
        self.job_done(name, job, "done").await;
    }

    async fn stop(&mut self, name: &str, job: u32) {
        let group = self.groups.as_ref().map(|groups| groups.path(&relative_cgroup(name)));
        let unit = self.unit(name);
        if unit.values(CANNOT_STOP).next().is_some() {
            return self.job_done(name, job, "canceled").await;
        }
        match Pid::from_raw(unit.process.cast_signed()) {
            None => {
                let command = unit.values("ExecStop").last().filter(|_| unit.active == "active").map(str::to_owned);
                if let Some(command) = command {
                    let status = processes::start(&command, group.as_deref(), &[]).wait().await.expect("it is a child");
                    unit.result = if status.success() { "success" } else { "exit-code" };
                }
                unit.active = if unit.is_oneshot() && unit.result != "success" { "failed" } else { "inactive" };
                self.job_done(name, job, "done").await;
            }
            Some(process) => {
                unit.active = "deactivating";
                unit.stopping.push(job);
                let _ = kill_process(process, Signal::TERM);
                self.emit_changed(name).await;
            }
        }
    }

    async fn handle_exit(&mut self, name: &str, status: ExitStatus) {
        self.groups.iter().for_each(|groups| groups.kill(&relative_cgroup(name)));
        let unit = self.unit(name);
        let jobs = std::mem::take(&mut unit.stopping);
        unit.process = 0;
        (unit.active, unit.result) = match status.code() {
            Some(0) => ("inactive", "success"),
            _ if !jobs.is_empty() => ("inactive", "success"),
            Some(_) => ("failed", "exit-code"),
            None => ("failed", "signal"),
        };
        self.emit_changed(name).await;
        for job in jobs {
            self.job_done(name, job, "done").await;
        }
    }

    async fn emit_changed(&self, name: &str) {
        let active: Variant<'_> = self.units[name].active.into();
        let (changes, rest) = (BTreeMap::from([("ActiveState", active)]), Vec::<String>::new());
        let signal = (UNIT, changes, rest);
        self.bus
            .emit_signal(None::<&str>, unit_object(name), PROPERTIES, "PropertiesChanged", &signal)
            .await
            .expect("sent");
    }

    async fn job_done(&self, name: &str, job: u32, result: &str) {
        let signal = (job, job_object(job), name, result);
        self.bus.emit_signal(None::<&str>, PATH, MANAGER, "JobRemoved", &signal).await.expect("sent");
    }
}

impl Unit {
    /// Such a unit behaves as with `RemainAfterExit=yes`.
    fn is_oneshot(&self) -> bool {
        self.values("Type").last() == Some("oneshot")
    }

    fn read(&mut self, root: &Path, name: &str) {
        let files = UNIT_PATH.map(|directory| root.join(directory).join(name));
        let Some(file) = files.iter().find(|path| path.symlink_metadata().is_ok()) else {
            self.loaded = "not-found";
            return;
        };
        self.loaded = if file.is_symlink() { "masked" } else { "loaded" };
        let drop_in_directories = UNIT_PATH.map(|directory| root.join(directory).join(format!("{name}.d")));
        let drop_ins = drop_in_directories
            .iter()
            .flat_map(|drop_in_directory| fs::read_dir(drop_in_directory).into_iter().flatten().flatten());
        let drop_ins =
            drop_ins.map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|end| end == "conf"));
        let texts =
            std::iter::once(file.clone()).chain(drop_ins).map(|path| fs::read_to_string(path).unwrap_or_default());
        self.lines = texts.flat_map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>()).collect();
    }

    fn values<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.lines.iter().filter_map(move |line| line.strip_prefix(key)?.strip_prefix('='))
    }
}

/// Returns a service's cgroup path, relative to the fake's root cgroup.
fn relative_cgroup(name: &str) -> String {
    format!("/system.slice/{name}")
}

fn job_object(job: u32) -> OwnedObjectPath {
    OwnedObjectPath::try_from(format!("/org/freedesktop/systemd1/job/{job}")).expect("a path")
}

/// Returns a unit's object path. Characters that a path cannot contain are written as `_` and two hex digits.
fn unit_object(name: &str) -> OwnedObjectPath {
    let escaped = name.bytes().map(|byte| match byte {
        byte if byte.is_ascii_alphanumeric() => char::from(byte).to_string(),
        byte => format!("_{byte:02x}"),
    });
    OwnedObjectPath::try_from(format!("{UNITS}{}", escaped.collect::<String>())).expect("a path")
}
