//! Implements `quorate cluster update`. The services carry out the run; this only starts and follows it.

use crate::args::topology::cluster::Update;
use crate::commands::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::view::UpdateView;
use client::{ControlResourceRequest, NodeView, Reply, UpdateRun, UpdateStep};
use model::{NodeState, Win32Code, shell_word};
use resource_schema::control_codes::GET_UPDATE_OUTPUT;
use resource_schema::types::generic_application;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The node may be the very one that hangs.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);
const STATUS_COMMAND: &str = "quorate cluster update --status";

pub(super) async fn run(session: &Session<'_>, args: Update) -> Result<Outcome, Failure> {
    if args.cancel {
        session.describe_if_planning("The update stops before its next step; a drained node stays paused.".into());
        let sentence = match session.client.cancel_update().await? {
            true => "Cancelled the update; a command that has started continues, and a drained node stays paused",
            false => "No update is in progress",
        };
        return Ok(Outcome::done(Reply::Done, sentence));
    }
    if !args.status {
        let run = new_run(session, args).await?;
        let (nodes, steps) = (run.pending.join(", "), Vec::from_iter(run.steps().map(UpdateStep::name)).join(", "));
        session.client.start_update(run).await?;
        session.describe_if_planning(format!("The nodes are updated in the order {nodes}, each with these steps: {steps}. Each drain moves the groups of its node."));
    }
    match session.client.update_run().await? {
        Some(run) if session.global.no_wait => Ok(report(session, run).await),
        Some(run) => Ok(report(session, follow(session, run).await?).await),
        None => Err(Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, "No update was ever started")
            .next("quorate cluster update --help")),
    }
}

async fn new_run(session: &Session<'_>, args: Update) -> Result<UpdateRun, Failure> {
    let mut nodes: Vec<NodeView> = Vec::new();
    for name in &args.nodes {
        let node = session.client.node(name).await?;
        nodes.extend(nodes.iter().all(|known| known.id != node.id).then_some(node));
    }
    let mut all = session.client.nodes().await?;
    // A node that an administrator has paused would be resumed, unless it is named.
    let is_ready =
        |node: &&NodeView| node.state() == NodeState::Up || node.state() == NodeState::Paused && !nodes.is_empty();
    let is_running = session.client.update_run().await?.is_some_and(|run| run.current_node().is_some());
    if let Some(node) = all.iter().find(|node| !is_ready(node) && !is_running) {
        let message = format!(
            "Node {} is {}; all nodes have to be up, and a paused one is updated only with --nodes",
            node.name, node.state
        );
        return Err(Failure::refused(Win32Code::ERROR_ALL_NODES_NOT_AVAILABLE, message)
            .next(format!("quorate explain {}", shell_word(&node.name))));
    }
    let is_local = |node: &NodeView| node.address.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback());
    if args.reboot && args.reboot_command.is_none() && all.iter().any(is_local) {
        let message = "The nodes of this cluster share one machine, which --reboot would restart";
        return Err(Failure::refused(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate cluster update --help"));
    }
    let roles: Vec<_> = session.client.groups().await?.into_iter().filter(|group| !group.core).collect();
    all.sort_by_cached_key(|node| roles.iter().filter(|group| group.owner_id == node.id).count());

    let mut run = UpdateRun::default();
    run.pending = if nodes.is_empty() { all } else { nodes }.into_iter().map(|node| node.name).collect();
    let reboot = args.reboot_command.or_else(|| args.reboot.then(|| UpdateRun::DEFAULT_REBOOT.into()));
    [run.before, run.command, run.reboot, run.after] =
        [args.before, args.command, reboot, args.after].map(Option::unwrap_or_default);
    [run.step_timeout_ms, run.reboot_timeout_ms] =
        [args.step_timeout, args.reboot_timeout].map(|time| time.as_millis() as u64);
    run.settle_ms = Some(args.settle_time.as_millis() as u64);
    run.retries = args.retries.into();
    Ok(run)
}

/// Prints each step until the run ends. It has timeouts of its own, so `--timeout` only limits the time without an
/// answer: the connected node has its turn too.
async fn follow(session: &Session<'_>, mut run: UpdateRun) -> Result<UpdateRun, Failure> {
    let (mut shown, mut answered_at) = (String::new(), Instant::now());
    while let Some(line) = progress(&run) {
        if line != shown && !session.output.is_json() {
            session.output.note(&line);
        }
        shown = line;
        tokio::time::sleep(POLL_INTERVAL).await;
        match session.client.update_run().await {
            Ok(Some(now)) => (run, answered_at) = (now, Instant::now()),
            Ok(None) => run.error = "The update was deleted from the cluster database".into(),
            Err(_) if answered_at.elapsed() < session.global.timeout => {}
            Err(refusal) => return Err(Failure::from(refusal).next(STATUS_COMMAND)),
        }
    }
    Ok(run)
}

fn progress(run: &UpdateRun) -> Option<String> {
    let retry = if run.failures == 0 { String::new() } else { format!(", retry {} of {}", run.failures, run.retries) };
    Some(format!(
        "{} ({} of {}): {}{retry}",
        run.current_node()?,
        run.done.len() + 1,
        run.done.len() + run.pending.len(),
        run.step.name()
    ))
}

/// A run that has stopped is a result too, but the command line fails with its error.
async fn report(session: &Session<'_>, run: UpdateRun) -> Outcome {
    let view = UpdateView {
        done: run.done.clone(),
        pending: run.pending.clone(),
        step: run.current_node().map(|_| run.step.name()),
        steps: run.steps().map(UpdateStep::name).collect(),
        error: Some(run.error.clone()).filter(|error| !error.is_empty()),
        output: failed_output(session, &run).await,
    };
    let failure = view.error.as_ref().map(|error| {
        // Repeating the update would spread what has made a workload fail.
        let advice = if matches!(run.step, UpdateStep::Drain | UpdateStep::Resume) {
            "Once that is fixed"
        } else {
            "To continue"
        };
        let message = format!("{error}. {advice}, repeat the update with --nodes {}", run.pending.join(","));
        Failure::failed(Win32Code::ERROR_CLUSTER_UPGRADE_INCOMPLETE, message).next("quorate status")
    });
    let mut outcome =
        Outcome::new(view, move |_, _| progress(&run).unwrap_or_else(|| format!("Updated {}", run.done.join(", "))));
    outcome.failed_check = failure;
    outcome
}

/// The error has the last line and the path, so the result is useful without this.
async fn failed_output(session: &Session<'_>, run: &UpdateRun) -> Option<String> {
    let node = run.pending.first().filter(|_| !run.error.is_empty())?.clone();
    let resource_type = generic_application::TYPE.name.into();
    let request = ControlResourceRequest { resource_type, node, code: GET_UPDATE_OUTPUT, ..Default::default() };
    let why = match tokio::time::timeout(OUTPUT_TIMEOUT, session.client.control_resource(request)).await {
        Ok(Ok(reply)) => return (reply.code == 0).then(|| String::from_utf8_lossy(&reply.output).into_owned()),
        Ok(Err(refusal)) => refusal.message,
        Err(_) => "the node does not answer".into(),
    };
    session.output.warn(&format!("the output of the failed step cannot be read: {why}"));
    None
}
