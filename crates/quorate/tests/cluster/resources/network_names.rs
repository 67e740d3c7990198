//! Tests Network Name resources against a fake in-process DNS server that verifies every signature.

use crate::support::{DEADLINE, Services, bootstrap, wait_until};
use dns::Key;
use dns::fake::FakeNameServer;
use std::net::{IpAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

const KEY_FILE: &str = "key \"quorate\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2VjcmV0\";\n};\n";
const ADDRESS: [u8; 4] = [192, 0, 2, 80];

/// Creates a group and brings its Network Name online. The address cannot be added on this machine, so the name depends
/// on either it or an application, and registers the addresses of all its providers.
fn bring_shop_online(services: &Services) {
    services.json(1, &["group", "create", "Shop"]);
    for (name, type_name, property) in [
        ("app", "Generic Application", "CommandLine=sleep 1000"),
        ("address", "IP Address", "Address=192.0.2.80"),
        ("name", "Network Name", "Name=SHOP"),
    ] {
        services.json(1, &["resource", "create", name, "--group", "Shop", "--type", type_name]);
        services.json(1, &["resource", "set", name, property]);
    }
    services.json(1, &["resource", "set", "address", "RestartAction=0"]);
    services.json(1, &["resource", "set", "name", "RegisterAllProvidersIP=1", "Aliases=www"]);
    services.json(1, &["resource", "depend", "name", "--on", "[app] or [address]"]);
    // The address resource is expected to fail.
    services.run(1, &["group", "online", "Shop", "--no-wait"]);
}

fn dns_set_args<'a>(address: &'a str, key: &'a Path) -> [&'a str; 9] {
    ["network", "dns", "set", "--server", address, "--zone", "example.org", "--key", key.to_str().unwrap()]
}

/// Starts a DNS server that closes every connection. Returns its address and a connection counter.
fn start_broken_server() -> (String, Arc<AtomicU32>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let (address, connections) = (listener.local_addr().expect("it is bound").to_string(), Arc::<AtomicU32>::default());
    let count = Arc::clone(&connections);
    std::thread::spawn(move || {
        for _ in listener.incoming() {
            count.fetch_add(1, Ordering::Relaxed);
        }
    });
    (address, connections)
}

#[test]
fn network_name_is_registered_and_removed_with_resource() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    services.wait_all_up();
    let key = Key { name: "quorate".into(), algorithm: "hmac-sha256".into(), secret: b"secret".to_vec() };
    let server = FakeNameServer::start("example.org", Some(&key));
    let (address, files) = (server.address(), ["right.key", "wrong.key"].map(|name| dir.path().join(name)));
    std::fs::write(&files[0], KEY_FILE).unwrap();
    std::fs::write(&files[1], KEY_FILE.replace("c2VjcmV0", "b3RoZXI=")).unwrap();
    let [right, wrong] = files.each_ref().map(|file| dns_set_args(&address, file));

    let refused = services.refused(1, &wrong);
    assert_eq!(refused["name"], "DNS_ERROR_RCODE_BADSIG", "{refused}");
    assert_eq!(services.json(1, &["network", "dns", "show"])["registered_in"], "nowhere", "it was stored");
    services.json(1, &right);
    // Wait until the other node has the key that decrypts the secret.
    wait_until("every node can use it", DEADLINE, || services.try_json(2, &["network", "dns", "test"]));
    let stored = services.json(1, &["cluster", "properties", "--private"]).to_string();
    assert!(stored.contains("example.org") && !stored.contains("736563726574"), "{stored}");

    bring_shop_online(&services);
    wait_until("the name is registered", DEADLINE, || {
        (server.addresses_of("www.example.org") == [IpAddr::from(ADDRESS)]).then_some(())
    });
    assert_eq!(server.addresses_of("shop.example.org"), [IpAddr::from(ADDRESS)]);
    wait_until("the cluster says so", DEADLINE, || {
        let shown = services.try_json(2, &["resource", "show", "name"])?;
        shown["status_text"].as_str()?.contains("SHOP.example.org").then_some(())
    });
    let changed = services.json(1, &["resource", "set", "name", "Aliases="]);
    assert_eq!(changed["code"], 0, "it is taken at once");
    wait_until("the alias is gone", DEADLINE, || server.addresses_of("www.example.org").is_empty().then_some(()));
    let (broken, connections) = start_broken_server();
    services.json(1, &["network", "dns", "set", "--server", &broken, "--zone", "example.org", "--no-test"]);
    let before = connections.load(Ordering::Relaxed);
    services.json(1, &["group", "delete", "Shop", "--force"]);
    wait_until("its names are to be removed", DEADLINE, || {
        (connections.load(Ordering::Relaxed) > before).then_some(())
    });
    services.json(1, &right);
    wait_until("the name is gone", DEADLINE, || (!server.is_owned("shop.example.org")).then_some(()));
    assert!(server.addresses_of("shop.example.org").is_empty());
    services.json(1, &["network", "dns", "clear"]);
    assert_eq!(services.refused(1, &["network", "dns", "test"])["name"], "ERROR_FILE_NOT_FOUND");
}
