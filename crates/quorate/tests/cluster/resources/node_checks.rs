//! Tests node checks with real probes, and the groups that follow them.

use crate::support::bootstrap;
use crate::support::shell::Shell;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

const FRONT: &str = "
    quorate node-check create well --command \"test ! -e $PWD/sick-\\$QUORATE_NODE\" --interval 100ms
    app Front 'exec sleep 1000'
    quorate group online Front
    quorate group set Front NodeChecks=well";

fn wait_for_results(sh: &Shell<'_>, check: &str, state: &str, count: usize) {
    sh.eventually(&format!("test $(quorate node-check show {check} | grep -c {state}) = {count}"));
}

#[test]
fn group_follows_its_check_and_survives_a_failure_everywhere() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok(FRONT);
    sh.ok("quorate group owners Front n1; quorate group set Front AutoFailbackType=allow; touch sick-n2");
    wait_for_results(&sh, "well", "Failing", 1);
    sh.ok("touch sick-n1");
    sh.eventually("quorate group list | grep 'Front *Online *n3'");
    sh.fails("quorate group move Front n2", "fails the node check \"well\"");
    for command in ["status", "explain Front", "explain n1"] {
        sh.prints(&format!("quorate {command}"), "well");
    }
    sh.fails("quorate group move Front n1 --plan", "well");

    let epoch = sh.json("quorate group show Front")["epoch"].clone();
    sh.ok("touch sick-n3");
    wait_for_results(&sh, "well", "Failing", 3);
    let front = sh.json("quorate group show Front");
    assert!(front["state"] == "Online" && front["epoch"] == epoch && front["failover_count"] == 0, "{front}");

    sh.ok("quorate group set Front StopWhenChecksFail=yes");
    sh.eventually("quorate group list | grep 'Front *Offline'");
    sh.ok("rm sick-n2");
    sh.eventually("quorate group list | grep 'Front *Online *n2'");
    sh.ok("rm sick-n1");
    sh.eventually("quorate group list | grep 'Front *Online *n1'");
}

#[test]
fn each_probe_passes_and_names_its_failure() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    let [server, silent] = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [address, silent_address] = [&server, &silent].map(|listener| listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in server.incoming().flatten() {
            let head: String =
                BufReader::new(&stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            drop(write!(
                stream,
                "HTTP/1.1 {} -\r\nContent-Length: 0\r\n\r\n",
                if head.contains("/ok") { 200 } else { 503 }
            ));
        }
    });
    let probes = [
        (&*format!("--http http://{address}/ok"), "Passing"),
        (&format!("--http http://{address}/sick"), "Failing.*503"),
        (&format!("--http http://{silent_address}/ --probe-timeout 100ms"), "Failing"),
        (&format!("--tcp {address}"), "Passing"),
        (&format!("--tcp {}", lab::services::free_address()), "Failing.*refused"),
        ("--process quorate", "Passing"),
        ("--process absent", "Failing.*no process absent"),
        ("--process absent --invert", "Passing"),
        ("--link lo", "Passing"),
        ("--link absent0", "Failing.*no interface absent0"),
        ("--command 'echo disk full >&2; exit 3'", "Failing.*disk full"),
        ("--command 'sleep 1000' --probe-timeout 100ms --invert", "Failing"),
        ("--command /absent --invert", "Failing.*not found"),
    ];
    for (number, (probe, expected)) in probes.iter().enumerate() {
        sh.ok(&format!("quorate node-check create c{number} --fall 1 {probe}"));
        sh.eventually(&format!("quorate node-check show c{number} | grep '{expected}'"));
    }
}

#[test]
fn checks_are_configuration_and_mistakes_change_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(FRONT);
    sh.ok("quorate export --file all.yaml; quorate export Front --file front.yaml");
    sh.fails("quorate node-check delete well", "Front");
    sh.fails("quorate node-check set well --interval 1ms", "100");
    sh.fails("quorate node-check create web --http https://localhost/", "http");
    sh.fails("quorate group set Front NodeChecks=wel", "wel");
    sh.fails("quorate group set Front NodeChecks=well:0", "NAME:WEIGHT");
    sh.ok("quorate node-check set well --process absent; quorate revert last; quorate diff all.yaml --prune");
    sh.ok("quorate group delete Front --force; quorate node-check delete well; quorate apply front.yaml");
    sh.ok("quorate group online Front; quorate diff all.yaml --prune");
}

#[test]
fn outage_of_all_nodes_moves_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok("touch gateway; quorate node-check create gateway --command \"test -e $PWD/gateway\" --interval 300ms");
    sh.ok("app G 'exec sleep 1000' HealthCheck='test -e gateway' LooksAlivePollInterval=200ms");
    sh.ok("quorate group online G; quorate group set G NodeChecks=gateway");
    let epoch = sh.json("quorate group show G")["epoch"].clone();
    // One more than RestartThreshold.
    for _ in 0..4 {
        wait_for_results(&sh, "gateway", "Passing", 3);
        sh.ok("rm gateway");
        wait_for_results(&sh, "gateway", "Failing", 3);
        sh.eventually("quorate group list | grep 'G *Pending'");
        sh.ok("touch gateway");
        sh.eventually("quorate group list | grep 'G *Online'");
    }
    wait_for_results(&sh, "gateway", "Passing", 3);
    assert_eq!(sh.json("quorate group show G")["epoch"], epoch);
}
