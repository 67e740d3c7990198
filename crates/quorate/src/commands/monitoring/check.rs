//! Implements `quorate check`: one line and an exit status, for monitoring systems. Errors are reported in the same
//! format.

use super::status::{StaleState, fetch_service_status, fetch_status};
use crate::args::Global;
use crate::args::monitoring::check::Check;
use crate::connection;
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use crate::render;
use crate::view::{CheckStatus, CheckView, Measure, Overview, OverviewView, StatusView, lease_outage};
use client::{Client, GroupView, Refusal};
use model::{GroupState, NodeState, Win32Code};
use std::time::Duration;

/// Timeout for the whole check. Monitoring systems wait no longer than this.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of problems listed in the output line.
const PROBLEMS_SHOWN_MAX: usize = 5;

pub(crate) fn run(args: &Check, global: &Global, output: &Output) -> Result<(), Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Failure::io("Cannot start the async runtime", &error))?;
    let timeout = global.timeout.min(CHECK_TIMEOUT);
    let result = runtime.block_on(async { tokio::time::timeout(timeout, run_check(args, global, output)).await });
    let result = result.unwrap_or_else(|_| {
        let message = format!("no response within {} s", timeout.as_secs_f64());
        Err(Failure::refused(Win32Code::ERROR_TIMEOUT, message))
    });
    report(&result.unwrap_or_else(|failure| view_of_failure(&failure)), output)
}

/// Reports a usage error as a check result. Nothing was checked.
pub(crate) fn report_usage_error(failure: &Failure, output: &Output) -> Exit {
    report(&view_of_failure(failure), output).map_or_else(|found| found.exit, |()| Exit::Success)
}

fn report(view: &CheckView, output: &Output) -> Result<(), Failure> {
    output.print_result(view, |_| render::check_line(view));
    match view.status {
        CheckStatus::Ok => Ok(()),
        status => {
            Err(Failure { exit: Exit::Custom(status as u8), ..Failure::refused(Win32Code::ERROR_INVALID_STATE, "") })
        }
    }
}

/// Maps an error to a check result. An unresponsive cluster is CRITICAL, like one without quorum; any other error is
/// UNKNOWN.
fn view_of_failure(failure: &Failure) -> CheckView {
    let unavailable = [
        Win32Code::RPC_S_SERVER_UNAVAILABLE,
        Win32Code::ERROR_CLUSTER_NO_QUORUM,
        Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN,
        Win32Code::ERROR_TIMEOUT,
    ];
    let status = if unavailable.contains(&failure.refusal.code) { CheckStatus::Critical } else { CheckStatus::Unknown };
    CheckView::new(status, failure.refusal.message.trim_end_matches('.').to_owned(), Vec::new())
}

async fn run_check(args: &Check, global: &Global, output: &Output) -> Result<CheckView, Failure> {
    let client = connection::open(global, output).await?;
    let view = match &args.group {
        Some(group) => check_group(&client, group).await?,
        None if args.this_node => check_node(&fetch_service_status(&client).await?),
        None => check_cluster(&client).await?,
    };
    view.with_thresholds(&args.warning, &args.critical).map_err(|error| Failure::usage(error.to_string()))
}

async fn check_cluster(client: &Client) -> Result<CheckView, Refusal> {
    let (service, overview) = fetch_status(client).await?;
    Ok(evaluate_cluster(service, overview))
}

fn evaluate_cluster(service: StatusView, overview: Overview) -> CheckView {
    let is_up = |node: &&client::NodeView| matches!(node.state(), NodeState::Up | NodeState::Paused);
    let (nodes, up) = (overview.nodes.len(), overview.nodes.iter().filter(is_up).count());
    let online = overview.groups.iter().filter(|group| group.state() == GroupState::Online).count();
    let status = match (lease_outage(&overview.cluster), overview.node_without_lease()) {
        (Some(_), _) => CheckStatus::Critical,
        (None, Some(_)) => CheckStatus::Warning,
        (None, None) => CheckStatus::Ok,
    };
    let view = OverviewView::new(service, overview);
    let of_kind = |kind| view.problems.iter().filter(move |problem| problem.kind == kind);
    // Groups that are changing state or only partly online.
    let is_partial = |state: &str| [GroupState::Pending, GroupState::PartialOnline].iter().any(|it| it.name() == state);
    let pending = of_kind("group").filter(|group| is_partial(&group.state)).count();
    let measures = vec![
        Measure::count("nodes_up", up),
        Measure::count("nodes_down", nodes - up).warning_above_zero(),
        Measure::count("losses_left", view.losses_left),
        Measure::count("groups_online", online),
        Measure::count("groups_pending", pending).warning_above_zero(),
        Measure::count("groups_failed", of_kind("group").count() - pending).critical_above_zero(),
        Measure::count("rules_violated", of_kind("affinity").count()).warning_above_zero(),
        Measure::count("faults", of_kind("health").count()).warning_above_zero(),
        Measure::count("degraded", of_kind("degraded").count()).warning_above_zero(),
    ];
    let cluster = &view.service.cluster_name;
    let mut problems: Vec<String> = view.problems.iter().map(render::problem_sentence).collect();
    if problems.len() > PROBLEMS_SHOWN_MAX {
        let more = problems.len() - PROBLEMS_SHOWN_MAX;
        problems.truncate(PROBLEMS_SHOWN_MAX);
        problems.push(format!("and {more} more"));
    }
    if !view.quorum {
        let text = format!("cluster {cluster} has no quorum: {} cannot reach a majority", view.service.node_name);
        return CheckView::new(CheckStatus::Critical, text, measures);
    }
    let text = match problems.is_empty() {
        true => format!("cluster {cluster} has quorum; nodes up: {up} of {nodes}, groups online: {online}"),
        false => format!("cluster {cluster}: {}", problems.join("; ")),
    };
    CheckView::new(status, text, measures)
}

async fn check_group(client: &Client, name: &str) -> Result<CheckView, Refusal> {
    let stale = StaleState::fetch(client).await?;
    Ok(with_staleness(evaluate_group(&client.group(name).await?), stale))
}

fn with_staleness(view: CheckView, stale: Option<StaleState>) -> CheckView {
    let Some(stale) = stale else { return view };
    let status = match (&stale, view.status) {
        (StaleState::LeaseOutage(_), _) => CheckStatus::Critical,
        (_, CheckStatus::Ok) => CheckStatus::Warning,
        (_, status) => status,
    };
    let text = format!("{}, but that may be out of date: {}", view.text, stale.reason());
    CheckView { status, text, ..view }
}

fn evaluate_group(group: &GroupView) -> CheckView {
    let should_be_online = group.persistent_state != 0;
    let status = match group.state() {
        GroupState::Online => CheckStatus::Ok,
        GroupState::Failed => CheckStatus::Critical,
        GroupState::Offline if should_be_online => CheckStatus::Critical,
        _ => CheckStatus::Warning,
    };
    let cause = if group.waiting.is_empty() { &group.reason } else { &group.waiting };
    let cause = match cause.trim_end_matches('.') {
        "" => String::new(),
        _ if status == CheckStatus::Ok => String::new(),
        // The line already says this.
        cause if cause == format!("Group \"{}\" is {}", group.name, group.state) => String::new(),
        cause => format!(": {cause}"),
    };
    let text = format!("group {} is {} on {}{cause}", group.name, group.state, group.owner);
    let measures = vec![
        Measure::count("online", usize::from(group.state() == GroupState::Online)),
        Measure::count("failovers", group.failover_count as usize),
    ];
    CheckView::new(status, text, measures)
}

fn check_node(service: &StatusView) -> CheckView {
    let name = &service.node_name;
    let (status, text) = match &service.leader {
        _ if !service.member => (CheckStatus::Critical, format!("{name} is not currently a member of the cluster")),
        None => (CheckStatus::Critical, format!("{name} sees no leader with a majority")),
        Some(_) if service.lease_remaining_ms.is_none() => {
            (CheckStatus::Critical, format!("{name} has no lease, so it runs no group"))
        }
        Some(leader) => {
            (CheckStatus::Ok, format!("{name} is a member of cluster {}, led by {leader}", service.cluster_name))
        }
    };
    let connected = service.peers.iter().filter(|peer| peer.connected).count();
    let lag = service.commit_index.saturating_sub(service.applied_index);
    let measures = vec![
        Measure::seconds("lease", service.lease_remaining_ms.unwrap_or(0)),
        Measure::count("log_lag", lag as usize),
        Measure::count("peers_connected", connected),
        Measure::seconds("uptime", service.uptime_ms),
    ];
    CheckView::new(status, text, measures)
}

#[cfg(test)]
mod tests {
    use super::*;
    use client::{LocalStatus, NodeView};

    fn service() -> StatusView {
        let status = LocalStatus { node_name: "n1".into(), cluster_name: "C".into(), ..LocalStatus::default() };
        StatusView::from(status)
    }

    fn group(name: &str, state: &str, wanted: u32) -> GroupView {
        let (name, id) = (name.to_owned(), name.to_owned());
        GroupView {
            name,
            id,
            state: state.into(),
            persistent_state: wanted,
            owner: "n2".into(),
            ..GroupView::default()
        }
    }

    fn node(name: &str, state: &str) -> NodeView {
        NodeView { name: name.into(), state: state.into(), is_voter: true, ..NodeView::default() }
    }

    fn checked(nodes: Vec<NodeView>, groups: Vec<GroupView>, quorum: bool) -> (CheckStatus, String) {
        let overview = Overview { nodes, groups, quorum, ..Overview::default() };
        let view = evaluate_cluster(service(), overview).with_thresholds(&[], &[]).expect("no limits");
        (view.status, view.text)
    }

    #[test]
    fn cluster_status_is_the_worst_of_its_parts() {
        let nodes = |last: &str| vec![node("n1", "Up"), node("n2", "Paused"), node("n3", last)];
        let healthy = (CheckStatus::Ok, "cluster C has quorum; nodes up: 3 of 3, groups online: 1".to_owned());
        assert_eq!(checked(nodes("Up"), vec![group("Web", "Online", 1)], true), healthy);
        let (status, text) = checked(nodes("Down"), vec![group("Web", "Online", 1)], true);
        assert_eq!((status, text.as_str()), (CheckStatus::Warning, "cluster C: node n3 is Down"));
        assert_eq!(checked(nodes("Down"), vec![group("Web", "Failed", 1)], true).0, CheckStatus::Critical);
        assert_eq!(checked(nodes("Up"), Vec::new(), false).0, CheckStatus::Critical);
    }

    #[test]
    fn connected_node_without_lease_is_a_warning() {
        let local = |lease_remaining_ms| vec![NodeView { is_local: true, lease_remaining_ms, ..node("n1", "Up") }];
        assert_eq!(checked(local(Some(900)), Vec::new(), true).0, CheckStatus::Ok);
        let text = "cluster C: node n1 is Up: it has no lease, so it runs no group".to_owned();
        assert_eq!(checked(local(None), Vec::new(), true), (CheckStatus::Warning, text));
    }

    #[test]
    fn every_group_is_critical_while_no_node_gets_a_lease() {
        let status = |state, stale| with_staleness(evaluate_group(&group("Web", state, 1)), Some(stale)).status;
        for state in ["Online", "Pending", "PartialOnline"] {
            assert_eq!(status(state, StaleState::LeaseOutage(String::new())), CheckStatus::Critical);
            assert_eq!(status(state, StaleState::NoLease("n1".into())), CheckStatus::Warning);
        }
        assert_eq!(status("Failed", StaleState::NoLease("n1".into())), CheckStatus::Critical);
    }

    #[test]
    fn offline_group_is_critical_if_it_should_be_online() {
        let status = |state, wanted| evaluate_group(&group("Web", state, wanted)).status;
        assert_eq!(status("Online", 1), CheckStatus::Ok);
        assert_eq!(status("Offline", 1), CheckStatus::Critical);
        assert_eq!(status("Offline", 0), CheckStatus::Warning);
        assert_eq!(status("Pending", 1), CheckStatus::Warning);
        assert_eq!(status("Failed", 1), CheckStatus::Critical);
    }

    #[test]
    fn unreachable_cluster_is_critical_and_other_errors_are_unknown() {
        let status = |code| view_of_failure(&Failure::refused(code, "x")).status;
        assert_eq!(status(Win32Code::RPC_S_SERVER_UNAVAILABLE), CheckStatus::Critical);
        assert_eq!(status(Win32Code::ERROR_GROUP_NOT_FOUND), CheckStatus::Unknown);
        assert_eq!(view_of_failure(&Failure::usage("x")).status, CheckStatus::Unknown);
    }
}
