//! Resource types that are libraries: the processes in which they run. Resources of a type share one within their group, so that nothing is
//! left when the group leaves the node. What is to have its own has, and so has every resource of a type whose shared process has crashed or hung.
//!
//! A library is never loaded into the resource host: what it breaks is its own process, in a cgroup of the lease like every application's.
//!
//! Start reading at [`AttemptLibrary`], then `library-host`, which is at the other end. What is asked while nothing runs is in `questions`.

mod attempt;
mod controls;
mod link;
mod listener;

pub(crate) use attempt::{AttemptLibrary, LibraryResource};
pub(crate) use controls::control;

use crate::outbox::Outbox;
use crate::process::attempt::{AttemptProcesses, SpawnPolicy, Spawner};
use crate::process::children::Owner;
use crate::subcommands;
use host_proto::library::{Load, Open, to_library};
use link::{Link, into_result};
use listener::LibraryListener;
use model::fold::fold_text;
use model::hive::join;
use model::{Attempt, GroupId, Guid, ResourceId, Win32Code};
use resource_types::context::environment::variables;
use resource_types::context::process::LineReceiver;
use resource_types::{Failure, Identity, NodeIdentity, ProcessCommand, Processes, Start};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::rc::{Rc, Weak};
use tokio::sync::OnceCell;

/// Whose resources share a process: those of a group that have the type of this folded name.
type SharingKey = (GroupId, String);

/// Of what does not run.
const NO_GROUP: GroupId = GroupId(Guid([0; 16]));

/// All of one resource host.
pub(crate) struct LibraryHosts {
    starter: Rc<Spawner>,
    outbox: Rc<Outbox>,
    shared: RefCell<BTreeMap<SharingKey, Weak<LibraryHost>>>,
    /// Types whose resources share a process no more.
    isolated_types: RefCell<BTreeSet<String>>,
    started: Cell<u64>,
}

/// One process, which may be starting.
pub(crate) struct LibraryHost {
    /// `None` for one that a resource has for itself.
    shared_by: Option<SharingKey>,
    number: u64,
    processes: AttemptProcesses,
    link: OnceCell<Link>,
}

impl LibraryHosts {
    pub(crate) fn new(starter: Rc<Spawner>, outbox: Rc<Outbox>) -> LibraryHosts {
        let (shared, isolated_types, started) = (RefCell::default(), RefCell::default(), Cell::new(0));
        LibraryHosts { starter, outbox, shared, isolated_types, started }
    }

    /// The process for an attempt. It starts when the first one needs it.
    fn acquire(&self, start: &Start) -> Rc<LibraryHost> {
        let type_name = fold_text(&start.type_name).into_owned();
        if start.separate_monitor || self.isolated_types.borrow().contains(&type_name) {
            let owner = Owner { resource: start.resource, attempt: start.attempt };
            return Rc::new(self.create(None, |_| owner));
        }
        self.acquire_shared((start.group, type_name))
    }

    fn acquire_shared(&self, key: SharingKey) -> Rc<LibraryHost> {
        let running = self.shared.borrow().get(&key).and_then(Weak::upgrade);
        if let Some(host) = running.filter(|host| !host.has_exited()) {
            return host;
        }
        // What several resources share is no attempt of any of them; ids of resources are drawn at random.
        let owner = |number: u64| Owner {
            resource: ResourceId(Guid(u128::from(number).to_be_bytes())),
            attempt: Attempt(number),
        };
        let host = Rc::new(self.create(Some(key.clone()), owner));
        self.shared.borrow_mut().insert(key, Rc::downgrade(&host));
        host
    }

    fn create(&self, shared_by: Option<SharingKey>, owner: impl FnOnce(u64) -> Owner) -> LibraryHost {
        let number = self.started.get() + 1;
        self.started.set(number);
        let processes = AttemptProcesses::new(Rc::clone(&self.starter), owner(number), SpawnPolicy::UnderLease);
        LibraryHost { shared_by, number, processes, link: OnceCell::new() }
    }

    /// An attempt needs the process no more. Nothing is left of it when this returns, unless others need it; one that does not let go of
    /// a resource in order ends all the same.
    async fn release(&self, host: Rc<LibraryHost>, closed_cleanly: bool) {
        if let Some(key) = &host.shared_by {
            if closed_cleanly && Rc::strong_count(&host) > 1 {
                return;
            }
            let mut shared = self.shared.borrow_mut();
            if shared.get(key).is_some_and(|known| known.ptr_eq(&Rc::downgrade(&host))) {
                shared.remove(key);
            }
            if !closed_cleanly && key.0 != NO_GROUP {
                self.isolated_types.borrow_mut().insert(key.1.clone());
            }
        }
        host.processes.kill_all().await;
    }
}

impl LibraryHost {
    fn has_exited(&self) -> bool {
        self.link.get().is_some_and(Link::has_exited)
    }

    /// The connection to the process, with the library loaded.
    async fn link(&self, hosts: &LibraryHosts, start: &Start, log: &LineReceiver) -> Result<&Link, Failure> {
        self.link.get_or_try_init(|| self.launch(hosts, start, log)).await
    }

    async fn launch(&self, hosts: &LibraryHosts, start: &Start, log: &LineReceiver) -> Result<Link, Failure> {
        let (node, type_name) = (&hosts.starter.node, &start.type_name);
        let start_failure = |error: io::Error| {
            let message = format!("the process of the resource type `{type_name}` cannot be started: {error}");
            Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, message)
        };
        let name = format!("library-{}.sock", self.number);
        let listener = LibraryListener::bind(&node.state_dir, &name).map_err(start_failure)?;
        let receive_line = self.output_sink(hosts, type_name, log);
        let command = ProcessCommand {
            program: subcommands::own_program().map_err(start_failure)?.to_string_lossy().into_owned(),
            arguments: vec![subcommands::LIBRARY.to_owned(), name],
            directory: node.state_dir.clone(),
            environment: self.environment(start, node),
            receive_line: Rc::clone(&receive_line),
            identity: Identity::default(),
        };
        let mut process = Processes::start(&self.processes, command).await?;
        let socket = tokio::select! {
            socket = listener.accept() => socket.map_err(start_failure)?,
            exit = process.exited() => return Err(start_failure(io::Error::other(format!("it {exit}")))),
        };
        let link = Link::new(socket, process);
        let load = Load {
            path: start.implementation.clone(),
            type_name: type_name.clone(),
            socket: node.socket.display().to_string(),
        };
        into_result(link.open_channel(0, receive_line).call(to_library::Message::Load(load)).await?)?;
        Ok(link)
    }

    /// Where the process's own output goes: into the log of the one resource, or into that of the host.
    fn output_sink(&self, hosts: &LibraryHosts, type_name: &str, log: &LineReceiver) -> LineReceiver {
        if self.shared_by.is_none() {
            return Rc::clone(log);
        }
        let (outbox, type_name) = (Rc::clone(&hosts.outbox), type_name.to_owned());
        Rc::new(move |_, line| outbox.log_host(&format!("{type_name}: {line}")))
    }

    /// Programs of the cluster find it by these. What concerns one resource is told when that is opened.
    fn environment(&self, start: &Start, node: &NodeIdentity) -> Vec<(String, String)> {
        const NODE_VARIABLES: &[&str] = &["QUORATE_CLUSTER", "QUORATE_SOCKET", "QUORATE_NODE", "QUORATE_NODE_ID"];
        let mut variables = variables(start, node);
        variables.retain(|(name, _)| self.shared_by.is_none() || NODE_VARIABLES.contains(&name.as_str()));
        variables
    }
}

/// What a library is told that is to open a resource.
fn open_request(start: &Start, node: &NodeIdentity) -> to_library::Message {
    let environment = variables(start, node).into_iter().map(|(name, value)| format!("{name}={value}")).collect();
    let key = join("Resources", &start.resource.to_string());
    to_library::Message::Open(Open { name: start.resource_name.clone(), key, environment })
}
