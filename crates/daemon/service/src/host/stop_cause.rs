//! Why a resource is stopped, as its library is told.

use cluster_state::State;
use cluster_state::runtime::MoveCause;
use host_proto::host::StopCause;
use model::ResourceId;

// CLUSTER_RESOURCE_STATE_CHANGE_REASON.
const UNKNOWN: u32 = 0;
const MOVE: u32 = 1;
const FAILOVER: u32 = 2;
const FAILED_MOVE: u32 = 3;
const SHUTDOWN: u32 = 4;

pub(super) fn of(state: &State, resource: ResourceId) -> StopCause {
    let Some(group) = state.config().resources.get(&resource).map(|resource| resource.group) else {
        return StopCause::default();
    };
    let reason = match state.group_runtime(group).and_then(|group| group.moving).map(|moving| moving.why) {
        None if state.group_runtime(group).is_some_and(|group| group.shutting_down) => SHUTDOWN,
        None => UNKNOWN,
        Some(MoveCause::ResourceFailed(_) | MoveCause::CutOff(_)) => FAILOVER,
        Some(MoveCause::Returning(_)) => FAILED_MOVE,
        Some(_) => MOVE,
    };
    StopCause { reason, is_deleted: state.config().groups[&group].deleting }
}
