//! Tests a role with a DHCP address, a DNS name and a load balancer probe port, against BIND and dnsmasq on the client
//! machine. Requires Debian packages: `./check full ignored` installs them and runs this.

use crate::fixture::DEADLINE;
use lab::quorate::{Cluster, GROUP};
use lab::{Lab, NODES, wait};
use resource_schema::control_codes::RELEASE_LEASE;
use resource_schema::types::ip_address::RENEW_LEASE;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};

const SERVER: &str = "10.77.0.250";
const DNS_PORT: &str = "5300";
const PROBE_PORT: &str = "7790";

/// A server process on the client machine. Killed on drop.
pub struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

impl Server {
    fn start(lab: &Lab, program: &str, arguments: &[&str]) -> Server {
        let log = fs::File::create(lab.dir().join(format!("{program}.log"))).unwrap();
        let mut command = lab.client(program);
        command.args(arguments).stdin(Stdio::null()).stderr(log.try_clone().unwrap()).stdout(log);
        Server(command.spawn().expect("it is installed"))
    }
}

fn stdout_if_ok(command: &mut Command) -> Option<String> {
    let output = command.stdin(Stdio::null()).stderr(Stdio::null()).output().expect("it is installed");
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Starts BIND with a forward and a reverse zone, which accept updates signed with a new key that is written to `key`.
fn start_bind(lab: &Lab, key: &Path) -> Server {
    let dir = lab.dir();
    fs::write(key, stdout_if_ok(Command::new("tsig-keygen").arg("quorate")).expect("a key")).unwrap();
    let zone = |name: &str| {
        fs::write(dir.join(name), "$TTL 60\n@ SOA ns. root. 1 60 60 60 60\n@ NS ns.\n").unwrap();
        let file = dir.join(name);
        format!("zone \"{name}\" {{ type primary; file \"{}\"; allow-update {{ key quorate; }}; }};\n", file.display())
    };
    let settings = format!(
        "include \"{}\";\noptions {{ directory \"{}\"; listen-on port {DNS_PORT} {{ {SERVER}; }}; listen-on-v6 {{ none; }}; \
         pid-file none; recursion no; }};\ncontrols {{ }};\n{}{}",
        key.display(),
        dir.display(),
        zone("example.org"),
        zone("77.10.in-addr.arpa")
    );
    let file = dir.join("named.conf");
    fs::write(&file, settings).unwrap();
    Server::start(lab, "named", &["-g", "-c", file.to_str().unwrap()])
}

pub fn start_dnsmasq(lab: &Lab) -> Server {
    let leases = format!("--dhcp-leasefile={}", lab.dir().join("leases").display());
    let range = "--dhcp-range=10.77.0.150,10.77.0.160,255.255.255.0,2m";
    let own = ["--conf-file=/dev/null", "--keep-in-foreground", "--port=0", "--interface=eth0", "--bind-interfaces"];
    Server::start(lab, "dnsmasq", &[&own[..], &["--dhcp-authoritative", "--user=root", range, &leases]].concat())
}

fn dig(lab: &Lab, query: &[&str]) -> Option<String> {
    let server = format!("@{SERVER}");
    stdout_if_ok(lab.client("dig").args([server.as_str(), "-p", DNS_PORT, "+short"]).args(query))
}

/// Returns the nodes that accept connections on the probe port, which a load balancer would treat as the owner.
fn nodes_with_open_probe_port(lab: &Lab) -> Vec<&'static str> {
    let accepts = |node: &&str| {
        let connect = format!("exec 3<>/dev/tcp/10.77.0.{}/{PROBE_PORT}", lab.node(node).number());
        stdout_if_ok(lab.client("timeout").args(["2", "bash", "-c", &connect])).is_some()
    };
    NODES.into_iter().filter(accepts).collect()
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn role_with_dhcp_address_is_registered_in_dns() {
    let lab = Lab::new().unwrap_or_else(|error| panic!("{error}"));
    let key = lab.dir().join("quorate.key");
    let _servers = [start_bind(&lab, &key), start_dnsmasq(&lab)];
    let cluster =
        Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap_or_else(|error| panic!("{error}"));
    let command = |arguments: &[&str]| cluster.json(&lab, "n1", arguments).unwrap_or_else(|error| panic!("{error}"));
    wait::until("BIND answers", DEADLINE, || {
        dig(&lab, &["example.org", "SOA"]).filter(|response| !response.is_empty())
    });
    let server = format!("{SERVER}:{DNS_PORT}");
    command(&["network", "dns", "set", "--server", &server, "--zone", "example.org", "--key", key.to_str().unwrap()]);

    command(&["group", "create", GROUP]);
    let probe = format!("ProbePort={PROBE_PORT}");
    let address = ["EnableDhcp=1", "Network=10.77.0.0/24", &probe];
    command(&[&["resource", "create", "address", "--group", GROUP, "--type", "IP Address"][..], &address].concat());
    let name = ["Name=shop", "PublishPTRRecords=1"];
    command(&[&["resource", "create", "name", "--group", GROUP, "--type", "Network Name"][..], &name].concat());
    command(&["resource", "depend", "name", "--add", "address"]);
    command(&["group", "online", GROUP]);

    let registered = || {
        let found = || dig(&lab, &["shop.example.org"]).filter(|address| !address.is_empty());
        let address = wait::until("the name has an address", DEADLINE, found);
        assert!(address.starts_with("10.77.0.15") || address == "10.77.0.160", "{address}");
        let named = || (dig(&lab, &["-x", &address]).as_deref() == Some("shop.example.org.")).then_some(());
        wait::until("the address has the name", DEADLINE, named);
        address
    };
    let first = registered();
    for _ in 0..2 {
        let owner = wait::until("it is online", DEADLINE, || cluster.owner(&lab));
        wait::until("the owner alone answers", DEADLINE, || {
            (nodes_with_open_probe_port(&lab) == [owner.as_str()]).then_some(())
        });
        command(&["group", "move", GROUP]);
        assert_eq!(registered(), first, "it keeps its address");
    }
    command(&["group", "delete", GROUP, "--force"]);
    wait::until("the name is gone", DEADLINE, || (dig(&lab, &["shop.example.org"])?.is_empty()).then_some(()));
    assert!(nodes_with_open_probe_port(&lab).is_empty());
}

/// Returns the result of a control code for the resource `address`.
fn control_address(socket: &Path, code: u32) -> u32 {
    let request = client::ControlResourceRequest { resource: "address".into(), code, ..Default::default() };
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let connection = client::Cluster::connect_to(&client::Endpoint::unix(socket)).await.unwrap();
        connection.client().control_resource(request).await.unwrap().code
    })
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn lease_outlives_its_server_until_it_is_released() {
    let lab = Lab::new().unwrap();
    let server = start_dnsmasq(&lab);
    let cluster = Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap();
    let command = |arguments: &[&str]| cluster.json(&lab, "n1", arguments).unwrap();
    let has_lease = || command(&["resource", "properties", "address", "--private"]).to_string().contains(SERVER);
    command(&["group", "create", GROUP]);
    command(&[
        "resource",
        "create",
        "address",
        "--group",
        GROUP,
        "--type",
        "IP Address",
        "EnableDhcp=1",
        "Network=eth0",
    ]);
    command(&["group", "online", GROUP, "--node", "n1"]);
    wait::until("the lease is stored", DEADLINE, || has_lease().then_some(()));
    drop(server);
    command(&["group", "move", GROUP, "n2"]);
    assert_eq!(cluster.owner(&lab).as_deref(), Some("n2"));

    let _server = start_dnsmasq(&lab);
    let socket = cluster.socket(lab.node("n1"));
    wait::until("the server renews it", DEADLINE, || (control_address(&socket, RENEW_LEASE) == 0).then_some(()));
    assert_eq!(control_address(&socket, RELEASE_LEASE), model::Win32Code::ERROR_RESOURCE_ONLINE.number());
    command(&["group", "offline", GROUP]);
    assert_eq!((control_address(&socket, RELEASE_LEASE), has_lease()), (0, false));
    let is_released = || fs::read_to_string(lab.dir().join("leases")).ok().filter(String::is_empty);
    wait::until("the server has it back", DEADLINE, is_released);
}
