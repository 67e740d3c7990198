//! `quorate dev`: runs a whole cluster on this machine, in the foreground, without root.
//!
//! It starts the same services as a real cluster, each in its own directory, and does nothing that they could not do
//! without it. If it is killed, they stop. Starting it again in the same directory resumes the same cluster.
//!
//! Start reading at [`run`]. [`directory`] holds the persistent state, [`supervisor`] runs the services, and [`demo`]
//! creates the demo role.

mod announce;
mod demo;
pub(crate) mod directory;
mod leftovers;
mod lock;
mod log_tail;
mod moves;
mod ports;
mod supervisor;

use crate::args::dev::Dev;
use crate::connection;
use crate::exit_status::Failure;
use crate::output::Output;
use crate::stop_signals::StopSignals;
use announce::Announcer;
use client::{Client, Endpoint, Object, PropertyScope};
use directory::DevCluster;
use log_tail::LogTail;
use model::{Value, Win32Code};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;
use supervisor::{DesiredState, DevEvent, Supervisor};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

const DEFAULT_NODES: u32 = 3;

/// Timeout for the cluster to form. If it expires, the logs show why.
const FORM_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Time that a service gets to stop once most of the others have stopped.
const MINORITY_STOP_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) fn run(dev: &Dev, output: &Output) -> Result<(), Failure> {
    let dir = match &dev.dir {
        Some(dir) => dir.clone(),
        None => directory::default_dir().ok_or_else(|| {
            Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, "Neither HOME nor XDG_STATE_HOME is set to a directory")
                .next("quorate dev --dir DIR")
        })?,
    };
    let dir = directory::create_dir(&dir)?;
    let _lock = lock::acquire(&dir)?;
    let (mut cluster, is_new) = load_or_create(&dir, dev)?;
    ports::assign_metrics_ports(&mut cluster)?;
    let announcer = Announcer::new(dev, &dir, output.clone());
    // Leftovers of an earlier run would hold the ports and the data.
    let left_over = leftovers::kill_all(&cluster)?;
    if left_over > 0 {
        announcer.line(&format!("Stopped {left_over} processes left by an earlier quorate dev in {}", dir.display()));
    }
    ports::check(&cluster, !dev.no_demo)?;
    directory::write(&dir, &cluster)?;
    announcer.starting(&cluster, is_new);

    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .map_err(|error| Failure::io("Cannot start the async runtime", &error))?;
    let result = runtime.block_on(run_cluster(dev, &cluster, announcer));
    runtime.shutdown_background();
    // Applications exit with their hosts, and hosts with their services. This makes sure that they have.
    leftovers::kill_all(&cluster)?;
    // Nothing serves the registered names any more, and the directory may be deleted before they are removed. Without
    // permission to remove names, none were registered either.
    drop(service::forget_names(&cluster.instance));
    result
}

/// Returns the cluster in the directory or a new one, and whether it is new.
fn load_or_create(dir: &Path, dev: &Dev) -> Result<(DevCluster, bool), Failure> {
    let Some(cluster) = directory::load(dir)? else {
        let nodes = dev.nodes.unwrap_or(DEFAULT_NODES) as u16;
        let ports = ports::choose(nodes + 1, dev.base_port)?;
        let (demo_port, peer_ports) = ports.split_last().expect("at least two ports were asked for");
        return Ok((directory::new_cluster(dir, peer_ports, *demo_port), true));
    };
    let other_dir = || "quorate dev --dir OTHER".to_owned();
    let nodes = cluster.nodes.len();
    if dev.nodes.is_some_and(|requested| requested as usize != nodes) {
        let message =
            format!("{} holds a cluster of {nodes} nodes; omit --nodes or use another directory", dir.display());
        return Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next(other_dir()));
    }
    let first_port = cluster.nodes.first().map(|node| node.peer_port);
    if dev.base_port.is_some() && dev.base_port != first_port {
        let message = format!(
            "{} holds a cluster with different ports; omit --base-port or use another directory",
            dir.display()
        );
        return Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next(other_dir()));
    }
    Ok((cluster, false))
}

async fn run_cluster(dev: &Dev, cluster: &DevCluster, announcer: Announcer) -> Result<(), Failure> {
    let (desired_tx, desired_rx) = watch::channel(DesiredState::Run);
    let (events_tx, mut events_rx) = mpsc::unbounded_channel();
    // Install the signal handlers first, so that Ctrl-C stops whatever is started below.
    let mut stop = StopSignals::new()?;
    let mut services = start_services(cluster, &desired_rx, &events_tx)?;
    let mut tasks = JoinSet::new();
    for node in &cluster.nodes {
        tasks.spawn(LogTail::new(&node.name, node.log_file()).run(events_tx.clone()));
    }
    let (exits_tx, exits_rx) = watch::channel(None);
    let mut ready = Box::pin(bring_up(dev, cluster, &announcer));
    let mut is_ready = false;
    let mut result = Ok(());
    loop {
        tokio::select! {
            () = stop.next() => break,
            Some(happening) = events_rx.recv() => match happening {
                DevEvent::Line(line) => announcer.line(&line),
                DevEvent::Exited { node, at } => drop(exits_tx.send(Some((node, at)))),
            },
            up = &mut ready, if !is_ready => {
                is_ready = true;
                match up {
                    Ok(client) => drop(tasks.spawn(moves::reporter(client, cluster.clone(), exits_rx.clone(), events_tx.clone()))),
                    Err(failure) => { result = Err(failure); break; }
                }
            },
            // All nodes have been evicted.
            _ = services.join_next(), if !services.is_empty() => if services.is_empty() { break },
        }
    }
    drop(ready);
    announcer.stopping();
    stop_services(services, cluster.nodes.len(), &desired_tx, &mut stop, &mut events_rx, &announcer).await;
    tasks.shutdown().await;
    announcer.stopped();
    result
}

/// Stops all services gracefully and in parallel. The last ones cannot announce their stop because quorum is gone, so
/// they get only a short time. A second Ctrl-C kills all of them at once.
async fn stop_services(
    mut services: JoinSet<()>,
    nodes: usize,
    desired_tx: &watch::Sender<DesiredState>,
    stop: &mut StopSignals,
    events_rx: &mut mpsc::UnboundedReceiver<DevEvent>,
    announcer: &Announcer,
) {
    let quorum = nodes / 2 + 1;
    let _ = desired_tx.send(DesiredState::Stop);
    let mut minority_timeout = pin!(sleep(MINORITY_STOP_TIMEOUT));
    while !services.is_empty() {
        let is_killing = *desired_tx.borrow() == DesiredState::Kill;
        tokio::select! {
            _ = services.join_next() => minority_timeout.as_mut().reset(Instant::now() + MINORITY_STOP_TIMEOUT),
            () = stop.next(), if !is_killing => drop(desired_tx.send(DesiredState::Kill)),
            () = &mut minority_timeout, if !is_killing && services.len() < quorum => drop(desired_tx.send(DesiredState::Kill)),
            Some(DevEvent::Line(line)) = events_rx.recv() => announcer.line(&line),
        }
    }
}

fn start_services(
    cluster: &DevCluster,
    desired_rx: &watch::Receiver<DesiredState>,
    events_tx: &mpsc::UnboundedSender<DevEvent>,
) -> Result<JoinSet<()>, Failure> {
    let program = own_program()?;
    let mut services = JoinSet::new();
    for node in &cluster.nodes {
        let supervisor = Supervisor {
            node: node.clone(),
            program: program.clone(),
            desired: desired_rx.clone(),
            events: events_tx.clone(),
        };
        services.spawn(supervisor.run());
    }
    Ok(services)
}

fn own_program() -> Result<PathBuf, Failure> {
    std::env::current_exe().map_err(|error| Failure::io("Cannot determine the path of this program", &error))
}

/// Waits until the cluster responds, creates the demo, and tells the user.
async fn bring_up(dev: &Dev, cluster: &DevCluster, announcer: &Announcer) -> Result<Client, Failure> {
    let deadline = Instant::now() + FORM_TIMEOUT;
    let client = loop {
        match connect_if_formed(cluster).await {
            Ok(client) => break client,
            Err(_) if Instant::now() < deadline => sleep(RETRY_INTERVAL).await,
            Err(failure) => {
                let log = cluster.nodes[0].log_file();
                return Err(failure.next(format!("less {}", crate::shell::shell_word(&log.display().to_string()))));
            }
        }
    };
    disable_quarantine(&client).await?;
    let demo = if dev.no_demo { None } else { Some(demo::ensure(&client, cluster, &own_program()?).await) };
    announcer.ready(&client, cluster, demo).await?;
    Ok(client)
}

/// Disables quarantine unless the user has set QuarantineThreshold, since users kill these services on purpose.
async fn disable_quarantine(client: &Client) -> Result<(), Failure> {
    let properties = client.properties(Object::Cluster, PropertyScope::Common).await?;
    if properties.iter().any(|property| property.name == "QuarantineThreshold" && property.is_default) {
        let never = Some(Value::Dword(0));
        client.set_property(Object::Cluster, PropertyScope::Common, "QuarantineThreshold", never).await?;
    }
    Ok(())
}

/// Returns a client once all of our nodes have joined. The user may have added others.
///
/// The cluster may still count a node's previous incarnation as a member and report its groups online, so each service
/// is asked whether its current incarnation is a member.
async fn connect_if_formed(cluster: &DevCluster) -> Result<Client, Failure> {
    let client = Client::connect(&connection::dev_endpoint(cluster)).await?.with_request_timeout(FORM_TIMEOUT);
    let nodes = client.nodes().await?;
    if nodes.is_empty() {
        return Err(Failure::refused(Win32Code::ERROR_CLUSTER_NODE_NOT_READY, "The cluster has not formed yet"));
    }
    for node in cluster.nodes.iter().filter(|node| nodes.iter().any(|known| known.id == node.id)) {
        let service = Client::connect(&Endpoint::unix(&node.socket)).await?;
        if !service.status().await?.member {
            let message = format!("Node {} has not joined", node.name);
            return Err(Failure::refused(Win32Code::ERROR_CLUSTER_NODE_NOT_READY, message));
        }
    }
    Ok(client)
}
