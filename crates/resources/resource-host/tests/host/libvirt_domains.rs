//! libvirt domains, with a fake virsh (`virsh.sh`). Their QEMU is not a child of the host, but still ends with the lease.

use crate::support::{Host, Node, cgroups_or_skip, eventually, start, status, text};
use host_proto::host::Start;
use proto::log::ResourceReport;
use std::fs;
use std::process::{Child, Command};

struct Qemu(Child);

impl Qemu {
    fn wait_for_end(&mut self) {
        eventually("QEMU has ended", || self.0.try_wait().unwrap().is_some());
    }
}

impl Drop for Qemu {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

async fn host(node: &Node) -> Option<(Qemu, Host)> {
    cgroups_or_skip()?;
    fs::create_dir(node.file("libvirt")).unwrap();
    lab::write_script(&node.file("libvirt/virsh"), include_str!("virsh.sh"));
    let qemu = Qemu(Command::new("sleep").arg("1000").spawn().unwrap());
    fs::write(node.file("libvirt/qemu"), qemu.0.id().to_string()).unwrap();
    let path = format!("{}:{}", node.file("libvirt").display(), std::env::var("PATH").unwrap());
    let host = Host::start_with_env(node, "PATH", &path).await;
    host.lease_ms(3_600_000);
    Some((qemu, host))
}

fn domain(devices: &str) -> Start {
    let identity = "<name>web</name><uuid>64deab22-0399-4184-92ee-fdf59163e462</uuid>";
    let xml = format!("<domain type='kvm'>{identity}<devices>{devices}</devices></domain>");
    start(1, 1, "Libvirt Domain", &[("DomainXml", text(xml))])
}

async fn result(host: &mut Host) -> ResourceReport {
    loop {
        let report = host.report(1).await;
        if status(&report) != "progress" {
            return report;
        }
    }
}

fn commands(node: &Node) -> Vec<String> {
    node.text("libvirt/calls").lines().filter_map(|call| call.split(' ').next()).map(str::to_owned).collect()
}

#[tokio::test(flavor = "current_thread")]
async fn domain_is_created_paused_resumed_and_shut_down() {
    let node = Node::new();
    let Some((mut qemu, mut host)) = host(&node).await else { return };
    host.send_start(domain("")).await;
    assert_eq!(status(&result(&mut host).await), "online");
    assert_eq!(commands(&node)[..3], ["list", "create", "resume"]);
    assert!(node.text("libvirt/calls").contains("create --paused"));
    host.send_stop(1, 1).await;
    let report = result(&mut host).await;
    assert_eq!((status(&report), report.message.as_str()), ("offline", ""));
    qemu.wait_for_end();
}

#[tokio::test(flavor = "current_thread")]
async fn domain_outside_its_cgroup_is_never_resumed() {
    let node = Node::new();
    let Some((_qemu, mut host)) = host(&node).await else { return };
    fs::write(node.file("libvirt/astray"), "").unwrap();
    host.send_start(domain("")).await;
    assert!(result(&mut host).await.message.contains("where the cluster cannot kill it"));
    assert_eq!(commands(&node), ["list", "create", "destroy"]);
}

#[tokio::test(flavor = "current_thread")]
async fn domain_on_a_local_file_is_not_created() {
    let node = Node::new();
    let Some((_qemu, mut host)) = host(&node).await else { return };
    host.send_start(domain(&format!("<disk><source file='{}'/></disk>", node.file("libvirt/qemu").display()))).await;
    assert!(result(&mut host).await.message.contains("is not on storage that the cluster can fence"));
    assert_eq!(commands(&node), ["list"]);
}

#[tokio::test(flavor = "current_thread")]
async fn domain_is_killed_without_libvirt_when_the_lease_ends_or_the_host_dies() {
    for host_dies in [false, true] {
        let node = Node::new();
        let Some((mut qemu, mut host)) = host(&node).await else { return };
        host.send_start(domain("")).await;
        assert_eq!(status(&result(&mut host).await), "online");
        fs::write(node.file("libvirt/hangs"), "").unwrap();
        if host_dies {
            host.kill()
        } else {
            host.cut_lease(resource_host::boot_now()).await;
        }
        qemu.wait_for_end();
    }
}
