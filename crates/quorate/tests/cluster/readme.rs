//! Runs the quick start of the README, as a user with a single machine would.

use crate::support::terminal::Terminal;
use crate::support::{DEADLINE, DevCluster, wait_until};

#[test]
fn readme_quick_start_works() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = dir.path().join("cluster");
    let dev = DevCluster::start(&cluster, &[]);
    let terminal = Terminal::for_cluster(dir.path(), cluster);
    let page = include_str!("../../../../README.md");
    let (_, quick_start) = page.split_once("**Try it**").expect("the page says what to try");
    let lines = quick_start.lines().skip(2).map_while(|line| line.strip_prefix("    "));
    let mut killed = None;
    for line in lines {
        let command = line.strip_prefix("target/debug/").unwrap_or(line);
        if command.contains("PID") {
            let owner = dev.wait_for_demo();
            terminal.run_ok(&command.replace("PID", &dev.service_pid(&owner).to_string()));
            killed = Some(owner);
        } else {
            assert!(!terminal.run_ok(command).is_empty(), "{command} answers nothing");
        }
    }
    let killed = killed.expect("the page has the owner's service killed");
    wait_until("the demo fails over", DEADLINE, || dev.owner("Web").filter(|owner| *owner != killed));
}
