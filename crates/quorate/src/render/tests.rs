//! Tests that every table fits in 80 columns, whatever the names are.

use super::*;
use crate::view::{
    AlertView, DeliveryView, EventView, ExplanationView, GroupDetailView, GroupView, NodeView, PlanView, PropertyView,
    ResourceDetailView, ResourceView,
};
use client as wire;
use insta::assert_snapshot;
use unicode_width::UnicodeWidthStr;

const COLUMNS: usize = 80;
const PAGE: Page = Page { columns: Some(COLUMNS), colour: false };

fn check_width(text: &str) {
    for line in text.lines() {
        assert!(line.width() <= COLUMNS, "{} columns: {line}", line.width());
    }
}

fn node(id: u32, name: &str, state: &str) -> NodeView {
    NodeView::from(wire::NodeView {
        id,
        name: name.to_owned(),
        state: state.to_owned(),
        pid: if state == "Down" { 0 } else { 4_194_000 + id },
        address: format!("127.0.0.1:2000{id}"),
        is_leader: id == 1,
        is_voter: true,
        groups: vec!["Web".to_owned()],
        ..wire::NodeView::default()
    })
}

fn group(name: &str, state: &str, owner: &str, reason: &str) -> GroupView {
    GroupView::from(wire::GroupView {
        id: "11111111-2222-4333-8444-555555555555".to_owned(),
        name: name.to_owned(),
        state: state.to_owned(),
        owner: owner.to_owned(),
        owner_id: 1,
        epoch: 7,
        reason: reason.to_owned(),
        type_name: "GenericApplication".to_owned(),
        group_type: 107,
        persistent_state: 1,
        priority: 2000,
        url: "http://127.0.0.1:20004/".to_owned(),
        ..wire::GroupView::default()
    })
}

fn resource(name: &str, group: &str, state: &str, status: &str) -> ResourceView {
    ResourceView::from(wire::ResourceView {
        id: "99999999-2222-4333-8444-555555555555".to_owned(),
        name: name.to_owned(),
        group: group.to_owned(),
        type_name: "Generic Application".to_owned(),
        owner: "n2".to_owned(),
        owner_id: 2,
        state: state.to_owned(),
        status_text: status.to_owned(),
        possible_owners: vec!["n1".to_owned(), "n2".to_owned(), "n3".to_owned()],
        ..wire::ResourceView::default()
    })
}

fn long(unit: &str) -> String {
    unit.chars().cycle().take(255).collect()
}

#[test]
fn nodes() {
    let nodes = [node(1, "n1", "Up"), node(2, &"long-name-".repeat(6), "Paused"), node(3, "n3", "Down")];
    let text = node_list(&PAGE, &nodes);
    check_width(&text);
    assert_snapshot!(text);
    check_width(&node_page(&PAGE, &nodes[1]));
}

#[test]
fn groups_with_every_kind_of_name() {
    let reason = "n1 went down: its lease ended, and no node but n2 may own the resource Disk 1 of this group";
    let groups = [
        group("Web", "Online", "n2", reason),
        group("Größe 網路 🙂", "PartialOnline", "n1", ""),
        group(&long("a long name "), "Failed", "n3", reason),
        group(&long("網"), "Pending", "n1", reason),
        group("red \x1b[31m bell \x07 newline \n", "Offline", "n1", "tab \t end"),
    ];
    let text = group_list(&PAGE, &groups);
    check_width(&text);
    assert!(!text.contains('\x1b') && !text.contains('\x07'));
    assert_snapshot!(text);
}

#[test]
fn a_pipe_has_one_whole_line_for_each_object() {
    let reason = "n1 went down: its lease ended, and no node but n2 may own the resource Disk 1 of this group";
    let groups = [group(&long("a long name "), "Failed", "n3", reason), group("Größe 網路 🙂", "Online", "n1", reason)];
    let text = group_list(&Page { columns: None, colour: false }, &groups);
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines.len(), 3, "{text}");
    assert!(lines[1..].iter().all(|line| line.ends_with(reason)), "{text}");
    let column = |line: &str| line[..line.find(reason).expect("it is there")].width();
    assert_eq!(column(lines[1]), column(lines[2]));
}

#[test]
fn one_group_with_its_resources() {
    let detail = GroupDetailView {
        node_checks: Vec::new(),
        copies: None,
        forbidden_nodes: Vec::new(),
        group: group("Web", "Online", "n2", "It was moved from n1 by request"),
        resource_details: vec![
            resource("Web Server", "Web", "Online", "the process 4711 runs since 2026-01-31 12:00:00, all is well"),
            resource(&long("x"), "Web", "OfflinePending", ""),
        ],
    };
    let text = group_page(&PAGE, &detail);
    check_width(&text);
    assert_snapshot!(text);
}

#[test]
fn resources_of_long_names_everywhere() {
    let resources =
        [resource(&long("ab"), &long("größe "), "OnlinePending", &long("text ")), resource("r", "g", "Online", "")];
    let text = resource_list(&PAGE, &resources);
    check_width(&text);
    let [resource, ..] = resources.clone();
    check_width(&resource_page(&PAGE, &ResourceDetailView { usage: None, resource, last_words: Vec::new() }));
    assert_snapshot!(resource_list(&PAGE, &resources[1..]));
}

#[test]
fn alerts_and_what_became_of_them() {
    let alert = AlertView {
        name: long("alert "),
        enabled: true,
        events: vec!["failover".to_owned(), "node-down".to_owned()],
        objects: vec!["group:Web".to_owned()],
        at_most: 10,
        way: "mail",
        mail: vec!["ada@example.org".to_owned(), "operations@example.org".to_owned()],
        ..AlertView::default()
    };
    let page = alert_page(&PAGE, &alert);
    assert!(page.contains("10 times in 10 minutes"), "{page}");
    check_width(&page);
    check_width(&alert_list(&PAGE, &[alert]));
    let failure = "it answers 503 Service Unavailable: busy".to_owned();
    let delivery =
        client::Delivery { event: 412, tries: 7, left_out: 3, failure, text: long("moved "), ..Default::default() };
    let list = delivery_list(&PAGE, &[DeliveryView::new("ops", delivery)]);
    check_width(&list);
    assert!(list.contains("given up") && list.contains("busy"), "{list}");
}

#[test]
fn events_are_told_to_the_end() {
    let event = wire::EventView {
        sequence: 12,
        time: "2026-01-31T12:00:00.123456Z".to_owned(),
        level: "Warning".to_owned(),
        subject_name: "Web".to_owned(),
        text: "Web moves from n1 to n3, because the service of n1 died".to_owned(),
        refused: vec![wire::Candidate { node: "n2".to_owned(), reason: "it is paused".to_owned() }],
        ..wire::EventView::default()
    };
    let event = EventView::new(event, &client::AccountNames::default());
    let text = events_page(&PAGE, std::slice::from_ref(&event), &jiff::tz::TimeZone::UTC);
    check_width(&text);
    assert_snapshot!(text);
    assert!(!event_page(&PAGE, &event, &jiff::tz::TimeZone::UTC).contains("TIME"));
}

#[test]
fn a_plan_says_who_moves_and_who_stops_and_how_to_do_it() {
    let group = |name: &str, effect: &str, lasts_ms, because: &str| wire::PlannedGroupView {
        name: name.to_owned(),
        effect: effect.to_owned(),
        from: "n1".to_owned(),
        to: "n2".to_owned(),
        begins_ms: 1_500,
        lasts_ms,
        because: because.to_owned(),
        ..wire::PlannedGroupView::default()
    };
    let groups = vec![
        group("Web", "moves", Some(350), ""),
        group(&long("a long name "), "moves", None, ""),
        group("App", "stops", None, "no node that could run it has room for it"),
    ];
    let plan = wire::PlanView { groups, at_rest: true, duration_ms: Some(12_300), ..wire::PlanView::default() };
    let view = PlanView::new(plan, &client::AccountNames::default());
    let text = plan_page(&PAGE, &view.with_command("quorate node drain n1 --if-unchanged 7-a".into(), "7-a".into()));
    check_width(&text);
    let expected = [
        "after 2 s  350 ms",
        "unknown",
        "App would not run, because no node that could run it has room for it.",
        "The cluster settles after 13 s.",
        "  quorate node drain n1 --if-unchanged 7-a",
    ];
    for part in expected {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

#[test]
fn an_explanation_begins_with_what_is_and_ends_with_what_helps() {
    let obstacle = wire::StatementView {
        text: "Its owner n1 is paused.".to_owned(),
        rule: "policies 12.3".to_owned(),
        in_ms: Some(90_000),
        ..wire::StatementView::default()
    };
    let explained = wire::ExplanationView {
        summary: "Group \"Web\" is Offline on n1.".to_owned(),
        obstacles: vec![obstacle],
        next: vec!["quorate node resume n1".to_owned()],
        ..wire::ExplanationView::default()
    };
    let view = ExplanationView::new(explained, &client::AccountNames::default());
    assert_eq!(
        explanation_page(&PAGE, &view),
        "Group \"Web\" is Offline on n1.\n\nWhat is blocking it:\n  in 90 s: Its owner n1 is paused. \
         [policies 12.3]\n\n\
         next:  quorate node resume n1\n"
    );
}

#[test]
fn properties_say_what_is_set() {
    let property = |name: &str, value, is_default, read_only| PropertyView {
        name: name.to_owned(),
        syntax: "DWORD".to_owned(),
        value,
        default: serde_json::json!(0),
        is_default,
        read_only,
        range: None,
        unit: Some("h".to_owned()),
        meaning: Some("how long failovers of the group are counted before they are forgotten".to_owned()),
    };
    let properties = [
        property("FailoverPeriod", serde_json::json!(6), true, false),
        property("FailoverThreshold", serde_json::json!(u32::MAX), false, false),
        property("Name", serde_json::json!(long("Größe ")), false, true),
    ];
    let text = property_list(&PAGE, &properties);
    check_width(&text);
    assert_snapshot!(text);
}

#[test]
fn states_are_coloured_only_on_request() {
    let nodes = [node(1, "n1", "Up")];
    assert!(!node_list(&PAGE, &nodes).contains('\x1b'));
    assert!(node_list(&Page { colour: true, ..PAGE }, &nodes).contains('\x1b'));
}

#[test]
fn isolated_node_is_listed_as_such() {
    let mut isolated = node(1, "n1", "Down");
    isolated.status_information = 1;
    assert!(node_list(&PAGE, &[isolated]).contains("Isolated"));
}

#[test]
fn a_narrow_page_is_not_exceeded() {
    let page = Page { columns: Some(40), colour: false };
    for line in group_list(&page, &[group(&long("name "), "Online", "n1", "reason")]).lines() {
        assert!(line.width() <= 40, "{line}");
    }
}
