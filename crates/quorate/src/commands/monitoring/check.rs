//! Implements `quorate check`: one line and an exit status, for monitoring systems. Errors are reported in the same
//! format.

use super::status::fetch_status;
use crate::args::Global;
use crate::args::monitoring::check::Check;
use crate::connection;
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use crate::render;
use crate::view::{CheckStatus, CheckView, Measure, Overview, OverviewView, StatusView};
use client::{Assessment, Client, Consistency, Freshness, GroupView, Refusal};
use model::{GroupState, NodeState, Win32Code};
use std::time::Duration;

/// Timeout for the whole check. Monitoring systems wait no longer than this.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of problems listed in the output line.
const PROBLEMS_SHOWN_MAX: usize = 5;

pub(crate) fn run(args: &Check, global: &Global, output: &Output) -> Result<(), Failure> {
    let runtime = crate::commands::runtime()?;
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
        None if args.this_node => check_node(client).await?,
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
    let online = overview.assessment.groups_online as usize;
    let freshness = overview.assessment.freshness();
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
    // A node can have a problem although it is up, as after a failed drain. No measure counts that.
    let of_nodes = if of_kind("node").count() > nodes - up { CheckStatus::Warning } else { CheckStatus::Ok };
    let text = match problems.is_empty() {
        true => format!("cluster {cluster} has quorum; nodes up: {up} of {nodes}, groups online: {online}"),
        false => format!("cluster {cluster}: {}", problems.join("; ")),
    };
    CheckView::new(status_of(freshness).max(of_nodes), text, measures)
}

/// Returns the best status that states of this freshness can have.
fn status_of(freshness: Freshness) -> CheckStatus {
    match freshness {
        Freshness::Current => CheckStatus::Ok,
        Freshness::NoQuorum | Freshness::NoLeases => CheckStatus::Critical,
        _ => CheckStatus::Warning,
    }
}

async fn check_group(client: &Client, name: &str) -> Result<CheckView, Refusal> {
    // This read waits for the end of an election, which the assessment would report as a loss of quorum.
    let id = client.group(name).await?.id;
    let assessment = client.brief_assessment(vec![id.clone()]).await?;
    Ok(evaluate_group(&client.clone().with_consistency(Consistency::Local).group(&id).await?, &assessment))
}

fn evaluate_group(group: &GroupView, assessment: &Assessment) -> CheckView {
    let should_be_online = group.persistent_state != 0;
    let problem = assessment.problems.iter().find(|problem| problem.kind == "group");
    let status = match group.state() {
        GroupState::Online if problem.is_none() => CheckStatus::Ok,
        GroupState::Online if group.unwell => CheckStatus::Critical,
        GroupState::Failed => CheckStatus::Critical,
        GroupState::Offline if should_be_online => CheckStatus::Critical,
        _ => CheckStatus::Warning,
    };
    let cause = if group.waiting.is_empty() { &group.reason } else { &group.waiting };
    let cause = match problem.map_or(cause, |problem| &problem.cause).trim_end_matches('.') {
        "" => String::new(),
        _ if status == CheckStatus::Ok => String::new(),
        // The line already says this.
        cause if cause == format!("Group \"{}\" is {}", group.name, group.state) => String::new(),
        cause => format!(": {cause}"),
    };
    let mut text = format!("group {} is {} on {}{cause}", group.name, group.state, group.owner);
    let freshness = assessment.freshness();
    if freshness != Freshness::Current {
        text += &format!(", but that may be out of date: {}", freshness.reason("this node"));
    }
    let measures = vec![
        Measure::count("online", usize::from(group.state() == GroupState::Online)),
        Measure::count("failovers", group.failover_count as usize),
    ];
    CheckView::new(status.max(status_of(freshness)), text, measures)
}

async fn check_node(client: Client) -> Result<CheckView, Refusal> {
    let freshness = client.clone().with_consistency(Consistency::Local).brief_assessment(Vec::new()).await?.freshness();
    let service = StatusView::from(client.status().await?);
    let name = &service.node_name;
    let (status, text) = match freshness {
        Freshness::Current => {
            let leader = service.leader.as_ref().map_or(String::new(), |leader| format!(", led by {leader}"));
            (CheckStatus::Ok, format!("{name} is a member of cluster {}{leader}", service.cluster_name))
        }
        stale => (CheckStatus::Critical, stale.reason(name)),
    };
    let connected = service.peers.iter().filter(|peer| peer.connected).count();
    let lag = service.commit_index.saturating_sub(service.applied_index);
    let measures = vec![
        Measure::seconds("lease", service.lease_remaining_ms.unwrap_or(0)),
        Measure::count("log_lag", lag as usize),
        Measure::count("peers_connected", connected),
        Measure::seconds("uptime", service.uptime_ms),
    ];
    Ok(CheckView::new(status, text, measures))
}

#[cfg(test)]
mod tests {
    use super::*;
    use client::{LocalStatus, NodeView, Problem};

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

    /// Each problem is a kind, a name and a state.
    fn assessed(freshness: Freshness, problems: &[[&str; 3]]) -> Assessment {
        let mut assessment = Assessment::default();
        assessment.set_freshness(freshness);
        assessment.problems.extend(problems.iter().map(|[kind, name, state]| Problem::new(kind, name, state, "")));
        assessment
    }

    #[test]
    fn cluster_status_is_the_worst_of_its_parts() {
        let checked = |last: &str, freshness, problems: &[[&str; 3]]| {
            let nodes = vec![node("n1", "Up"), node("n2", "Paused"), node("n3", last)];
            let mut assessment = assessed(freshness, problems);
            assessment.groups_online = 1;
            let view = evaluate_cluster(service(), Overview { nodes, assessment, ..Overview::default() });
            view.with_thresholds(&[], &[]).map(|view| (view.status, view.text)).expect("no limits")
        };
        let healthy = "cluster C has quorum; nodes up: 3 of 3, groups online: 1";
        assert_eq!(checked("Up", Freshness::Current, &[]), (CheckStatus::Ok, healthy.into()));
        let down = checked("Down", Freshness::Current, &[["node", "n3", "Down"]]);
        assert_eq!(down, (CheckStatus::Warning, "cluster C: node n3 is Down".into()));
        assert_eq!(checked("Up", Freshness::Current, &[["node", "n2", "Paused"]]).0, CheckStatus::Warning);
        assert_eq!(checked("Up", Freshness::Current, &[["group", "Web", "Failed"]]).0, CheckStatus::Critical);
        assert_eq!(checked("Up", Freshness::NoLease, &[]).0, CheckStatus::Warning);
        assert_eq!(checked("Up", Freshness::NoQuorum, &[]).0, CheckStatus::Critical);
    }

    #[test]
    fn group_status_is_the_worst_of_its_state_and_the_freshness() {
        for (state, wanted, freshness, expected) in [
            ("Online", 1, Freshness::Current, CheckStatus::Ok),
            ("Offline", 1, Freshness::Current, CheckStatus::Critical),
            ("Offline", 0, Freshness::Current, CheckStatus::Warning),
            ("Pending", 1, Freshness::Current, CheckStatus::Warning),
            ("Failed", 1, Freshness::Current, CheckStatus::Critical),
            ("Online", 1, Freshness::NoLease, CheckStatus::Warning),
            ("Failed", 1, Freshness::NoLease, CheckStatus::Critical),
            ("Online", 1, Freshness::NoLeases, CheckStatus::Critical),
            ("Online", 1, Freshness::NoQuorum, CheckStatus::Critical),
        ] {
            let status = evaluate_group(&group("Web", state, wanted), &assessed(freshness, &[])).status;
            assert_eq!(status, expected, "{state} {wanted} {freshness:?}");
        }
        let unavailable = assessed(Freshness::Current, &[["group", "Web", "unavailable on n1"]]);
        assert_eq!(evaluate_group(&group("Web", "Online", 1), &unavailable).status, CheckStatus::Warning);
    }

    #[test]
    fn unreachable_cluster_is_critical_and_other_errors_are_unknown() {
        let status = |code| view_of_failure(&Failure::refused(code, "x")).status;
        assert_eq!(status(Win32Code::RPC_S_SERVER_UNAVAILABLE), CheckStatus::Critical);
        assert_eq!(status(Win32Code::ERROR_GROUP_NOT_FOUND), CheckStatus::Unknown);
        assert_eq!(view_of_failure(&Failure::usage("x")).status, CheckStatus::Unknown);
    }
}
