//! Prometheus metrics. The page is rendered from the published state on a blocking thread, so nothing waits for it,
//! however many groups there are.
//!
//! Start reading at [`table`]: a new metric needs a row there and a line that writes it.

mod cluster;
mod event_counters;
mod node;
mod table;
mod text_format;
pub mod trends;

pub use event_counters::{cause_of, count_events};
pub use text_format::CONTENT_TYPE;

use crate::api_handle::ClientApi;
use crate::runtime::instruments::{ALERTS_DELIVERED, ALERTS_GIVEN_UP};
use crate::runtime::published_state::PublishedState;
use model::NodeId;
use node::NodeMetrics;
use std::sync::atomic::Ordering::Relaxed;
use text_format::TextEncoder;

/// Selects the groups and resources that a metrics page includes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MetricsScope {
    All,
    /// Those that this node owns and, on the leader, those of nodes that are down. Across all nodes, each is reported
    /// exactly once.
    Own(NodeId),
}

impl MetricsScope {
    fn includes(self, published: &PublishedState, owner: NodeId) -> bool {
        match self {
            MetricsScope::All => true,
            MetricsScope::Own(me) if owner == me => true,
            MetricsScope::Own(me) => published.is_led_by(me) && published.state.active_incarnation(owner).is_none(),
        }
    }
}

pub fn page(api: &ClientApi, scope: MetricsScope) -> String {
    let published = api.router.latest.get();
    render(&NodeMetrics::collect(api, &published), &published, scope)
}

fn render(node: &NodeMetrics, published: &PublishedState, scope: MetricsScope) -> String {
    let mut text = TextEncoder::default();
    node::write(&mut text, node, published);
    cluster::write(&mut text, published, scope);
    event_counters::write_all(&mut text, &published.state, |owner| scope.includes(published, owner));
    text.add(&table::ALERTS, |samples| {
        samples.add(&["told"], ALERTS_DELIVERED.load(Relaxed));
        samples.add(&["given_up"], ALERTS_GIVEN_UP.load(Relaxed));
    });
    text.into_string()
}

#[cfg(test)]
mod tests {
    use super::event_counters::EventCounters;
    use super::node::PeerMetrics;
    use super::text_format::tests::parse_page;
    use super::*;
    use cluster_state::State;
    use cluster_state::command::{Command, DownCause, GroupCommand, MemberCommand, ResourceCommand};
    use consensus::io::{Status, Voters};
    use model::{GroupId, Guid, Incarnation, ResourceId, VoterId};
    use proto::client::Freshness;
    use state_fixture::{apply_ok, joined};

    fn with_group() -> State {
        let mut state = joined(3);
        let (id, owner) = (GroupId(Guid([7; 16])), NodeId(2));
        apply_ok(
            &mut state,
            Command::Group(GroupCommand::Create { id, name: "Web \"1\"".into(), group_type: 9999, owner }),
        );
        let (id, group) = (ResourceId(Guid([8; 16])), "Web \"1\"".to_owned());
        let (name, type_name) = ("web".into(), "Generic Application".into());
        let create = ResourceCommand::Create { id, group: group.clone(), name, type_name, separate_monitor: false };
        apply_ok(&mut state, Command::Resource(create));
        apply_ok(&mut state, Command::Group(GroupCommand::Online { group, node: None, flags: 0 }));
        state
    }

    fn published(state: State, leader: u32) -> PublishedState {
        let voter = |node| VoterId { node: NodeId(node), storage: 1 };
        let voters = Voters { voters: (1..=3).map(voter).collect(), ..Voters::default() };
        let status = Status { voters, leader: Some(voter(leader)), ..Status::default() };
        PublishedState::new(state, status)
    }

    fn node() -> NodeMetrics {
        let peers = vec![PeerMetrics { name: "n2".into(), connected: true, silent_ms: Some(20) }];
        NodeMetrics { cluster: "C".into(), name: "n1".into(), peers, ..NodeMetrics::default() }
    }

    #[test]
    fn page_has_every_metric_in_table_order() {
        let page = render(&node(), &published(with_group(), 1), MetricsScope::All);
        parse_page(&page);
        let written: Vec<&str> =
            page.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
        let known: Vec<&str> = table::TABLE.iter().map(|metric| metric.name).collect();
        assert_eq!(written, known);
    }

    #[test]
    fn state_metrics_match_the_objects() {
        let samples = parse_page(&render(&node(), &published(with_group(), 1), MetricsScope::All));
        let has = |series: &str| assert_eq!(samples.get(series), Some(&1.0), "{series}: {samples:#?}");
        has(r#"quorate_node_state{node="n3",state="Up"}"#);
        has(r#"quorate_votes{voter="n1"}"#);
        has(r#"quorate_group_state{group="Web \"1\"",owner="n2",state="Pending",wanted="online"}"#);
        has(r#"quorate_peer_connected{peer="n2"}"#);
        assert_eq!((samples["quorate_votes_present"], samples["quorate_votes_needed"]), (3.0, 2.0));
    }

    /// The alert rules and the board ignore the states of a node whose `quorate_quorum` is 0.
    #[test]
    fn stale_states_count_as_loss_of_quorum() {
        for (freshness, name, quorum) in [(Freshness::Current, "current", 1.0), (Freshness::NoLease, "no_lease", 0.0)] {
            let page = render(&NodeMetrics { freshness, ..node() }, &published(with_group(), 1), MetricsScope::All);
            let samples = parse_page(&page);
            assert_eq!(samples["quorate_quorum"], quorum);
            assert_eq!(samples[&format!("quorate_freshness{{state=\"{name}\"}}")], 1.0);
        }
    }

    #[test]
    fn own_scopes_cover_each_group_once() {
        let published = published(with_group(), 1);
        let groups = |scope| {
            let samples = parse_page(&render(&node(), &published, scope));
            let groups = samples.into_keys().filter(|series| series.starts_with("quorate_group_state"));
            groups.collect::<Vec<String>>()
        };
        let mut per_node: Vec<String> = (1..=3).flat_map(|node| groups(MetricsScope::Own(NodeId(node)))).collect();
        per_node.sort();
        assert_eq!(per_node, groups(MetricsScope::All));
    }

    #[test]
    fn failover_is_counted() {
        let mut state = with_group();
        let (node, incarnation, cause) = (NodeId(2), Incarnation(2), DownCause::LeaseExpired);
        apply_ok(&mut state, MemberCommand::Down { node, incarnation, generation: 0, cause, silent_ms: 1_450 });
        let mut counters = EventCounters::default();
        state.events_after(0, usize::MAX).iter().for_each(|event| counters.record(event));
        let mut text = TextEncoder::default();
        counters.write(&mut text, &state, |_| true);
        let samples = parse_page(&text.into_string());
        assert_eq!(samples[r#"quorate_failovers_total{group="Web \"1\""}"#], 1.0);
        assert!(samples[r#"quorate_events_total{level="error"}"#] >= 1.0);
    }
}
