//! DNS registration, against a fake name server that runs in the test.

use crate::support::{Host, Node, resource, start, status, text};
use dns::fake::FakeNameServer;
use host_proto::host::{Control, Described, NameServer, to_host};
use model::{Value, Win32Code};
use std::net::IpAddr;

const REGISTER_DNS_RECORDS: u32 = 0x0100_0172;

async fn next_description(host: &mut Host) -> Described {
    while host.described.is_empty() {
        assert!(host.receive().await, "the host went away");
    }
    host.described.remove(0)
}

/// Sends a control code to the first resource and returns the result code.
async fn send_control(host: &mut Host, code: u32) -> u32 {
    let resource = bytes::Bytes::copy_from_slice(&resource(1).0.0);
    host.send(to_host::Message::Control(Control { resource, call: 1, code, ..Control::default() })).await;
    while host.controlled.is_empty() {
        assert!(host.receive().await, "the host went away");
    }
    host.controlled.remove(0).code
}

#[tokio::test(flavor = "current_thread")]
async fn name_is_online_immediately_and_registered_once_the_server_is_known() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let properties = [
        ("Name", text("shop")),
        ("RegisterAllProvidersIP", Value::Dword(1)),
        ("AddressProviders", Value::MultiSz(vec![format!("{} 10.0.0.80", resource(2))])),
    ];
    host.bring_online(start(1, 1, "Network Name", &properties)).await;
    let server = FakeNameServer::start("example.org", None);
    let settings = NameServer { address: server.address(), zone: "example.org".into(), ..NameServer::default() };
    host.send(to_host::Message::NameServer(settings)).await;
    let description = next_description(&mut host).await;
    assert_eq!((description.code, description.attempt), (0, 1), "{description:?}");
    assert!(description.text.starts_with("shop.example.org is registered"), "{description:?}");
    assert_eq!(server.addresses_of("shop.example.org"), [IpAddr::from([10, 0, 0, 80])]);
    assert_eq!(send_control(&mut host, REGISTER_DNS_RECORDS).await, 0);
    assert_eq!(next_description(&mut host).await.text, description.text, "it was registered once more");
    let unknown = send_control(&mut host, REGISTER_DNS_RECORDS + 4).await;
    assert_eq!(unknown, Win32Code::ERROR_INVALID_FUNCTION.number(), "the cluster does it by default");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    assert!(!server.addresses_of("shop.example.org").is_empty(), "the next owner has it");
}
