//! Checks that this node has the programs, users, directories and agents of the resources that it may have to start.

use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::system::subprocess::program;
use cluster_state::State;
use model::{GroupId, NodeId, ResourceId, shell_word};
use os::ProgramError;
use proto::client::Finding;
use proto::client::Severity::Warning;
use resource_types::{Requirement, requirements};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const CHECK: &str = "requirements";
const TIMEOUT: Duration = Duration::from_secs(5);
/// Echoes the lines `KIND NAME` that name something missing, and after `? ` those that it cannot check. A process does
/// this, because a mount or a directory service may hang.
const SCRIPT: &str = r#"while read -r kind name; do
    case $kind in
    program | agent) case $name in /*) [ -f "$name" ] && [ -x "$name" ] ;; *) command -v -- "$name" ;; esac ;;
    directory) [ -d "$name" ] ;;
    file) [ -e "$name" ] ;;
    bridge | interface) [ -e "/sys/class/net/$name" ] ;;
    network) [ -e "/run/libvirt/network/$name.xml" ] ;;
    address) ! own=$(ip -o address show to "$name") || [ -n "$own" ] ;;
    filter) [ -e "/etc/libvirt/nwfilter/$name.xml" ] ;;
    secret) virsh --connect qemu:///system secret-list | grep -qiF -- "$name" ;;
    BGP) case $name in
        *BIRD) birdc -r show protocols | grep -q ' BGP .* Established' ;;
        *) vtysh -d bgpd -c 'show bgp neighbors' | grep -q 'BGP state = Established' ;;
        esac ;;
    SELinux) ! grep -qs 1 /sys/fs/selinux/enforce || grep -qs ^1 "/sys/fs/selinux/booleans/${name#* }" ;;
    pool) grep -qvx 0 /sys/kernel/mm/hugepages/*/nr_*hugepages ;;
    user | group) [ "$kind" = user ] && table=passwd || table=group
        getent -- $table "$name" || { [ $? != 2 ] && printf '? %s %s\n' "$kind" "$name" >&3; } ;;
    unit) state=$(systemctl show --property=LoadState --value -- "$name") || printf '? unit %s\n' "$name" >&3
        [ "$state" != not-found ] ;;
    esac 3>&1 >/dev/null </dev/null || printf '%s %s\n' "$kind" "$name"
done"#;

pub async fn findings(state: &State, me: NodeId) -> Vec<Finding> {
    let (node, copy) = (node_name(state, me), state.clone());
    let needed = tokio::task::spawn_blocking(move || needed_on(&copy, me)).await.unwrap_or_default();
    if needed.is_empty() {
        return Vec::new();
    }
    report(&node, &needed, find_missing(needed.keys().cloned().collect()).await)
}

/// Returns the output of [`SCRIPT`].
pub(crate) async fn find_missing(needed: BTreeSet<String>) -> Result<String, ProgramError> {
    let input: String = needed.iter().map(|line| format!("{line}\n")).collect();
    Ok(program(&["/bin/sh", "-c", SCRIPT]).input(input).timeout(TIMEOUT).output().await?.stdout)
}

fn report(node: &str, needed: &BTreeMap<String, String>, output: Result<String, ProgramError>) -> Vec<Finding> {
    let unchecked = |why: &str, next| {
        vec![finding(Warning, node, CHECK, format!("what its resources need cannot be checked: {why}"), next)]
    };
    let lines: BTreeSet<&str> = match &output {
        Ok(output) => output.lines().collect(),
        Err(ProgramError::TimedOut { .. }) => return unchecked("a mount may hang", "findmnt"),
        Err(error) => return unchecked(&error.to_string(), "quorate validate"),
    };
    let report = |(what, resource): (&String, &String)| {
        let text = if lines.contains(what.as_str()) {
            format!("resource {resource} cannot start without the {what}")
        } else if lines.contains(format!("? {what}").as_str()) {
            format!("resource {resource} needs the {what}, which cannot be checked")
        } else {
            return None;
        };
        Some(finding(
            Warning,
            node,
            CHECK,
            text,
            &format!("quorate resource properties {} --private", shell_word(resource)),
        ))
    };
    needed.iter().filter_map(report).collect()
}

/// Returns each requirement with the name of one resource that has it.
fn needed_on(state: &State, node: NodeId) -> BTreeMap<String, String> {
    let mut needed = BTreeMap::new();
    for group in state.config().groups.values().filter(|group| state.possible_owners_of_group(group.id).contains(&node))
    {
        for (id, line) in needed_by(state, group.id) {
            needed.entry(line).or_insert_with(|| state.config().resources[&id].name.clone());
        }
    }
    needed
}

/// Returns the requirements of a group's resources as `KIND NAME`, without what the group brings along.
pub(crate) fn needed_by(state: &State, group: GroupId) -> Vec<(ResourceId, String)> {
    let starts =
        Vec::from_iter(state.config().groups[&group].resources.iter().filter_map(|id| state.next_start_spec(*id)));
    let provided: Vec<String> = starts.iter().flat_map(provided_paths).collect();
    let is_provided = |it: &Requirement| provided.iter().any(|path| std::path::Path::new(&it.name).starts_with(path));
    let mut needed = Vec::new();
    for mut start in starts {
        crate::storage_in_use::use_current_images(&mut start);
        let own = requirements(&start).into_iter().filter(|it| !is_provided(it));
        needed.extend(own.map(|Requirement { kind, name }| (start.resource, format!("{kind} {name}"))));
    }
    needed
}

/// Returns the mount points and the checkpoints of a resource, which exist only on the owner of its group.
fn provided_paths(start: &resource_schema::Start) -> Vec<String> {
    let mounts = [resource_schema::MOUNT_POINTS, "directory"].into_iter().flat_map(|name| start.list(name));
    let points = mounts.filter_map(|mount| Some(mount[mount.find('/')?..].to_owned()));
    points.chain(start.checkpoints.iter().map(|file| file.path.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_account_lookup_differs_from_missing_account() {
        let check = |prelude: &str| {
            let script = format!("{prelude}{SCRIPT}");
            let input = "user root\ngroup root\nuser --help\n";
            program(&["/bin/sh", "-c", &script]).input(input).blocking_output().unwrap().stdout
        };
        assert_eq!(check("").trim(), "user --help");
        assert_eq!(check("getent() { false; }; ").trim(), "? user root\n? group root\n? user --help");
    }

    #[test]
    fn failed_check_is_a_finding() {
        let needed = BTreeMap::from([("unit web".to_owned(), "Web".to_owned())]);
        let check = |systemctl: &str| {
            let script = format!("systemctl() {{ {systemctl}; }}; {SCRIPT}");
            let output = program(&["/bin/sh", "-c", &script]).input("unit web\n").blocking_output();
            report("n1", &needed, output.map(|output| output.stdout)).into_iter().map(|it| it.text).collect::<String>()
        };
        assert_eq!(check("echo loaded"), "");
        assert_eq!(check("echo not-found"), "resource Web cannot start without the unit web");
        assert_eq!(check("false"), "resource Web needs the unit web, which cannot be checked");
        assert_eq!(check("kill -9 $$"), "what its resources need cannot be checked: it was killed");
    }
}
