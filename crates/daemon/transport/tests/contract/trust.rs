//! Authentication of peers by key, over real loopback sockets.

use crate::support::*;
use model::NodeId;
use transport::LinkEvent::{Down, Up};
use transport::{Keyring, Trust};

const LOOPBACK: &str = "127.0.0.1:0";

#[tokio::test]
async fn key_mismatch_on_either_side_blocks_the_link() {
    let mut server = Server::start(1, CLUSTER, LOOPBACK).await;
    let peers = [(1, server.address)];
    // One sender claims to be node 2 without its key; the other is the real node 2, but expects a different key from
    // node 1.
    let mut stranger = Sender::with_trust(2, CLUSTER, &peers, Trust::new(credentials(9), [0; 32], keyring()));
    let mut keys = keyring();
    keys.nodes.insert(voter(1), Some([5; 32]));
    let mut careful = Sender::with_trust(2, CLUSTER, &peers, Trust::new(credentials(2), [0; 32], keys));
    for sender in [&stranger, &careful] {
        sender.links.send(message(2, 1, 1));
    }
    let mut node = Sender::start(2, CLUSTER, &peers);
    node.wait_for(Up(NodeId(1))).await;
    node.links.send(message(2, 1, 2));
    assert_eq!(server.next().await.index, 2);
    for sender in [&mut stranger, &mut careful] {
        assert!(!matches!(sender.events.try_recv(), Ok(Up(_))) && !sender.links.is_up(NodeId(1)));
    }
}

#[tokio::test]
async fn node_that_knows_no_keys_yet_connects() {
    let mut server = Server::start(1, CLUSTER, LOOPBACK).await;
    let trust = Trust::new(credentials(2), [0; 32], Keyring::default());
    let mut sender = Sender::with_trust(2, CLUSTER, &[(1, server.address)], trust);
    sender.wait_for(Up(NodeId(1))).await;
    sender.links.send(message(2, 1, 1));
    assert_eq!(server.next().await.index, 1);
}

#[tokio::test]
async fn link_survives_the_arrival_of_keys_unless_its_key_is_wrong() {
    let mut server =
        Server::with_trust(1, CLUSTER, LOOPBACK, Trust::new(credentials(1), [0; 32], Keyring::default())).await;
    let peers = [(1, server.address)];
    let mut sender = Sender::with_trust(2, CLUSTER, &peers, Trust::new(credentials(2), [0; 32], Keyring::default()));
    // This sender does not have the key of node 3.
    let mut stubborn = Sender::with_trust(3, CLUSTER, &peers, Trust::new(credentials(9), [0; 32], Keyring::default()));
    for sender in [&mut sender, &mut stubborn] {
        sender.wait_for(Up(NodeId(1))).await;
    }
    sender.links.send(message(2, 1, 1));
    assert_eq!(server.next().await.index, 1);
    server.trust.set(keyring());
    sender.trust.set(keyring());
    stubborn.wait_for(Down(NodeId(1))).await;
    sender.links.send(message(2, 1, 2));
    assert_eq!(server.next().await.index, 2);
    assert!(sender.events.try_recv().is_err(), "it was never down");
}

#[tokio::test]
async fn known_node_introduces_an_unknown_one() {
    // Node 1 is behind: it knows node 2, but not yet its caller, node 3.
    let mut known = keyring();
    known.nodes.retain(|voter, _| voter.node.0 < 3);
    let mut behind = Server::with_trust(1, CLUSTER, LOOPBACK, Trust::new(credentials(1), [0; 32], known)).await;
    let mut newcomer = Sender::start(3, CLUSTER, &[(1, behind.address)]);
    let other = Server::start(2, CLUSTER, LOOPBACK).await;
    let mut links = Sender::with_shared_trust(1, &[(2, other.address)], behind.trust.clone());
    links.wait_for(Up(NodeId(2))).await;
    newcomer.wait_for(Up(NodeId(1))).await;
    newcomer.links.send(message(3, 1, 1));
    assert_eq!(behind.next().await.index, 1);
}
