//! Resource types that are libraries: the processes in which they run. Resources of a type share one within their group, so that nothing is
//! left when the group leaves the node. What is to have its own has, and so has every resource of a type whose shared process has crashed or hung.
//!
//! A library is never loaded into the resource host: what it breaks is its own process, in a cgroup of the lease like every application's.
//!
//! Start reading at [`AttemptLibrary`], then `library-host`, which is at the other end. What is asked while nothing runs is in `questions`.

mod attempt;
mod door;
mod link;
mod questions;

pub(crate) use attempt::{AttemptLibrary, LibraryResource};
pub(crate) use questions::control;

use crate::children::Owner;
use crate::outbox::Outbox;
use crate::process::{AttemptProcesses, Permit, Starter};
use crate::program;
use door::Door;
use host_proto::library::{Load, Open, to_library};
use link::{Link, check};
use model::fold::fold_text;
use model::hive::join;
use model::{Attempt, GroupId, Guid, ResourceId, Win32Code};
use resource_types::environment::variables;
use resource_types::process::LineReceiver;
use resource_types::{Failure, Identity, NodeIdentity, ProcessCommand, Processes, Start};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::rc::{Rc, Weak};
use tokio::sync::OnceCell;

/// Whose resources share a process: those of a group that have the type of this folded name.
type Sharers = (GroupId, String);

/// Of what does not run.
const NO_GROUP: GroupId = GroupId(Guid([0; 16]));

/// All of one resource host.
pub(crate) struct LibraryHosts {
    starter: Rc<Starter>,
    outbox: Rc<Outbox>,
    shared: RefCell<BTreeMap<Sharers, Weak<LibraryHost>>>,
    /// Types whose resources share a process no more.
    apart: RefCell<BTreeSet<String>>,
    started: Cell<u64>,
}

/// One process, which may be starting.
pub(crate) struct LibraryHost {
    /// `None` for one that a resource has for itself.
    shared_by: Option<Sharers>,
    number: u64,
    processes: AttemptProcesses,
    link: OnceCell<Link>,
}

impl LibraryHosts {
    pub(crate) fn new(starter: Rc<Starter>, outbox: Rc<Outbox>) -> LibraryHosts {
        let (shared, apart, started) = (RefCell::default(), RefCell::default(), Cell::new(0));
        LibraryHosts { starter, outbox, shared, apart, started }
    }

    /// The process for an attempt. It starts when the first one needs it.
    fn join(&self, start: &Start) -> Rc<LibraryHost> {
        let type_name = fold_text(&start.type_name).into_owned();
        if start.separate_monitor || self.apart.borrow().contains(&type_name) {
            let owner = Owner { resource: start.resource, attempt: start.attempt };
            return Rc::new(self.create(None, |_| owner));
        }
        self.join_shared((start.group, type_name))
    }

    fn join_shared(&self, key: Sharers) -> Rc<LibraryHost> {
        let running = self.shared.borrow().get(&key).and_then(Weak::upgrade);
        if let Some(host) = running.filter(|host| !host.has_ended()) {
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

    fn create(&self, shared_by: Option<Sharers>, owner: impl FnOnce(u64) -> Owner) -> LibraryHost {
        let number = self.started.get() + 1;
        self.started.set(number);
        let processes = AttemptProcesses::new(Rc::clone(&self.starter), owner(number), Permit::Lease);
        LibraryHost { shared_by, number, processes, link: OnceCell::new() }
    }

    /// An attempt needs the process no more. Nothing is left of it when this returns, unless others need it; one that does not let go of
    /// a resource in order ends all the same.
    async fn leave(&self, host: Rc<LibraryHost>, in_order: bool) {
        if let Some(key) = &host.shared_by {
            if in_order && Rc::strong_count(&host) > 1 {
                return;
            }
            let mut shared = self.shared.borrow_mut();
            if shared.get(key).is_some_and(|known| known.ptr_eq(&Rc::downgrade(&host))) {
                shared.remove(key);
            }
            if !in_order && key.0 != NO_GROUP {
                self.apart.borrow_mut().insert(key.1.clone());
            }
        }
        host.processes.end().await;
    }
}

impl LibraryHost {
    fn has_ended(&self) -> bool {
        self.link.get().is_some_and(Link::has_ended)
    }

    /// The connection to the process, with the library loaded.
    async fn link(&self, hosts: &LibraryHosts, start: &Start, log: &LineReceiver) -> Result<&Link, Failure> {
        self.link.get_or_try_init(|| self.launch(hosts, start, log)).await
    }

    async fn launch(&self, hosts: &LibraryHosts, start: &Start, log: &LineReceiver) -> Result<Link, Failure> {
        let (node, type_name) = (&hosts.starter.node, &start.type_name);
        let cannot = |error: io::Error| {
            let message = format!("the process of the resource type `{type_name}` cannot be started: {error}");
            Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, message)
        };
        let name = format!("library-{}.sock", self.number);
        let door = Door::open(&node.state_dir, &name).map_err(cannot)?;
        let receive_line = self.lines(hosts, type_name, log);
        let command = ProcessCommand {
            program: program::own_program().map_err(cannot)?.to_string_lossy().into_owned(),
            arguments: vec![program::LIBRARY.to_owned(), name],
            directory: node.state_dir.clone(),
            environment: self.environment(start, node),
            receive_line: Rc::clone(&receive_line),
            identity: Identity::default(),
        };
        let mut process = Processes::start(&self.processes, command).await?;
        let socket = tokio::select! {
            socket = door.wait() => socket.map_err(cannot)?,
            exit = process.exited() => return Err(cannot(io::Error::other(format!("it {exit}")))),
        };
        let link = Link::new(socket, process);
        let load = Load {
            path: start.implementation.clone(),
            type_name: type_name.clone(),
            socket: node.socket.display().to_string(),
        };
        check(link.line(0, receive_line).call(to_library::Message::Load(load)).await?)?;
        Ok(link)
    }

    /// Where the process's own output goes: into the log of the one resource, or into that of the host.
    fn lines(&self, hosts: &LibraryHosts, type_name: &str, log: &LineReceiver) -> LineReceiver {
        if self.shared_by.is_none() {
            return Rc::clone(log);
        }
        let (outbox, type_name) = (Rc::clone(&hosts.outbox), type_name.to_owned());
        Rc::new(move |_, line| outbox.say(&format!("{type_name}: {line}")))
    }

    /// Programs of the cluster find it by these. What concerns one resource is told when that is opened.
    fn environment(&self, start: &Start, node: &NodeIdentity) -> Vec<(String, String)> {
        const OF_THE_NODE: &[&str] = &["QUORATE_CLUSTER", "QUORATE_SOCKET", "QUORATE_NODE", "QUORATE_NODE_ID"];
        let mut variables = variables(start, node);
        variables.retain(|(name, _)| self.shared_by.is_none() || OF_THE_NODE.contains(&name.as_str()));
        variables
    }
}

/// What a library is told that is to open a resource.
fn opening(start: &Start, node: &NodeIdentity) -> to_library::Message {
    let environment = variables(start, node).into_iter().map(|(name, value)| format!("{name}={value}")).collect();
    let key = join("Resources", &start.resource.to_string());
    to_library::Message::Open(Open { name: start.resource_name.clone(), key, environment })
}
