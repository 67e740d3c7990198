//! A file server of real Samba in three machines that share its folders: a client copies a file of 100 MB while the server moves, and while its
//! node dies. Needs Debian's packages: `./check full ignored` installs them and runs this.

use crate::cluster::DEADLINE;
use lab::quorate::{Cluster, GROUP};
use lab::{Lab, wait};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

const ADDRESS: &str = "10.77.0.100";
const BYTES: usize = 100 * 1024 * 1024;
const PASSWORD: &str = "secret";

fn done(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().expect("the program is installed");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// Commands to a share, of a client on another machine.
fn smbclient(lab: &Lab, share: &str, commands: &str) -> Output {
    let mut client = lab.client("timeout");
    client.args(["60", "smbclient", "--timeout=20", "--user", &format!("root%{PASSWORD}")]);
    client.args([&format!("//{ADDRESS}/{share}"), "--command", commands]);
    client.stdin(Stdio::null()).output().expect("smbclient is installed")
}

/// Copies until it succeeds, and answers after how many tries.
fn copy(lab: &Lab, commands: &str) -> usize {
    let mut tries = 0;
    wait::until("the file is copied", DEADLINE * 5, || {
        tries += 1;
        smbclient(lab, "Data", commands).status.success().then_some(tries)
    })
}

/// The same users and passwords on every node, as an administrator sees to it.
fn add_user(lab: &Lab) {
    for node in lab.nodes() {
        let script =
            format!("mkdir -p /var/lib/samba/private; printf '{PASSWORD}\\n{PASSWORD}\\n' | smbpasswd -s -a root");
        done(node.command("sh").args(["-c", &script]));
    }
}

fn moves_and_outlives_its_node(lab: &Lab, cluster: &Cluster, copied: &AtomicUsize) {
    let more = || {
        let goal = copied.load(Ordering::Relaxed) + 1;
        wait::until("copying goes on", DEADLINE * 5, || (copied.load(Ordering::Relaxed) >= goal).then_some(()));
    };
    let owner = || wait::until("it is online", DEADLINE, || cluster.owner(lab));
    more();
    let before = owner();
    cluster.json(lab, "n1", &["group", "move", GROUP]).unwrap_or_else(|error| panic!("{error}"));
    assert_ne!(owner(), before);
    more();
    let before = owner();
    lab.node(&before).kill_at_once(|process| cluster.is_service(process));
    wait::until("another node has it", DEADLINE, || cluster.owner(lab).filter(|owner| *owner != before));
    more();
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn a_file_of_100_mb_comes_through_a_failover() {
    let lab = Lab::new().unwrap_or_else(|error| panic!("{error}"));
    let cluster =
        Cluster::found(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap_or_else(|error| panic!("{error}"));
    let [data, photos, here] = ["data", "photos", "client"].map(|name| lab.folder().join(name));
    for folder in [&data, &photos, &here] {
        fs::create_dir(folder).unwrap();
    }
    fs::set_permissions(lab.folder(), Permissions::from_mode(0o711)).unwrap();
    let content: Vec<u8> = (0..BYTES / 8).flat_map(|number| (number as u64).to_le_bytes()).collect();
    fs::write(here.join("big"), &content).unwrap();
    add_user(&lab);
    let shares = [format!("Data={}", data.display()), format!("Photos={}", photos.display())];
    let create =
        ["role", "create", "file-server", GROUP, "--address", ADDRESS, "--share", &shares[0], "--share", &shares[1]];
    cluster.json(&lab, "n1", &create).unwrap_or_else(|error| panic!("{error}"));
    assert!(smbclient(&lab, "Photos", "mkdir 2024").status.success());
    assert!(photos.join("2024").is_dir());

    let (stop, copied) = (AtomicBool::new(false), AtomicUsize::new(0));
    let commands = format!("lcd {}; put big; get big back", here.display());
    std::thread::scope(|scope| {
        let copying = scope.spawn(|| {
            let mut most = 0;
            while !stop.load(Ordering::Relaxed) {
                most = most.max(copy(&lab, &commands));
                copied.fetch_add(1, Ordering::Relaxed);
                // A file that was said to be copied is whole, on both sides.
                assert!(fs::read(data.join("big")).unwrap() == content, "the server's file is not whole");
                assert!(fs::read(here.join("back")).unwrap() == content, "the client's file is not whole");
            }
            most
        });
        let seen = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            moves_and_outlives_its_node(&lab, &cluster, &copied);
        }));
        stop.store(true, Ordering::Relaxed);
        let most = copying.join().expect("every copy is whole");
        if let Err(panic) = seen {
            std::panic::resume_unwind(panic);
        }
        eprintln!("{} copies, after at most {most} tries each", copied.load(Ordering::Relaxed));
    });
}
