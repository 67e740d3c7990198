//! The host itself: takes the service's messages, starts and stops attempts, and decides when to let go (leases 8).
//!
//! Everything but the `keeper` runs on one thread. The kernel's promise to kill a process with its parent is about the thread
//! that made it, and a host of one thread needs no locks.

use crate::addresses::{HostAddresses, gate_name};
use crate::cgroup::Cgroup;
use crate::changed::Changed;
use crate::checkpoints::Checkpoints;
use crate::children::Children;
use crate::controls::Controls;
use crate::equipment::{Equipment, Outfitter};
use crate::keeper::Keeper;
use crate::lease::{Lease, Renewals};
use crate::letting_go;
use crate::libraries::{self, AttemptLibrary, LibraryHosts};
use crate::maintenance::Maintenance;
use crate::monitor::{Monitor, Order, Over};
use crate::names::HostNames;
use crate::outbox::Outbox;
use crate::polling::Tally;
use crate::process::{Starter, no_lease};
use crate::receivers::Receiver;
use crate::reporter::{AttemptReporter, Status};
use crate::services::HostServices;
use crate::shared_programs::SharedPrograms;
use crate::start_message;
use crate::terminations::Terminations;
use crate::urgent;
use crate::wire::{FrameReader, WireError};
use host_proto::host::{Control, Controlled, Hello, LeaseCut, Peers, Ready, ToHost, from_host, to_host};
use host_proto::start_from_wire;
use model::{Attempt, BootTime, Epoch, GroupId, ReleaseCause, ResourceId, Win32Code};
use proto::DecodeError;
use resource_types::{Failure, NodeIdentity, Start};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::process::ExitCode;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::net::unix::OwnedReadHalf;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, JoinSet, LocalSet, spawn_local};

/// How long the last messages to the service may take.
const LAST_WORDS_PATIENCE: Duration = Duration::from_secs(1);

/// Runs a host on the connection that [`crate::launch::launch`] made. Returns when everything is let go.
pub fn run() -> ExitCode {
    let outcome = tokio::runtime::Builder::new_current_thread().enable_all().build().and_then(|runtime| {
        let served = LocalSet::new().block_on(&runtime, serve());
        // A thread may still wait for a mount that hangs.
        runtime.shutdown_background();
        served
    });
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // Standard error is the service's, which may be gone.
            let _ = io::Write::write_fmt(&mut io::stderr(), format_args!("resource-host: {error}\n"));
            ExitCode::FAILURE
        }
    }
}

pub(crate) type Reader = FrameReader<OwnedReadHalf>;

async fn serve() -> io::Result<()> {
    // Handlers that do nothing: what ends a terminal's processes does not end the host. Its service does, by going.
    for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
        let _ = signal(kind)?;
    }
    urgent::lock_memory();
    // Inherited by the subreapers, which would each take 4 MB, and the time to clear them.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let (socket, lease) = take_connection()?;
    let renewals = Arc::new(Renewals::new(lease)?);
    let lease = Lease::new(Arc::clone(&renewals))?;
    let (reading, writing) = socket.into_split();
    let mut reader = FrameReader::new(reading);
    let Some(hello) = read_hello(&mut reader).await? else { return Ok(()) };
    let outbox = Rc::new(Outbox::default());
    let mut host = Host::new(hello, lease, renewals, Rc::clone(&outbox))?;
    let delivery = spawn_local({
        let outbox = Rc::clone(&outbox);
        async move { outbox.deliver(writing).await }
    });
    spawn_local(reap_children(Rc::clone(&host.outfitter.starter.children), signal(SignalKind::child())?));
    spawn_local({
        let lease = Rc::clone(&host.outfitter.starter.lease);
        async move { lease.follow().await }
    });
    let cause = host.serve_until_end(&mut reader).await;
    letting_go::let_go(host, cause, &mut reader).await;
    outbox.close();
    // A service that does not read will see the end of the connection.
    let _ = tokio::time::timeout(LAST_WORDS_PATIENCE, delivery).await;
    Ok(())
}

/// Standard input is the socket to the service and standard output the pipe of the lease: the two descriptors that a program
/// can take over by name. Both then point to nothing, so that no child gets them.
fn take_connection() -> io::Result<(UnixStream, OwnedFd)> {
    let socket = std::os::unix::net::UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    socket.set_nonblocking(true)?;
    let lease: OwnedFd = io::stdout().as_fd().try_clone_to_owned()?;
    rustix::stdio::dup2_stdin(File::open("/dev/null")?)?;
    rustix::stdio::dup2_stdout(File::options().write(true).open("/dev/null")?)?;
    Ok((UnixStream::from_std(socket)?, lease))
}

/// `None` when the service went away before it said anything.
async fn read_hello(reader: &mut Reader) -> io::Result<Option<Hello>> {
    match reader.next::<ToHost>().await {
        Ok(Some(ToHost { message: Some(to_host::Message::Hello(hello)) })) => Ok(Some(hello)),
        Ok(None) => Ok(None),
        Ok(Some(_)) => Err(io::Error::new(io::ErrorKind::InvalidData, "the first message was not Hello")),
        Err(error) => Err(io::Error::new(io::ErrorKind::InvalidData, error.to_string())),
    }
}

/// Each ended child is a signal; several at once may be one.
async fn reap_children(children: Rc<Children>, mut ended: tokio::signal::unix::Signal) {
    while ended.recv().await.is_some() {
        children.reap();
    }
}

/// Lets as many resources run as the system allows; what applications get is the limit there was.
fn raise_file_limit() -> Option<u64> {
    let limit = getrlimit(Resource::Nofile);
    // The old limit is enough for a few hundred resources.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum });
    limit.current
}

/// The latest attempt of a resource that the host was told of.
struct Record {
    /// Counts the starts of this host: a dependent starts after what it depends on.
    order: u64,
    group: GroupId,
    epoch: Epoch,
    attempt: Attempt,
    orders: mpsc::UnboundedSender<Order>,
    reporter: Rc<AttemptReporter>,
    over: Rc<Over>,
    maintenance: Rc<Maintenance>,
    all_nodes_are_members: Rc<Cell<bool>>,
    library: Rc<AttemptLibrary>,
    changed: Rc<Changed>,
    controls: Controls,
    checkpoints: Rc<Checkpoints>,
    /// A newer attempt that was refused because this one was not over.
    refused: Option<Attempt>,
}

pub(crate) struct Host {
    pub(crate) outfitter: Outfitter,
    libraries: Rc<LibraryHosts>,
    pub(crate) outbox: Rc<Outbox>,
    pub(crate) release_seed: Vec<u8>,
    pub(crate) peers: Vec<SocketAddr>,
    /// Every group of which a start was ever asked, with the latest epoch.
    pub(crate) groups: BTreeMap<GroupId, Epoch>,
    pub(crate) monitors: JoinSet<()>,
    records: BTreeMap<ResourceId, Record>,
    started: u64,
    pub(crate) terminations: Rc<Terminations>,
    /// What may come from other nodes, with its next attempt.
    pub(crate) receivers: BTreeMap<ResourceId, Receiver>,
    /// Ends what an earlier host has left. Nothing starts before that.
    preparing: Option<JoinHandle<()>>,
    /// Takes everything offline in order.
    finishing: Option<JoinHandle<()>>,
}

/// Why the service cannot be understood.
enum Misunderstood {
    Wire(WireError),
    Message(DecodeError),
    /// Only one Hello is said.
    SecondHello,
}

impl fmt::Display for Misunderstood {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Misunderstood::Wire(error) => error.fmt(f),
            Misunderstood::Message(error) => error.fmt(f),
            Misunderstood::SecondHello => f.write_str("Hello was said twice"),
        }
    }
}

enum Unable {
    Understand(Misunderstood),
    Work(io::Error),
}

impl From<io::Error> for Unable {
    fn from(error: io::Error) -> Unable {
        Unable::Work(error)
    }
}

impl Host {
    fn new(hello: Hello, lease: Lease, renewals: Arc<Renewals>, outbox: Rc<Outbox>) -> io::Result<Host> {
        let invalid = |error: DecodeError| io::Error::new(io::ErrorKind::InvalidData, error.to_string());
        let node = Rc::new(start_message::node_identity(&hello).map_err(invalid)?);
        let cgroup = if hello.without_cgroups { None } else { create_cgroup(&node, &outbox) };
        let children = Rc::new(Children::new(&node.state_dir, node.incarnation, cgroup)?);
        let lease = Rc::new(lease);
        let keeper = Keeper::start(renewals, gate_name(&node.state_dir))?;
        keeper.tell_guard(children.guard_pipe()?);
        let addresses =
            Rc::new(HostAddresses::new(keeper, Rc::clone(&lease), Rc::new(HostNames::new()), &node.state_dir));
        // While there is no hurry. If it fails, the first address tries again.
        let loading = Rc::clone(&addresses);
        spawn_local(async move { loading.keeper().load_gates().await });
        let services = HostServices::new(Rc::clone(&lease), Rc::clone(&children), Rc::clone(&node), Rc::clone(&outbox));
        let services = Rc::new(services);
        let (file_limit, shared) = (raise_file_limit(), SharedPrograms::default());
        let starter = Rc::new(Starter { lease, children, node, file_limit, shared, unheard: Tally::default() });
        let libraries = Rc::new(LibraryHosts::new(Rc::clone(&starter), Rc::clone(&outbox)));
        let outfitter = Outfitter { starter, addresses, services };
        let terminations = Terminations::load(outfitter.clone(), Rc::clone(&outbox))?;
        let mut host = Host {
            outfitter,
            libraries,
            outbox,
            release_seed: hello.release_seed.to_vec(),
            peers: Vec::new(),
            groups: BTreeMap::new(),
            monitors: JoinSet::new(),
            records: BTreeMap::new(),
            started: 0,
            terminations: Rc::new(terminations),
            receivers: BTreeMap::new(),
            preparing: None,
            finishing: None,
        };
        host.handle_peers(hello.peers.unwrap_or_default());
        host.prepare();
        Ok(host)
    }

    /// The service hears that the host is ready when nothing is left of an earlier one (leases 10).
    fn prepare(&mut self) {
        if self.terminations.is_empty() {
            return self.say_ready();
        }
        self.outbox.say("an earlier host has left resources that only `terminate` ends: it is called first");
        self.preparing = Some(spawn_local(Rc::clone(&self.terminations).end_remains()));
    }

    pub(crate) fn stop_preparing(&mut self) {
        if let Some(preparing) = self.preparing.take() {
            preparing.abort();
        }
    }

    fn say_ready(&self) {
        self.outbox.send(from_host::Message::Ready(Ready { pid: std::process::id(), protocol: crate::PROTOCOL }));
    }

    /// Serves until there is a reason to let go. What keeps the host from its work is one, too.
    async fn serve_until_end(&mut self, reader: &mut Reader) -> ReleaseCause {
        match self.serve_messages(reader).await {
            Ok(cause) => cause,
            Err(Unable::Understand(error)) => {
                self.outbox.say(&format!("the service cannot be understood: {error}"));
                ReleaseCause::ServiceDied
            }
            Err(Unable::Work(error)) => {
                self.outbox.say(&format!("the host cannot go on: {error}"));
                ReleaseCause::ServiceDied
            }
        }
    }

    async fn serve_messages(&mut self, reader: &mut Reader) -> Result<ReleaseCause, Unable> {
        let lease = Rc::clone(&self.outfitter.starter.lease);
        let children = Rc::clone(&self.outfitter.starter.children);
        loop {
            tokio::select! {
                biased;
                ended = lease.ended() => {
                    ended?;
                    return Ok(ReleaseCause::LeaseEnded);
                }
                message = reader.next::<ToHost>() => match message {
                    Ok(Some(message)) => self.handle(message).map_err(Unable::Understand)?,
                    Ok(None) => return Ok(ReleaseCause::ServiceDied),
                    Err(error) => return Err(Unable::Understand(Misunderstood::Wire(error))),
                },
                prepared = join(&mut self.preparing) => {
                    prepared?;
                    self.preparing = None;
                    self.say_ready();
                }
                finished = join(&mut self.finishing) => {
                    finished?;
                    return Ok(ReleaseCause::Stopped);
                }
                died = children.guard_died() => {
                    died?;
                    self.outbox.say("the guard has died; another one is started");
                    children.replace_guard(lease.until())?;
                    self.outfitter.addresses.keeper().tell_guard(children.guard_pipe()?);
                }
                Some(ended) = self.monitors.join_next() => {
                    // A broken invariant: the host dies, and its guard ends what it ran.
                    ended.expect("a monitor does not panic");
                }
            }
        }
    }

    fn handle(&mut self, message: ToHost) -> Result<(), Misunderstood> {
        match message.message {
            Some(to_host::Message::Hello(_)) => return Err(Misunderstood::SecondHello),
            Some(to_host::Message::Peers(peers)) => self.handle_peers(peers),
            Some(to_host::Message::Start(start)) => {
                self.handle_start(start_from_wire(start).map_err(Misunderstood::Message)?);
            }
            Some(to_host::Message::Stop(stop)) => {
                let resource = start_message::resource_id(&stop.resource).map_err(Misunderstood::Message)?;
                self.handle_order(resource, Attempt(stop.attempt), Order::Stop, stop.all_nodes_are_members);
            }
            Some(to_host::Message::Terminate(terminate)) => {
                let resource = start_message::resource_id(&terminate.resource).map_err(Misunderstood::Message)?;
                self.handle_order(
                    resource,
                    Attempt(terminate.attempt),
                    Order::Terminate,
                    terminate.all_nodes_are_members,
                );
            }
            Some(to_host::Message::Maintain(maintain)) => {
                let resource = start_message::resource_id(&maintain.resource).map_err(Misunderstood::Message)?;
                self.handle_maintain(resource, Attempt(maintain.attempt), maintain.on);
            }
            Some(to_host::Message::Control(control)) => self.control(control).map_err(Misunderstood::Message)?,
            Some(to_host::Message::Change(start)) => {
                let start = start_from_wire(start).map_err(Misunderstood::Message)?;
                if let Some(record) = self.records.get(&start.resource).filter(|known| known.attempt == start.attempt) {
                    record.checkpoints.list(&start.checkpoints);
                    record.changed.tell(start.properties);
                }
            }
            Some(to_host::Message::Receive(asked)) => self.receive(asked).map_err(Misunderstood::Message)?,
            Some(to_host::Message::NameServer(server)) => self.outfitter.addresses.names.take_server(server),
            Some(to_host::Message::CutLease(cut)) => self.cut_lease(BootTime(cut.until_ns)),
            Some(to_host::Message::Finish(_)) => self.handle_finish(),
            // From a later version; it does not concern this one.
            None => {}
        }
        Ok(())
    }

    /// Asks the type of a resource that runs here, or the library of a resource or of a type; for any other everything is done by default.
    fn control(&self, mut asked: Control) -> Result<(), DecodeError> {
        let opening = asked.opening.take().map(start_from_wire).transpose()?;
        let record = match asked.resource.is_empty() {
            true => None,
            false => self.records.get(&start_message::resource_id(&asked.resource)?),
        };
        let controls = record.map(|record| record.controls.clone()).filter(|controls| controls.know(asked.code));
        let running = record.map(|record| Rc::clone(&record.library));
        let (libraries, outbox) = (Rc::clone(&self.libraries), Rc::clone(&self.outbox));
        spawn_local(async move {
            let answer = match controls {
                Some(controls) => {
                    let code = controls.ask(asked.code, asked.input).await.number();
                    Controlled { call: asked.call, code, ..Controlled::default() }
                }
                None => libraries::control(&libraries, running.as_deref(), opening, asked).await,
            };
            outbox.send(from_host::Message::Controlled(answer));
        });
        Ok(())
    }

    /// The service hears of it when the guard and the gates keep to it too. Otherwise the later end stands.
    fn cut_lease(&self, until: BootTime) {
        let Outfitter { starter, addresses, .. } = self.outfitter.clone();
        let outbox = Rc::clone(&self.outbox);
        spawn_local(async move {
            if starter.lease.cut(until).is_ok() && addresses.keeper().follow().await.is_ok() {
                outbox.send(from_host::Message::LeaseCut(LeaseCut { until_ns: until.0 }));
            }
        });
    }

    fn handle_peers(&mut self, peers: Peers) {
        self.peers.clear();
        for address in peers.addresses {
            match address.parse() {
                Ok(address) => self.peers.push(address),
                Err(_) => self.outbox.say(&format!("the peer address `{address}` is not ip:port")),
            }
        }
    }

    fn handle_start(&mut self, start: Start) {
        let latest = self.groups.entry(start.group).or_insert(start.epoch);
        *latest = start.epoch.max(*latest);
        if let Some(record) = self.records.get_mut(&start.resource) {
            if start.attempt <= record.attempt {
                if start.attempt == record.attempt {
                    record.group = start.group;
                    self.terminations.change_group(start.resource, start.group);
                }
                if start.attempt == record.attempt && record.over.is_over() {
                    record.reporter.repeat_last();
                }
                return;
            }
            if !record.over.is_over() {
                if record.refused < Some(start.attempt) {
                    record.refused = Some(start.attempt);
                    let message = format!("attempt {} is not over", record.attempt.0);
                    let failure = Failure::new(Win32Code::ERROR_INVALID_STATE, message);
                    AttemptReporter::new(Rc::clone(&self.outbox), &start).report_failed(&failure, true);
                }
                return;
            }
            if record.refused >= Some(start.attempt) {
                return;
            }
        }
        self.begin(start);
    }

    fn begin(&mut self, mut start: Start) {
        let reporter = Rc::new(AttemptReporter::new(Rc::clone(&self.outbox), &start));
        let (sender, orders) = mpsc::unbounded_channel();
        let over = Rc::new(Over::default());
        let library = Rc::new(AttemptLibrary::new(Rc::clone(&self.libraries)));
        let (maintenance, all_nodes_are_members, changed) = (Rc::default(), Rc::default(), Rc::<Changed>::default());
        let (controls, controls_asked) = Controls::of_type(&start.type_name);
        let checkpoints = Rc::new(Checkpoints::new(&std::mem::take(&mut start.checkpoints)));
        self.started += 1;
        let record = Record {
            order: self.started,
            group: start.group,
            epoch: start.epoch,
            attempt: start.attempt,
            orders: sender,
            reporter: Rc::clone(&reporter),
            over: Rc::clone(&over),
            maintenance: Rc::clone(&maintenance),
            all_nodes_are_members: Rc::clone(&all_nodes_are_members),
            library: Rc::clone(&library),
            changed: Rc::clone(&changed),
            controls,
            checkpoints: Rc::clone(&checkpoints),
            refused: None,
        };
        self.records.insert(start.resource, record);
        if !self.outfitter.starter.lease.held() || self.finishing.is_some() {
            reporter.report_failed(&no_lease(), true);
            over.set();
            return;
        }
        let processes = self.processes_of(&start);
        let receiver = self.receivers.remove(&start.resource);
        let Equipment { context, processes, addresses, services } =
            self.outfitter.equip(start, processes, &reporter, all_nodes_are_members);
        let (terminations, order) = (Rc::clone(&self.terminations), self.started);
        let monitor = Monitor {
            context,
            processes,
            addresses,
            services,
            library,
            reporter,
            orders,
            maintenance,
            changed,
            controls_asked,
            checkpoints,
            terminations,
            order,
            over,
            receiver,
        };
        self.monitors.spawn_local(monitor.run());
    }

    /// Counts from the next result of a health check on.
    fn handle_maintain(&mut self, resource: ResourceId, attempt: Attempt, on: bool) {
        if let Some(record) = self.records.get(&resource).filter(|record| record.attempt == attempt) {
            record.maintenance.set(on);
        }
    }

    fn handle_order(&mut self, resource: ResourceId, attempt: Attempt, order: Order, all_nodes_are_members: bool) {
        match self.records.get(&resource) {
            Some(record) if record.attempt == attempt && record.over.is_over() => record.reporter.repeat_last(),
            Some(record) if record.attempt == attempt => {
                record.all_nodes_are_members.set(all_nodes_are_members);
                // It may be over by the time it would be read; then its last report is under way.
                let _ = record.orders.send(order);
            }
            // Never started here, or long over: nothing of it is left.
            other => {
                let epoch = other.map_or(Epoch(0), |record| record.epoch);
                AttemptReporter::of(Rc::clone(&self.outbox), resource, epoch, attempt).report(Status::Gone);
            }
        }
    }

    /// Within a group in the opposite order of starting; the groups at the same time.
    fn handle_finish(&mut self) {
        if self.finishing.is_some() {
            return;
        }
        let mut groups: BTreeMap<GroupId, Vec<_>> = BTreeMap::new();
        for record in self.records.values() {
            let stop = (record.order, record.orders.clone(), Rc::clone(&record.over));
            groups.entry(record.group).or_default().push(stop);
        }
        self.finishing = Some(spawn_local(async move {
            let mut stopping = JoinSet::new();
            for mut members in groups.into_values() {
                members.sort_by_key(|(order, ..)| std::cmp::Reverse(*order));
                stopping.spawn_local(async move {
                    for (_, orders, over) in members {
                        let _ = orders.send(Order::Stop);
                        over.wait().await;
                    }
                });
            }
            stopping.join_all().await;
        }));
    }
}

fn create_cgroup(node: &NodeIdentity, outbox: &Outbox) -> Option<Cgroup> {
    match Cgroup::create_for_life(&node.state_dir, node.incarnation) {
        Ok(cgroup) => Some(cgroup),
        Err(error) => {
            outbox.say(&format!("applications run in process groups only, without a cgroup: {error}"));
            None
        }
    }
}

/// Waits for a task; without one it never returns.
async fn join(task: &mut Option<JoinHandle<()>>) -> io::Result<()> {
    match task {
        Some(task) => task.await.map_err(io::Error::other),
        None => std::future::pending().await,
    }
}
