//! Pins the JSON field names. They are a public interface, and changing one breaks scripts.

use super::*;
use client as wire;
use serde::Serialize;

fn names(view: &impl Serialize) -> String {
    match serde_json::to_value(view).unwrap() {
        serde_json::Value::Object(fields) => fields.keys().cloned().collect::<Vec<_>>().join(" "),
        other => panic!("{other} is no object"),
    }
}

#[test]
fn field_names_of_nodes() {
    let node = NodeView::from(wire::NodeView::default());
    assert_eq!(
        names(&node),
        "address drain_error_code drain_status drain_target groups highest_version id incarnation is_leader is_local \
         is_voter last_contact_ms lease_remaining_ms lowest_version memory_needed_mb memory_offered_mb name \
         paused_since pid state status_information storage version"
    );
}

#[test]
fn field_names_of_groups() {
    let without_url = "core depends_on depends_on_set drained_from epoch failover_count group_set group_type id locked_since name owner \
                       owner_id persistent_state preferred_owners priority probation_ms reason resources state \
                       status_information to_restart type_name";
    let group = GroupView::from(wire::GroupView::default());
    assert_eq!(names(&group), without_url);
    let group = GroupView::from(wire::GroupView { url: "http://h/".to_owned(), ..wire::GroupView::default() });
    assert_eq!(names(&group), format!("{without_url} url"));
    let detail = GroupDetailView {
        node_checks: Vec::new(),
        copies: None,
        forbidden_nodes: Vec::new(),
        group,
        resource_details: Vec::new(),
    };
    assert!(names(&detail).contains("resource_details"));
}

#[test]
fn field_names_of_group_sets() {
    assert_eq!(
        names(&GroupSetView::from(wire::GroupSetView::default())),
        "dependent_groups dependent_sets depends_on depends_on_remote groups id is_global name ready ready_in_ms startup_count \
         startup_delay_s startup_setting status_information"
    );
}

#[test]
fn field_names_of_resources_and_types() {
    let resource = ResourceView::from(wire::ResourceView::default());
    assert_eq!(
        names(&resource),
        "attempt core dependencies epoch group group_id id maintenance maintenance_since name owner owner_id persistent_state \
         possible_owners restart_count separate_monitor state status_code status_information status_text type"
    );
    let resource_type = ResourceTypeView::from(wire::ResourceTypeView::default());
    assert_eq!(
        names(&resource_type),
        "built_in display_name dll_name is_alive_ms looks_alive_ms name possible_owners resource_class resources"
    );
}

#[test]
fn field_names_of_disks() {
    let disk = wire::Disk {
        file_systems: vec![wire::FileSystem::default()],
        paths: vec![wire::DiskPath::default()],
        ..wire::Disk::default()
    };
    let disk = DiskView::from(disk);
    assert_eq!(
        names(&disk),
        "available file_systems id model paths reserved_by resource size_bytes takes_reservations"
    );
    assert_eq!(names(&disk.file_systems[0]), "label partition type uuid");
    assert_eq!(names(&disk.paths[0]), "device node obstacle");
}

#[test]
fn field_names_of_volumes() {
    let volume = wire::Volume { nodes: vec![wire::VolumeOnNode::default()], ..wire::Volume::default() };
    let volume = VolumeView::from(volume);
    assert_eq!(names(&volume), "coordinator disk folder maintenance name nodes");
    assert_eq!(names(&volume.nodes[0]), "node reason state users");
}

#[test]
fn field_names_of_rules_and_fault_domains() {
    let rule = AffinityRuleView::from(wire::AffinityRuleView::default());
    assert_eq!(names(&rule), "enabled groups id name rule_type type violation");
    let domain = FaultDomainView::from(wire::FaultDomainView::default());
    assert_eq!(names(&domain), "children description fault_domain_type id location name parent type");
}

#[test]
fn field_names_of_networks_and_interfaces() {
    let network = NetworkView::from(wire::NetworkView::default());
    assert_eq!(names(&network), "auto_metric description id interfaces metric name role state subnets");
    let interface = NetworkInterfaceView::from(wire::NetworkInterfaceView::default());
    assert_eq!(names(&interface), "adapter adapter_id addresses description dhcp id name network node state");
}

#[test]
fn field_names_of_cluster_and_status() {
    let cluster = ClusterView::from(wire::ClusterView::default());
    assert_eq!(
        names(&cluster),
        "applied_index cluster_time_ms functional_level groups instance leader mixed_mode name nodes nodes_up quorum \
         resources term time upgrade_in_progress upgrade_target upgrade_version voters"
    );
    let status = StatusView::from(wire::LocalStatus {
        peers: vec![wire::PeerStatus::default()],
        ..wire::LocalStatus::default()
    });
    assert_eq!(
        names(&status),
        "applied_index cluster_instance cluster_name commit_index hand_overs incarnation last_index leader lease_remaining_ms \
         listen_addresses member node_id node_name peers pid resource_host_pid term uptime_ms version warnings"
    );
    assert_eq!(names(&status.peers[0]), "address connected last_contact_ms name node_id");
}

#[test]
fn field_names_of_events_properties_and_keys() {
    let event = EventView::new(wire::EventView::default(), &client::AccountNames::default());
    assert_eq!(
        names(&event),
        "account level machine number phases reason refused rule sequence subject_id subject_kind subject_name text time"
    );
    let property = PropertyView::from(DecodedProperty::new(wire::PropertyView::default()));
    assert_eq!(names(&property), "default is_default meaning name range read_only syntax unit value");
    let value = ValueView::new("n".to_owned(), &model::Value::Dword(1));
    assert_eq!(names(&value), "name type value");
    let key = KeyView {
        path: String::new(),
        keys: Vec::new(),
        values: Vec::new(),
        last_write: String::new(),
        own_security: false,
    };
    assert_eq!(names(&key), "keys last_write own_security path values");
    assert_eq!(names(&DoneView::new(Win32Code::ERROR_IO_PENDING, "x")), "code message name");
}

#[test]
fn field_names_of_alerts_and_checks() {
    assert_eq!(
        names(&AlertView::default()),
        "at_most command enabled events mail name objects signed silenced_until text_only user way webhook"
    );
    let delivery = DeliveryView::new("ops", client::Delivery::default());
    assert_eq!(names(&delivery), "alert event failure left_out outcome text time tries");
    let measure = Measure::count("nodes_up", 3);
    assert_eq!(names(&measure), "critical name unit value warning");
    assert_eq!(names(&CheckView::new(CheckStatus::Ok, String::new(), vec![measure])), "measures status text");
}

#[test]
fn field_names_of_explanations_and_plans() {
    let accounts = client::AccountNames::default();
    assert_eq!(
        names(&ExplanationView::new(wire::ExplanationView::default(), &accounts)),
        "ahead chain id kind name next nodes not_recorded obstacles others owner placed state summary time"
    );
    assert_eq!(names(&StatementView::from(wire::StatementView::default())), "in_ms next node possible rule text");
    assert_eq!(
        names(&PlanView::new(wire::PlanView::default(), &accounts)),
        "at_rest changes command duration_ms events groups notes quorum_lost token"
    );
    assert_eq!(
        names(&PlannedGroupView::from(wire::PlannedGroupView::default())),
        "because begins_ms effect from id lasts_ms name refused resources state_after state_before to"
    );
    assert_eq!(names(&LossView::from(wire::LossView::default())), "moves node quorum_lost stops");
    let kind = EventKindView::from(*model::message::event_kind(5).expect("a node is down"));
    assert_eq!(names(&kind), "action cause meaning number");
}

#[test]
fn absent_values_are_null_and_numbers_are_numeric() {
    let node = serde_json::to_value(NodeView::from(wire::NodeView::default())).unwrap();
    assert!(node["pid"].is_null() && node["version"].is_null());
    let node = wire::NodeView { pid: 42, id: 3, ..wire::NodeView::default() };
    let node = serde_json::to_value(NodeView::from(node)).unwrap();
    assert_eq!((node["pid"].as_u64(), node["id"].as_u64()), (Some(42), Some(3)));
}

#[test]
fn values_keep_their_json_type() {
    use model::Value;
    assert_eq!(value_json(&Value::Dword(5)), serde_json::json!(5));
    assert_eq!(value_json(&Value::MultiSz(vec!["a".into(), "b".into()])), serde_json::json!(["a", "b"]));
    assert_eq!(value_json(&Value::Binary(vec![0, 255].into())), serde_json::json!("00ff"));
}

#[test]
fn field_names_of_name_servers() {
    let name = wire::ResourceView { type_name: "Network Name".into(), ..wire::ResourceView::default() };
    let server = NameServerView::new(wire::NameServer::default(), vec![name, wire::ResourceView::default()]);
    assert_eq!((names(&server).as_str(), server.registered_in), ("key names registered_in server zone", "nowhere"));
    assert_eq!(server.names.len(), 1);
    assert_eq!(names(&server.names[0]), "resource state status_code status_text");
}

#[test]
fn field_names_of_changes() {
    let shown = || Some(config_file::DisplayedValue { text: "1".into(), json: 1.into() });
    let value = config_file::ValueDiff { name: "Priority".into(), before: shown(), after: shown() };
    let object = config_file::ObjectDiff {
        kind: "group set",
        name: "all".into(),
        group: String::new(),
        fate: wire::Fate::Changed,
        values: vec![value],
    };
    let view = ConfigurationView::new("done", &[object], 0);
    assert_eq!(names(&view), "change code left message name objects to_restart");
    assert_eq!(names(&view.objects[0]), "fate group kind name values");
    assert_eq!((view.objects[0].kind.as_str(), view.objects[0].fate), ("group_set", "changed"));
    assert_eq!(names(&view.objects[0].values[0]), "after before name text");
}
