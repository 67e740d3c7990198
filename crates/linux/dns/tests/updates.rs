//! Names at a name server, over real sockets: the stand-in checks each signature and each condition.

use dns::stand_in::StandIn;
use dns::{DnsError, Key, NameServer, Owner, Wanted, Zone};
use model::Win32Code;
use std::net::{IpAddr, TcpListener};
use std::time::Duration;

const SHOP: Owner = Owner([1; 16]);
const OTHER: Owner = Owner([2; 16]);

fn key(name: &str, secret: &[u8]) -> Key {
    Key { name: name.into(), algorithm: "hmac-sha256".into(), secret: secret.into() }
}

fn server(stand_in: &StandIn, key: Option<Key>) -> NameServer {
    NameServer { address: stand_in.address(), zone: "example.org".into(), key }
}

fn zone(server: &NameServer) -> Zone {
    Zone::of(server).expect("the settings are right")
}

fn addresses(texts: &[&str]) -> Vec<IpAddr> {
    texts.iter().map(|text| text.parse().expect("an address")).collect()
}

fn code(done: Result<(), DnsError>) -> Option<Win32Code> {
    done.err().map(|error| error.code)
}

#[tokio::test(flavor = "current_thread")]
async fn a_name_has_its_present_addresses_and_goes_with_its_owner() {
    let known = key("quorate", b"secret");
    let stand_in = StandIn::start("example.org", Some(&known));
    let zone = zone(&server(&stand_in, Some(known)));
    assert_eq!(zone.look().await, Ok(()));
    for wanted in
        [addresses(&["10.0.0.80"]), addresses(&["10.0.0.81", "10.0.1.81", "fd00::81"]), addresses(&["fd00::81"])]
    {
        assert_eq!(zone.register("Shop.example.org", SHOP, &wanted, 60).await, Ok(()));
        assert_eq!(stand_in.addresses_of("shop.example.org"), wanted);
    }
    assert_eq!(zone.remove("shop.example.org", OTHER).await, Ok(()), "nothing of it is there");
    assert_eq!(stand_in.addresses_of("shop.example.org"), addresses(&["fd00::81"]));
    assert_eq!(zone.remove("shop.example.org", SHOP).await, Ok(()));
    assert!(stand_in.addresses_of("shop.example.org").is_empty());
    assert!(!stand_in.is_owned("shop.example.org"));
}

#[tokio::test(flavor = "current_thread")]
async fn what_somebody_else_has_is_left_to_him() {
    let stand_in = StandIn::start("example.org", None);
    let zone = zone(&server(&stand_in, None));
    let (ours, theirs) = (addresses(&["10.0.0.80"]), addresses(&["10.0.0.9"]));
    assert_eq!(zone.register("shop.example.org", OTHER, &theirs, 60).await, Ok(()));
    stand_in.write("www.example.org", theirs[0]);
    for taken in ["shop.example.org", "www.example.org"] {
        let refused = zone.register(taken, SHOP, &ours, 60).await;
        assert_eq!(code(refused), Some(Win32Code::DNS_ERROR_RECORD_ALREADY_EXISTS), "{taken}");
        assert_eq!(stand_in.addresses_of(taken), theirs);
    }
    // As an administrator has written it who knew the address.
    stand_in.write("app.example.org", ours[0]);
    assert_eq!(zone.register("app.example.org", SHOP, &ours, 60).await, Ok(()));
    assert!(stand_in.is_owned("app.example.org"));
    for outside in ["shop.example.com", "example.org", "my shop.example.org"] {
        assert!(!zone.holds(outside) && zone.register(outside, SHOP, &ours, 60).await.is_err(), "{outside}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn an_address_has_a_name_too() {
    let stand_in = StandIn::start("example.org", None);
    let zone = zone(&server(&stand_in, None));
    for address in addresses(&["10.0.0.80", "fd00::80"]) {
        assert_eq!(zone.register_reverse(address, "old.example.org", 60).await, Ok(()));
        assert_eq!(zone.register_reverse(address, "shop.example.org", 60).await, Ok(()));
        assert_eq!(stand_in.name_of(address).as_deref(), Some("shop.example.org"));
        assert_eq!(zone.remove_reverse(address, "old.example.org").await, Ok(()));
        assert_eq!(stand_in.name_of(address).as_deref(), Some("shop.example.org"));
        assert_eq!(zone.remove_reverse(address, "shop.example.org").await, Ok(()));
        assert_eq!(stand_in.name_of(address), None);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn a_server_without_the_names_of_an_address_has_nothing_of_them_to_remove() {
    let stand_in = StandIn::start("example.org", None);
    let zone = zone(&server(&stand_in, None));
    let wanted = Wanted {
        names: vec!["shop.example.org".into()],
        addresses: addresses(&["2001:db8::80"]),
        ttl_s: 60,
        reverse: true,
    };
    let done = zone.replace(SHOP, &wanted, &[]).await;
    assert_eq!((done.missing.len(), done.error.map(|error| error.code)), (0, Some(Win32Code::DNS_ERROR_RCODE_NOTZONE)));
    // As another server had them.
    let former = ["shop.example.org".to_owned(), "2001:db8::80".to_owned()];
    let gone = zone.replace(SHOP, &Wanted::default(), &former).await;
    assert_eq!((gone.records.len(), gone.error), (0, None));
}

#[tokio::test(flavor = "current_thread")]
async fn what_is_not_wanted_any_more_goes() {
    let stand_in = StandIn::start("example.org", None);
    let zone = zone(&server(&stand_in, None));
    let wanted = |names: &[&str], reverse| Wanted {
        names: names.iter().map(|name| format!("{name}.example.org")).collect(),
        addresses: addresses(&["10.0.0.80"]),
        ttl_s: 60,
        reverse,
    };
    let first = zone.replace(SHOP, &wanted(&["shop", "www"], true), &[]).await;
    assert_eq!(
        (&first.records[..], &first.error),
        (&["shop.example.org".into(), "www.example.org".into(), "10.0.0.80".into()][..], &None)
    );
    let second = zone.replace(SHOP, &wanted(&["store", "www"], false), &first.records).await;
    assert_eq!((second.records.len(), &second.error), (2, &None), "{second:?}");
    assert!(stand_in.addresses_of("shop.example.org").is_empty() && stand_in.name_of([10, 0, 0, 80].into()).is_none());
    assert_eq!(stand_in.addresses_of("store.example.org"), addresses(&["10.0.0.80"]));
    stand_in.write("taken.example.org", [10, 0, 0, 9].into());
    let third = zone.replace(SHOP, &wanted(&["taken", "www"], false), &second.records).await;
    assert_eq!(third.error.map(|error| error.code), Some(Win32Code::DNS_ERROR_RECORD_ALREADY_EXISTS));
    assert_eq!(third.records, ["www.example.org"], "the rest is done all the same");
    assert_eq!(third.missing, ["taken.example.org"]);
    let last = zone.replace(SHOP, &Wanted::default(), &third.records).await;
    assert_eq!((last.records.len(), last.error), (0, None));
    assert!(!stand_in.is_owned("www.example.org"));
}

#[tokio::test(flavor = "current_thread")]
async fn a_test_leaves_nothing_and_says_what_is_wrong() {
    let known = key("quorate", b"secret");
    let stand_in = StandIn::start("example.org", Some(&known));
    let tried = async |key: Option<Key>| code(zone(&server(&stand_in, key)).try_update("try").await);
    assert_eq!(tried(Some(known.clone())).await, None);
    assert!(!stand_in.is_owned("try.example.org") && stand_in.addresses_of("try.example.org").is_empty());
    assert_eq!(tried(Some(key("other", b"secret"))).await, Some(Win32Code::DNS_ERROR_RCODE_BADKEY));
    assert_eq!(tried(Some(key("quorate", b"guess"))).await, Some(Win32Code::DNS_ERROR_RCODE_BADSIG));
    assert_eq!(tried(None).await, Some(Win32Code::DNS_ERROR_RCODE_REFUSED));
    let elsewhere = NameServer { zone: "example.com".into(), ..server(&stand_in, Some(known)) };
    assert_eq!(code(zone(&elsewhere).look().await), Some(Win32Code::DNS_ERROR_RCODE_NOTAUTH));
}

#[tokio::test(flavor = "current_thread")]
async fn a_server_that_does_not_answer_is_waited_for_only_so_long() {
    let silent = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = silent.local_addr().expect("it is bound").to_string();
    let settings = NameServer { address: address.clone(), zone: "example.org".into(), key: None };
    let asked = zone(&settings).with_patience(Duration::from_millis(50)).look().await;
    assert_eq!(code(asked), Some(Win32Code::ERROR_TIMEOUT));
    let wanted = Wanted { names: vec!["shop.example.org".into()], ..Wanted::default() };
    let before = vec!["old.example.org".to_owned()];
    let done = zone(&settings).with_patience(Duration::from_millis(50)).replace(SHOP, &wanted, &before).await;
    assert_eq!(done.records, before, "what was there may be there still");
    assert_eq!(done.missing, wanted.names);
    drop(silent);
    assert_eq!(code(zone(&settings).look().await), Some(Win32Code::ERROR_NETWORK_NOT_AVAILABLE));
}
