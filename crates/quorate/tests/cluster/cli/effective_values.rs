//! What scripts and programs read is what is in effect, and what they copy means the same.

use crate::support::shell::Shell;
use crate::support::{DEADLINE, bootstrap, wait_until};
use client::{Client, Endpoint, ItemsQuery, ObjectKind};

#[test]
fn derived_values_are_read_but_not_exported() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate group create Shop
        quorate resource create listener --group Shop --type 'Network Name' DnsName=shop");
    sh.ok("quorate resource properties listener --private | grep -i '^ *Name  *shop'");
    sh.prints_no("quorate export", " Name: shop");
}

#[test]
fn mask_is_shown_only_for_secrets_and_is_never_stored() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app Shop 'sleep 1000'; quorate resource set Shop-app --private TokenFile=/etc/token Password=swordfish");
    sh.prints("quorate resource properties Shop-app --private -o json", "/etc/token");
    sh.prints_no("quorate resource properties Shop-app --private -o json", "swordfish");
    sh.prints("quorate history -o json", "/etc/token");
    sh.prints_no("quorate history -o json", "swordfish");
    sh.fails("quorate resource set Shop-app --private 'Password=(secret)'", "(secret)");
}

#[test]
fn optional_property_is_described() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate group create G; quorate resource create unit --group G --type 'Generic Service' Leftover=none");
    sh.prints("quorate resource properties unit --private -o json", "what remains until");
}

#[test]
fn export_is_applied_without_its_states() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(
        "app Shop 'sleep 1000'; quorate group online Shop; quorate export --file all.yaml; quorate group offline Shop",
    );
    sh.ok("quorate apply all.yaml --keep-states");
    assert_eq!(sh.json("quorate group show Shop")["state"], "Offline");
    sh.ok("quorate apply all.yaml");
    assert_ne!(sh.json("quorate group show Shop")["state"], "Offline");
}

#[test]
fn log_follows_cluster_log_level() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    Shell(&services).prints_no("quorate cluster set ClusterLogLevel=5 2>&1", "no effect");
    let stored =
        "echo '{apiVersion: quorate/v1, cluster: {properties: {PlumbAllCrossSubnetRoutes: 1}}}' | quorate apply - 2>&1";
    Shell(&services).prints(stored, "PlumbAllCrossSubnetRoutes is stored, but has no effect");
    Shell(&services).prints("quorate cluster set PlacementOptions=3 2>&1", "its bits 0x1 have no effect");
    Shell(&services).prints_no("quorate group set 'Cluster Group' PlacementOptions=1 2>&1", "no effect");
    wait_until("details are logged", DEADLINE, || services.log(1).contains("details are logged").then_some(()));
}

#[tokio::test]
async fn drained_node_lists_no_stopped_copy() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("app Cache 'sleep 1000'; quorate group set Cache Copies=all; quorate group online Cache");
    let client = Client::connect(&Endpoint::unix(services.socket(1))).await.unwrap();
    let query = ItemsQuery { kinds: vec![ObjectKind::Group], node: Some("n1".into()), ..ItemsQuery::default() };
    let listed = async || Vec::from_iter(client.items(&query).await.unwrap().items.into_iter().map(|item| item.name));
    sh.ok("quorate node drain n1");
    assert_eq!(listed().await, [""; 0]);
    sh.ok("quorate node resume n1");
    assert!(listed().await.contains(&"Cache@n1".into()));
}

#[test]
fn restore_keeps_the_name_of_the_cluster_in_its_resource() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate cluster backup $PWD/saved; quorate cluster rename second; quorate cluster restore $PWD/saved");
    sh.ok("quorate resource properties 'Cluster Name' --private | grep '^ *Name  *second'");
}
