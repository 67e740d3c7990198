//! This node, and how it is connected.

use super::table as of;
use super::text::Text;
use super::{COMMITS, LEASE_MARGINS, SYNCS};
use crate::api::{ClientApi, node_name};
use crate::clock::boot_time;
use crate::loss::log_dir;
use crate::published::Published;
use consensus::io::Role;
use rustix::fs::statvfs;
use std::path::Path;

/// What only this service knows.
#[derive(Default)]
pub struct Node {
    pub cluster: String,
    pub name: String,
    pub uptime_ms: u64,
    pub member: bool,
    pub lease_remaining_ms: u64,
    pub peers: Vec<Peer>,
    pub database_bytes: u64,
    pub disk_free_bytes: u64,
}

pub struct Peer {
    pub name: String,
    pub connected: bool,
    /// `None`: never heard.
    pub silent_ms: Option<u64>,
}

impl Node {
    pub fn of(api: &ClientApi, published: &Published) -> Node {
        let (state, settings, now) = (&published.state, &api.settings, boot_time());
        let since = |then| now.since_ns(then) / 1_000_000;
        let others = state.config().nodes.keys().filter(|node| **node != api.me());
        let peers = others.map(|node| Peer {
            name: node_name(state, *node),
            connected: api.router.forwarder.is_connected(*node),
            silent_ms: api.contacts.last_heard(*node).map(since),
        });
        Node {
            cluster: state.config().cluster.name.clone(),
            name: settings.node_name.clone(),
            uptime_ms: since(api.started),
            member: state.active_incarnation(api.me()) == Some(api.incarnation),
            lease_remaining_ms: api.contacts.lease_until().since_ns(now) / 1_000_000,
            peers: peers.collect(),
            database_bytes: size_of(&log_dir(settings)) + size_of(&settings.state_dir.join("snapshots")),
            disk_free_bytes: statvfs(&settings.state_dir).map_or(0, |space| space.f_bavail * space.f_frsize),
        }
    }
}

/// Of the files in a folder. One that has just gone has no size.
fn size_of(folder: &Path) -> u64 {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter_map(|file| file.metadata().ok()).filter(std::fs::Metadata::is_file).map(|file| file.len()).sum()
}

pub fn write(text: &mut Text, node: &Node, published: &Published) {
    let (state, status) = (&published.state, &published.status);
    let seconds = |ms: u64| ms as f64 / 1_000.0;
    text.add(&of::INFO, |samples| samples.add(&[&node.cluster, &node.name, env!("CARGO_PKG_VERSION")], 1));
    text.add_one(&of::UPTIME, seconds(node.uptime_ms));
    text.add_one(&of::MEMBER, u8::from(node.member));
    text.add_one(&of::QUORUM, u8::from(status.leader.is_some()));
    text.add_one(&of::LEADER, u8::from(status.role == Role::Leader));
    text.add_one(&of::LEASE, seconds(state.members().lease_ms));
    text.add_one(&of::LEASE_REMAINING, seconds(node.lease_remaining_ms));
    text.add_histogram(&of::LEASE_MARGIN, &LEASE_MARGINS);
    text.add(&of::PEER_CONNECTED, |samples| {
        node.peers.iter().for_each(|peer| samples.add(&[&peer.name], u8::from(peer.connected)));
    });
    text.add(&of::PEER_SILENCE, |samples| {
        let heard = node.peers.iter().filter_map(|peer| Some((peer, peer.silent_ms?)));
        heard.for_each(|(peer, silent_ms)| samples.add(&[&peer.name], seconds(silent_ms)));
    });
    text.add_one(&of::LOG_TERM, status.term);
    text.add_one(&of::LOG_LAST, status.last_index);
    text.add_one(&of::LOG_COMMITTED, status.commit_index);
    text.add_one(&of::LOG_APPLIED, state.index());
    text.add_histogram(&of::LOG_SYNC, &SYNCS);
    text.add_histogram(&of::COMMIT, &COMMITS);
    text.add_one(&of::DATABASE_SIZE, node.database_bytes);
    text.add_one(&of::DISK_FREE, node.disk_free_bytes);
}
