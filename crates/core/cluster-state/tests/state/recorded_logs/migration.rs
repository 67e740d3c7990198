//! Decision 0008: what an earlier release has stored is raised by one entry, and loses nothing.

use super::{logs, replay};
use crate::cases::script::set_up;
use crate::invariants;
use crate::world::World;
use api::keys;
use cluster_state::State;
use cluster_state::command::LogCommand;
use model::level::SUPPORTED_VERSIONS;
use model::{Value, Version};

fn migrate(state: &State) -> State {
    let (mut raised, entry) =
        (state.clone(), state_fixture::entry(state.time().0, LogCommand::Migrate(SUPPORTED_VERSIONS.highest)));
    assert!(raised.apply(state.index() + 1, &entry).reply.unwrap().is_ok());
    assert_eq!(raised.version(), SUPPORTED_VERSIONS.highest);
    raised
}

fn reload(state: &State) -> State {
    let snapshot = store_proto::snapshot::encode_snapshot(&state.to_image());
    State::from_image(store_proto::snapshot::decode_snapshot(&snapshot).unwrap()).unwrap()
}

#[test]
fn state_of_every_recorded_log_is_raised_whole() {
    let states = logs().into_iter().map(|log| (replay(&log, usize::MAX).unwrap(), log));
    let mut levels = std::collections::BTreeSet::new();
    for (old, log) in states.filter(|(state, _)| state.needs_migration()) {
        levels.insert(old.version().level);
        let raised = migrate(&old);
        invariants::check_derived(&raised);
        assert!(raised == migrate(&reload(&old)), "{}: a node with a snapshot has another state", log.display());
        assert!(!raised.config().cluster.upgrade_in_progress);
        assert!(resource_schema::BUILT_IN_TYPES.iter().all(|it| raised.resolve_type(it.name).is_ok()));
        for (path, key) in old.hive().walk() {
            let find = |path: &str, name: &str| raised.hive().value(path, name);
            let moved_path = path.replacen("ClusterNodeChecks", "ClusterNodeChecks (application data)", 1);
            for (name, value) in key.values() {
                let places =
                    [find(&path, name), find(&path, &format!("{name} (application data)")), find(&moved_path, name)];
                let is_level =
                    [keys::FUNCTIONAL_LEVEL, keys::UPGRADE_VERSION, keys::UPGRADE_IN_PROGRESS].contains(&name);
                assert!(is_level || places.contains(&Some(value)), "{}: {path} has lost {name}", log.display());
            }
        }
    }
    assert_eq!(Vec::from_iter(levels), [1, 2, 3]);
}

/// Returns a cluster in which applications use names that later became settings.
fn cluster_with_collisions() -> World {
    let mut world = World { version: Version { level: 1, revision: 0 }, ..World::new() };
    set_up(&mut world, &["nodes n1 n2", "up n1 n2 versions 1..1", "group Web", "type Container dll /opt/own.so"]);
    let group = world.group("Web").unwrap();
    set_up(
        &mut world,
        &[
            &format!(r"reg set Groups\{group} OnActiveCommand sz:reboot"),
            &format!(r#"reg set Groups\{group} "OnActiveCommand (application data)" sz:taken"#),
            &format!(r"reg set Groups\{group} Copies dword:2"),
            r#"reg set "" WatchdogTimeout dword:30"#,
            r#"reg set "" MaintenanceMode dword:1"#,
            r#"batch "" create ClusterNodeChecks\a, set command sz:reboot"#,
        ],
    );
    world
}

fn assert_is_set_aside(hive: &model::Hive, group: &str) {
    let text = |text: &str| Value::Sz(text.into());
    for (path, name, value) in [
        (group, "OnActiveCommand", None),
        (group, "OnActiveCommand (application data)", Some(text("taken"))),
        (group, "OnActiveCommand (application data 2)", Some(text("reboot"))),
        (group, "Copies (application data)", Some(Value::Dword(2))),
        ("", "WatchdogTimeout", None),
        ("", "WatchdogTimeout (application data)", Some(Value::Dword(30))),
        (r"ClusterNodeChecks\a", "command", None),
        (r"ClusterNodeChecks (application data)\a", "command", Some(text("reboot"))),
    ] {
        assert_eq!(hive.value(path, name), value.as_ref(), "{path} {name}");
    }
}

#[test]
fn application_data_never_becomes_a_setting() {
    let world = cluster_with_collisions();
    let (raised, group) = (migrate(&world.state), world.group("Web").unwrap());
    assert_is_set_aside(raised.hive(), &keys::Object::Group(group).path());
    let cluster = &raised.config().cluster;
    assert!(cluster.watchdog_timeout_s == 0 && !cluster.in_maintenance && raised.config().is_ordinary(group));
    let library = raised.hive().value(r"ResourceTypes\Container", "DllName (application data)");
    assert_eq!(library, Some(&Value::Sz("/opt/own.so".into())));
    let events = raised.events_after(world.state.last_event(), usize::MAX);
    assert_eq!(events.iter().filter(|event| event.text.to_string().contains("was renamed")).count(), 7);
    assert_eq!(migrate(&raised).last_event(), raised.last_event(), "a repeated entry does nothing");
}

#[test]
fn backups_take_the_same_path() {
    let mut world = cluster_with_collisions();
    let group = keys::Object::Group(world.group("Web").unwrap()).path();
    let mut backup = world.state.hive().clone();
    api::migration::raise_backup(&mut backup);
    assert_is_set_aside(&backup, &group);
    world.rebuild(world.node("n1").unwrap());
    assert_eq!(world.state.version(), SUPPORTED_VERSIONS.highest);
    assert_is_set_aside(world.state.hive(), &group);
}
