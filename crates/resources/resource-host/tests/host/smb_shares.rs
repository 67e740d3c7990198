//! SMB shares, with a fake Samba (`file-server.sh`). All shares of a group use one server.

use crate::support::{Host, Node, eventually, is_running, signal, start, status, text};
use host_proto::host::Start;
use lab::write_script;
use model::Value;
use rustix::process::Signal;
use std::fs;
use std::net::TcpListener;

/// Starts a host with the fake Samba. Returns `None` if this user cannot listen on the SMB port.
async fn host(node: &Node) -> Option<Host> {
    if let Err(error) = TcpListener::bind("127.0.0.1:445") {
        lab::skip(format!("run it as root, while no other program listens at port 445 ({error})"));
        return None;
    }
    let directory = node.file("samba");
    fs::create_dir(&directory).unwrap();
    std::os::unix::fs::symlink(lab::tool().unwrap(), directory.join("lab")).unwrap();
    for name in ["smbd", "smbcontrol"] {
        write_script(&directory.join(name), include_str!("file-server.sh"));
    }
    let path = format!("{}:{}", directory.display(), std::env::var("PATH").unwrap());
    let host = Host::start_with_env(node, "PATH", &path).await;
    host.lease_ms(3_600_000);
    Some(host)
}

fn share(node: &Node, number: u8, name: &str) -> Start {
    let address = Value::MultiSz(vec!["127.0.0.1".into()]);
    let path = text(node.path().display().to_string());
    start(number, 1, "File Share", &[("ShareName", text(name)), ("Path", path), ("Addresses", address)])
}

#[tokio::test(flavor = "current_thread")]
async fn shares_of_a_group_use_one_server() {
    let node = Node::new();
    let Some(mut host) = host(&node).await else { return };
    host.bring_online(share(&node, 1, "Data")).await;
    let server = node.number("samba/pid");
    let configuration = || {
        let directories = fs::read_dir(node.file("file-servers")).unwrap().flatten();
        directories.map(|directory| fs::read_to_string(directory.path().join("smb.conf")).unwrap()).collect::<String>()
    };
    assert!(configuration().contains("\n[Data]\n\tsmb encrypt = desired\n"), "{}", configuration());
    assert!(configuration().contains("interfaces = 127.0.0.1\n"));
    host.bring_online(share(&node, 2, "Photos")).await;
    assert!(configuration().contains("\n[Data]\n") && configuration().contains("\n[Photos]\n"));
    assert_eq!(node.number("samba/pid"), server, "no other one was started");
    host.send_start(share(&node, 4, "photos")).await;
    let second = host.report(4).await;
    assert!(status(&second).starts_with("failed") && second.message.contains("has the name"), "{second:?}");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    assert!(!configuration().contains("[Data]") && is_running(server));
    let commands = node.text("samba/told");
    assert!(commands.contains("smbd reload-config\n") && commands.contains("smbd close-share Data\n"), "{commands}");
    host.send_terminate(2, 1).await;
    assert_eq!(status(&host.report(2).await), "gone");
    assert!(!is_running(server));
    fails_with_its_server(&node, &mut host).await;
}

async fn fails_with_its_server(node: &Node, host: &mut Host) {
    host.bring_online(share(node, 3, "Music")).await;
    let server = node.number("samba/pid");
    signal(server, Signal::KILL);
    let report = host.report(3).await;
    assert!(status(&report).starts_with("failed") && report.message.contains("SIGKILL"), "{report:?}");
    if status(&report) == "failed" {
        assert_eq!(status(&host.report(3).await), "gone");
    }
    host.bring_online(Start { attempt: 2, ..share(node, 3, "Music") }).await;
    eventually("another server runs", || node.number("samba/pid") != server);
    host.send_terminate(3, 2).await;
    assert_eq!(status(&host.report(3).await), "gone");
    reports_port_conflict(node, host).await;
}

async fn reports_port_conflict(node: &Node, host: &mut Host) {
    let _other = TcpListener::bind("0.0.0.0:445").unwrap();
    host.send_start(Start { attempt: 3, ..share(node, 3, "Music") }).await;
    let report = host.report(3).await;
    assert!(report.message.contains("systemctl disable --now smbd"), "{report:?}");
}
