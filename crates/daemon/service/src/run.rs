//! One life of the service, from its settings to its end.

use crate::api::{ClientApi, Router};
use crate::clock::{ZoneOffset, boot_time};
use crate::controls::Controls;
use crate::descriptions::{self, Descriptions};
use crate::disk::Disk;
use crate::event::{Event, Events};
use crate::event_loop::{Ended, EventLoop, Memory};
use crate::foresight::{self, Foresight};
use crate::forget;
use crate::from_peers::FromPeers;
use crate::hand_over::{Inherited, Legacy};
use crate::heartbeat::Heartbeats;
use crate::host::{Host, HostSettings, RunningHost};
use crate::identity::Identity;
use crate::known_keys::KnownKeys;
use crate::limits;
use crate::listen::{Listeners, warnings};
use crate::logging::{self, LogFormat};
use crate::loss;
use crate::lost_lease;
use crate::machines::Machines;
use crate::other_addresses::OtherAddresses;
use crate::peers::{Forwarder, Peers, watch_links};
use crate::published::{self, Published};
use crate::resource_log::ResourceLogs;
use crate::settings::Settings;
use crate::setup::{self, Start, Waited};
use crate::stop::StopRequests;
use crate::validate::Recent;
use crate::vault::{NodeSecret, Vault, key_file};
use crate::volumes::{MissingVolumes, Volumes};
use crate::web::{Page, Web};
use crate::witness::{WitnessCaller, Witnesses};
use cluster_state::State;
use cluster_state::command::{Entry, Form, LogCommand, NewNode};
use cluster_state::outcome::Reply;
use host_proto::host::Described;
use model::{BootTime, ClusterTime, Guid, NodeId, Refusal, VoterId, WallTime, Win32Code};
use node::timing;
use node::{EndCause, Inheritance, Node};
use raft_log::StorageError;
use std::collections::BTreeMap;
use std::fs::File;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::{broadcast, mpsc};
use transport::{LinkEvent, Links, LinksConfig, PeerService, Trust};

/// EX_TEMPFAIL: this life of the service is over, and it should be started again at once.
const EXIT_START_AGAIN: u8 = 75;
/// EX_CONFIG: the cluster was shut down; the service is started again only on request.
const EXIT_SHUT_DOWN: u8 = 78;
/// EX_NOPERM: the node is no longer part of the cluster; starting it again is of no use.
const EXIT_EVICTED: u8 = 77;
/// In this time every member of the cluster that can reach this node has opened a link to it: it tries again after at most a second, and an
/// attempt takes at most another one (`transport::link`).
const ALONE_MS: u64 = 3_000;
/// Steps of the event loop with notifications that a watcher may be behind.
const NOTIFIED_KEPT: usize = 4_096;

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Runs the service in this process until it is asked to stop, or its incarnation is over (exit status 75: start it again).
/// Without settings it waits to be configured first. `inherited`: a life goes on that another program began.
pub fn run(start: &Start, format: LogFormat, inherited: Option<Inherited>) -> ExitCode {
    logging::start(format);
    match wait_and_live(start, inherited) {
        Ok(Ended::Stopped) => {
            tracing::info!("stopped");
            ExitCode::SUCCESS
        }
        Ok(Ended::Incarnation(EndCause::Evicted)) => {
            tracing::error!(
                "this node was evicted from the cluster; to take its machine in again: quorate node reset --force, then systemctl start \
                 quorate, then quorate node join-code"
            );
            ExitCode::from(EXIT_EVICTED)
        }
        Ok(Ended::Incarnation(EndCause::LogLost(loss))) => fail(&loss::explain_proof(start, loss)),
        Ok(Ended::Incarnation(cause)) => {
            tracing::warn!("this incarnation is over: {cause}; the service starts again");
            ExitCode::from(EXIT_START_AGAIN)
        }
        Ok(Ended::Destroyed) => match forget::forget(start) {
            Ok(()) => {
                tracing::warn!(
                    "this machine is not a node any more; the service starts again, and waits to be configured"
                );
                ExitCode::from(EXIT_START_AGAIN)
            }
            Err(refusal) => fail(&refusal.message),
        },
        Ok(Ended::ShutDown) => {
            tracing::warn!("stopped: the cluster was shut down");
            ExitCode::from(EXIT_SHUT_DOWN)
        }
        Ok(Ended::Fatal(reason)) => fail(&reason),
        Err(error) => fail(&loss::explain(start, &*error)),
    }
}

fn wait_and_live(start: &Start, inherited: Option<Inherited>) -> Result<Ended, Failure> {
    let stop = StopRequests::watch()?;
    if inherited.is_some() {
        return live(start, Settings::load(&start.settings)?, stop, inherited);
    }
    loop {
        if let Some(settings) = Settings::load_if_present(&start.settings)? {
            return live(start, settings, stop, None);
        }
        let waited = setup::run(start, &stop).map_err(|error| {
            // Perhaps the path was only mistyped.
            let settings = start.settings.display();
            format!("there are no settings in {settings}, and to wait until this machine is made a node fails: {error}")
        })?;
        if waited == Waited::Stopped {
            return Ok(Ended::Stopped);
        }
    }
}

fn fail(reason: &str) -> ExitCode {
    tracing::error!("the service cannot run: {reason}");
    ExitCode::FAILURE
}

/// What this life is told apart from its settings.
struct Life {
    settings: Arc<Settings>,
    identity: Identity,
    me: VoterId,
    instance: Guid,
    form: Option<Form>,
    page: Page,
    ignore_persistent_state: bool,
    /// What the core goes on from, and the last heartbeat that was sent, if another program began this life.
    inheritance: Option<Inheritance>,
    sent_before: u64,
}

/// What a life has before its threads start.
struct Opened {
    life: Life,
    listeners: Listeners,
    log: raft_log::DiskLogWriter,
    snapshots: raft_log::DiskSnapshots,
    node: Node,
    /// Boot clock when the lock on the storage was had: no earlier life has promised anything later (leases C2).
    locked: BootTime,
    lock: File,
    host: Option<RunningHost>,
}

fn live(
    start_with: &Start,
    settings: Settings,
    stop: StopRequests,
    inherited: Option<Inherited>,
) -> Result<Ended, Failure> {
    limits::raise();
    if !resource_host::urgent::lock_memory() {
        tracing::info!("memory is not locked: a lease may be lost to swapping");
    }
    let opened = match inherited {
        None => open(start_with, settings)?,
        Some(inherited) => go_on(start_with, settings, inherited)?,
    };
    let settings = Arc::clone(&opened.life.settings);
    let places = resource_types::volume_places(&settings.state_dir);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        // The kernel may have to write to a shared volume before it has memory again, and these threads bring that there.
        .on_thread_start(|| {
            let _ = rustix::process::configure_io_flusher_behavior(true);
        })
        .build()?;
    let (events, inbox) = Events::channel();
    runtime.spawn(hand_on(stop.clone(), events.clone()));
    let event_loop = start(opened, &runtime, events, stop)?;
    let ended = event_loop.run(&inbox);
    if let Err(error) = shared_volume::abandon(&places) {
        tracing::warn!(%error, "shared volumes are still mounted; the next life of the node ends that");
    }
    runtime.shutdown_timeout(Duration::from_millis(500));
    drop(std::fs::remove_file(&settings.socket));
    if let Ended::Incarnation(cause) = ended {
        lost_lease::note(&settings.state_dir, cause);
    }
    Ok(ended)
}

fn open(start: &Start, settings: Settings) -> Result<Opened, Failure> {
    let mut life = Life::new(settings, Identity::draw()?, &start.page)?;
    life.ignore_persistent_state = start.ignore_persistent_state;
    let mark = loss::second_mark(&start.settings)?;
    let log = match raft_log::DiskLog::open_marked(&life.log_dir(), life.instance, life.me, mark) {
        Err(error) if !matches!(error, StorageError::InUse { .. }) => {
            // Without a log there is no lock: that the ports are free says that no other service of this node lives.
            let _alone = Listeners::bind(&life.settings, None)?;
            if let Err(remains) = end_remains(&life.settings) {
                tracing::error!("{remains}");
            }
            return Err(error.into());
        }
        opened => opened?,
    };
    let locked = boot_time();
    // With the lock, so that what it finds is not of a service that lives; and before anything that can keep this one from running.
    end_remains(&life.settings)?;
    let listeners = Listeners::bind(&life.settings, None)?;
    Opened::load(life, listeners, log, locked)
}

/// Leases 15: with the lock, the connections and the life of another program that this process was.
fn go_on(start: &Start, settings: Settings, mut inherited: Inherited) -> Result<Opened, Failure> {
    inherited.check(&settings)?;
    let listeners = Listeners::bind(&settings, Some(&mut inherited))?;
    let mut life = Life::new(settings, inherited.identity()?, &start.page)?;
    life.inheritance = Some(inherited.inheritance()?);
    life.sent_before = inherited.last_heartbeat();
    let log = raft_log::DiskLog::open_with_lock(&life.log_dir(), life.instance, life.me, inherited.lock()?)?;
    // What the predecessor acknowledged it acknowledged before this program began.
    let locked = boot_time();
    let log = log.with_mark(loss::second_mark(&start.settings)?);
    let mut opened = Opened::load(life, listeners, log, locked)?;
    opened.host = Some(inherited.host()?);
    let before = inherited.predecessors_version();
    tracing::info!(before, now = env!("CARGO_PKG_VERSION"), "this program goes on where another one stopped");
    Ok(opened)
}

impl Opened {
    fn load(life: Life, listeners: Listeners, log: raft_log::DiskLog, locked: BootTime) -> Result<Opened, Failure> {
        let lock = log.lock()?;
        let (log, snapshots, stored) = log.load()?;
        let node = Node::new(life.node_config(log.is_first()), stored)?;
        Ok(Opened { life, listeners, log, snapshots, node, locked, lock, host: None })
    }
}

fn start(opened: Opened, runtime: &Runtime, events: Events, stop: StopRequests) -> Result<EventLoop, Failure> {
    let Opened { life, listeners, log, snapshots, mut node, locked, lock, host } = opened;
    let (legacy, secret) = (life.legacy(lock, &listeners, stop)?, life.secret());
    let Listeners { udp, unix, peer, client } = listeners;
    let mut keys = KnownKeys::new(life.me, life.instance, secret.as_ref().ok(), &life.settings);
    let trust = keys.trust().clone();
    let (links, happenings) = life.links(trust.clone(), runtime);
    let forwarder = Forwarder::new(Arc::new(links));
    let heartbeats = Heartbeats::start(udp, life.membership(locked), life.instance, events.clone())?;
    keys.tell(&heartbeats);
    keys.follow(node.state(), &heartbeats);
    let (publisher, latest) = published::channel(first_published(&node));
    let (notifications, _) = broadcast::channel(NOTIFIED_KEPT);
    let (controls, (descriptions, described)) = (Controls::new(events.clone()), Descriptions::channel());
    let router = Router { events: events.clone(), latest, forwarder: forwarder.clone(), controls: controls.clone() };
    let me = (life.me.node, life.settings.peer_listen);
    let mut peers = Peers::new(me, &life.founders(), forwarder, runtime.handle().clone(), events.clone());
    peers.update(node.state());
    node.set_address_mismatch(peers.known_elsewhere(node.state()).is_some());
    let logs = ResourceLogs::start(&life.settings.state_dir, router.latest.clone());
    let (told, on) = (events.clone(), runtime.handle().clone());
    let host = match (life.host_settings(logs.clone(), controls, descriptions), host) {
        (settings, Some(running)) => Host::go_on(settings, running, &heartbeats, told, on)?,
        (settings, None) => Host::start(settings, &peers, &heartbeats, told, on)?,
    };
    let vault = Vault::new(life.me.node, life.instance, secret.clone(), router.clone());
    let witnesses = Witnesses::new(vault.clone(), runtime.handle().clone());
    let witness = WitnessCaller::new(life.me.node, witnesses.clone(), router.clone());
    let api = ClientApi {
        router,
        settings: life.settings.clone(),
        incarnation: life.identity.incarnation,
        contacts: heartbeats.contacts(),
        notifications: notifications.clone(),
        host_pid: host.pid(),
        started: locked,
        hand_overs: node.hand_overs(),
        vault: vault.clone(),
        witnesses,
        logs,
        validated: Recent::default(),
        foresight: Foresight::default(),
        missing_volumes: MissingVolumes::default(),
        web: Web::new(life.page.clone(), secret.ok().as_deref(), &life.settings.node_name),
        is_private: true,
    };
    let service = life.peer_service(trust, from_peers(&api, &heartbeats, runtime));
    let zone = keep_watch(runtime, &life, &api, happenings, described);
    let beside = crate::listen::serve(runtime, unix, client, peer, api, service.clone(), &events)?;
    let other_addresses = OtherAddresses::new(life.settings.peer_listen, service, beside, runtime.handle().clone());
    announce(&life, node.state());
    Ok(EventLoop {
        node,
        disk: Disk::start(log, snapshots, events.clone()),
        heartbeats,
        peers,
        other_addresses,
        keys,
        host,
        publisher,
        notifications,
        witness,
        events,
        legacy,
        zone,
        peer_address: life.settings.peer_listen,
        tick: Duration::from_millis(timing::FIRST_TICK_MS),
        memory: Memory::default(),
    })
}

fn from_peers(api: &ClientApi, heartbeats: &Heartbeats, runtime: &Runtime) -> FromPeers {
    FromPeers {
        api: api.clone(),
        volumes: Volumes::start(api.clone(), runtime),
        machines: Machines::start(api.clone(), runtime),
        beats: heartbeats.beats(),
    }
}

fn first_published(node: &Node) -> Published {
    Published { state: node.state().clone(), status: node.status().clone(), handing_over: node.is_handing_over() }
}

/// Over the machine and the links, as long as the service runs.
fn keep_watch(
    runtime: &Runtime,
    life: &Life,
    api: &ClientApi,
    happenings: mpsc::UnboundedReceiver<LinkEvent>,
    described: mpsc::UnboundedReceiver<Described>,
) -> ZoneOffset {
    let (from, router) = (life.settings.peer_listen.ip(), &api.router);
    runtime.spawn(api.vault.clone().keep());
    runtime.spawn(crate::validate::watch(api.clone()));
    runtime.spawn(crate::power::watch(api.clone()));
    runtime.spawn(crate::bound_services::watch(api.clone()));
    runtime.spawn(descriptions::tell(api.clone(), described));
    runtime.spawn(crate::changed_resources::watch(api.clone()));
    runtime.spawn(foresight::watch(api.clone()));
    runtime.spawn(crate::names::server::watch(api.clone()));
    runtime.spawn(crate::names::removal::watch(api.clone()));
    runtime.spawn(crate::names::hosts_file::watch(api.clone()));
    runtime.spawn(crate::path_size::watch(router.latest.clone(), life.me.node, from, life.instance));
    runtime.spawn(crate::metrics::count(router.latest.clone()));
    runtime.spawn(crate::traces::send(api.clone()));
    runtime.spawn(crate::alerts::watch(api.clone()));
    runtime.spawn(crate::alerts::watch_quorum(api.clone()));
    let zone = ZoneOffset::look_up();
    runtime.spawn(zone.clone().keep());
    runtime.spawn(crate::adapters::watch(router.events.clone()));
    runtime.spawn(watch_links(happenings, router.events.clone()));
    zone
}

impl Life {
    fn new(settings: Settings, identity: Identity, page: &Page) -> Result<Life, Failure> {
        let instance: Guid =
            settings.cluster.instance.parse().map_err(|_| "cluster.instance in the settings is not a GUID")?;
        let me = VoterId { node: NodeId(settings.node_id), storage: settings.storage };
        let form = settings.cluster.founding.then(|| form(&settings, instance)).transpose()?;
        let settings = Arc::new(settings);
        Ok(Life {
            settings,
            identity,
            me,
            instance,
            form,
            page: page.clone(),
            ignore_persistent_state: false,
            inheritance: None,
            sent_before: 0,
        })
    }

    fn membership(&self, locked: BootTime) -> membership::Config {
        let mut config = membership::Config::new(self.me.node, self.identity.incarnation, locked);
        config.sent_before = self.sent_before;
        config.lease_before = self.inheritance.as_ref().map(|inheritance| inheritance.until);
        config
    }

    fn links(&self, trust: Arc<Trust>, runtime: &Runtime) -> (Links, mpsc::UnboundedReceiver<LinkEvent>) {
        let _on_runtime = runtime.enter();
        Links::new(LinksConfig { me: self.me, cluster_instance: self.instance, peers: BTreeMap::new(), trust })
    }

    fn peer_service(&self, trust: Arc<Trust>, handler: FromPeers) -> PeerService {
        PeerService::new(self.me, self.instance, trust, Arc::new(handler))
    }

    /// Or why there is none. Nodes that know this one's keys do not believe it then.
    fn secret(&self) -> Result<Arc<NodeSecret>, String> {
        let secret = key_file::load_or_make(&self.settings.state_dir).map_err(|error| error.to_string());
        if let Err(reason) = &secret {
            tracing::error!(
                "this node's own key cannot be used, so the others do not believe it, and nothing can be encrypted here: {reason}"
            );
        }
        secret.map(Arc::new)
    }

    fn log_dir(&self) -> PathBuf {
        loss::log_dir(&self.settings)
    }

    /// Kept for the next program.
    fn legacy(&self, lock: File, listeners: &Listeners, stop: StopRequests) -> std::io::Result<Legacy> {
        Ok(Legacy {
            me: self.me,
            instance: self.instance,
            incarnation: self.identity.incarnation,
            release_seed: self.identity.release_seed,
            lock,
            stop,
            client_socket: listeners.unix.try_clone()?,
            peer_listener: listeners.peer.try_clone()?,
            client_listener: listeners.client.as_ref().map(std::net::TcpListener::try_clone).transpose()?,
        })
    }

    fn founders(&self) -> BTreeMap<NodeId, String> {
        let nodes = self.settings.cluster.nodes.iter();
        nodes.map(|node| (NodeId(node.id), node.address.clone())).collect()
    }

    fn node_config(&self, has_never_voted: bool) -> node::Config {
        let goes_on = self.inheritance.is_some();
        node::Config {
            me: self.me,
            incarnation: self.identity.incarnation,
            release_key: self.identity.release_key.clone(),
            version: env!("CARGO_PKG_VERSION").into(),
            versions: model::level::THIS_PROGRAM,
            pid: std::process::id(),
            ignore_persistent_state: self.ignore_persistent_state,
            lost_lease: lost_lease::take(&self.settings.state_dir),
            form: self.form.clone(),
            inherited: self.inheritance.clone(),
            alone_ms: if goes_on || has_never_voted { 0 } else { ALONE_MS },
            consensus: timing::consensus_config(
                self.me,
                node::seed_of(self.identity.incarnation, self.inheritance.as_ref()),
                has_never_voted,
            ),
        }
    }

    fn host_settings(&self, logs: ResourceLogs, controls: Controls, descriptions: Descriptions) -> HostSettings {
        HostSettings {
            node: self.me.node,
            node_name: self.settings.node_name.clone(),
            cluster_name: self.settings.cluster.name.clone(),
            incarnation: self.identity.incarnation,
            release_seed: self.identity.release_seed,
            state_dir: self.settings.state_dir.clone(),
            socket: self.settings.socket.clone(),
            logs,
            controls,
            descriptions,
        }
    }
}

/// What forms the cluster, the same on every founding node.
fn form(settings: &Settings, instance: Guid) -> Result<Form, Failure> {
    let guid = |name: &str, text: &str| -> Result<Guid, Failure> {
        text.parse().map_err(|_| format!("cluster.{name} in the settings is not a GUID").into())
    };
    let cluster = &settings.cluster;
    let nodes = cluster.nodes.iter().map(|node| NewNode {
        id: NodeId(node.id),
        name: node.name.clone(),
        storage: node.storage,
        address: node.address.clone(),
    });
    Ok(Form {
        cluster_name: cluster.name.clone(),
        instance,
        nodes: nodes.collect(),
        cluster_group: model::GroupId(guid("cluster_group", &cluster.cluster_group)?),
        available_storage: model::GroupId(guid("available_storage", &cluster.available_storage)?),
        cluster_name_resource: model::ResourceId(guid("cluster_name_resource", &cluster.cluster_name_resource)?),
        version: model::level::THIS_PROGRAM.highest,
    })
}

/// Whether a cluster can be formed of these settings: a refusal now, in the answer to the command.
pub(crate) fn check_form(settings: &Settings) -> Result<(), Refusal> {
    let invalid = |error: Failure| Refusal::new(Win32Code::ERROR_INVALID_DATA, error.to_string());
    let instance = settings.cluster.instance.parse().map_err(|_| invalid("cluster.instance is not a GUID".into()))?;
    let command = LogCommand::Form(form(settings, instance).map_err(invalid)?);
    let entry = Entry {
        time: ClusterTime(1),
        wall: WallTime(1),
        zone_offset_s: 0,
        request: None,
        asked_ms_ago: 0,
        reason: None,
        requester: None,
        command,
    };
    State::empty().apply(1, &entry).reply.unwrap_or(Ok(Reply::Done)).map(|_| ())
}

/// leases 10: nothing of an earlier life is left before this one joins.
fn end_remains(settings: &Settings) -> Result<(), Failure> {
    // First, because processes may wait for them.
    shared_volume::abandon(&resource_types::volume_places(&settings.state_dir))?;
    let ended = resource_host::remains::end(&settings.state_dir)?;
    if !ended.is_empty() {
        tracing::warn!(processes = ?ended, "processes of an earlier life of this node were still running and were ended");
    }
    Ok(())
}

fn announce(life: &Life, state: &State) {
    let settings = &life.settings;
    for warning in warnings(settings, state) {
        tracing::warn!("{warning}");
    }
    tracing::info!(
        node = settings.node_name,
        incarnation = %life.identity.incarnation,
        peers = %settings.peer_listen,
        socket = %settings.socket.display(),
        "the service of cluster {} is up",
        settings.cluster.name
    );
    crate::notify::ready(&format!("node {} of cluster {}", settings.node_name, settings.cluster.name));
}

async fn hand_on(mut stop: StopRequests, events: Events) {
    loop {
        events.send(Event::Stop(stop.requested().await));
    }
}
