//! Runs every command in the manual: first the examples of each page from top to bottom, then the inline commands in
//! backticks.

mod machines;
mod page;

use crate::support::{stderr, stdout};
use machines::Machines;
use page::Page;

/// Pages that need more than these machines offer, each with the test that covers it.
const TESTED_ELSEWHERE: [(&str, &str); 17] = [
    ("README.md", "crates/quorate/tests/cluster/readme.rs"),
    // Generated from the definitions.
    ("docs/commands.md", "crates/quorate/src/args/tests.rs"),
    ("docs/properties.md", "crates/testing/tidy/tests/repository/properties.rs"),
    ("docs/disks.md", "system-tests/disks"),
    ("docs/libvirt.md", "system-tests/libvirt"),
    ("docs/postgresql.md", "crates/quorate/tests/lab/replicas/operation.rs"),
    ("docs/postgresql-backups.md", "crates/quorate/tests/lab/replicas/backups.rs"),
    ("docs/postgresql-recovery.md", "crates/quorate/tests/lab/replicas/recovery.rs"),
    ("docs/postgresql-upgrade.md", "crates/quorate/tests/lab/replicas/backups.rs"),
    ("docs/mariadb-and-redis.md", "crates/quorate/tests/lab/replicas/agent_roles.rs"),
    ("docs/promotable.md", "crates/quorate/tests/lab/replicas/agents.rs"),
    ("docs/drbd.md", "system-tests/drbd"),
    ("docs/san.md", "system-tests/storage-guest/layers.sh"),
    ("docs/sites.md", "system-tests/sites"),
    ("docs/sql-server.md", "system-tests/sql-server"),
    ("docs/two-machines.md", "system-tests/guide"),
    ("docs/volumes.md", "system-tests/volumes"),
];

/// Setup commands for a page, run before its examples or before its inline commands.
const SETUP: &[(&str, Before, &str)] = &[
    (
        "CHANGELOG.md",
        Before::Text,
        "quorate group create Box; quorate resource create box --group Box --type ocf:heartbeat:docker
        quorate resource set box Leftover=harmless",
    ),
    ("docs/agents.md", Before::Text, "quorate group offline DB"),
    ("docs/copies.md", Before::Examples, SLEEPERS),
    (
        "docs/events.md",
        Before::Text,
        "quorate cluster backup saved; quorate cluster update --command true --nodes n1
        quorate task create yearly --schedule '0 0 1 7 *' --command true",
    ),
    ("docs/fencing.md", Before::Text, SLEEPERS),
    ("docs/file-shares.md", Before::Text, "quorate resource create Home-new --group Home --type 'File Share'"),
    (
        "docs/groups.md",
        Before::Text,
        "quorate group offline Shop; for last in 1 2; do
        quorate resource create \"Address $last\" --group Shop --type 'IP Address' Address=10.77.0.9$last; done",
    ),
    // The check has to pass on a second node.
    ("docs/haproxy.md", Before::Text, "timeout 60 sh -c 'until quorate group move Front --plan; do sleep 0.2; done'"),
    ("docs/monitoring-alerts.md", Before::Examples, SLEEPERS),
    ("docs/monitoring-checks.md", Before::Examples, SLEEPERS),
    // The forecast for the groups of the previous page stays for up to a minute.
    ("docs/monitoring-checks.md", Before::Examples, "timeout 90 sh -c 'until quorate check; do sleep 1; done'"),
    ("docs/monitoring-checks.md", Before::Text, "echo 'nagios:x:990:990::/:/bin/false' >>/etc/passwd"),
    ("docs/node-checks.md", Before::Examples, SLEEPERS),
    ("docs/operations.md", Before::Text, SLEEPERS),
    ("docs/pauses.md", Before::Examples, SLEEPERS),
    ("docs/security.md", Before::Text, "install -D --mode=600 lab .config/quorate/clusters/lab"),
    (
        "docs/tasks.md",
        Before::Text,
        "echo sesame >password; touch node.key; quorate group online Web
        quorate node list | awk '/ Paused / { print $1 }' | xargs -rn1 quorate node resume",
    ),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Before {
    Examples,
    Text,
}

/// Creates the groups that pages without examples refer to.
const SLEEPERS: &str = "for group in 'Web web n1' 'App app n2' 'DB db n3'; do
    set -- $group
    quorate group create $1
    quorate resource create $2 --group $1 --type 'Generic Application' CommandLine='sleep 1000' CurrentDirectory=/
    quorate group online $1 --node $3
done";

/// Replacements that adapt the manual's commands to these machines.
const REPLACEMENTS: &[(&str, &str)] = &[
    // The nodes were added in the heartbeat network.
    ("10.0.0.2 --code", "10.78.0.2 --code"),
    ("10.0.0.3 --code", "10.78.0.3 --code"),
    ("10.0.0.", "10.77.0."),
    ("/usr/lib/postgresql/15/bin/initdb", "initdb"),
    // A lease that short works only on idle machines.
    ("SameSubnetDelay=50 ", "SameSubnetDelay=500 "),
    // These machines have no systemd.
    ("http://127.0.0.1/health --service haproxy", "process:sleep --command 'sleep 1000'"),
    ("revert 12", "revert last"),
];

/// Values for the placeholders in inline commands.
const PLACEHOLDERS: &[(&str, &str)] = &[
    ("ACCOUNT", "nobody"),
    ("ADDRESS", "10.78.0.3"),
    ("CODE", "AAAA-BBBB-CCCC-DDDD"),
    ("FILE", "saved"),
    ("GROUP", "Web"),
    ("NAME", "web"),
    ("NETWORK", "'Cluster Network 1'"),
    ("NODE", "n2"),
    ("RESOURCE", "web"),
    ("RESOURCE@NODE", "web"),
    ("TASK", "yearly"),
];

/// Examples that would start something that these machines lack, each with an option that prevents the start.
const NOT_STARTED: &[(&str, &str, &str)] = &[
    ("docs/applications.md", "group online DB", " --plan"),
    ("docs/services.md", "group online Proxy", " --plan"),
    ("docs/containers.md", "group online Cache", " --plan"),
    ("docs/fencing.md", "cluster watchdog on", " --plan"),
    ("docs/file-shares.md", "role create file-server", " --offline"),
    ("docs/file-shares.md", "online Files-Old", " --plan"),
    ("docs/networks.md", "dns set --server", " --help"),
    ("docs/resource-libraries.md", "online Hello", " --plan"),
    ("docs/roles.md", "role create service", " --offline"),
    ("docs/roles.md", "role create container", " --offline"),
    ("docs/postgresql-shared.md", "role create database DB", " --offline"),
    ("docs/virtual-machines.md", "role create virtual-machine", " --offline"),
    ("docs/postgresql-shared.md", "online Stock", " --plan"),
];

/// Prefixes of commands that a healthy node refuses, each with part of the expected error. Other tests run them in the
/// situations that they are meant for.
const REFUSED: &[(&str, &str)] = &[
    ("quorate cluster rebuild saved ", "ERROR_CLUSTER_NODE_ALREADY_MEMBER"),
    ("quorate group cancel ", "has no move in progress or queued"),
    ("quorate node add ", "ERROR_CLUSTER_NODE_ALREADY_MEMBER"),
    ("quorate node confirm-off ", "so its machine is not off"),
    ("quorate node evict ", "stop its service before you evict it"),
    ("quorate node join-code", "ERROR_CLUSTER_NODE_ALREADY_MEMBER"),
    ("quorate node replace ", "only a node that is Down can be replaced"),
    ("quorate node reset --force", "systemctl stop quorate"),
    ("quorate node resume NODE", "is not paused"),
    ("quorate quorum force --others-are-off", "systemctl stop quorate"),
    ("quorate quorum set --cloud az:", "AZURE_STORAGE_KEY"),
    ("quorate quorum set --cloud s3:", "AWS_ACCESS_KEY_ID"),
    ("quorate quorum set --disk ", "No node sees a disk"),
    ("quorate resource confirm-stopped ", "has no failed stop to confirm"),
    ("quorate resource restart Mail", "is Offline, not Online"),
    ("quorate resource-type test /usr/lib/quorate/libgreeter.so", "Cannot read /usr/lib/quorate/libgreeter.so"),
    ("quorate serve", "the service cannot run"),
];

/// Commands that exit with 1 when they have a finding, which they may have on these machines.
const CHECKS: &[&str] = &["quorate check", "quorate validate"];

/// Skipped here, because it runs until it is stopped; `cli/dev.rs` tests it.
const DEV: &str = "quorate dev";

/// Commands that stop the cluster. They run last, in this order.
const FINAL_COMMANDS: [&str; 2] = ["quorate cluster shutdown --force", "quorate cluster destroy --force"];

#[test]
#[ignore = "slow: ./check full ignored"]
fn pages_with_examples_work() {
    let Some(machines) = Machines::start() else { return };
    let pages: Vec<Page> = tested_pages().into_iter().filter(|page| !page.examples.is_empty()).collect();
    let mut errors = Vec::new();
    for page in &pages {
        machines.delete_groups();
        machines.delete_node_checks();
        errors.extend(run_page(&machines, page));
    }
    let [shutdown, destroy] = FINAL_COMMANDS;
    errors.extend(check_command(&machines, shutdown));
    machines.start_services();
    errors.extend(check_command(&machines, destroy));
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn pages_without_examples_work() {
    let Some(machines) = Machines::start() else { return };
    machines.run_ok(SLEEPERS);
    let pages = tested_pages();
    let pages = pages.iter().filter(|page| page.examples.is_empty());
    let errors: Vec<String> = pages.flat_map(|page| run_page(&machines, page)).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn tested_pages() -> Vec<Page> {
    page::read_all(&TESTED_ELSEWHERE.map(|(page, _)| page))
}

/// Runs all commands of a page and returns the errors.
fn run_page(machines: &Machines, page: &Page) -> Vec<String> {
    let prepare = |now: Before| {
        let steps = SETUP.iter().filter(|(name, before, _)| *name == page.name && *before == now);
        steps.for_each(|(_, _, step)| machines.run_ok(step));
    };
    prepare(Before::Examples);
    for example in &page.examples {
        machines.run_ok(&adapt_example(page, example));
    }
    prepare(Before::Text);
    let mut inline: Vec<&String> =
        page.inline_commands.iter().filter(|command| !FINAL_COMMANDS.contains(&command.as_str())).collect();
    inline.sort_by_key(|command| command.contains(" delete "));
    let errors = inline.into_iter().filter_map(|command| check_command(machines, command));
    errors.map(|error| format!("{}: {error}", page.name)).collect()
}

fn adapt(command: &str) -> String {
    REPLACEMENTS.iter().fold(command.to_owned(), |text, (from, to)| text.replace(from, to))
}

fn adapt_example(page: &Page, example: &str) -> String {
    let option = |line: &str| {
        let found = NOT_STARTED.iter().find(|(name, part, _)| *name == page.name && line.contains(part));
        found.map_or("", |(_, _, option)| option)
    };
    adapt(example).replace("\\\n", " ").lines().map(|line| format!("{line}{}\n", option(line))).collect()
}

/// Returns the value of a placeholder, or any other word unchanged.
fn fill_placeholder(word: &str) -> &str {
    PLACEHOLDERS.iter().find(|(name, _)| *name == word).map_or(word, |(_, value)| *value)
}

/// Runs an inline command and returns an error if it does not behave as expected.
fn check_command(machines: &Machines, command: &str) -> Option<String> {
    let line = adapt(command).split(' ').map(fill_placeholder).collect::<Vec<_>>().join(" ");
    if line.contains("--follow") {
        return (!machines.prints_output(&line)).then(|| format!("{line} says nothing"));
    }
    if command == DEV {
        return None;
    }
    if command.contains(" delete ") {
        machines.wait_for_starts();
    }
    let output = machines.run(&line);
    let error = stderr(&output);
    let is_as_expected = match REFUSED.iter().find(|(refused, _)| command.starts_with(refused)) {
        Some((_, expected)) => !output.status.success() && error.contains(expected),
        None => match output.status.code() {
            Some(0) => true,
            Some(1) => CHECKS.contains(&command) && error.is_empty() && !output.stdout.is_empty(),
            Some(2) => output.stdout.is_empty() && is_command_name(machines, &line),
            _ => false,
        },
    };
    (!is_as_expected).then(|| format!("{line}: {} {}{error}", output.status, stdout(&output)))
}

/// Returns whether the text only names a command, such as `quorate group move`. With any argument, it is an example
/// and has to work.
fn is_command_name(machines: &Machines, line: &str) -> bool {
    line.strip_prefix("quorate ").is_some_and(|name| machines.run(&format!("quorate help {name}")).status.success())
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn wrong_commands_are_noticed() {
    let Some(machines) = Machines::start() else { return };
    machines.run_ok(SLEEPERS);
    for command in [
        "quorate resource signal web SIGFOO",
        "quorate resource signal web",
        "quorate group move --to",
        "quorate group shift",
        "quorate group show Nothing | cat",
        "quorate check --nothing",
    ] {
        assert!(check_command(&machines, command).is_some(), "{command}");
    }
    assert_eq!(check_command(&machines, "quorate resource signal"), None);
}

#[test]
fn every_exception_is_needed() {
    let pages = tested_pages();
    for (name, test) in TESTED_ELSEWHERE {
        assert!(page::path(name).exists() && page::path(test).exists(), "{name}: {test}");
    }
    for (name, part, _) in NOT_STARTED {
        let mut examples = pages.iter().filter(|page| page.name == *name).flat_map(|page| &page.examples);
        assert!(examples.any(|example| example.contains(part)), "{name} has no {part}");
    }
    for command in REFUSED.iter().map(|(command, _)| *command).chain(CHECKS.iter().copied()).chain(FINAL_COMMANDS) {
        let mut inline = pages.iter().flat_map(|page| &page.inline_commands);
        assert!(inline.any(|inline| inline.starts_with(command)), "no page has {command}");
    }
}
