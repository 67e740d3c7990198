//! `quorate resource-postgresql`: one thread supervises the server as its user, one probes it, and one talks to the service.

use super::{RETRY_INTERVAL, call, connect, own_request, runtime, variable};
use client::Client;
use postgresql::{Config, Probes, Resignation};
use replication::Change;
use replication::request::{Assignment, Operation};
use replication::streaming::{Fault, Report, Status};
use resource_schema::types::postgresql as schema;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};

const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(500);
/// A server that is still recovering after this time counts as started. A wrong setting makes it exit sooner.
const START_GRACE: Duration = Duration::from_secs(3);
const LAST_REPORT_TIMEOUT: Duration = Duration::from_secs(2);
const RESIGNATION_TIMEOUT: Duration = Duration::from_secs(10);

type Failure = Box<dyn std::error::Error + Send + Sync>;

pub(super) fn run() -> ExitCode {
    match runtime().block_on(relay()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            println!("{}{error}", schema::ERROR_PREFIX);
            ExitCode::FAILURE
        }
    }
}

async fn relay() -> Result<(), Failure> {
    let (config, client) = (read_config()?, connect().await);
    let (assignments, assignments_receiver) =
        watch::channel(call(&client, &own_request(Operation::Watch(None))).await?);
    let (reports_sender, reports) = watch::channel(Report::default());
    let (done, is_done) = oneshot::channel();
    let (resign, resignation) = oneshot::channel();
    std::thread::spawn(move || done.send(supervise(config, assignments_receiver, reports_sender, resign)));
    tokio::spawn(receive_assignments(client.clone(), assignments));
    tokio::spawn(print_heartbeats_while_disk_hangs(reports.clone()));
    let reporter = tokio::spawn(send_reports(client.clone(), reports));
    tokio::select! {
        result = is_done => result??,
        Ok(resignation) = resignation => return Err(step_down(&client, resignation).await),
    }
    // The last report says whether the archive is complete. Without it, the cluster assumes that it is not.
    drop(timeout(LAST_REPORT_TIMEOUT, reporter).await);
    Ok(())
}

fn supervise(
    config: Config,
    assignments: watch::Receiver<Assignment>,
    reports: watch::Sender<Report>,
    resign: oneshot::Sender<Resignation>,
) -> Result<(), Failure> {
    config.enter_user(&assignments.borrow().context)?;
    // It has the rights of this thread, and goes on while this one hangs on the disk. It ends with the supervisor.
    let (probes, (_is_supervised, end)) =
        (Probes::new(&config, assignments.clone(), reports.clone()), oneshot::channel::<()>());
    std::thread::spawn(move || {
        let runtime = runtime();
        runtime.block_on(async {
            tokio::select! {
                resignation = probes.run() => drop(resign.send(resignation)),
                _ = end => {}
            }
        });
        runtime.shutdown_background();
    });
    runtime().block_on(async {
        let mut terminate = signal(SignalKind::terminate())?;
        let is_launching = watch::Sender::new(false);
        // On this thread, so that the heartbeats end if it hangs on the disk.
        tokio::spawn(print_heartbeats(reports.subscribe(), is_launching.subscribe()));
        Ok(postgresql::supervise(config, assignments, reports, is_launching, terminate.recv()).await?)
    })
}

/// Ends the term without waiting for the server, whose processes may be unable to die. It commits nothing more: it needs
/// standbys for that, and they detach before another one is promoted.
async fn step_down(client: &Client, Resignation { fault, report }: Resignation) -> Failure {
    postgresql::kill_server();
    let request = own_request(Operation::Submit(Change::Report(report.into())));
    // Without an answer, the term ends when the processes are gone.
    let submit = async {
        while call::<()>(client, &request).await.is_err() {
            sleep(RETRY_INTERVAL).await;
        }
    };
    drop(timeout(RESIGNATION_TIMEOUT, submit).await);
    format!("it has resigned as the primary, because {fault}").into()
}

/// The supervisor may hang with the disk. The host could not kill it, and a restart would help nobody.
async fn print_heartbeats_while_disk_hangs(mut reports: watch::Receiver<Report>) {
    while reports.wait_for(|report| report.details.health.fault == Some(Fault::DiskHangs)).await.is_ok() {
        println!("{}", schema::HEARTBEAT_LINE);
        sleep(HEARTBEAT_INTERVAL).await;
    }
}

/// The grace period counts from the launch, because a slow check before it can still fail. Other work may come first
/// and take very long, such as deleting old data, so a launch that has not begun in time is not waited for.
async fn wait_for_start_grace(mut is_launching: watch::Receiver<bool>) {
    if timeout(START_GRACE, is_launching.changed()).await.is_ok() {
        drop(is_launching.wait_for(|is_launching| !is_launching).await);
        sleep(START_GRACE).await;
    }
}

async fn print_heartbeats(mut reports: watch::Receiver<Report>, is_launching: watch::Receiver<bool>) {
    tokio::select! {
        _ = reports.wait_for(|report| report.status != Status::Starting) => {}
        () = wait_for_start_grace(is_launching) => {}
    }
    while reports.has_changed().is_ok() {
        println!("{}", schema::HEARTBEAT_LINE);
        sleep(HEARTBEAT_INTERVAL).await;
    }
}

/// Without the service the server keeps its role. If that lasts, the lease expires and the host stops it.
async fn receive_assignments(client: Client, assignments: watch::Sender<Assignment>) {
    loop {
        let known = assignments.borrow().clone();
        match call::<Assignment>(&client, &own_request(Operation::Watch(Some(known.clone().into())))).await {
            Ok(new) if new == known => {}
            Ok(new) if !new.instruction.precedes(&known.instruction) => drop(assignments.send(new)),
            _ => sleep(RETRY_INTERVAL).await,
        }
    }
}

async fn send_reports(client: Client, mut reports: watch::Receiver<Report>) {
    while reports.changed().await.is_ok() {
        let change = Change::Report(reports.borrow_and_update().clone().into());
        if call::<()>(&client, &own_request(Operation::Submit(change))).await.is_err() {
            reports.mark_changed();
            sleep(RETRY_INTERVAL).await;
        }
    }
}

fn read_config() -> Result<Config, Failure> {
    let property = |name: &str| variable(&format!("QUORATE_PROPERTY_{}", name.to_uppercase()));
    let optional = |name: &str| Some(property(name)).filter(|text| !text.is_empty());
    let data = property(schema::DATA_DIRECTORY);
    Ok(Config {
        node: variable("QUORATE_NODE_ID").parse()?,
        data_directory: data.replace(schema::NODE_PLACEHOLDER, &variable("QUORATE_NODE")).into(),
        // Nodes that need a directory each may also share that of the default socket.
        has_default_socket: !data.contains(schema::NODE_PLACEHOLDER),
        bin_directory: optional(schema::BIN_DIRECTORY).map(PathBuf::from),
        config_file: optional(schema::CONFIG_FILE).map(PathBuf::from),
        port: property(schema::PORT).parse()?,
        user: optional(schema::USER).unwrap_or_else(|| "postgres".into()),
        replication_password: property(schema::REPLICATION_PASSWORD),
        superuser_password: property(schema::SUPERUSER_PASSWORD),
        response_timeout: Duration::from_millis(property(schema::RESPONSE_TIMEOUT).parse()?),
    })
}
