//! Consoles in the style of Windows, in C and in C++: they are compiled as they are, and manage the cluster.

use crate::fixture::*;
use crate::services::programs::{libraries_for_windows, more_arguments};
use crate::services::wait_until;
use rustix::process::Signal;
use std::fs::{File, read_to_string};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};
use windows::Win32::Foundation::ERROR_GROUP_NOT_FOUND;
use windows::Win32::Networking::Clustering::{ClusterGroupOnline, DestroyClusterGroup, HGROUP, OpenClusterGroup};
use windows::core::HSTRING;

/// Builds a console with the headers of Windows, without a warning, and gives the folder that it is in.
fn built(source: &str, compiler: &str, standard: &str) -> PathBuf {
    let folder = libraries_for_windows(source);
    let clusapi = Path::new(env!("CARGO_MANIFEST_DIR")).join("../clusapi");
    let mut build = Command::new(compiler);
    build.args([standard, "-Wall", "-Wextra", "-Werror", "-fshort-wchar", "-Wno-unknown-pragmas"]);
    build.args(["-Wno-cast-function-type", "-I"]);
    build.arg(clusapi.join("include/windows")).arg("-o").arg(folder.join("console"));
    build.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/c/consoles").join(source));
    build.arg("-L").arg(&folder).args(["-lclusapi-windows", "-lclusapi"]);
    let output = build.args(more_arguments()).output().expect("a compiler is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    folder
}

/// Temporary files are beside it.
fn command(console: &Path) -> Command {
    let mut command = Command::new(console.join("console"));
    command.env("LD_LIBRARY_PATH", console).env("TMPDIR", console);
    command
}

fn run(console: &Path, arguments: &[&str]) -> Output {
    command(console).arg(folder().to_string()).args(arguments).output().expect("it runs")
}

fn printed_by(console: &Path, arguments: &[&str]) -> String {
    let output = run(console, arguments);
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("UTF-8")
}

fn destroy(group: HGROUP) {
    // SAFETY: a handle.
    assert_eq!(unsafe { DestroyClusterGroup(group) }, 0);
}

#[test]
fn a_console_in_c_shows_the_cluster_and_private_properties() {
    let console = built("clview.c", "gcc", "-std=c11");
    let group = group("Console Größe");
    resource(group, "Console Command");
    let all = printed_by(&console, &[]);
    let words =
        |line: &str| line.split("  ").map(str::trim).filter(|word| !word.is_empty()).map(str::to_owned).collect();
    let lines: Vec<Vec<String>> = all.lines().map(words).collect();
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
    let properties = printed_by(&console, &["Console Command"]);
    let line = properties.lines().find(|line| line.trim().starts_with("CommandLine ")).expect("the property");
    assert!(line.ends_with(" \"sleep 1000\""), "{properties}");

    let refused = run(&console, &["Console Nothing"]);
    let told = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && told.contains("Reading Console Nothing failed with error 5007: "), "{told}");
    assert!(told.contains("ERROR_RESOURCE_NOT_FOUND"), "{told}");
    destroy(group);
}

#[test]
fn a_console_in_cpp_reads_and_writes_properties() {
    let console = built("clprops.cpp", "g++", "-std=c++17");
    let group = group("Console Properties ß");
    let set = |name: &str, value: &str| run(&console, &["Console Properties ß", name, value]);
    for (name, value) in [("Description", "Größe und mehr"), ("Priority", "3000")] {
        let output = set(name, value);
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    }
    let shown: serde_json::Value = serde_json::from_str(&printed_by(&console, &[])).expect("it prints JSON");
    let of_it = |properties: &&serde_json::Value| properties["Description"] == "Größe und mehr";
    let properties = shown.as_array().expect("a list").iter().find(of_it).expect("the group");
    assert_eq!((properties["Priority"].as_u64(), properties["AntiAffinityClassNames"].is_array()), (Some(3000), true));
    let refused = set("Priority", "x");
    let told = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && told.starts_with("ClusterGroupControl: error "), "{told}");
    destroy(group);
}

#[test]
fn a_console_in_cpp_waits_for_a_group_through_a_port() {
    let console = built("clonline.cpp", "g++", "-std=c++17");
    let group = group("Console Waits ß");
    resource(group, "Console Waited For");
    let told = printed_by(&console, &["Console Waits ß", "60"]);
    assert!(told.starts_with(&format!("Console Waits ß is online on {} after ", owner(group))), "{told}");
    assert_eq!(group_state(group), ClusterGroupOnline);
    let refused = run(&console, &["Console Nothing"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("ERROR_GROUP_NOT_FOUND (5013)"), "{refused:?}");
    destroy(group);
}

#[test]
fn an_installer_in_c_creates_a_role_and_waits_for_it() {
    let console = built("clinstall.c", "gcc", "-std=c11");
    let told = printed_by(&console, &["install", "Installed ß", "sleep 1000"]);
    assert!(told.contains("It is online on n") && told.ends_with("Done.\n"), "{told}");
    let logged = read_to_string(console.join("clinstall.log")).expect("it is written");
    assert!(logged.lines().all(|line| line.starts_with("20")) && logged.ends_with("] Done.\r\n"), "{logged}");
    // SAFETY: a handle and a text.
    let group = unsafe { OpenClusterGroup(cluster(), &HSTRING::from("Installed ß")) };
    assert_eq!(group_state(group), ClusterGroupOnline);
    let resources = printed(&["resource", "list"]);
    let mut names: Vec<&str> = resources.iter().filter_map(|resource| resource["name"].as_str()).collect();
    names.retain(|name| name.starts_with("Installed ß"));
    names.sort_unstable();
    assert_eq!(names, ["Installed ß Server", "Installed ß Store"]);

    let refused = run(&console, &["install", "Installed ß", "sleep 1000"]);
    let told = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && told.starts_with("CreateClusterGroup failed with error 5010: "), "{told}");
    printed_by(&console, &["remove", "Installed ß"]);
    wait_until("the group's end", || {
        // SAFETY: as above.
        let gone = unsafe { OpenClusterGroup(cluster(), &HSTRING::from("Installed ß")) }.is_invalid();
        (gone && last_error() == ERROR_GROUP_NOT_FOUND).then_some(())
    });
}

#[test]
fn an_installer_in_cpp_brings_a_type_and_takes_everything_away() {
    let console = built("clqueue.cpp", "g++", "-std=c++17");
    for word in ["install", "install", "remove"] {
        printed_by(&console, &[word]);
    }
    let removed = run(&console, &["remove"]);
    assert!(!removed.status.success() && removed.stderr == b"the group: error 5013\n", "{removed:?}");
}

/// An agent that goes on until it is told to stop, and is killed when the test fails.
struct Agent(Child);

impl Agent {
    fn start(console: &Path, cluster: &Path, printed: &Path) -> Agent {
        let mut start = command(console);
        start.arg(cluster).arg("50").stdout(File::create(printed).expect("a new file"));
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
fn an_agent_in_cpp_prints_everything_until_it_is_told_to_stop() {
    let console = built("clwatch.cpp", "g++", "-std=c++17");
    // A cluster of its own: each report lists every object, and other tests make thousands.
    let services = crate::services::found("clusapi-watched", 3);
    services.text(1, &["group", "create", "Watched ß"]);
    services.text(1, &["resource", "create", "Watched Command", "--group", "Watched ß", "--type", TYPE]);
    let file = console.join("printed.txt");
    let agent = Agent::start(&console, &services.dir, &file);
    let printed = || read_to_string(&file).expect("it is there");
    for line in [
        "Cluster     tested\tUp\t",
        "Node        n1\t",
        "Network     ",
        "Interface   ",
        "Group       Watched ß\tOffline\ton n",
        "Resource    Watched Command\tOffline\tin Watched ß, of type Generic Application\n",
        "Type        IP Address\tNetwork\t",
    ] {
        wait_until(line, || printed().contains(line).then_some(()));
    }
    let reports = printed().matches("--\n").count();
    wait_until("two more reports", || (printed().matches("--\n").count() > reports + 1).then_some(()));

    let second = command(&console).arg(&services.dir).output().expect("it runs");
    assert!(!second.status.success() && second.stderr == b"clwatch runs already.\n", "{second:?}");
    let stop = || command(&console).arg("/stop").output().expect("it runs");
    assert!(stop().status.success());
    agent.wait();
    assert!(printed().ends_with("--\nclwatch has stopped.\n"), "{}", printed());
    let stopped = stop();
    assert!(!stopped.status.success() && stopped.stderr == b"clwatch does not run: 2\n", "{stopped:?}");

    let agent = Agent::start(&console, &services.dir, &file);
    wait_until("a report", || printed().contains("--\n").then_some(()));
    lab::kill(agent.0.id(), Signal::INT);
    agent.wait();
    assert!(printed().ends_with("clwatch has stopped.\n"), "{}", printed());
}
