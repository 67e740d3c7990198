//! Tests a file server role with real Samba on three nodes that share its directories. A client copies a 100 MB file
//! while the role moves and while the owner's service is killed. Requires Debian packages: `./check full ignored`
//! installs them and runs this.

use crate::fixture::DEADLINE;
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

fn run_ok(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().expect("the program is installed");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// Runs smbclient commands against a share from the client machine.
fn smbclient(lab: &Lab, share: &str, commands: &str) -> Output {
    let mut client = lab.client("timeout");
    client.args(["60", "smbclient", "--timeout=20", "--user", &format!("root%{PASSWORD}")]);
    client.args([&format!("//{ADDRESS}/{share}"), "--command", commands]);
    client.stdin(Stdio::null()).output().expect("smbclient is installed")
}

/// Retries the copy until it succeeds, and returns the number of tries.
fn copy(lab: &Lab, commands: &str) -> usize {
    let mut tries = 0;
    wait::until("the file is copied", DEADLINE * 5, || {
        tries += 1;
        smbclient(lab, "Data", commands).status.success().then_some(tries)
    })
}

/// Creates the same Samba user and password on every node, as an administrator would.
fn add_user(lab: &Lab) {
    for node in lab.nodes() {
        let script =
            format!("mkdir -p /var/lib/samba/private; printf '{PASSWORD}\\n{PASSWORD}\\n' | smbpasswd -s -a root");
        run_ok(node.command("sh").args(["-c", &script]));
    }
}

fn move_and_fail_over(lab: &Lab, cluster: &Cluster, copied: &AtomicUsize) {
    let wait_for_next_copy = || {
        let goal = copied.load(Ordering::Relaxed) + 1;
        wait::until("copying goes on", DEADLINE * 5, || (copied.load(Ordering::Relaxed) >= goal).then_some(()));
    };
    let owner = || wait::until("it is online", DEADLINE, || cluster.owner(lab));
    wait_for_next_copy();
    let before = owner();
    cluster.json(lab, "n1", &["group", "move", GROUP]).unwrap_or_else(|error| panic!("{error}"));
    assert_ne!(owner(), before);
    wait_for_next_copy();
    let before = owner();
    lab.node(&before).kill_at_once(|process| cluster.is_service(process));
    wait::until("another node has it", DEADLINE, || cluster.owner(lab).filter(|owner| *owner != before));
    wait_for_next_copy();
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn smb_copy_of_100_mb_survives_failover() {
    let lab = Lab::new().unwrap_or_else(|error| panic!("{error}"));
    let cluster =
        Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap_or_else(|error| panic!("{error}"));
    let [data, photos, local] = ["data", "photos", "client"].map(|name| lab.dir().join(name));
    for dir in [&data, &photos, &local] {
        fs::create_dir(dir).unwrap();
    }
    fs::set_permissions(lab.dir(), Permissions::from_mode(0o711)).unwrap();
    let content: Vec<u8> = (0..BYTES / 8).flat_map(|number| (number as u64).to_le_bytes()).collect();
    fs::write(local.join("big"), &content).unwrap();
    add_user(&lab);
    let shares = [format!("Data={}", data.display()), format!("Photos={}", photos.display())];
    let create =
        ["role", "create", "file-server", GROUP, "--address", ADDRESS, "--share", &shares[0], "--share", &shares[1]];
    cluster.json(&lab, "n1", &create).unwrap_or_else(|error| panic!("{error}"));
    assert!(smbclient(&lab, "Photos", "mkdir 2024").status.success());
    assert!(photos.join("2024").is_dir());

    let (stop, copied) = (AtomicBool::new(false), AtomicUsize::new(0));
    let commands = format!("lcd {}; put big; get big back", local.display());
    std::thread::scope(|scope| {
        let copying = scope.spawn(|| {
            let mut max_tries = 0;
            while !stop.load(Ordering::Relaxed) {
                max_tries = max_tries.max(copy(&lab, &commands));
                copied.fetch_add(1, Ordering::Relaxed);
                // A copy that was reported as successful is complete on both sides.
                assert!(fs::read(data.join("big")).unwrap() == content, "the server's file is not whole");
                assert!(fs::read(local.join("back")).unwrap() == content, "the client's file is not whole");
            }
            max_tries
        });
        let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            move_and_fail_over(&lab, &cluster, &copied);
        }));
        stop.store(true, Ordering::Relaxed);
        let max_tries = copying.join().expect("every copy is whole");
        if let Err(panic) = result {
            std::panic::resume_unwind(panic);
        }
        eprintln!("{} copies, after at most {max_tries} tries each", copied.load(Ordering::Relaxed));
    });
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn bad_option_fails_only_its_own_share_at_a_dhcp_address() {
    let lab = Lab::new().unwrap();
    let _server = crate::dns_dhcp::start_dnsmasq(&lab);
    let cluster = Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap();
    let command = |arguments: &[&str]| cluster.json(&lab, "n1", arguments);
    let create = |more: &[&str]| command(&[&["resource", "create", "--group", GROUP], more].concat()).unwrap();
    add_user(&lab);
    command(&["group", "create", GROUP]).unwrap();
    create(&["address", "--type", "IP Address", "EnableDhcp=1", "Network=eth0"]);
    let start_share = |name: &str, option: &str| {
        let (share, options) = (format!("ShareName={name}"), format!("Options={option}"));
        create(&[name, "--type", "File Share", &share, &format!("Path={}", lab.dir().display()), &options]);
        command(&["resource", "depend", name, "--add", "address"]).unwrap();
        command(&["resource", "online", name])
    };
    start_share("Good", "valid users = root").unwrap();
    for (name, option, culprit) in [("Value", "browseable = none", "none"), ("Name", "valid user = root", "valid user")]
    {
        let error = start_share(name, option).expect_err(option).0;
        assert!(error.contains("Samba does not accept") && error.contains(culprit), "{error}");
    }
    drop(command(&["group", "move", GROUP]));
    let is_online = || (command(&["resource", "show", "Good"]).ok()?["state"] == "Online").then_some(());
    wait::until("the good share is served again", DEADLINE, is_online);
}
