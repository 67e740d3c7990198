//! Metrics of this node and its connections to peers.

use super::table as of;
use super::text_format::TextEncoder;
use crate::api_handle::ClientApi;
use crate::runtime::display::node_name;
use crate::runtime::instruments::{COMMIT_LATENCY, LEASE_MARGINS, SYNC_LATENCY};
use crate::runtime::published_state::PublishedState;
use crate::system::clock::boot_time;
use consensus::io::Role;
use proto::client::{Consistency, Freshness};
use std::path::Path;

/// Node-local values that are not part of the published state.
#[derive(Default)]
pub struct NodeMetrics {
    pub cluster: String,
    pub name: String,
    pub uptime_ms: u64,
    pub member: bool,
    pub freshness: Freshness,
    pub lease_remaining_ms: u64,
    pub peers: Vec<PeerMetrics>,
    pub database_bytes: u64,
    pub disk_free_bytes: u64,
}

pub struct PeerMetrics {
    pub name: String,
    pub connected: bool,
    /// Time since the last message; `None` if there never was one.
    pub silent_ms: Option<u64>,
}

impl NodeMetrics {
    pub fn collect(api: &ClientApi, published: &PublishedState) -> NodeMetrics {
        let (state, settings, now) = (&published.state, &api.settings, boot_time());
        let since = |then| now.since_ns(then) / 1_000_000;
        let others = state.config().nodes.keys().filter(|node| **node != api.me());
        let peers = others.map(|node| PeerMetrics {
            name: node_name(state, *node),
            connected: api.router.links.is_up(*node),
            silent_ms: api.contacts.last_seen(*node).map(since),
        });
        NodeMetrics {
            cluster: state.config().cluster.name.clone(),
            name: settings.node_name.clone(),
            uptime_ms: since(api.started),
            member: api.is_member(state),
            freshness: api.freshness(published, Consistency::Local),
            lease_remaining_ms: api.contacts.lease_until().since_ns(now) / 1_000_000,
            peers: peers.collect(),
            database_bytes: directory_size(&settings.log_dir()) + directory_size(&settings.state_dir.join("snapshots")),
            disk_free_bytes: os::file::free_bytes(&settings.state_dir).unwrap_or(0),
        }
    }
}

/// Returns the total size of the files in `directory`, ignoring any that vanish in the meantime.
fn directory_size(directory: &Path) -> u64 {
    let files = std::fs::read_dir(directory).into_iter().flatten().flatten();
    files.filter_map(|file| file.metadata().ok()).filter(std::fs::Metadata::is_file).map(|file| file.len()).sum()
}

pub fn write(text: &mut TextEncoder, node: &NodeMetrics, published: &PublishedState) {
    let (state, status) = (&published.state, &published.status);
    let seconds = |ms: u64| ms as f64 / 1_000.0;
    text.add(&of::INFO, |samples| samples.add(&[&node.cluster, &node.name, model::PRODUCT_VERSION], 1));
    text.add_one(&of::UPTIME, seconds(node.uptime_ms));
    text.add_one(&of::MEMBER, u8::from(node.member));
    text.add_one(&of::QUORUM, u8::from(node.freshness == Freshness::Current));
    text.add(&of::FRESHNESS, |samples| samples.add(&[&node.freshness.name()], 1));
    text.add_one(&of::LEADER, u8::from(status.role == Role::Leader));
    text.add_one(&of::LEASE, seconds(state.members().lease_ms));
    text.add_one(&of::LEASE_REMAINING, seconds(node.lease_remaining_ms));
    text.add_histogram(&of::LEASE_MARGIN, &LEASE_MARGINS);
    text.add(&of::PEER_CONNECTED, |samples| {
        node.peers.iter().for_each(|peer| samples.add(&[&peer.name], u8::from(peer.connected)));
    });
    text.add(&of::PEER_SILENCE, |samples| {
        let seen = node.peers.iter().filter_map(|peer| Some((peer, peer.silent_ms?)));
        seen.for_each(|(peer, silent_ms)| samples.add(&[&peer.name], seconds(silent_ms)));
    });
    text.add_one(&of::LOG_TERM, status.term);
    text.add_one(&of::LOG_LAST, status.last_index);
    text.add_one(&of::LOG_COMMITTED, status.commit_index);
    text.add_one(&of::LOG_APPLIED, state.index());
    text.add_histogram(&of::LOG_SYNC, &SYNC_LATENCY);
    text.add_histogram(&of::COMMIT, &COMMIT_LATENCY);
    text.add_one(&of::DATABASE_SIZE, node.database_bytes);
    text.add_one(&of::DISK_FREE, node.disk_free_bytes);
}
