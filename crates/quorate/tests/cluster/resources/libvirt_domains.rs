//! Takes domains over from a fake libvirt (`virsh.sh`), and gives them back. `system-tests/libvirt` covers the real one.

use crate::support::{DevCluster, command, program, stderr, stdout};
use std::fs;
use std::path::PathBuf;
use std::process::Output;
use tempfile::TempDir;

const XML: &str = "<domain type='kvm'>
  <name>web</name>
  <uuid>64deab22-0399-4184-92ee-fdf59163e462</uuid>
  <os><type machine='q35'>hvm</type></os>
  <cpu mode='host-passthrough'/>
  <devices></devices>
</domain>";
const TAKE_OVER: &str = "role create virtual-machine --domain web";

struct Node {
    dev: DevCluster,
    path: String,
    dir: TempDir,
}

impl Node {
    fn start() -> Node {
        let dir = tempfile::tempdir().unwrap();
        lab::write_script(&dir.path().join("virsh"), include_str!("virsh.sh"));
        let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap_or_default());
        let dev =
            DevCluster::start_with(&dir.path().join("dev"), &["--nodes", "1", "--no-demo"], &[("PATH", path.as_ref())]);
        let node = Node { dev, path, dir };
        node.write("defined.xml", XML);
        node
    }

    fn file(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.file(name), content).unwrap();
    }

    fn run(&self, line: &str) -> Output {
        let mut command = self.dev.command(&line.split(' ').collect::<Vec<_>>());
        command.env("PATH", &self.path).current_dir(self.dir.path()).output().unwrap()
    }

    #[track_caller]
    fn ok(&self, line: &str) -> String {
        let output = self.run(line);
        assert!(output.status.success(), "{line}: {}", stderr(&output));
        stdout(&output)
    }

    /// Asserts that the command fails with these words, and changes neither the cluster nor libvirt.
    #[track_caller]
    fn refuses(&self, line: &str, words: &str) {
        let state =
            || (self.ok("export"), fs::read_to_string(self.file("defined.xml")).ok(), self.file("autostart").exists());
        let (before, output) = (state(), self.run(line));
        let message = stderr(&output).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(output.status.code() == Some(1) && message.contains(words), "{line}: {message}");
        assert_eq!(state(), before, "{line}");
    }
}

fn with_device(xml: &str, device: &str) -> String {
    xml.replace("</devices>", &format!("{device}</devices>"))
}

#[test]
fn refused_or_failed_takeover_leaves_the_domain_as_it_was() {
    let node = Node::start();
    node.write("autostart", "");
    for (state, words) in [
        ("running", "virsh shutdown web"),
        ("saved", "saved memory"),
        ("snapshot", "has snapshots"),
        ("checkpoint", "has checkpoints"),
    ] {
        node.write(state, "");
        node.refuses(TAKE_OVER, words);
        fs::remove_file(node.file(state)).unwrap();
    }
    node.refuses(&format!("{TAKE_OVER} Memory=1"), "has a property \"Memory\"");
    node.refuses(&format!("{TAKE_OVER} --owner n9"), "n9");
    node.refuses(&format!("{TAKE_OVER} RestartAction=0"), "domain web is defined as before");
    node.write("disk.raw", "");
    node.write(
        "defined.xml",
        with_device(XML, &format!("<disk><source file='{}'/></disk>", node.file("disk.raw").display())),
    );
    node.refuses(TAKE_OVER, "disk.raw is not on storage that the cluster can fence");
    fs::remove_file(node.file("defined.xml")).unwrap();
    node.refuses(TAKE_OVER, "has no domain web");
}

#[test]
fn killed_takeover_leaves_the_domain_to_the_cluster_or_to_libvirt() {
    let node = Node::start();
    let (nothing, started) = (node.ok("export"), std::time::Instant::now());
    node.ok(&format!("{TAKE_OVER} --offline"));
    let (seconds, all) = (started.elapsed().as_secs_f64(), node.ok("export"));
    let mut random = fastrand::Rng::with_seed(59);
    for _ in 0..8 {
        if node.ok("export") == all {
            node.ok("domain release web");
        }
        node.write("defined.xml", XML);
        let mut killed = command("timeout".as_ref());
        killed.args(["--signal=KILL", &format!("{:.3}", 0.001 + seconds * random.f64())]).arg(program());
        killed.args(TAKE_OVER.split(' ')).arg("--offline").env("QUORATE_CLUSTER", node.file("dev"));
        // The output ends when the last process of the command has.
        killed.env("PATH", &node.path).output().unwrap();
        assert_eq!(&node.ok("export"), if node.file("defined.xml").exists() { &nothing } else { &all });
    }
}

#[test]
fn domain_is_taken_over_changed_and_given_back() {
    let node = Node::start();
    assert!(node.ok(&format!("{TAKE_OVER} --dry-run")).contains("Libvirt Domain") && node.file("defined.xml").exists());
    let plan = node.ok(&format!("{TAKE_OVER} --offline --plan"));
    assert!(plan.contains("is undefined in libvirt") && node.file("defined.xml").exists(), "{plan}");
    node.ok(&format!("{TAKE_OVER} --offline --if-unchanged {}", plan.split_whitespace().last().unwrap()));
    assert!(!node.file("defined.xml").exists());
    let stored = node.ok("domain show web");
    assert!(stored.contains("machine='pc-q35-7.2'") && stored.contains("<model>EPYC</model>"), "{stored}");
    for (xml, words) in [
        (stored.replace("</domain>", ""), "not well-formed"),
        (stored.replace(">web<", ">mail<"), "has to keep its name"),
        (with_device(&stored, "<nonsense/>"), "unsupported configuration"),
        (with_device(&stored, "<disk type='network'><source/></disk>"), "cannot fence"),
    ] {
        node.write("new.xml", xml);
        node.refuses("domain set web new.xml", words);
    }
    node.refuses("resource set web DomainXml=<domain", "not well-formed");
    let changed = with_device(&stored, "<rng/>");
    let as_notepad_saves_it = format!("\u{feff}{}", changed.replace('\n', "\r\n"));
    node.write("new.xml", as_notepad_saves_it.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>());
    node.ok("domain set web new.xml");
    assert_eq!(node.ok("domain show web"), changed);
    node.write("defined.xml", XML);
    node.refuses("role create virtual-machine Second --domain web", "already runs a domain");
    node.ok("domain release web");
    assert_eq!(fs::read_to_string(node.file("defined.xml")).unwrap(), changed.trim());
    node.refuses("group show web", "ERROR_GROUP_NOT_FOUND");
}
