//! Property test with arbitrary configuration commands, valid and invalid: nothing panics, a refusal changes nothing,
//! and the state always round-trips through its image.

use bytes::Bytes;
use cluster_state::command::{
    BatchStep, ClusterCommand, Command, Entry, GroupCommand, LogCommand, MemberCommand, NewNode, NodeCommand,
    PropertyChange, PropertyScope, RegistryCommand, ResourceCommand, ResourceTypeCommand,
};
use cluster_state::{State, StateImage};
use model::ObjectKind;
use model::property;
use model::{ClusterTime, GroupId, Guid, Incarnation, NodeId, RequestId, ResourceId, Value, WallTime};
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::BoxedStrategy;
use proptest::test_runner::FileFailurePersistence;
use state_fixture::form;

// The larger strategies are boxed, because their value trees would overflow the stack of a test thread.

/// Draws from few ids, so that they collide. 1 to 3 are the ids of the core objects.
fn guid() -> impl Strategy<Value = Guid> {
    (1u8..12).prop_map(|number| Guid([number; 16]))
}

/// Usually one of `names`; otherwise an id used as a name, or an invalid name.
fn name_among(names: &[&'static str]) -> BoxedStrategy<String> {
    prop_oneof![
        12 => select(names.to_vec()).prop_map(String::from),
        2 => guid().prop_map(|guid| guid.to_string()),
        1 => guid().prop_map(|guid| format!("{{{}}}", guid.to_string().to_uppercase())),
        1 => "\\PC{0,6}",
        1 => select(vec!["", " ", "\0", "x\\y", "\\x", "[a]"]).prop_map(String::from),
    ]
    .boxed()
}

fn group_name() -> BoxedStrategy<String> {
    name_among(&["g", "H", "h", "new", "Cluster Group", "available STORAGE"])
}

fn resource_name() -> BoxedStrategy<String> {
    name_among(&["a", "B", "b", "c", "D", "new", "Cluster Name"])
}

fn node_name() -> BoxedStrategy<String> {
    name_among(&["n1", "N2", "n3", "2", "n4", "C"])
}

fn name() -> BoxedStrategy<String> {
    prop_oneof![group_name(), resource_name(), node_name()].boxed()
}

fn type_name() -> impl Strategy<Value = String> {
    let names = vec!["Generic Application", "generic script", "Network Name", "T", "t", "Nothing", "x\\y", ""];
    select(names).prop_map(String::from)
}

fn value() -> BoxedStrategy<Value> {
    prop_oneof![
        (0u32..5).prop_map(Value::Dword),
        any::<u32>().prop_map(Value::Dword),
        any::<u64>().prop_map(Value::Qword),
        name().prop_map(Value::Sz),
        name().prop_map(Value::ExpandSz),
        vec(name(), 0..3).prop_map(Value::MultiSz),
        vec(any::<u8>(), 0..4).prop_map(|bytes| Value::Binary(Bytes::from(bytes))),
    ]
    .boxed()
}

fn property_name() -> BoxedStrategy<String> {
    let kinds =
        [ObjectKind::Cluster, ObjectKind::Node, ObjectKind::Group, ObjectKind::Resource, ObjectKind::ResourceType];
    let mut names: Vec<String> =
        kinds.into_iter().flat_map(property::table).map(|row| row.name.to_lowercase()).collect();
    names.extend(
        ["CommandLine", "Colour", "Contains", "DependsOn", "PossibleOwners", "Type", "", "x\0"].map(String::from),
    );
    select(names).boxed()
}

fn changes() -> BoxedStrategy<Vec<PropertyChange>> {
    let change = (property_name(), option::weighted(0.8, value()));
    vec(change.prop_map(|(name, value)| PropertyChange { name, value }), 0..3).boxed()
}

fn scope() -> impl Strategy<Value = PropertyScope> {
    select(vec![PropertyScope::Common, PropertyScope::Private])
}

fn path() -> BoxedStrategy<String> {
    let class =
        select(vec!["Groups", "RESOURCES", "Nodes", "ResourceTypes", "Networks", "App", "app", "", "Parameters"]);
    let object = prop_oneof![guid().prop_map(|guid| guid.to_string()), name(), type_name()];
    let below = select(vec!["Parameters", "x", "RegSync", ""]);
    prop_oneof![
        class.clone().prop_map(String::from),
        (class.clone(), object.clone()).prop_map(|(class, object)| format!("{class}\\{object}")),
        (class, object, below).prop_map(|(class, object, below)| format!("{class}\\{object}\\{below}")),
    ]
    .boxed()
}

fn step() -> BoxedStrategy<BatchStep> {
    let value_name = || prop_oneof![property_name(), name()];
    prop_oneof![
        (value_name(), value()).prop_map(|(name, value)| BatchStep::SetValue { name, value }),
        path().prop_map(|path| BatchStep::CreateKey { path }),
        path().prop_map(|path| BatchStep::DeleteKey { path }),
        value_name().prop_map(|name| BatchStep::DeleteValue { name }),
        value_name().prop_map(|name| BatchStep::ValueNotExists { name }),
        (value_name(), value()).prop_map(|(name, value)| BatchStep::ValueNotEquals { name, value }),
        path().prop_map(|path| BatchStep::KeyNotExists { path }),
    ]
    .boxed()
}

fn registry() -> impl Strategy<Value = LogCommand> {
    let value_name = || prop_oneof![property_name(), name()];
    let valid = model::security::default_descriptor().encode();
    let descriptor = option::of(prop_oneof![Just(valid), vec(any::<u8>(), 0..3).prop_map(Bytes::from)]);
    let command = prop_oneof![
        path().prop_map(|path| RegistryCommand::CreateKey { path }),
        (path(), any::<bool>()).prop_map(|(path, tree)| RegistryCommand::DeleteKey { path, tree }),
        (path(), value_name(), value()).prop_map(|(path, name, value)| RegistryCommand::SetValue { path, name, value }),
        (path(), value_name()).prop_map(|(path, name)| RegistryCommand::DeleteValue { path, name, must_exist: false }),
        (path(), descriptor, 0_u32..17).prop_map(|(path, descriptor, parts)| RegistryCommand::SetSecurity {
            path,
            descriptor,
            parts
        }),
        (path(), vec(step(), 0..4)).prop_map(|(root, steps)| RegistryCommand::Batch { root, steps }),
    ];
    command.prop_map(|command| Command::Registry(command).into())
}

fn new_node() -> impl Strategy<Value = NewNode> {
    (0u32..5, node_name(), select(vec!["host:3343", ""])).prop_map(|(id, name, address)| NewNode {
        id: NodeId(id),
        name,
        storage: 1,
        address: address.into(),
    })
}

fn node_or_cluster() -> impl Strategy<Value = LogCommand> {
    let member = prop_oneof![
        new_node().prop_map(MemberCommand::Add),
        (1u32..4, any::<u64>()).prop_map(|(node, incarnation)| MemberCommand::Join {
            node: NodeId(node),
            incarnation: Incarnation(incarnation),
            release_key: Bytes::new(),
            version: "1".into(),
            pid: 1,
            versions: model::level::SUPPORTED_VERSIONS,
            ignore_persistent_state: false,
            lost_lease: false,
        }),
        node_name().prop_map(|node| MemberCommand::Evict { node }),
    ];
    let node = prop_oneof![
        node_name().prop_map(|node| NodeCommand::Pause { node }),
        (node_name(), scope(), changes()).prop_map(|(node, scope, changes)| NodeCommand::SetProperties {
            node,
            scope,
            changes
        }),
    ];
    let cluster = prop_oneof![
        node_name().prop_map(|name| ClusterCommand::Rename { name }),
        (scope(), changes()).prop_map(|(scope, changes)| ClusterCommand::SetProperties { scope, changes }),
    ];
    prop_oneof![
        member.prop_map(LogCommand::Member),
        node.prop_map(|command| Command::Node(command).into()),
        cluster.prop_map(|command| Command::Cluster(command).into()),
    ]
}

fn group() -> impl Strategy<Value = LogCommand> {
    let group_type = select(vec![9999, 1, 107]);
    let command = prop_oneof![
        4 => (guid(), group_name(), group_type, 0u32..5).prop_map(|(id, name, group_type, owner)| GroupCommand::Create {
            id: GroupId(id),
            name,
            group_type,
            owner: NodeId(owner),
        }),
        1 => (group_name(), any::<bool>()).prop_map(|(group, force)| GroupCommand::Delete { group, force }),
        1 => (group_name(), group_name()).prop_map(|(group, name)| GroupCommand::Rename { group, name }),
        1 => (group_name(), vec(node_name(), 0..3)).prop_map(|(group, nodes)| GroupCommand::SetPreferredOwners { group, nodes }),
        1 => (group_name(), scope(), changes()).prop_map(|(group, scope, changes)| GroupCommand::SetProperties {
            group,
            scope,
            changes,
        }),
        1 => group_name().prop_map(|group| GroupCommand::Online { group, node: None, flags: 0 }),
        1 => group_name().prop_map(|group| GroupCommand::Offline { group, flags: 0 }),
    ];
    command.prop_map(|command| Command::Group(command).into())
}

fn resource() -> impl Strategy<Value = LogCommand> {
    let expression = prop_oneof![
        Just(String::new()),
        (resource_name(), resource_name()).prop_map(|(a, b)| format!("[{a}] or [{b}]")),
        (resource_name(), resource_name()).prop_map(|(a, b)| format!("[{a}] and [{b}]")),
        "\\PC{0,8}",
    ];
    let command = prop_oneof![
        6 => (guid(), group_name(), resource_name(), type_name(), any::<bool>()).prop_map(
            |(id, group, name, type_name, separate_monitor)| ResourceCommand::Create {
                id: ResourceId(id),
                group,
                name,
                type_name,
                separate_monitor,
            }
        ),
        1 => resource_name().prop_map(|resource| ResourceCommand::Delete { resource }),
        1 => (resource_name(), resource_name()).prop_map(|(resource, name)| ResourceCommand::Rename { resource, name }),
        1 => (resource_name(), scope(), changes())
            .prop_map(|(resource, scope, changes)| ResourceCommand::SetProperties { resource, scope, changes }),
        3 => (resource_name(), resource_name()).prop_map(|(resource, provider)| ResourceCommand::AddDependency { resource, provider }),
        1 => (resource_name(), resource_name()).prop_map(|(resource, provider)| ResourceCommand::RemoveDependency { resource, provider }),
        2 => (resource_name(), expression)
            .prop_map(|(resource, expression)| ResourceCommand::SetDependencies { resource, expression }),
        1 => (resource_name(), node_name()).prop_map(|(resource, node)| ResourceCommand::AddPossibleOwner { resource, node }),
        2 => (resource_name(), node_name()).prop_map(|(resource, node)| ResourceCommand::RemovePossibleOwner { resource, node }),
        2 => (resource_name(), group_name()).prop_map(|(resource, group)| ResourceCommand::ChangeGroup { resource, group }),
        1 => resource_name().prop_map(|resource| ResourceCommand::Online { resource, flags: 0 }),
    ];
    command.prop_map(|command| Command::Resource(command).into())
}

fn resource_type() -> impl Strategy<Value = LogCommand> {
    let command = prop_oneof![
        (type_name(), any::<u32>()).prop_map(|(name, interval_ms)| ResourceTypeCommand::Create {
            name,
            display_name: String::new(),
            dll_name: "x".into(),
            looks_alive_ms: interval_ms,
            is_alive_ms: 0,
        }),
        type_name().prop_map(|type_name| ResourceTypeCommand::Delete { type_name }),
        (type_name(), scope(), changes()).prop_map(|(type_name, scope, changes)| {
            ResourceTypeCommand::SetProperties { type_name, scope, changes }
        }),
    ];
    command.prop_map(|command| Command::ResourceType(command).into())
}

fn command() -> impl Strategy<Value = LogCommand> {
    prop_oneof![
        4 => registry().boxed(),
        2 => node_or_cluster().boxed(),
        4 => group().boxed(),
        6 => resource().boxed(),
        1 => resource_type().boxed(),
    ]
}

/// Returns the commands that create two groups with resources and bring one node up.
fn setup_commands() -> Vec<LogCommand> {
    let group = |number: u8, name: &str| {
        let (id, name) = (GroupId(Guid([number; 16])), name.into());
        Command::Group(GroupCommand::Create { id, name, group_type: 9999, owner: NodeId(1) })
    };
    let resource = |number: u8, name: &str, group: &str| {
        Command::Resource(ResourceCommand::Create {
            id: ResourceId(Guid([number; 16])),
            group: group.into(),
            name: name.into(),
            type_name: "Generic Script".into(),
            separate_monitor: false,
        })
    };
    let join = LogCommand::Member(MemberCommand::Join {
        node: NodeId(1),
        incarnation: Incarnation(1),
        release_key: Bytes::new(),
        version: "1".into(),
        pid: 1,
        versions: model::level::SUPPORTED_VERSIONS,
        ignore_persistent_state: false,
        lost_lease: false,
    });
    let (groups, in_g) = ([group(4, "g"), group(5, "h")], ["a", "b", "c"]);
    let in_g = in_g.into_iter().zip(6u8..).map(|(name, number)| resource(number, name, "g"));
    let requests = groups.into_iter().chain(in_g).chain([resource(9, "d", "h")]);
    [LogCommand::Form(form(3)), join].into_iter().chain(requests.map(LogCommand::Client)).collect()
}

/// Returns the state's image without the fields that even a refused entry changes.
fn comparable_image(state: &State) -> StateImage {
    let mut image = state.to_image();
    (image.time, image.wall, image.index) = Default::default();
    image.runtime.local = Default::default();
    image.replies.clear();
    image.reply_order.clear();
    image.recent_outcomes = Default::default();
    image
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 128,
        max_shrink_iters: 2_000,
        failure_persistence: Some(Box::new(FileFailurePersistence::Direct("tests/configuration.regressions"))),
        ..ProptestConfig::default()
    })]

    #[test]
    fn arbitrary_commands_keep_the_state_consistent(
        formed in prop::bool::weighted(0.95),
        commands in vec(command(), 1..120),
    ) {
        let mut state = State::empty();
        let first = if formed { setup_commands() } else { Vec::new() };
        for (index, command) in first.into_iter().chain(commands).enumerate() {
            let index = index as u64 + 1;
            let (time, request) = (ClusterTime(index), Some(RequestId(index.into())));
            let before = state.clone();
            let outcome = state.apply(index, &Entry { time, wall: WallTime(index), zone_offset_s: 0, request, request_age_ms: 0, reason: None, requester: None, command: command.clone() });
            match outcome.reply {
                Some(Err(refusal)) => {
                    prop_assert!(!refusal.message.is_empty());
                    prop_assert_eq!(comparable_image(&state), comparable_image(&before), "refused {} changed the state: {:?}", refusal, command);
                    prop_assert!(outcome.notifications.is_empty(), "refused {} was told: {:?}", refusal, command);
                }
                Some(Ok(_)) => {
                    let back = State::from_image(state.to_image());
                    prop_assert_eq!(back.as_ref().ok(), Some(&state), "{:?} after {:?}", back.as_ref().err(), command);
                }
                None => prop_assert!(false, "no answer to {:?}", command),
            }
        }
    }
}
