//! Case syntax for what nodes report about their watchdogs and leftovers.

use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::command::{HostInfo, HostReport, LeftoverReport, MemberCommand};
use model::NodeId;
use model::watchdog::{WatchdogStatus, WatchdogTimes};

/// `watchdog [earlier-life] [late]  off|SECONDS|WHY-NOT`
pub(crate) fn watchdog(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let number = world.state.host_reports(node) + u64::from(!tokens.accept("late"));
    let version = world.state.version();
    let status = tokens.next("a status")?;
    let can_be_paused = status.ends_with("-in-guest");
    let watchdog = match status.trim_end_matches("-in-guest").parse() {
        Ok(seconds) => WatchdogStatus::Armed(WatchdogTimes::new(seconds, world.state.desired_watchdog(node).stop_ms)),
        Err(_) if status == "off" => WatchdogStatus::Off,
        Err(_) => WatchdogStatus::Failed(status),
    };
    let host = HostInfo { version, watchdog, can_be_paused };
    Ok(MemberCommand::Host(HostReport { node, incarnation, number, host }))
}

/// `unterminated [late] [RESOURCE ...]`
pub(crate) fn unterminated(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let index = if tokens.accept("late") { 0 } else { world.state.index() };
    let names = std::iter::from_fn(|| tokens.try_next());
    let unterminated = names.map(|name| world.resource(&name)).collect::<Result<_, _>>()?;
    Ok(MemberCommand::Leftovers(LeftoverReport { node, index, unterminated }))
}
