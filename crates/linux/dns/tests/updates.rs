//! Tests dynamic updates over real sockets, against a fake server that checks every signature and prerequisite.

use dns::fake::FakeNameServer;
use dns::{DesiredRecords, DnsError, Key, NameServer, Owner, Zone};
use model::Win32Code;
use std::net::{IpAddr, TcpListener};
use std::time::Duration;

const SHOP: Owner = Owner([1; 16]);
const OTHER: Owner = Owner([2; 16]);

fn key(name: &str, secret: &[u8]) -> Key {
    Key { name: name.into(), algorithm: "hmac-sha256".into(), secret: secret.into() }
}

fn server(fake: &FakeNameServer, key: Option<Key>) -> NameServer {
    NameServer { address: fake.address(), zone: "example.org".into(), key }
}

fn zone(server: &NameServer) -> Zone {
    Zone::new(server).expect("the settings are right")
}

fn addresses(texts: &[&str]) -> Vec<IpAddr> {
    texts.iter().map(|text| text.parse().expect("an address")).collect()
}

fn code(result: Result<(), DnsError>) -> Option<Win32Code> {
    result.err().map(|error| error.code)
}

#[tokio::test(flavor = "current_thread")]
async fn name_tracks_addresses_and_only_its_owner_removes_it() {
    let known = key("quorate", b"secret");
    let fake = FakeNameServer::start("example.org", Some(&known));
    let zone = zone(&server(&fake, Some(known)));
    assert_eq!(zone.check().await, Ok(()));
    for desired in
        [addresses(&["10.0.0.80"]), addresses(&["10.0.0.81", "10.0.1.81", "fd00::81"]), addresses(&["fd00::81"])]
    {
        assert_eq!(zone.register("Shop.example.org", SHOP, &desired, 60).await, Ok(()));
        assert_eq!(fake.addresses_of("shop.example.org"), desired);
    }
    assert_eq!(zone.remove("shop.example.org", OTHER).await, Ok(()), "nothing of it is there");
    assert_eq!(fake.addresses_of("shop.example.org"), addresses(&["fd00::81"]));
    assert_eq!(zone.remove("shop.example.org", SHOP).await, Ok(()));
    assert!(fake.addresses_of("shop.example.org").is_empty());
    assert!(!fake.is_owned("shop.example.org"));
}

#[tokio::test(flavor = "current_thread")]
async fn names_of_other_owners_are_left_alone() {
    let fake = FakeNameServer::start("example.org", None);
    let zone = zone(&server(&fake, None));
    let (ours, theirs) = (addresses(&["10.0.0.80"]), addresses(&["10.0.0.9"]));
    assert_eq!(zone.register("shop.example.org", OTHER, &theirs, 60).await, Ok(()));
    fake.add_record("www.example.org", theirs[0]);
    for taken in ["shop.example.org", "www.example.org"] {
        let refused = zone.register(taken, SHOP, &ours, 60).await;
        assert_eq!(code(refused), Some(Win32Code::DNS_ERROR_RECORD_ALREADY_EXISTS), "{taken}");
        assert_eq!(fake.addresses_of(taken), theirs);
    }
    // An administrator has already created the name with the right address.
    fake.add_record("app.example.org", ours[0]);
    assert_eq!(zone.register("app.example.org", SHOP, &ours, 60).await, Ok(()));
    assert!(fake.is_owned("app.example.org"));
    for outside in ["shop.example.com", "example.org", "my shop.example.org"] {
        assert!(!zone.contains(outside) && zone.register(outside, SHOP, &ours, 60).await.is_err(), "{outside}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn reverse_records_are_registered_and_removed() {
    let fake = FakeNameServer::start("example.org", None);
    let zone = zone(&server(&fake, None));
    for address in addresses(&["10.0.0.80", "fd00::80"]) {
        assert_eq!(zone.register_reverse(address, "old.example.org", 60).await, Ok(()));
        assert_eq!(zone.register_reverse(address, "shop.example.org", 60).await, Ok(()));
        assert_eq!(fake.name_of(address).as_deref(), Some("shop.example.org"));
        assert_eq!(zone.remove_reverse(address, "old.example.org").await, Ok(()));
        assert_eq!(fake.name_of(address).as_deref(), Some("shop.example.org"));
        assert_eq!(zone.remove_reverse(address, "shop.example.org").await, Ok(()));
        assert_eq!(fake.name_of(address), None);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn missing_reverse_zone_fails_registration_but_not_removal() {
    let fake = FakeNameServer::start("example.org", None);
    let zone = zone(&server(&fake, None));
    let desired = DesiredRecords {
        names: vec!["shop.example.org".into()],
        addresses: addresses(&["2001:db8::80"]),
        ttl_s: 60,
        reverse: true,
    };
    let result = zone.reconcile(SHOP, &desired, &[]).await;
    assert_eq!(
        (result.missing.len(), result.error.map(|error| error.code)),
        (0, Some(Win32Code::DNS_ERROR_RCODE_NOTZONE))
    );
    // These records were registered with a different server.
    let previous = ["shop.example.org".to_owned(), "2001:db8::80".to_owned()];
    let gone = zone.reconcile(SHOP, &DesiredRecords::default(), &previous).await;
    assert_eq!((gone.records.len(), gone.error), (0, None));
}

#[tokio::test(flavor = "current_thread")]
async fn reconcile_removes_stale_records() {
    let fake = FakeNameServer::start("example.org", None);
    let zone = zone(&server(&fake, None));
    let desired = |names: &[&str], reverse| DesiredRecords {
        names: names.iter().map(|name| format!("{name}.example.org")).collect(),
        addresses: addresses(&["10.0.0.80"]),
        ttl_s: 60,
        reverse,
    };
    let first = zone.reconcile(SHOP, &desired(&["shop", "www"], true), &[]).await;
    assert_eq!(
        (&first.records[..], &first.error),
        (&["shop.example.org".into(), "www.example.org".into(), "10.0.0.80".into()][..], &None)
    );
    let second = zone.reconcile(SHOP, &desired(&["store", "www"], false), &first.records).await;
    assert_eq!((second.records.len(), &second.error), (2, &None), "{second:?}");
    assert!(fake.addresses_of("shop.example.org").is_empty() && fake.name_of([10, 0, 0, 80].into()).is_none());
    assert_eq!(fake.addresses_of("store.example.org"), addresses(&["10.0.0.80"]));
    fake.add_record("taken.example.org", [10, 0, 0, 9].into());
    let third = zone.reconcile(SHOP, &desired(&["taken", "www"], false), &second.records).await;
    assert_eq!(third.error.map(|error| error.code), Some(Win32Code::DNS_ERROR_RECORD_ALREADY_EXISTS));
    assert_eq!(third.records, ["www.example.org"], "the rest is done all the same");
    assert_eq!(third.missing, ["taken.example.org"]);
    let last = zone.reconcile(SHOP, &DesiredRecords::default(), &third.records).await;
    assert_eq!((last.records.len(), last.error), (0, None));
    assert!(!fake.is_owned("www.example.org"));
}

#[tokio::test(flavor = "current_thread")]
async fn test_update_leaves_no_records_and_reports_errors() {
    let known = key("quorate", b"secret");
    let fake = FakeNameServer::start("example.org", Some(&known));
    let tried = async |key: Option<Key>| code(zone(&server(&fake, key)).try_update("try").await);
    assert_eq!(tried(Some(known.clone())).await, None);
    assert!(!fake.is_owned("try.example.org") && fake.addresses_of("try.example.org").is_empty());
    assert_eq!(tried(Some(key("other", b"secret"))).await, Some(Win32Code::DNS_ERROR_RCODE_BADKEY));
    assert_eq!(tried(Some(key("quorate", b"guess"))).await, Some(Win32Code::DNS_ERROR_RCODE_BADSIG));
    assert_eq!(tried(None).await, Some(Win32Code::DNS_ERROR_RCODE_REFUSED));
    let elsewhere = NameServer { zone: "example.com".into(), ..server(&fake, Some(known)) };
    assert_eq!(code(zone(&elsewhere).check().await), Some(Win32Code::DNS_ERROR_RCODE_NOTAUTH));
}

#[tokio::test(flavor = "current_thread")]
async fn unresponsive_server_times_out() {
    let silent = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = silent.local_addr().expect("it is bound").to_string();
    let settings = NameServer { address: address.clone(), zone: "example.org".into(), key: None };
    let checked = zone(&settings).with_timeout(Duration::from_millis(50)).check().await;
    assert_eq!(code(checked), Some(Win32Code::ERROR_TIMEOUT));
    let desired = DesiredRecords { names: vec!["shop.example.org".into()], ..DesiredRecords::default() };
    let before = vec!["old.example.org".to_owned()];
    let result = zone(&settings).with_timeout(Duration::from_millis(50)).reconcile(SHOP, &desired, &before).await;
    assert_eq!(result.records, before, "what was there may be there still");
    assert_eq!(result.missing, desired.names);
    drop(silent);
    assert_eq!(code(zone(&settings).check().await), Some(Win32Code::ERROR_NETWORK_NOT_AVAILABLE));
}
