//! Tests that invalid requests are refused with WSFC's error codes and malformed input is rejected. Neither may change
//! the database or an owner, or restart a service.

use crate::support::{DEADLINE, Services, bootstrap, wait_until};
use client::{Client, Object, PropertyScope};
use model::{Epoch, GroupId, Guid, Incarnation, NodeId, Refusal, ReleaseCause, Released, ResourceId, Value};
use peer_proto::heartbeat;
use prost::Message;
use proto::client::cluster_client::ClusterClient;
use proto::client::{ChangeMembershipRequest, ExecuteReply, ExecuteRequest, QueryRequest, execute_reply};
use proto::command::Command;
use proto::command::types::{BatchStep, GroupCommand, RegistryCommand, ResourceCommand};
use proto::log::node_command;
use serde_json::Value as Json;
use std::future::Future;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::os::unix::net::UnixStream;
use std::time::Duration;
use tonic::Code;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};

/// The first byte of a heartbeat datagram.
const DATAGRAM_MARK: u8 = b'H';

struct Fixture {
    services: Services,
    before: Json,
    _dir: tempfile::TempDir,
}

impl Fixture {
    /// Starts three nodes with one online group, and one offline group that has a dependency.
    fn start() -> Fixture {
        let dir = tempfile::tempdir().unwrap();
        let services = bootstrap(dir.path(), 3);
        services.bring_sleeper_online("Running");
        services.json(1, &["group", "create", "Idle"]);
        for name in ["Lower", "Upper"] {
            services.json(1, &["resource", "create", name, "--group", "Idle", "--type", "Generic Application"]);
        }
        services.json(1, &["resource", "depend", "Upper", "--add", "Lower"]);
        services.json(1, &["db", "set", "Kept", "Value", "as it was"]);
        // Each service reports its adapters and its public key some time after it starts.
        let before = wait_until("every node has told of itself", DEADLINE, || {
            let before = capture_state(&services);
            let text = before["database"].to_string();
            let reported = (1..=3).all(|id| text.contains(&format!("n{id} - lo")));
            (reported && count_values(&before["database"], "Cryptography", "Nodes") == 3).then_some(before)
        });
        Fixture { services, before, _dir: dir }
    }

    /// Asserts that the state is unchanged and that no service has restarted.
    fn assert_unchanged(&self, after_what: &str) {
        let now = capture_state(&self.services);
        if now != self.before {
            panic!("{after_what} changed something:\nbefore {}\nnow    {now}", self.before);
        }
    }

    fn settings(&self, id: u32) -> service::settings::Settings {
        service::settings::Settings::load(&self.services.dir.join(format!("node{id}/node.toml"))).unwrap()
    }

    fn peer_address(&self, id: u32) -> SocketAddr {
        self.settings(id).peer_listen
    }
}

/// Counts the values in `key\subkey` of the cluster database.
fn count_values(database: &Json, key: &str, subkey: &str) -> usize {
    let below = |of: &Json, name: &str| -> Json {
        let keys = of["keys"].as_array().cloned().unwrap_or_default();
        keys.into_iter().find(|key| key["name"] == name).unwrap_or_default()
    };
    // The root is either the cluster key itself or its parent.
    let root = if below(database, "Cluster").is_null() { database.clone() } else { below(database, "Cluster") };
    below(&below(&root, key), subkey)["values"].as_array().map_or(0, Vec::len)
}

/// Captures the whole database, the state of groups and resources, and the incarnation of each service.
fn capture_state(services: &Services) -> Json {
    let groups = services.json(1, &["group", "list"]);
    let resources = services.json(1, &["resource", "list"]);
    let fields = |list: &Json, names: &[&str]| -> Vec<Json> {
        let list = list.as_array().expect("a list");
        list.iter().map(|object| names.iter().map(|name| object[*name].clone()).collect()).collect()
    };
    let incarnations: Vec<Json> = (1..=3)
        .map(|id| {
            let status = services.json(id, &["status"]);
            ["pid", "incarnation", "member", "resource_host_pid"].map(|name| status[name].clone()).into()
        })
        .collect();
    serde_json::json!({
        "database": services.json(2, &["db", "tree"]),
        "groups": fields(&groups, &["id", "name", "state", "owner", "epoch"]),
        "resources": fields(&resources, &["id", "name", "state", "attempt", "restart_count", "dependencies"]),
        "lives": incarnations,
    })
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(future)
}

/// Asserts that the request was refused with the `expected` code and a meaningful message.
#[track_caller]
fn assert_refused<T>(what: &str, expected: u32, response: Result<T, Refusal>) {
    match response {
        Ok(_) => panic!("{what} was done"),
        Err(refusal) => {
            assert_eq!(refusal.code.0, expected, "{what}: {}", refusal.message);
            assert!(refusal.message.chars().count() > 10, "{what}: {:?}", refusal.message);
        }
    }
}

#[test]
fn invalid_requests_are_refused_with_wsfc_codes() {
    let fixture = Fixture::start();
    block_on(async {
        let client = Client::connect(&client::Endpoint::unix(fixture.services.socket(2))).await.unwrap();
        unknown_objects(&client).await;
        invalid_states(&client).await;
        invalid_values(&client).await;
        invalid_names(&client).await;
    });
    fixture.assert_unchanged("a refused request");
    block_on(unusual_names(&fixture.services));
}

async fn unknown_objects(client: &Client) {
    assert_refused("an unknown group", 5013, client.online_group("Nobody", None).await);
    assert_refused("an unknown resource", 5007, client.online_resource("Nobody").await);
    assert_refused("an unknown id", 5007, client.offline_resource(&Guid([7; 16]).to_string()).await);
    assert_refused("an unknown node", 5042, client.pause_node("n9").await);
    assert_refused("an unknown target", 5042, client.move_group("Running", Some("n9")).await);
    assert_refused("an unknown type", 5078, client.delete_resource_type("Nothing").await);
    assert_refused("a resource of an unknown type", 5078, client.create_resource("Idle", "R", "Nothing", false).await);
    assert_refused(
        "a resource in an unknown group",
        5013,
        client.create_resource("Nobody", "R", "Generic Application", false).await,
    );
    assert_refused("a dependency on an unknown resource", 5007, client.add_dependency("Upper", "Nobody").await);
    assert_refused("a missing key", 2, client.delete_key(r"No\Such\Key", false).await);
    assert_refused("a missing value", 2, client.value("Kept", "Nothing").await);
}

async fn invalid_states(client: &Client) {
    assert_refused("a failure of what is offline", 5023, client.fail_resource("Lower").await);
    assert_refused("the deletion of what is online", 5023, client.delete_resource("Running").await);
    assert_refused("the deletion of what is depended on", 5001, client.delete_resource("Lower").await);
    assert_refused("the deletion of a group with resources", 145, client.delete_group("Idle", false).await);
    assert_refused("the deletion of a core resource", 5026, client.delete_resource("Cluster Name").await);
    assert_refused("the eviction of a node that is up", 5009, client.evict_node("n3").await);
    assert_refused("a name that is taken", 5010, client.create_group("idle", 107).await);
    assert_refused("the id of another as a name", 5010, {
        let id = client.group("Idle").await.unwrap().id;
        client.create_group(&id, 107).await
    });
    assert_refused("a dependency in a circle", 1059, client.add_dependency("Lower", "Upper").await);
    assert_refused("a dependency on itself", 1059, client.set_dependencies("Lower", "[Upper]").await);
    assert_refused("a dependency that is there", 5003, client.add_dependency("Upper", "Lower").await);
    assert_refused("half an expression", 87, client.set_dependencies("Upper", "[Lower] and").await);
    assert_refused("a core key", 5, client.delete_key("Groups", true).await);
}

async fn invalid_values(client: &Client) {
    let group = Object::Group("Idle");
    let set = |name: &'static str, value| client.set_property(group, PropertyScope::Common, name, Some(value));
    assert_refused("a property below its range", 5913, set("FailoverPeriod", Value::Dword(u32::MAX)).await);
    assert_refused("a property of another type", 5895, set("FailoverPeriod", Value::Sz("often".into())).await);
    assert_refused("a property that is never set", 5089, set("Name", Value::Sz("Other".into())).await);
    assert_refused(
        "a value of 10 MB",
        87,
        client.set_value("Kept", "Big", Value::Binary(vec![1; 10 << 20].into())).await,
    );
    assert_refused("a text of 10 MB", 87, client.set_value("Kept", "Big", Value::Sz("x".repeat(10 << 20))).await);
    assert_refused(
        "a command beyond 16 MB",
        87,
        client.set_value("Kept", "Big", Value::Binary(vec![1; 20 << 20].into())).await,
    );
    let one_invalid = vec![
        BatchStep::CreateKey { path: "Half".into() },
        BatchStep::SetValue { name: "v".into(), value: Value::Dword(1) },
        BatchStep::SetValue { name: "w".into(), value: Value::Binary(vec![1; 10 << 20].into()) },
    ];
    assert_refused("a batch with one wrong step", 87, client.batch("", one_invalid).await);
}

async fn invalid_names(client: &Client) {
    for blank in ["", " ", "\t \r\n", "\0", "a\0b"] {
        assert_refused("a group without a name", 123, client.create_group(blank, 107).await);
        assert_refused(
            "a resource without a name",
            123,
            client.create_resource("Idle", blank, "Generic Application", false).await,
        );
        assert_refused("a new name that is none", 123, client.rename_group("Idle", blank).await);
    }
    for label in ["", "with space", "under_score", "dot.ted", "-dash", "größe"] {
        assert_refused("a node name", 123, client.add_node(label, "127.0.0.1:9", None).await);
        assert_refused("a cluster name", 123, client.rename_cluster(label).await);
    }
    assert_refused("a label that is too long", 1743, client.rename_cluster(&"x".repeat(64)).await);
    assert_refused("a type's name with a backslash", 123, client.create_resource_type(r"\Type", "", "x", 0, 0).await);
    assert_refused("a key name that is too long", 87, client.create_key(&"k".repeat(256)).await);
    assert_refused(
        "a value name that is too long",
        87,
        client.set_value("Kept", &"v".repeat(16_384), Value::Dword(1)).await,
    );
}

/// Checks that unusual but valid names reach other nodes unchanged and are compared case-insensitively.
async fn unusual_names(services: &Services) {
    let client = Client::connect(&client::Endpoint::unix(services.socket(1))).await.unwrap();
    let other = Client::connect(&client::Endpoint::unix(services.socket(3))).await.unwrap();
    let names = [
        " with  spaces ".to_owned(),
        "Ärger 網路 🙂 e\u{301}".to_owned(),
        "x".repeat(255),
        "網".repeat(255),
        r#"\back\slash\ / : * ? " < > | [a] and {b} %s $x ' ; --"#.to_owned(),
        "line\nbreak\tand\u{7}bell\u{1b}[31m".to_owned(),
        "\u{202e}right to left".to_owned(),
    ];
    for name in &names {
        let group = client.create_group(name, 107).await.unwrap();
        let resource = client.create_resource(name, name, "Generic Application", false).await.unwrap();
        assert_eq!(other.group(name).await.unwrap().id, group.to_string());
        assert_eq!(&other.resource(&resource.to_string()).await.unwrap().name, name);
        assert_refused("the same name in capitals", 5010, client.create_group(&name.to_uppercase(), 107).await);
    }
    client.set_value("Kept", r"value \ with / anything 🙂", Value::Sz("x".into())).await.unwrap();
    client.create_key(r"Kept\key with spaces 網\below").await.unwrap();
    let key = other.key("Kept").await.unwrap();
    assert_eq!(key.keys, ["key with spaces 網"]);
    for name in &names {
        client.delete_group(name, true).await.unwrap();
    }
}

async fn channel(services: &Services, id: u32) -> Channel {
    let endpoint = Endpoint::try_from(format!("unix:{}", services.socket(id).display())).expect("an address");
    endpoint.connect().await.expect("the service answers")
}

fn refusal_code(reply: ExecuteReply) -> u32 {
    match reply.reply {
        Some(execute_reply::Reply::Refusal(refusal)) => refusal.code,
        other => panic!("not a refusal: {other:?}"),
    }
}

#[test]
fn malformed_rpcs_are_rejected() {
    let fixture = Fixture::start();
    block_on(async {
        let channel = channel(&fixture.services, 1).await;
        let mut rpc = ClusterClient::new(channel.clone()).max_encoding_message_size(64 << 20);
        let wire = |command: &Command| Some(proto::command_to_wire(command));
        let online = || wire(&Command::Group(GroupCommand::Online { group: "Idle".into(), node: None, flags: 0 }));
        for id in [vec![], vec![1; 3], vec![1; 17]] {
            let request = ExecuteRequest { request_id: id.into(), command: online(), ..Default::default() };
            assert_eq!(
                refusal_code(rpc.execute(request).await.unwrap().into_inner()),
                13,
                "a request id of another length"
            );
        }
        let request = |command| ExecuteRequest { request_id: vec![9; 16].into(), command, ..Default::default() };
        assert_eq!(refusal_code(rpc.execute(request(None)).await.unwrap().into_inner()), 87);
        assert_eq!(refusal_code(rpc.execute(request(Some(Default::default()))).await.unwrap().into_inner()), 13);
        let down = node_command::Command::Down(node_command::Down {
            node: 2,
            incarnation: 1,
            cause: 1,
            silent_ms: 0,
            generation: 0,
        });
        let internal_command = proto::log::command::Command::Node(proto::log::NodeCommand { command: Some(down) });
        let internal_command = proto::log::Command { command: Some(internal_command) };
        assert_eq!(refusal_code(rpc.execute(request(Some(internal_command))).await.unwrap().into_inner()), 5);
        let reply = rpc.query(QueryRequest::default()).await.unwrap().into_inner();
        assert!(matches!(reply.result, Some(proto::client::query_reply::Result::Refusal(_))), "{reply:?}");
        let reply = rpc.change_membership(ChangeMembershipRequest::default()).await.unwrap().into_inner();
        assert!(matches!(reply.reply, Some(proto::client::change_membership_reply::Reply::Refusal(_))), "{reply:?}");
        let huge = Command::Registry(RegistryCommand::SetValue {
            path: "Kept".into(),
            name: "Huge".into(),
            value: Value::Binary(vec![0; 20 << 20].into()),
        });
        let status = rpc.execute(request(wire(&huge))).await.unwrap_err();
        assert_eq!(status.code(), Code::OutOfRange, "{status}");
        for path in ["/quorate.client.v1.Cluster/NoSuchMethod", "/no.such.Service/Execute", "/"] {
            let mut grpc = tonic::client::Grpc::new(channel.clone());
            grpc.ready().await.unwrap();
            let codec = tonic_prost::ProstCodec::<QueryRequest, ExecuteReply>::default();
            let path = PathAndQuery::from_static(path);
            let status = grpc.unary(tonic::Request::new(QueryRequest::default()), path, codec).await.unwrap_err();
            assert_eq!(status.code(), Code::Unimplemented, "{status}");
        }
        // Send the wrong message type for the method, so that its bytes are decoded as another message.
        let mut grpc = tonic::client::Grpc::new(channel.clone());
        grpc.ready().await.unwrap();
        let codec = tonic_prost::ProstCodec::<heartbeat::Datagram, ExecuteReply>::default();
        let foreign =
            heartbeat::Datagram { cluster_instance: vec![0xff; 40].into(), from: u32::MAX, ..Default::default() };
        let path = PathAndQuery::from_static("/quorate.client.v1.Cluster/Execute");
        match grpc.unary(tonic::Request::new(foreign), path, codec).await {
            Ok(reply) => assert_eq!(refusal_code(reply.into_inner()), 13),
            Err(status) => assert_ne!(status.code(), Code::Ok),
        }
    });
    fixture.assert_unchanged("a message that is no request");
}

/// Returns byte sequences that a hostile or broken program might write to a socket.
fn garbage() -> Vec<(&'static str, Vec<u8>)> {
    const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    let mut random = fastrand::Rng::with_seed(1);
    let mut noise = vec![0; 64 << 10];
    random.fill(&mut noise);
    let settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    let frame = |kind: u8, flags: u8, stream: u32, length: u32, body: &[u8]| {
        let mut frame = length.to_be_bytes()[1..].to_vec();
        frame.extend([kind, flags]);
        frame.extend(stream.to_be_bytes());
        frame.extend(body);
        frame
    };
    let open = [PREFACE, &settings[..]].concat();
    vec![
        ("nothing", vec![]),
        ("half a greeting", PREFACE[..11].to_vec()),
        ("another protocol", b"GET / HTTP/1.1\r\nHost: x\r\n\r\n".to_vec()),
        ("noise", noise.clone()),
        ("a greeting and noise", [PREFACE, &noise].concat()),
        ("a frame that is longer than may be", [&open[..], &frame(0, 0, 1, 0xff_ffff, &[])].concat()),
        ("half a frame", [&open[..], &frame(1, 4, 1, 1_000, &[0x82; 100])].concat()),
        ("data on a stream that is not open", [&open[..], &frame(0, 1, 7, 4, b"data")].concat()),
        (
            "headers that cannot be unpacked",
            [&open[..], &frame(1, 5, 1, 6, &[0xff, 0xff, 0xff, 0xff, 0xff, 0x7f])].concat(),
        ),
        ("a thousand resets", {
            let mut bytes = open.clone();
            for stream in (1..2_000).step_by(2) {
                bytes.extend(frame(1, 4, stream, 1, &[0x82]));
                bytes.extend(frame(3, 0, stream, 4, &[0, 0, 0, 8]));
            }
            bytes
        }),
    ]
}

/// Writes `bytes`, calls `finish` to close the write side, and reads until EOF. The service may hang up before it has
/// read everything.
fn write_and_wait(mut stream: impl Read + Write, bytes: &[u8], finish: impl Fn()) {
    let _ = stream.write_all(bytes).and_then(|()| stream.flush());
    finish();
    let _ = std::io::copy(&mut stream.take(1 << 20), &mut std::io::sink());
}

#[test]
fn garbage_on_sockets_changes_nothing() {
    let fixture = Fixture::start();
    let timeout = Some(Duration::from_secs(5));
    for (what, bytes) in garbage() {
        let unix = UnixStream::connect(fixture.services.socket(1)).unwrap();
        unix.set_read_timeout(timeout).unwrap();
        write_and_wait(&unix, &bytes, || drop(unix.shutdown(std::net::Shutdown::Write)));
        let tcp = TcpStream::connect(fixture.peer_address(2)).unwrap();
        tcp.set_read_timeout(timeout).unwrap();
        write_and_wait(&tcp, &bytes, || drop(tcp.shutdown(std::net::Shutdown::Write)));
        assert!(fixture.services.json(1, &["status"])["member"] == true, "{what}");
        assert!(fixture.services.json(2, &["status"])["member"] == true, "{what}");
    }
    // Idle connections do not lock out other clients.
    let _idle: Vec<UnixStream> = (0..200).map(|_| UnixStream::connect(fixture.services.socket(1)).unwrap()).collect();
    fixture.assert_unchanged("garbage");
}

#[test]
fn unknown_peers_are_rejected() {
    let fixture = Fixture::start();
    let peer = fixture.peer_address(1);
    let instance: Guid = fixture.settings(1).cluster.instance.parse().unwrap();
    block_on(async {
        let channel = Endpoint::try_from(format!("http://{peer}")).unwrap().connect().await.unwrap();
        let mut rpc = peer_proto::peer::peer_client::PeerClient::new(channel);
        let command = Command::Resource(ResourceCommand::Delete { resource: ResourceId(Guid([1; 16])).to_string() });
        let forward = || peer_proto::peer::ForwardRequest {
            request_id: vec![1; 16].into(),
            command: Some(proto::command_to_wire(&command)),
            reason: String::new(),
            account: String::new(),
            machine: String::new(),
            asked_ms_ago: 0,
        };
        let voter = |node: u64| (node << 32 | 1).to_string();
        // A missing cluster id, another cluster's id, and missing or invalid voter ids.
        for (cluster, voter) in [
            (None, None),
            (Some(Guid([3; 16])), Some(voter(2))),
            (Some(instance), None),
            (Some(instance), Some("many".to_owned())),
            (None, Some(voter(2))),
        ] {
            let mut request = tonic::Request::new(forward());
            if let Some(cluster) = cluster {
                let value = tonic::metadata::MetadataValue::from_bytes(&cluster.0);
                request.metadata_mut().insert_bin("quorate-cluster-bin", value);
            }
            if let Some(voter) = &voter {
                request.metadata_mut().insert("quorate-voter", voter.parse().unwrap());
            }
            let status = rpc.forward(request).await.unwrap_err();
            assert_eq!(status.code(), Code::FailedPrecondition, "{cluster:?} {voter:?}: {status}");
        }
    });
    fixture.assert_unchanged("a stranger");
}

/// Returns one datagram of each kind, with the numeric fields set to `number`.
fn datagrams(cluster: &[u8], from: u32, number: u64) -> Vec<Vec<u8>> {
    use heartbeat::datagram::Message as Kind;
    let kinds = [
        Kind::Heartbeat(heartbeat::Heartbeat {
            incarnation: number,
            number,
            sent_ns: number,
            term: number,
            hand_over: 0,
            lease_left_ms: 0,
        }),
        Kind::Round(heartbeat::Round { term: number, number }),
        Kind::RoundAck(heartbeat::RoundAck { term: number, number, lower_ack_age_ns: number }),
        Kind::Grant(heartbeat::Grant {
            term: number,
            incarnation: number,
            number,
            sent_ns: number,
            lease_ms: number,
            commit_index: number,
        }),
    ];
    let encode = |kind| {
        let (cluster_instance, message) = (cluster.to_vec().into(), Some(kind));
        // Addressed to node 1's original voter id. A node that trusted this would consider its log lost.
        let (voter, to) = (u64::from(from) << 32 | 1, 1u64 << 32 | 1);
        let beat =
            Some(heartbeat::Beat { from: voter, to, term: number, commit: number, is_answer: false, sent_ns: number });
        let datagram = heartbeat::Datagram { cluster_instance, from, message, beat, alone: true };
        let mut bytes = vec![DATAGRAM_MARK];
        datagram.encode(&mut bytes).expect("a vector grows");
        bytes
    };
    kinds.into_iter().map(encode).chain([forged_release(from, number)]).collect()
}

/// Returns a well-formed release message signed with an unknown key.
fn forged_release(node: u32, incarnation: u64) -> Vec<u8> {
    let released = Released {
        node: NodeId(node),
        incarnation: Incarnation(incarnation),
        cause: ReleaseCause::ServiceDied,
        groups: vec![(GroupId(Guid([0xff; 16])), Epoch(incarnation)); 3],
    };
    let signed = resource_host::released::sign(&released, &[7; 32]).expect("a seed has 32 bytes");
    signed.to_datagram().expect("three groups fit")
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn foreign_and_malformed_datagrams_change_nothing() {
    let fixture = Fixture::start();
    let instance: Guid = fixture.settings(1).cluster.instance.parse().unwrap();
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    let mut random = fastrand::Rng::with_seed(2);
    let send = |bytes: &[u8]| {
        for id in 1..=3 {
            // The receiver's queue may be full and drop it, as any network might.
            let _ = socket.send_to(bytes, fixture.peer_address(id));
        }
    };
    let numbers = [0, 1, u64::from(u32::MAX), i64::MAX as u64, u64::MAX - 1, u64::MAX];
    // Nodes of another cluster that use our node ids, and unknown nodes of this cluster.
    for (cluster, from) in
        [(&[5; 16][..], 1), (&[5; 16], 2), (&[], 1), (&instance.0, 99), (&instance.0, u32::MAX), (&instance.0, 0)]
    {
        for number in numbers {
            for bytes in datagrams(cluster, from, number) {
                send(&bytes);
                // The same datagram, truncated at a random length.
                send(&bytes[..random.usize(..bytes.len())]);
            }
        }
    }
    for length in [0, 1, 2, 64, 1_400, 60_000] {
        for mark in [DATAGRAM_MARK, b'R', 0xff] {
            let mut bytes = vec![mark; length];
            random.fill(bytes.get_mut(1..).unwrap_or_default());
            send(&bytes);
        }
    }
    // Give the services 3 s to act on any datagram that they wrongly accepted.
    let uptime_ms = || {
        let uptime = fixture.services.json(1, &["status"])["uptime_ms"].as_u64()?;
        Some(uptime)
    };
    let started_at = uptime_ms().unwrap();
    wait_until("three leases are over", DEADLINE, || (uptime_ms()? > started_at + 3_000).then_some(()));
    fixture.assert_unchanged("a datagram");
    // The cluster still detects a real node failure.
    let owner = fixture.services.json(1, &["group", "show", "Running"])["owner_id"].as_u64().unwrap() as u32;
    let mut fixture = fixture;
    fixture.services.node(owner).kill_all();
    let other = owner % 3 + 1;
    wait_until("the group is online elsewhere", DEADLINE, || {
        let group = fixture.services.try_json(other, &["group", "show", "Running"])?;
        (group["state"] == "Online" && group["owner_id"] != owner).then_some(())
    });
}
