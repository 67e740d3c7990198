//! Every command of the manual, typed: the examples of each page from top to bottom, and then what its text names between backticks.

mod machines;
mod page;

use crate::support::stderr;
use machines::Machines;
use page::Page;

/// Pages that need more than these machines have, and what covers them.
const ELSEWHERE: [(&str, &str); 7] = [
    ("README.md", "crates/quorate/tests/cluster/readme.rs"),
    // Made of the definitions themselves.
    ("docs/commands.md", "crates/quorate/src/args/tests.rs"),
    ("docs/properties.md", "crates/testing/tidy/tests/repository/properties.rs"),
    ("docs/disks.md", "system-tests/disks"),
    ("docs/replication.md", "system-tests/drbd"),
    ("docs/two-machines.md", "system-tests/guide"),
    ("docs/volumes.md", "system-tests/volumes"),
];

/// What a page needs: before its examples, or before what its text names.
const PREPARED: &[(&str, Before, &str)] = &[
    (
        "CHANGELOG.md",
        Before::Text,
        "quorate group create Box; quorate resource create box --group Box --type ocf:heartbeat:docker",
    ),
    ("docs/agents.md", Before::Text, "quorate group offline DB"),
    ("docs/events.md", Before::Text, "quorate cluster backup saved"),
    ("docs/file-shares.md", Before::Text, "quorate resource create Home-new --group Home --type 'File Share'"),
    (
        "docs/groups.md",
        Before::Text,
        "quorate group offline Shop; for last in 1 2; do
        quorate resource create \"Address $last\" --group Shop --type 'IP Address' Address=10.77.0.9$last; done",
    ),
    ("docs/monitoring.md", Before::Examples, SLEEPERS),
    ("docs/monitoring.md", Before::Text, "echo 'nagios:x:990:990::/:/bin/false' >>/etc/passwd"),
    ("docs/operations.md", Before::Text, SLEEPERS),
    ("docs/security.md", Before::Text, "install -D --mode=600 lab .config/quorate/clusters/lab"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Before {
    Examples,
    Text,
}

/// The groups of which pages without examples speak.
const SLEEPERS: &str = "for group in 'Web web n1' 'App app n2' 'DB db n3'; do
    set -- $group
    quorate group create $1
    quorate resource create $2 --group $1 --type 'Generic Application' CommandLine='sleep 1000' CurrentDirectory=/
    quorate group online $1 --node $3
done";

/// What these machines call otherwise.
const HERE: &[(&str, &str)] = &[
    ("10.0.0.", "10.77.0."),
    ("/usr/lib/postgresql/15/bin/initdb", "initdb"),
    // So short a lease is for idle machines.
    ("SameSubnetDelay=50 ", "SameSubnetDelay=500 "),
    ("revert 12", "revert last"),
];

/// Words that stand for an object.
const PLACEHOLDERS: &[(&str, &str)] = &[
    ("ACCOUNT", "nobody"),
    ("FILE", "saved"),
    ("GROUP", "Web"),
    ("NAME", "web"),
    ("NETWORK", "'Cluster Network 1'"),
    ("NODE", "n2"),
    ("RESOURCE", "web"),
];

/// Examples that start what these machines lack. They get an option with which nothing is started.
const NOT_STARTED: &[(&str, &str, &str)] = &[
    ("docs/applications.md", "group online DB", " --plan"),
    ("docs/applications.md", "group online Proxy", " --plan"),
    ("docs/applications.md", "group online Cache", " --plan"),
    ("docs/file-shares.md", "role create file-server", " --offline"),
    ("docs/file-shares.md", "online Files-Old", " --plan"),
    ("docs/networks.md", "dns set --server", " --help"),
    ("docs/resource-libraries.md", "online Hello", " --plan"),
    ("docs/roles.md", "role create service", " --offline"),
    ("docs/roles.md", "role create container", " --offline"),
    ("docs/roles.md", "role create database DB", " --offline"),
    ("docs/roles.md", "role create virtual-machine", " --offline"),
    ("docs/roles.md", "online Stock", " --plan"),
];

/// How commands begin that are refused on a node that is up and well, and a part of the answer. Tests of their own type them where they are of use.
const REFUSED: &[(&str, &str)] = &[
    ("quorate group cancel ", "No move of group"),
    ("quorate node confirm-off ", "so its machine is not off"),
    ("quorate node evict ", "stop its service before it is evicted"),
    ("quorate node join-code", "ERROR_CLUSTER_NODE_ALREADY_MEMBER"),
    ("quorate node reset --force", "systemctl stop quorate"),
    ("quorate node resume NODE", "is not paused"),
    ("quorate quorum force --others-are-off", "systemctl stop quorate"),
    ("quorate quorum set --disk ", "No node sees a disk"),
    ("quorate resource restart Mail", "is Offline, not Online"),
    ("quorate resource-type test /usr/lib/quorate/libgreeter.so", "cannot be read"),
    ("quorate serve", "the service cannot run"),
];

/// It runs until it is stopped, and `dev.rs` tests it.
const DEV: &str = "quorate dev";

/// They come last, in this order.
const ENDS: [&str; 2] = ["quorate cluster shutdown --force", "quorate cluster destroy --force"];

#[test]
#[ignore = "slow: ./check full ignored"]
fn the_commands_of_pages_with_examples_work() {
    let Some(machines) = Machines::start() else { return };
    let pages: Vec<Page> = typed_here().into_iter().filter(|page| !page.examples.is_empty()).collect();
    let mut wrong = Vec::new();
    for page in &pages {
        machines.delete_groups();
        wrong.extend(type_page(&machines, page));
    }
    let [shutdown, destroy] = ENDS;
    wrong.extend(complaint(&machines, shutdown));
    machines.start_services();
    wrong.extend(complaint(&machines, destroy));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn the_commands_of_pages_without_examples_work() {
    let Some(machines) = Machines::start() else { return };
    machines.done(SLEEPERS);
    let pages = typed_here();
    let pages = pages.iter().filter(|page| page.examples.is_empty());
    let wrong: Vec<String> = pages.flat_map(|page| type_page(&machines, page)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn typed_here() -> Vec<Page> {
    page::read_all(&ELSEWHERE.map(|(page, _)| page))
}

/// What is wrong on the page.
fn type_page(machines: &Machines, page: &Page) -> Vec<String> {
    let prepare = |now: Before| {
        let steps = PREPARED.iter().filter(|(name, before, _)| *name == page.name && *before == now);
        steps.for_each(|(_, _, step)| machines.done(&format!("set -e\n{step}")));
    };
    prepare(Before::Examples);
    for example in &page.examples {
        machines.done(&format!("set -e\n{}", example_here(page, example)));
    }
    prepare(Before::Text);
    let mut named: Vec<&String> = page.named.iter().filter(|command| !ENDS.contains(&command.as_str())).collect();
    named.sort_by_key(|command| command.contains(" delete "));
    let complaints = named.into_iter().filter_map(|command| complaint(machines, command));
    complaints.map(|said| format!("{}: {said}", page.name)).collect()
}

fn here(command: &str) -> String {
    HERE.iter().fold(command.to_owned(), |text, (from, to)| text.replace(from, to))
}

fn example_here(page: &Page, example: &str) -> String {
    let option = |line: &str| {
        let found = NOT_STARTED.iter().find(|(name, part, _)| *name == page.name && line.contains(part));
        found.map_or("", |(_, _, option)| option)
    };
    here(example).replace("\\\n", " ").lines().map(|line| format!("{line}{}\n", option(line))).collect()
}

/// What a word stands for.
fn object(word: &str) -> &str {
    PLACEHOLDERS.iter().find(|(name, _)| *name == word).map_or(word, |(_, object)| *object)
}

/// What is wrong with a command that the text names.
fn complaint(machines: &Machines, command: &str) -> Option<String> {
    let typed = here(command).split(' ').map(object).collect::<Vec<_>>().join(" ");
    if typed.contains("--follow") {
        return (!machines.says_something(&typed)).then(|| format!("{typed} says nothing"));
    }
    if command == DEV {
        return None;
    }
    if command.contains(" delete ") {
        machines.wait_for_starts();
    }
    let output = machines.run(&typed);
    let said = stderr(&output);
    let is_as_expected = match REFUSED.iter().find(|(refused, _)| command.starts_with(refused)) {
        Some((_, answer)) => said.contains(answer),
        // What lacks something that it needs is only named.
        None if output.status.code() == Some(2) => machines.run(&format!("{typed} --help")).status.success(),
        // `check` and the like answer with their exit status.
        None => output.status.success() || said.is_empty() && !output.stdout.is_empty(),
    };
    (!is_as_expected).then(|| format!("{typed}: {} {said}", output.status))
}

#[test]
fn every_exception_is_needed() {
    let pages = typed_here();
    for (name, test) in ELSEWHERE {
        assert!(page::path(name).exists() && page::path(test).exists(), "{name}: {test}");
    }
    for (name, part, _) in NOT_STARTED {
        let mut examples = pages.iter().filter(|page| page.name == *name).flat_map(|page| &page.examples);
        assert!(examples.any(|example| example.contains(part)), "{name} has no {part}");
    }
    for command in REFUSED.iter().map(|(command, _)| *command).chain(ENDS) {
        let mut named = pages.iter().flat_map(|page| &page.named);
        assert!(named.any(|named| named.starts_with(command)), "no page has {command}");
    }
}
