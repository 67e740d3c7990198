//! Builds the views of node checks.

use super::since;
use api::node_check::{self, NodeCheck};
use cluster_state::State;
use model::limit::milliseconds;
use proto::client::{NodeCheckResult, NodeCheckView, NodeCheckViews};

pub fn all(state: &State) -> NodeCheckViews {
    NodeCheckViews { checks: state.node_checks().iter().filter_map(|check| view(state, check)).collect() }
}

fn view(state: &State, check: &NodeCheck) -> Option<NodeCheckView> {
    let key = state.hive().key(&node_check::path(&check.name))?;
    let (probe, target) = node_check::probe_setting(key).ok()?;
    let results = state.config().nodes.values().map(|node| {
        let result = state.check_result(node.id, &check.name);
        let mut view = NodeCheckResult::default();
        view.node.clone_from(&node.name);
        view.state = result.map_or("Unknown", |it| if it.failure.is_some() { "Failing" } else { "Passing" }).into();
        view.reason = result.and_then(|it| it.failure.clone()).unwrap_or_default();
        view.since = since(result.map(|it| it.since));
        view
    });
    let mut view = NodeCheckView::default();
    (view.name, view.probe, view.target) = (check.name.clone(), probe.into(), target.into());
    view.user = api::stored::text(key, node_check::USER.name).into();
    (view.interval_ms, view.timeout_ms) = (milliseconds(check.interval), milliseconds(check.timeout));
    (view.rise, view.fall, view.invert) = (check.rise, check.fall, check.invert);
    view.groups = state.config().groups_with_check(&check.name).map(|group| group.name.clone()).collect();
    view.groups.sort();
    view.results = results.collect();
    Some(view)
}
