//! An entry has to end, whatever limits the administrator has set for restarts and failovers.

use crate::cases::script::set_up;
use crate::world::World;
use model::GroupState;

#[test]
fn role_without_replicas_stays_failed() {
    for limits in [
        ["set resource role RestartDelay 0", "set resource role RestartPeriod 0"],
        ["set resource role RestartThreshold 0", "set group DB FailoverPeriod 0"],
    ] {
        let mut world = World::new();
        set_up(&mut world, &["nodes n1 n2", "up n1 n2", "group DB", r#"resource role in DB type "Primary Role""#]);
        set_up(&mut world, &limits);
        set_up(&mut world, &["online group DB"]);
        assert_eq!(world.state.group_state(world.group("DB").unwrap()), GroupState::Failed, "{limits:?}");
    }
}
