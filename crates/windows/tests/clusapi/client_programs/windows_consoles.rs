//! Compiles Windows-style console programs in C and C++ without changes, and runs them against the cluster.

use crate::fixture::*;
use crate::services::programs::{extra_cflags, windows_library_dir};
use crate::services::wait_until;
use rustix::process::Signal;
use std::fs::{File, read_to_string};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};
use windows::Win32::Foundation::ERROR_GROUP_NOT_FOUND;
use windows::Win32::Networking::Clustering::{ClusterGroupOnline, DestroyClusterGroup, HGROUP, OpenClusterGroup};
use windows::core::HSTRING;

/// Builds a console program against the Windows headers, with warnings as errors. Returns the directory of the binary.
fn build_console(source: &str, compiler: &str, standard: &str) -> PathBuf {
    let dir = windows_library_dir(source);
    let clusapi = Path::new(env!("CARGO_MANIFEST_DIR")).join("../clusapi");
    let mut build = Command::new(compiler);
    build.args([standard, "-Wall", "-Wextra", "-Werror", "-fshort-wchar", "-Wno-unknown-pragmas"]);
    build.args(["-Wno-cast-function-type", "-I"]);
    build.arg(clusapi.join("include/windows")).arg("-o").arg(dir.join("console"));
    build.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/c/consoles").join(source));
    build.arg("-L").arg(&dir).args(["-lclusapi-windows", "-lclusapi"]);
    let output = build.args(extra_cflags()).output().expect("a compiler is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    dir
}

/// Returns a command that runs the program, with its own directory as TMPDIR.
fn command(console: &Path) -> Command {
    let mut command = Command::new(console.join("console"));
    command.env("LD_LIBRARY_PATH", console).env("TMPDIR", console);
    command
}

fn run(console: &Path, arguments: &[&str]) -> Output {
    command(console).arg(cluster_dir().to_string()).args(arguments).output().expect("it runs")
}

fn stdout_of(console: &Path, arguments: &[&str]) -> String {
    let output = run(console, arguments);
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("UTF-8")
}

fn destroy(group: HGROUP) {
    // SAFETY: the handle is open.
    assert_eq!(unsafe { DestroyClusterGroup(group) }, 0);
}

#[test]
fn clview_shows_the_cluster_and_private_properties() {
    let console = build_console("clview.c", "gcc", "-std=c11");
    let group = group("Console Größe");
    resource(group, "Console Command");
    let all = stdout_of(&console, &[]);
    let columns =
        |line: &str| line.split("  ").map(str::trim).filter(|word| !word.is_empty()).map(str::to_owned).collect();
    let lines: Vec<Vec<String>> = all.lines().map(columns).collect();
    let groups = lines.iter().position(|line| line == &["Groups"]).expect("a title");
    assert_eq!((lines[0].as_slice(), groups), (&["Nodes".to_owned()][..], 4), "{all}");
    assert!(lines[1..groups].iter().all(|line| ["Up", "Paused"].contains(&line[1].as_str())), "{all}");
    for name in ["Console Größe", "Console Command"] {
        let line = lines
            .iter()
            .find(|line| line.first().is_some_and(|first| first == name))
            .unwrap_or_else(|| panic!("{name}: {all}"));
        assert_eq!((line.len(), line[1].as_str()), (3, "Offline"), "{all}");
    }
    let properties = stdout_of(&console, &["Console Command"]);
    let line = properties.lines().find(|line| line.trim().starts_with("CommandLine ")).expect("the property");
    assert!(line.ends_with(" \"sleep 1000\""), "{properties}");

    let refused = run(&console, &["Console Nothing"]);
    let stderr = String::from_utf8_lossy(&refused.stderr);
    assert!(
        !refused.status.success() && stderr.contains("Reading Console Nothing failed with error 5007: "),
        "{stderr}"
    );
    assert!(stderr.contains("There is no such resource."), "{stderr}");
    destroy(group);
}

#[test]
fn clprops_reads_and_writes_properties() {
    let console = build_console("clprops.cpp", "g++", "-std=c++17");
    let group = group("Console Properties ß");
    let set = |name: &str, value: &str| run(&console, &["Console Properties ß", name, value]);
    for (name, value) in [("Description", "Größe und mehr"), ("Priority", "3000")] {
        let output = set(name, value);
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    }
    let shown: serde_json::Value = serde_json::from_str(&stdout_of(&console, &[])).expect("it prints JSON");
    let is_ours = |properties: &&serde_json::Value| properties["Description"] == "Größe und mehr";
    let properties = shown.as_array().expect("a list").iter().find(is_ours).expect("the group");
    assert_eq!((properties["Priority"].as_u64(), properties["AntiAffinityClassNames"].is_array()), (Some(3000), true));
    let refused = set("Priority", "x");
    let stderr = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && stderr.starts_with("ClusterGroupControl: error "), "{stderr}");
    destroy(group);
}

#[test]
fn clonline_waits_on_a_notification_port() {
    let console = build_console("clonline.cpp", "g++", "-std=c++17");
    let group = group("Console Waits ß");
    resource(group, "Console Waited For");
    let output = stdout_of(&console, &["Console Waits ß", "60"]);
    assert!(output.starts_with(&format!("Console Waits ß is online on {} after ", owner(group))), "{output}");
    assert_eq!(group_state(group), ClusterGroupOnline);
    let refused = run(&console, &["Console Nothing"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("There is no such group. (5013)"), "{refused:?}");
    destroy(group);
}

#[test]
fn clinstall_creates_and_removes_a_role() {
    let console = build_console("clinstall.c", "gcc", "-std=c11");
    let output = stdout_of(&console, &["install", "Installed ß", "sleep 1000"]);
    assert!(output.contains("It is online on n") && output.ends_with("Done.\n"), "{output}");
    let logged = read_to_string(console.join("clinstall.log")).expect("it is written");
    assert!(logged.lines().all(|line| line.starts_with("20")) && logged.ends_with("] Done.\r\n"), "{logged}");
    // SAFETY: the handle is open, the name is NUL-terminated.
    let group = unsafe { OpenClusterGroup(cluster(), &HSTRING::from("Installed ß")) };
    assert_eq!(group_state(group), ClusterGroupOnline);
    let resources = cli_list(&["resource", "list"]);
    let mut names: Vec<&str> = resources.iter().filter_map(|resource| resource["name"].as_str()).collect();
    names.retain(|name| name.starts_with("Installed ß"));
    names.sort_unstable();
    assert_eq!(names, ["Installed ß Server", "Installed ß Store"]);

    let refused = run(&console, &["install", "Installed ß", "sleep 1000"]);
    let output = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && output.starts_with("CreateClusterGroup failed with error 5010: "), "{output}");
    stdout_of(&console, &["remove", "Installed ß"]);
    wait_until("the group's end", || {
        // SAFETY: as above.
        let gone = unsafe { OpenClusterGroup(cluster(), &HSTRING::from("Installed ß")) }.is_invalid();
        (gone && last_error() == ERROR_GROUP_NOT_FOUND).then_some(())
    });
}

#[test]
fn clqueue_installs_and_removes_a_resource_type() {
    let console = build_console("clqueue.cpp", "g++", "-std=c++17");
    for word in ["install", "install", "remove"] {
        stdout_of(&console, &[word]);
    }
    let removed = run(&console, &["remove"]);
    assert!(!removed.status.success() && removed.stderr == b"the group: error 5013\n", "{removed:?}");
}

/// A monitoring program that runs until it is stopped. It is killed if the test fails.
struct Agent(Child);

impl Agent {
    fn start(console: &Path, cluster: &Path, stdout_path: &Path) -> Agent {
        let mut start = command(console);
        start.arg(cluster).arg("50").stdout(File::create(stdout_path).expect("a new file"));
        Agent(start.spawn().expect("it runs"))
    }

    fn wait(mut self) {
        let status = wait_until("the agent's end", || self.0.try_wait().expect("a child"));
        assert!(status.success(), "{status}");
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn clwatch_prints_all_objects_until_stopped() {
    let console = build_console("clwatch.cpp", "g++", "-std=c++17");
    // Use a separate cluster: each report lists every object, and other tests create thousands.
    let services = crate::services::start_cluster("clusapi-watched", 3);
    services.text(1, &["group", "create", "Watched ß"]);
    services.text(1, &["resource", "create", "Watched Command", "--group", "Watched ß", "--type", TYPE]);
    let file = console.join("printed.txt");
    let agent = Agent::start(&console, &services.dir, &file);
    let stdout = || read_to_string(&file).expect("it is there");
    for line in [
        "Cluster     tested\tUp\t",
        "Node        n1\t",
        "Network     ",
        "Interface   ",
        "Group       Watched ß\tOffline\ton n",
        "Resource    Watched Command\tOffline\tin Watched ß, of type Generic Application\n",
        "Type        IP Address\tNetwork\t",
    ] {
        wait_until(line, || stdout().contains(line).then_some(()));
    }
    let reports = stdout().matches("--\n").count();
    wait_until("two more reports", || (stdout().matches("--\n").count() > reports + 1).then_some(()));

    let second = command(&console).arg(&services.dir).output().expect("it runs");
    assert!(!second.status.success() && second.stderr == b"clwatch runs already.\n", "{second:?}");
    let stop = || command(&console).arg("/stop").output().expect("it runs");
    assert!(stop().status.success());
    agent.wait();
    assert!(stdout().ends_with("--\nclwatch has stopped.\n"), "{}", stdout());
    let stopped = stop();
    assert!(!stopped.status.success() && stopped.stderr == b"clwatch does not run: 2\n", "{stopped:?}");

    let agent = Agent::start(&console, &services.dir, &file);
    wait_until("a report", || stdout().contains("--\n").then_some(()));
    lab::kill(agent.0.id(), Signal::INT);
    agent.wait();
    assert!(stdout().ends_with("clwatch has stopped.\n"), "{}", stdout());
}
