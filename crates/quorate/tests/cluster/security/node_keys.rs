//! Tests peer authentication: a caller is accepted as a node only if it has that node's key.

use crate::support::{DEADLINE, Services, bootstrap_with_short_lease, wait_until};
use bytes::Bytes;
use model::{Guid, NodeId, VoterId};
use peer_proto::peer::peer_client::PeerClient;
use peer_proto::peer::{ForwardRequest, HandOverRequest};
use std::path::PathBuf;
use std::sync::Arc;
use tls::Credentials;
use tonic::metadata::MetadataValue;
use tonic::transport::Endpoint;
use tonic::{Code, Request};
use transport::{Keyring, LinkEvent, Links, LinksConfig, Trust};

fn keys_are_known(services: &Services) -> Option<()> {
    let keys = services.try_json(1, &["db", "get", "Cryptography\\Signing"])?;
    (keys["values"].as_array()?.len() == 3).then_some(())
}

fn setting(services: &Services, name: &str) -> String {
    let settings = std::fs::read_to_string(services.files(1).join("node.toml")).expect("it has settings");
    let line = settings.lines().find_map(|line| line.strip_prefix(&format!("{name} = ")));
    line.expect("it is there").trim_matches('"').to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_without_node_key_is_rejected() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap_with_short_lease(dir.path(), 3);
    wait_until("the keys are known", DEADLINE, || keys_are_known(&services));
    let (instance, address) = (setting(&services, "instance"), setting(&services, "peer_listen"));
    let cluster_instance: Guid = instance.parse().expect("a GUID");
    let two = VoterId { node: NodeId(2), storage: 1 };

    // In plaintext, with everything that an eavesdropper could have learned.
    let channel = Endpoint::from_shared(format!("http://{address}")).expect("an address").connect().await;
    let mut client = PeerClient::new(channel.expect("it listens"));
    fn with_identity<T>(message: T, instance: Guid, voter: VoterId) -> Request<T> {
        let mut request = Request::new(message);
        request.metadata_mut().insert_bin("quorate-cluster-bin", MetadataValue::from_bytes(&instance.0));
        request.metadata_mut().insert("quorate-voter", MetadataValue::from(voter.as_u64()));
        request
    }
    let request_id = Bytes::from_static(&[1; 16]);
    let forwarded = client.forward(with_identity(
        ForwardRequest { request_id, ..ForwardRequest::default() },
        cluster_instance,
        two,
    ));
    assert_eq!(forwarded.await.map(drop).map_err(|status| status.code()), Err(Code::FailedPrecondition));
    let handed_over = client.hand_over(with_identity(HandOverRequest { node: 2 }, cluster_instance, two));
    assert_eq!(handed_over.await.map(drop).map_err(|status| status.code()), Err(Code::FailedPrecondition));

    // Over TLS, with the wrong key.
    let nodes = [(VoterId { node: NodeId(1), storage: 1 }, None)].into();
    let trust =
        Arc::new(Trust::new(Credentials::new(&[9; 32], "n2"), [0; 32], Keyring { nodes, ..Keyring::default() }));
    let peers = [(NodeId(1), vec![address])].into();
    let (links, mut events) = Links::new(LinksConfig { me: two, cluster_instance, peers, trust });
    let event = tokio::time::timeout(DEADLINE, events.recv()).await.expect("it is told");
    assert_eq!(event, Some(LinkEvent::KeyRejected { by: NodeId(1) }));
    assert!(!links.is_up(NodeId(1)));
    services.wait_all_up();
}

#[test]
fn node_with_wrong_key_stays_down_until_key_is_restored() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    wait_until("the keys are known", DEADLINE, || keys_are_known(&services));
    let key: PathBuf = services.files(3).join("state/node.key");
    services.node(3).stop();
    let original = std::fs::read(&key).expect("it has a key");
    std::fs::remove_file(&key).expect("removed");
    services.node(3).start();
    wait_until("the others say why", DEADLINE, || {
        services.log(3).contains("another key than the cluster knows of node 3").then_some(())
    });
    assert_eq!(services.json(1, &["node", "show", "n3"])["state"], "Down");
    services.node(3).kill();
    std::fs::write(&key, original).expect("written");
    services.node(3).start();
    services.wait_all_up();
}
