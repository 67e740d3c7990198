//! Tests resource libraries. The templates in `examples/greeter` are compiled as their header comments describe, and
//! resource DLLs written for Windows are compiled unchanged. They are then registered and subjected to failures.
//!
//! Test names start with `a_library`, the filter with which `crates/windows/test-memory` skips them.

use crate::services::programs::{extra_cflags, windows_library_dir};
use crate::services::{Services, start_cluster, wait_until};
use rustix::process::Signal;
use std::io::Read;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;
use systemd::fake::FakeSystemd;
use windows::Win32::Networking::Clustering::*;
use windows::core::HSTRING;

const RESOURCE: &str = "Hello";

fn template(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples/greeter").join(file)
}

/// Compiles a C or C++ template and links it against the libraries of this build.
fn compile_template(source: &str, compiler: &str, standard: &str) -> PathBuf {
    compile_library(&template(source), compiler, &[standard])
}

pub fn compile_library(source: &Path, compiler: &str, options: &[&str]) -> PathBuf {
    let dir = windows_library_dir(&format!("library-{}", source.file_name().expect("a file").display()));
    let clusapi = Path::new(env!("CARGO_MANIFEST_DIR")).join("../clusapi");
    let library = dir.join("library.so");
    let mut build = Command::new(compiler);
    build.args(["-Wall", "-Wextra", "-Werror", "-Wno-unknown-pragmas", "-Wno-cast-function-type"]);
    build.args(["-fshort-wchar", "-shared", "-fPIC"]);
    build.args(options).arg("-I").arg(clusapi.join("include/windows")).arg(source).arg("-o").arg(&library);
    build.arg(format!("-Wl,-rpath,{}", dir.display())).arg("-L").arg(&dir);
    build.args(["-lclusapi-windows", "-lclusapi", "-pthread"]).args(extra_cflags());
    let output = build.output().expect("a compiler is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    library
}

fn c_template() -> &'static Path {
    static LIBRARY: std::sync::OnceLock<PathBuf> = std::sync::OnceLock::new();
    LIBRARY.get_or_init(|| compile_template("greeter.c", "gcc", "-std=gnu11"))
}

/// Returns the path of the Rust template, which cargo builds for this test.
fn rust_template() -> PathBuf {
    lab::workspace_library("greeter")
}

/// Starts a cluster with the greeter resource online. Returns the cluster and the greeter's port.
fn start_greeter(name: &str, library: &Path) -> (Services, u16) {
    let cluster = start_cluster(name, 3);
    let port = lab::services::free_address().port();
    let library = library.to_str().expect("text");
    cluster.text(1, &["resource-type", "create", "Greeter", "--dll-name", library]);
    cluster.text(1, &["group", "create", "Web"]);
    cluster.text(1, &["resource", "create", RESOURCE, "--group", "Web", "--type", "Greeter"]);
    cluster.text(1, &["resource", "set", RESOURCE, &format!("Port={port}"), "Greeting=Welcome"]);
    cluster.text(1, &["group", "online", "Web"]);
    (cluster, port)
}

/// Returns the number of the node that serves the greeting, or `None` if no node does.
fn greeted_by(port: u16) -> Option<u32> {
    let mut client = TcpStream::connect(("127.0.0.1", port)).ok()?;
    client.set_read_timeout(Some(Duration::from_secs(2))).ok()?;
    let mut text = String::new();
    client.read_to_string(&mut text).ok()?;
    text.strip_prefix("Welcome from n")?.trim().parse().ok()
}

/// Returns the pid of the process that hosts the library.
fn host_pid(cluster: &Services) -> Option<u32> {
    let is_library = |pid: &u32| {
        let line = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        line.split(|byte| *byte == 0).nth(1) == Some(b"resource-library")
    };
    lab::processes_mentioning(&cluster.dir).into_iter().find(is_library)
}

/// Asserts that the resource restarts after its host process is killed, and fails over after its node's service is
/// killed.
fn assert_recovers(cluster: &Services, port: u16) {
    let owner = greeted_by(port).expect("it is online");
    let first = host_pid(cluster).expect("it has one");
    lab::kill(first, Signal::KILL);
    wait_until("another process greets", || {
        let other = host_pid(cluster).filter(|pid| *pid != first)?;
        greeted_by(port).map(|_| other)
    });
    cluster.kill(owner);
    wait_until("another node greets", || greeted_by(port).filter(|node| *node != owner));
}

fn control(cluster: &Services, node: u32, code: CLUSCTL_RESOURCE_CODES, input: &[u8]) -> (u32, Vec<u8>) {
    let (socket, mut output, mut size) = (cluster.socket(node), vec![0_u8; 4096], 0);
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    let code = unsafe {
        let opened = OpenCluster(&HSTRING::from(socket.to_str().expect("text")));
        let resource = OpenClusterResource(opened, &HSTRING::from(RESOURCE));
        let code = ClusterResourceControl(
            resource,
            None,
            code.0.cast_unsigned(),
            Some(input.as_ptr().cast()),
            input.len() as u32,
            Some(output.as_mut_ptr().cast()),
            output.len() as u32,
            Some(&raw mut size),
        );
        assert!(CloseClusterResource(resource).is_ok() && CloseCluster(opened).as_bool());
        code
    };
    output.truncate(size as usize);
    (code, output)
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().chain([0]).flat_map(u16::to_le_bytes).collect()
}

/// Builds a property list with one value.
fn one_value(name: &str, syntax: u32, data: &[u8]) -> Vec<u8> {
    let mut list = 1_u32.to_le_bytes().to_vec();
    for (syntax, data) in [(0x0004_0003, &utf16(name)[..]), (syntax, data)] {
        list.extend([syntax, data.len() as u32].iter().flat_map(|word: &u32| word.to_le_bytes()));
        list.extend(data);
        list.resize(list.len().next_multiple_of(4), 0);
    }
    list.extend([0; 4]);
    list
}

fn one_number(name: &str, number: u32) -> Vec<u8> {
    one_value(name, 0x0001_0002, &number.to_le_bytes())
}

#[test]
fn a_library_in_c_handles_properties_and_failover() {
    let (cluster, port) = start_greeter("library-in-c", c_template());
    let owner = greeted_by(port).expect("it greets as soon as it is online");
    // Query through every node, although the library runs on only one.
    for node in 1..=3 {
        let (code, names) = control(&cluster, node, CLUSCTL_RESOURCE_ENUM_PRIVATE_PROPERTIES, &[]);
        let names: Vec<u16> = names.chunks(2).map(|unit| u16::from_le_bytes([unit[0], unit[1]])).collect();
        assert_eq!((code, String::from_utf16(&names).unwrap().as_str()), (0, "Port\0Greeting\0\0"));
        let invalid = one_number("Port", 70_000);
        assert_ne!(control(&cluster, node, CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES, &invalid).0, 0);
        // The cluster handles the codes that the library does not.
        let (code, name) = control(&cluster, node, CLUSCTL_RESOURCE_GET_NAME, &[]);
        assert_eq!((code, name.len()), (0, 2 * (RESOURCE.len() + 1)));
    }
    let other = lab::services::free_address().port();
    let set = control(&cluster, 1, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, &one_number("Port", other.into()));
    assert_eq!(set.0, 5024, "they are stored for the next start");
    assert_eq!(greeted_by(port), Some(owner));
    cluster.text(1, &["group", "offline", "Web"]);
    assert_eq!(greeted_by(port), None);
    cluster.text(1, &["group", "online", "Web"]);
    assert_recovers(&cluster, other);
}

#[test]
fn a_library_reads_its_secret_without_giving_it_away() {
    let (cluster, port) = start_greeter("library-with-secret", c_template());
    let file = cluster.dir.join("greeting");
    std::fs::write(&file, "Welcome").unwrap();
    cluster.text(1, &["secret", "set", "greeting", "--file", file.to_str().unwrap()]);
    cluster.text(1, &["group", "offline", "Web"]);
    cluster.text(1, &["resource", "set", RESOURCE, "Greeting=${secret:greeting}"]);
    cluster.text(1, &["group", "online", "Web"]);
    assert!(greeted_by(port).is_some());
    // The library writes all its properties back.
    assert_eq!(control(&cluster, 1, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, &one_number("Port", 7)).0, 5024);
    let (listed, reference) =
        (control(&cluster, 1, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES, &[]).1, utf16("${secret:greeting}"));
    assert!(listed.windows(reference.len()).any(|part| part == reference));
    assert!(!cluster.text(1, &["export"]).contains("Welcome"));
}

#[test]
fn a_library_in_cpp_survives_process_and_node_failure() {
    let (cluster, port) = start_greeter("library-in-cpp", &compile_template("greeter.cpp", "g++", "-std=c++17"));
    assert_recovers(&cluster, port);
}

#[test]
fn a_library_in_rust_survives_process_and_node_failure() {
    let (cluster, port) = start_greeter("library-in-rust", &rust_template());
    assert_recovers(&cluster, port);
}

/// Sends a control code to a resource type, first without a host node and then on each node. Returns each status and
/// output.
fn query_type(cluster: &Services, type_name: &str, code: CLUSCTL_RESOURCE_TYPE_CODES) -> Vec<(u32, Vec<u8>)> {
    let socket = cluster.socket(1);
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let opened = OpenCluster(&HSTRING::from(socket.to_str().expect("text")));
        let nodes = (1..=3).map(|node| Some(OpenClusterNode(opened, &HSTRING::from(format!("n{node}")))));
        let query = |node: Option<HNODE>| {
            let (mut output, mut size, name) = (vec![0_u8; 256], 0, HSTRING::from(type_name));
            let (buffer, capacity) = (output.as_mut_ptr().cast(), output.len() as u32);
            let code = code.0.cast_unsigned();
            let code = ClusterResourceTypeControl(
                opened,
                &name,
                node,
                code,
                None,
                0,
                Some(buffer),
                capacity,
                Some(&raw mut size),
            );
            output.truncate(size as usize);
            (code, output)
        };
        let results = [None].into_iter().chain(nodes).map(query).collect();
        assert!(CloseCluster(opened).as_bool());
        results
    }
}

/// Returns the pid that the resource logged as online at its latest start.
fn watched_pid(cluster: &Services) -> Option<u32> {
    let log = cluster.text(1, &["resource", "log", RESOURCE]);
    let (_, rest) = log.rsplit_once("Process ")?;
    rest.split_once(" is online")?.0.parse().ok()
}

#[test]
fn a_library_handles_offline_controls_and_monitors_a_process() {
    const NAMES: &str = "CommandLine\0CurrentDirectory\0SettleTime\0StopTime\0";
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../clusapi/tests/c/libraries/warden.c");
    let library =
        compile_library(&source, "gcc", &["-std=c11", "-Wno-missing-braces", "-Wno-missing-field-initializers"]);
    let cluster = start_cluster("library-that-watches", 3);
    cluster.text(1, &["resource-type", "create", "Warden", "--dll-name", library.to_str().expect("text")]);
    cluster.text(1, &["group", "create", "Web"]);
    cluster.text(1, &["resource", "create", RESOURCE, "--group", "Web", "--type", "Warden"]);
    for result in query_type(&cluster, "Warden", CLUSCTL_RESOURCE_TYPE_ENUM_PRIVATE_PROPERTIES) {
        assert_eq!(result, (0, utf16(NAMES)));
    }
    let command = |line: &str| one_value("CommandLine", 0x0001_0003, &utf16(line));
    for node in 1..=3 {
        assert_eq!(control(&cluster, node, CLUSCTL_RESOURCE_ENUM_PRIVATE_PROPERTIES, &[]), (0, utf16(NAMES)));
        let (code, needed) = control(&cluster, node, CLUSCTL_RESOURCE_GET_REQUIRED_DEPENDENCIES, &[]);
        assert!(code == 0 && needed.windows(24).any(|part| part == &utf16("Network Name")[..24]));
        // The first list violates the library's property table, the second its custom validation.
        for invalid in [one_number("SettleTime", 60_001), command("")] {
            assert_eq!(control(&cluster, node, CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES, &invalid).0, 87);
        }
    }
    let set = control(&cluster, 2, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, &command("sh -c \"sleep 1000 & wait\""));
    assert_eq!(set.0, 0, "it does not run, so nothing is left to do");

    cluster.text(1, &["group", "online", "Web"]);
    let first = wait_until("what it has started", || watched_pid(&cluster));
    lab::kill(first, Signal::KILL);
    let second = wait_until("another process", || watched_pid(&cluster).filter(|pid| *pid != first));
    cluster.text(1, &["group", "offline", "Web"]);
    wait_until("it is ended with its resource", || {
        let ended = !Path::new(&format!("/proc/{second}")).exists();
        ended.then_some(())
    });
}

/// Runs `quorate resource-type test` against the fake systemd. Returns the output, and stdout as a string.
fn run_type_test(library: &Path, arguments: &[&str], systemd: &FakeSystemd) -> (Output, String) {
    let mut test = Command::new(crate::services::program());
    test.args(["resource-type", "test"]).arg(library).args(arguments);
    let output = test.env("DBUS_SYSTEM_BUS_ADDRESS", &systemd.address).output().expect("it runs");
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    (output, stdout)
}

#[test]
fn a_library_is_checked_by_resource_type_test() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    let systemd = FakeSystemd::start();
    systemd.define("stewarded.service", "sleep 1000");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../clusapi/tests/c/libraries/steward.cpp");
    let steward = compile_library(&source, "g++", &["-std=c++17", "-Wno-missing-field-initializers"]);
    let (output, stdout) = run_type_test(&steward, &["--name", "Steward", "ServiceName=stewarded"], &systemd);
    assert!(
        output.status.success() && !stdout.contains("WRONG"),
        "{stdout}{}",
        String::from_utf8_lossy(&output.stderr)
    );

    let (output, stdout) = run_type_test(&steward, &["--name", "Steward", "ServiceName=nothing"], &systemd);
    assert!(!output.status.success(), "{stdout}");
    assert!(stdout.contains("WRONG  starts (online)") && stdout.contains("service 'nothing'. Error: 1060"), "{stdout}");
    assert!(stdout.contains("did not come online"), "{stdout}");
    let (output, stdout) = run_type_test(&steward, &["ServiceName=stewarded"], &systemd);
    assert!(!output.status.success() && stdout.contains("--name TYPE"), "{stdout}");
}
