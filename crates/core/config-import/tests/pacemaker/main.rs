//! Imports small CIBs from memory.

mod clones;
mod constraints;
mod resources;
mod syntax;

use config_import::pacemaker::{self, AgentName, AgentStatus};
use config_import::{Import, ImportError, Verdict};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

fn import_bytes(bytes: impl AsRef<[u8]>) -> Result<Import, ImportError> {
    let inspect = |agent: &AgentName| match agent.name.as_str() {
        "LVM" => AgentStatus::Unsupported("it is a disk".into()),
        "Stateful" | "galera" => AgentStatus::Promotable { needs_promotion: true },
        "private" => AgentStatus::Missing,
        _ => AgentStatus::Plain,
    };
    pacemaker::import(&BTreeMap::from([(PathBuf::from("cib"), bytes.as_ref().to_vec())]), Path::new("cib"), &inspect)
}

/// Returns a CIB with the nodes n1, n2 and n3. The arguments are on lines 2, 3 and 4.
fn cib(resources: &str, constraints: &str, sections: &str) -> String {
    let site = parameters("site=east");
    format!(
        "<cib><configuration><nodes><node uname='n1'/><node uname='n2.example.org'>{site}</node><node uname='n3'/>
        </nodes><resources>{resources}</resources>
        <constraints>{constraints}</constraints>
        {sections}</configuration><status><node_state id='1'/></status></cib>"
    )
}

fn import(resources: &str, constraints: &str) -> Import {
    import_bytes(cib(resources, constraints, "")).unwrap()
}

/// `list` is `NAME=VALUE|NAME=VALUE`.
fn pairs(list: &str) -> String {
    let pairs = list.split('|').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| format!("<nvpair name='{name}' value='{value}'/>")).collect()
}

fn parameters(list: &str) -> String {
    format!("<instance_attributes>{}</instance_attributes>", pairs(list))
}

fn meta(list: &str) -> String {
    format!("<meta_attributes>{}</meta_attributes>", pairs(list))
}

fn agent(id: &str, name: &str, list: &str) -> String {
    format!("<primitive id='{id}' class='ocf' provider='heartbeat' type='{name}'>{}</primitive>", parameters(list))
}

fn dummies(ids: &str) -> String {
    ids.split(' ').map(|id| agent(id, "Dummy", "")).collect()
}

fn clone(id: &str, options: &str, member: &str) -> String {
    format!("<clone id='{id}'>{}{member}</clone>", meta(options))
}

fn colocation(dependent: &str, provider: &str, role: &str, score: &str) -> String {
    format!("<rsc_colocation id='c' rsc='{dependent}' with-rsc='{provider}' with-rsc-role='{role}' score='{score}'/>")
}

#[track_caller]
fn groups(import: &Import) -> Value {
    assert_eq!(import.report.count(Verdict::Refused), 0, "{}", import.report);
    import.configuration.to_json()["groups"].take()
}

#[track_caller]
fn assert_refuses(import: &Import, line: usize, reason: &str) {
    let mut refusals = import.report.findings().filter(|it| it.verdict == Verdict::Refused);
    let is_found = refusals.any(|it| it.construct.location.line == line && it.reason.contains(reason));
    assert!(is_found, "{line}: {reason}:\n{}", import.report);
}
