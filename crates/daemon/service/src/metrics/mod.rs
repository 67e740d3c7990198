//! What Prometheus reads: made from what is published, on a thread of its own, so that nothing waits for it however many groups there are.
//!
//! Start reading at [`table`]; a new metric is a row there, and a line where it is written.

mod cluster;
mod counted;
mod histogram;
mod node;
mod table;
mod text;

pub use counted::{cause_of, count};
pub use text::CONTENT_TYPE;

use crate::api::ClientApi;
use crate::published::Published;
use histogram::{Histogram, SHORT_S};
use model::NodeId;
use node::Node;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use text::Text;

// Of this process; counted where it happens.
pub static COMMITS: Histogram = Histogram::new(SHORT_S);
pub static SYNCS: Histogram = Histogram::new(SHORT_S);
pub static LEASE_MARGINS: Histogram = Histogram::new(SHORT_S);
pub static ALERTS_TOLD: AtomicU64 = AtomicU64::new(0);
pub static ALERTS_GIVEN_UP: AtomicU64 = AtomicU64::new(0);

/// Of which nodes the groups and resources are told.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Whose {
    All,
    /// Those of this node; and where it leads, of nodes that are down: so that all nodes together tell of each once.
    Own(NodeId),
}

impl Whose {
    fn has(self, published: &Published, owner: NodeId) -> bool {
        match self {
            Whose::All => true,
            Whose::Own(me) if owner == me => true,
            Whose::Own(me) => published.is_led_by(me) && published.state.active_incarnation(owner).is_none(),
        }
    }
}

pub fn page(api: &ClientApi, whose: Whose) -> String {
    let published = api.router.latest.get();
    make(&Node::of(api, &published), &published, whose)
}

fn make(node: &Node, published: &Published, whose: Whose) -> String {
    let mut text = Text::default();
    node::write(&mut text, node, published);
    cluster::write(&mut text, published, whose);
    counted::write_all(&mut text, &published.state);
    text.add(&table::ALERTS, |samples| {
        samples.add(&["told"], ALERTS_TOLD.load(Relaxed));
        samples.add(&["given_up"], ALERTS_GIVEN_UP.load(Relaxed));
    });
    text.into_string()
}

#[cfg(test)]
mod tests {
    use super::counted::Counted;
    use super::node::Peer;
    use super::text::tests::read;
    use super::*;
    use cluster_state::State;
    use cluster_state::command::{Command, DownCause, GroupCommand, MemberCommand, ResourceCommand};
    use consensus::io::{Status, Voters};
    use model::{GroupId, Guid, Incarnation, ResourceId, VoterId};
    use state_fixture::{done, joined};

    fn with_group() -> State {
        let mut state = joined(3);
        let (id, owner) = (GroupId(Guid([7; 16])), NodeId(2));
        done(
            &mut state,
            Command::Group(GroupCommand::Create { id, name: "Web \"1\"".into(), group_type: 9999, owner }),
        );
        let (id, group) = (ResourceId(Guid([8; 16])), "Web \"1\"".to_owned());
        let (name, type_name) = ("web".into(), "Generic Application".into());
        let create = ResourceCommand::Create { id, group: group.clone(), name, type_name, separate_monitor: false };
        done(&mut state, Command::Resource(create));
        done(&mut state, Command::Group(GroupCommand::Online { group, node: None, flags: 0 }));
        state
    }

    fn published(state: State, leader: u32) -> Published {
        let voter = |node| VoterId { node: NodeId(node), storage: 1 };
        let voters = Voters { voters: (1..=3).map(voter).collect(), ..Voters::default() };
        let status = Status { voters, leader: Some(voter(leader)), ..Status::default() };
        Published { state, status, handing_over: false }
    }

    fn node() -> Node {
        let peers = vec![Peer { name: "n2".into(), connected: true, silent_ms: Some(20) }];
        Node { cluster: "C".into(), name: "n1".into(), peers, ..Node::default() }
    }

    #[test]
    fn every_metric_of_the_table_is_written_in_its_order() {
        let page = make(&node(), &published(with_group(), 1), Whose::All);
        read(&page);
        let written: Vec<&str> =
            page.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
        let known: Vec<&str> = table::TABLE.iter().map(|metric| metric.name).collect();
        assert_eq!(written, known);
    }

    #[test]
    fn states_are_those_of_the_objects() {
        let samples = read(&make(&node(), &published(with_group(), 1), Whose::All));
        let has = |series: &str| assert_eq!(samples.get(series), Some(&1.0), "{series}: {samples:#?}");
        has(r#"quorate_node_state{node="n3",state="Up"}"#);
        has(r#"quorate_votes{voter="n1"}"#);
        has(r#"quorate_group_state{group="Web \"1\"",owner="n2",state="Pending",wanted="online"}"#);
        has(r#"quorate_peer_connected{peer="n2"}"#);
        assert_eq!((samples["quorate_votes_present"], samples["quorate_votes_needed"]), (3.0, 2.0));
    }

    #[test]
    fn all_nodes_together_tell_of_each_group_once() {
        let published = published(with_group(), 1);
        let groups = |whose| {
            let samples = read(&make(&node(), &published, whose));
            let groups = samples.into_keys().filter(|series| series.starts_with("quorate_group_state"));
            groups.collect::<Vec<String>>()
        };
        let mut apart: Vec<String> = (1..=3).flat_map(|node| groups(Whose::Own(NodeId(node)))).collect();
        apart.sort();
        assert_eq!(apart, groups(Whose::All));
    }

    #[test]
    fn a_failover_is_counted() {
        let mut state = with_group();
        let (node, incarnation, cause) = (NodeId(2), Incarnation(2), DownCause::LeaseExpired);
        done(&mut state, MemberCommand::Down { node, incarnation, cause, silent_ms: 1_450 });
        let mut counted = Counted::new();
        state.events_after(0, usize::MAX).iter().for_each(|event| counted.take(event));
        let mut text = Text::default();
        counted.write(&mut text, &state);
        let samples = read(&text.into_string());
        assert_eq!(samples[r#"quorate_failovers_total{group="Web \"1\""}"#], 1.0);
        assert!(samples[r#"quorate_events_total{level="error"}"#] >= 1.0);
    }
}
