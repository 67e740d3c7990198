//! Tests the web console in Chromium against a large cluster, 64 nodes with 8,000 groups, served by the real service code.

use client::{Client, Endpoint};
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, ResourceCommand};
use cluster_state::plan::PlanStep;
use model::group_type::SHARED_VOLUME;
use model::{GroupId, Guid, NodeId, ResourceId};
use service::fake::FakeService;
use state_fixture::{apply_ok, joined};
use std::path::Path;

const NODES: u32 = 64;
const GROUPS: u32 = 8_000;
const ROLES: [&str; 8] = ["Billing", "Cache", "Files", "Mail", "Queue", "Search", "Shop", "Wiki"];

fn guid(kind: u8, number: u32) -> Guid {
    let mut bytes = [kind; 16];
    bytes[12..].copy_from_slice(&number.to_be_bytes());
    Guid(bytes)
}

/// Creates a group with an application that depends on an address.
fn create_group(state: &mut State, number: u32) -> String {
    let role = ROLES[number as usize % ROLES.len()];
    let name = format!("{role} {}", 1 + number / ROLES.len() as u32);
    let (id, owner) = (GroupId(guid(1, number)), NodeId(1 + number % NODES));
    apply_ok(state, Command::Group(GroupCommand::Create { id, name: name.clone(), group_type: 107, owner }));
    let parts = [("Address", "IP Address"), ("Server", "Generic Application")];
    for (nth, (part, type_name)) in (0..).zip(parts) {
        let (id, resource) = (ResourceId(guid(2, 2 * number + nth)), format!("{name} {part}"));
        let (group, type_name, separate_monitor) = (name.clone(), type_name.to_owned(), false);
        let create = ResourceCommand::Create { id, group, name: resource, type_name, separate_monitor };
        apply_ok(state, Command::Resource(create));
    }
    let (resource, provider) = (format!("{name} Server"), format!("{name} Address"));
    apply_ok(state, Command::Resource(ResourceCommand::AddDependency { resource, provider }));
    name
}

/// Creates a shared volume.
fn create_volume(state: &mut State) -> String {
    let (id, name, disk) = (GroupId(guid(3, 1)), "Volume1".to_owned(), "Disk 1".to_owned());
    apply_ok(
        state,
        Command::Group(GroupCommand::Create { id, name: name.clone(), group_type: SHARED_VOLUME, owner: NodeId(1) }),
    );
    let (id, group, type_name) = (ResourceId(guid(3, 2)), "Available Storage".to_owned(), "Physical Disk".to_owned());
    let create = ResourceCommand::Create { id, group, name: disk.clone(), type_name, separate_monitor: false };
    apply_ok(state, Command::Resource(create));
    apply_ok(state, Command::Resource(ResourceCommand::ChangeGroup { resource: disk, group: name.clone() }));
    name
}

fn large_cluster() -> State {
    let mut state = joined(NODES);
    let mut groups: Vec<String> = (0..GROUPS).map(|number| create_group(&mut state, number)).collect();
    groups.push(create_volume(&mut state));
    let online = |group| PlanStep::Client(Command::Group(GroupCommand::Online { group, node: None, flags: 0 }));
    let steps: Vec<PlanStep> = groups.into_iter().map(online).collect();
    state.dry_run(&steps, state.wall()).unwrap_or_else(|refusal| panic!("{refusal}")).state
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn page_handles_a_large_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = FakeService::serve(large_cluster(), dir.path(), super::page()).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let url = runtime.block_on(async {
        let client = Client::connect(&Endpoint::unix(&cluster.socket)).await.unwrap();
        loop {
            // The web port is bound concurrently, so retry.
            if let Ok(url) = client.open_page().await {
                return url;
            }
            tokio::task::yield_now().await;
        }
    });
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("web/test/large.js");
    lab::browser::run_script(&script, &[("URL", &url)], |line| {
        if let Some(node) = line.strip_prefix("lose ") {
            cluster.fail_nodes(&[node]).unwrap();
        }
    });
}
