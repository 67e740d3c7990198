//! Strategies for the commands that members propose.

use super::*;

fn pause_command() -> impl Strategy<Value = MemberCommand> {
    use cluster_state::command::{Rejoin, Thawed};
    prop_oneof![
        (node_id(), incarnation(), any::<(u64, String, u32)>()).prop_map(
            |(node, incarnation, (generation, version, pid))| {
                MemberCommand::Rejoin(Rejoin { node, incarnation, generation, version, pid })
            }
        ),
        (node_id(), incarnation(), any::<(u64, u64)>()).prop_map(|(node, incarnation, (number, frozen_ms))| {
            MemberCommand::Thawed(Thawed { node, incarnation, number, frozen_ms })
        }),
    ]
}

fn join() -> impl Strategy<Value = MemberCommand> {
    (node_id(), incarnation(), bytes(), text(), any::<u32>(), version(), version(), any::<[bool; 2]>()).prop_map(
        |(node, incarnation, release_key, version, pid, lowest, highest, [ignore_persistent_state, lost_lease])| {
            MemberCommand::Join {
                node,
                incarnation,
                release_key,
                version,
                pid,
                versions: VersionRange { lowest, highest },
                ignore_persistent_state,
                lost_lease,
            }
        },
    )
}

pub(super) fn member() -> impl Strategy<Value = LogCommand> {
    use MemberCommand::*;
    let down = prop_oneof![Just(DownCause::LeaseExpired), Just(DownCause::Restarted), Just(DownCause::GatesClosed)];
    let release =
        prop_oneof![Just(ReleaseCause::ServiceDied), Just(ReleaseCause::LeaseEnded), Just(ReleaseCause::Stopped)];
    let groups = vec((group_id(), any::<u64>().prop_map(Epoch)), 0..4);
    prop_oneof![
        new_node().prop_map(Add),
        join(),
        (node_id(), incarnation(), down, any::<(u32, u64)>()).prop_map(
            |(node, incarnation, cause, (silent_ms, generation))| Down {
                generation,
                node,
                incarnation,
                cause,
                silent_ms
            }
        ),
        (node_id(), incarnation(), release, groups).prop_map(|(node, incarnation, cause, groups)| Released {
            node,
            incarnation,
            cause,
            groups
        }),
        (node_id(), incarnation(), any::<u32>(), any::<u64>())
            .prop_map(|(node, incarnation, number, lease_ms)| HandOver { node, incarnation, number, lease_ms }),
        (node_id(), incarnation(), any::<u32>(), text()).prop_map(|(node, incarnation, number, version)| HandedOver {
            versions: model::level::SUPPORTED_VERSIONS,
            node,
            incarnation,
            number,
            version
        }),
        (node_id(), incarnation()).prop_map(|(node, incarnation)| Stopping { node, incarnation }),
        (node_id(), incarnation(), vec(adapter(), 0..3)).prop_map(|(node, incarnation, adapters)| Adapters {
            node,
            incarnation,
            adapters
        }),
        (node_id(), incarnation(), resource_id(), text()).prop_map(|(node, incarnation, resource, service)| {
            RanOutsideCluster { node, incarnation, resource, service }
        }),
        (node_id(), incarnation(), description()).prop_map(|(node, incarnation, description)| Described {
            node,
            incarnation,
            description
        }),
        service_commands::memory_copied(),
        (node_id(), incarnation(), vec((resource_id(), text()), 0..3))
            .prop_map(|(node, incarnation, missing)| MissingVolumes { node, incarnation, missing }),
        (node_id(), incarnation(), any::<u32>()).prop_map(|(node, incarnation, mb)| Memory { node, incarnation, mb }),
        text().prop_map(|node| Evict { node }),
        check_results(),
        replica_command(),
        Just(Compare),
        any::<u32>().prop_map(|ms| WitnessLatency { ms }),
        pause_command(),
        fencing_command(),
        (node_id(), incarnation(), any::<u64>(), text(), vec(any::<u32>(), 0..4)).prop_map(
            |(node, incarnation, index, version, parts)| MemberCommand::Digest {
                node,
                incarnation,
                index,
                digest: cluster_state::command::Digest { version, parts }
            }
        ),
    ]
    .prop_map(LogCommand::Member)
}

fn adapter() -> impl Strategy<Value = Adapter> {
    let v4 = (any::<std::net::Ipv4Addr>(), 0..=32_u8).prop_map(|(address, prefix)| (address.into(), prefix));
    let v6 = (any::<std::net::Ipv6Addr>(), 0..=128_u8).prop_map(|(address, prefix)| (address.into(), prefix));
    let subnet = prop_oneof![v4, v6].prop_map(|(address, prefix)| Subnet { address, prefix });
    (text(), text(), any::<bool>(), any::<bool>(), vec(subnet, 0..3))
        .prop_map(|(name, id, ready, dhcp, addresses)| Adapter { name, id, ready, dhcp, addresses })
}

fn fencing_command() -> impl Strategy<Value = MemberCommand> {
    use cluster_state::command::{HostInfo, HostReport, LeftoverReport, StepOutcome, UpdateStepReport};
    use model::watchdog::{WatchdogStatus, WatchdogTimes};
    let armed =
        any::<(u32, u64)>().prop_map(|(timeout, stop)| WatchdogStatus::Armed(WatchdogTimes::new(timeout, stop)));
    let status = prop_oneof![Just(WatchdogStatus::Off), armed, text().prop_map(WatchdogStatus::Failed)];
    prop_oneof![
        (node_id(), incarnation(), any::<u64>(), status).prop_map(|(node, incarnation, number, watchdog)| {
            let host = HostInfo { can_be_paused: true, version: model::level::SUPPORTED_VERSIONS.lowest, watchdog };
            MemberCommand::Host(HostReport { node, incarnation, number, host })
        }),
        (node_id(), any::<u64>(), proptest::collection::btree_set(resource_id(), 0..3)).prop_map(
            |(node, index, unterminated)| MemberCommand::Leftovers(LeftoverReport { node, index, unterminated })
        ),
        node_id().prop_map(|node| MemberCommand::StopOverdue { node }),
        node_id().prop_map(|node| MemberCommand::PowerOffFailed { node }),
        (node_id(), text()).prop_map(|(node, address)| MemberCommand::Renumbered { node, address }),
        (node_id(), incarnation(), any::<u64>(), 0..3_usize).prop_map(|(node, incarnation, revision, kind)| {
            let outcomes =
                [StepOutcome::Succeeded, StepOutcome::Retryable("a".into()), StepOutcome::Failed(String::new())];
            MemberCommand::UpdateStep(UpdateStepReport { node, incarnation, revision, outcome: outcomes[kind].clone() })
        }),
    ]
}

fn check_results() -> impl Strategy<Value = MemberCommand> {
    (node_id(), incarnation(), vec((text(), proptest::option::of(text())), 0..3)).prop_map(
        |(node, incarnation, results)| {
            MemberCommand::CheckResults(cluster_state::command::CheckResults {
                node,
                incarnation,
                probed_after: Some(7),
                results,
            })
        },
    )
}

fn replica_command() -> impl Strategy<Value = MemberCommand> {
    (resource_id(), any::<u64>(), proptest::option::of(text())).prop_map(|(resource, step, error)| {
        let change = replication::Change::StepDone { step, error };
        MemberCommand::Replica(cluster_state::command::ReplicaCommand {
            resource,
            attempt: model::Attempt(step),
            change,
        })
    })
}
