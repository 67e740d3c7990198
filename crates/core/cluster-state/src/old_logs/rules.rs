//! What each old functional level decides differently.

macro_rules! old_rules {
    ($(below $level:literal { $($(#[$doc:meta])* $rule:ident,)* })*) => {
        /// The old rules that hold at one functional level.
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        pub(crate) struct OldRules {
            pub(super) level: u16,
            $($($(#[$doc])* pub(crate) $rule: bool,)*)*
        }

        impl OldRules {
            pub(super) fn at(level: u16) -> OldRules {
                OldRules { level, $($($rule: level < $level && !is_switched_off(stringify!($rule)),)*)* }
            }
        }

        /// The name of each old rule, and the last level that has it.
        #[cfg(feature = "fault-injection")]
        pub const OLD_RULES: &[(&str, u16)] = &[$($((stringify!($rule), $level - 1),)*)*];
    };
}

old_rules! {
    below 2 {
        /// Messages are stored as text, without their arguments.
        plain_text,
        /// Events have the latest time that any leader had.
        wall_never_goes_back,
        /// Only the newest 4,096 requests are remembered.
        no_result_codes,
        no_security_level,
        no_history,
        /// Events about health faults cite another rule.
        health_fault_label,
        /// A node's Address is an unknown property.
        fixed_node_address,
        /// A node that is added under the name of an evicted one does not get its positions in owner lists.
        forgets_owner_positions,
        /// The group type of shared volumes is reserved.
        no_volume_groups,
        /// A dependency of a resource on itself is a wrong parameter, not a cycle.
        self_dependency_is_invalid,
        /// No private property takes effect while its resource is online.
        changes_need_restart,
        /// An interface loses a subnet as soon as its adapter has no address there.
        forgets_lost_subnets,
        /// An address whose network is down uses up restarts and failovers.
        ignores_networks,
        /// Leases do not grow with the distance between nodes.
        one_lease_length,
        /// No group waits for what may be left of it on a lost node.
        no_leftovers,
        /// A release with a failed `terminate` is ignored, so the lease has to expire.
        ignores_incomplete_release,
        no_durations,
        /// A failed resource is terminated without waiting for its dependents.
        terminates_at_once,
        /// A resource that was killed during its stop gets no event.
        no_kill_event,
        /// A forced offline does not end a start.
        start_cannot_be_ended,
        /// A failed resource that is taken offline stays Failed, and the request is refused after it was stored.
        failed_stays_failed,
        /// A parked group that is on its way back takes no room on its target.
        no_room_for_return,
    }
    below 3 {
        /// The rights of a token are not checked again when its request is applied.
        unchecked_tokens,
        /// Alerts, secrets, node checks and checkpoints are not in the history, nor in transactions.
        no_records,
        no_freezing,
        /// WitnessLatency is a name like any other.
        no_witness_latency,
        /// An address from DHCP belongs to no network.
        ignores_leased_addresses,
        /// Groups wait for their preferred nodes after forced quorum.
        waits_after_forced_quorum,
        /// The memory of a migrated machine waits on its target however long its start takes.
        keeps_stranded_migrations,
        /// Discarding that memory gets no event.
        no_discard_event,
        /// Any disk of its group keeps a machine from migrating.
        no_bare_disks,
        /// A release that arrives after the node's removal is ignored.
        forgets_removed_incarnations,
        /// Only a node that is down can be evicted.
        evicts_only_down_nodes,
        no_pending_restarts,
        /// The description of a resource that is not online is ignored, and with it a stop that keeps failing.
        ignores_stop_failures,
        /// The property Leftover has no meaning.
        no_declared_leftovers,
        /// Three agents leave something exclusive, and all others a service.
        few_agent_classes,
        /// A machine on an unreserved device leaves nothing.
        machines_leave_nothing,
    }
    below 4 {
        /// Types of a later level are user-defined.
        later_types,
        /// An upgrade is refused while application data has a name that would start programs or reset machines.
        reserved_names_block_upgrade,
        no_https_history,
        no_membership_history,
        no_retry_backoff,
        /// A node that joins or is resumed does not cut the pauses of failed resources short.
        no_retry_on_new_node,
        retries_in_maintenance,
        /// A group does not remember where it has failed.
        forgets_failures,
        /// A failover does not prefer the nodes that have what the group needs.
        fails_over_to_any_node,
        /// An unlimited RestartThreshold is shown as its number.
        threshold_as_number,
        /// A group that is down stays on its paused owner.
        strands_on_paused_owner,
        /// A resource does not wait for a disk, an interface or a frozen predecessor.
        no_polled_preconditions,
        no_frozen_predecessors,
        ignores_volumes,
        /// The interface that an address names is no precondition.
        ignores_named_interface,
        /// A group does not leave a node that has lost its carrier before a resource fails.
        ignores_carrier,
        /// Failback does not ask whether a node has the group's links.
        ignores_links,
        no_return_after_cut_off,
        /// A waiting address follows its network to another node even if it may not fail over.
        always_follows_network,
        /// A quarantined node may not join.
        quarantine_refuses_join,
        /// So placement has no such node to avoid.
        quarantine_keeps_out,
        /// A pause starts a resource that was found stopped in maintenance mode.
        forgets_health_in_maintenance,
        /// A stop that drains nothing is not recorded, and providers do not wait for other stopping nodes.
        stop_only_drains,
        /// What stays on a stopping node is stopped by its resource host, not in order by the cluster.
        host_stops_groups,
        /// The end of a stopping node ends the drain of its administrator too.
        stop_ends_drain,
        /// A group that a shutdown is stopping accepts an online request.
        online_during_shutdown,
        /// A drain to an unfit node, and a task that a stop interrupts, get no event.
        no_drain_warnings,
        /// A drain may take the standby that commits wait for.
        drains_needed_replicas,
        /// A failed `terminate` is not part of the event about a release, and a late one blocks no group.
        no_stop_confirmation,
        /// An attempt does not store how long its `terminate` may take.
        no_terminate_limits,
        /// The leader's service advances a rolling update.
        service_runs_updates,
        /// A rolling restart does not wait for health.
        no_restart_gate,
        /// A group that leaves for the restart of a copy is said to leave an unhealthy node.
        restart_counts_as_unhealthy,
        /// Hooks are not told of the nodes that a group has left after a fault.
        no_fault_history,
        no_pending_copies,
        /// The timing of a failover ignores the longer lease of a hand-over.
        times_normal_lease,
        restarts_after_failed_migration,
        /// A move can be cancelled after the memory was copied, until the machine stops.
        cancels_after_copy,
        /// What a node lacks for a machine is not stored.
        no_machine_requirements,
        /// A description always sets the status.
        no_storage_records,
        no_mount_order,
        no_replica_details,
        /// A forced promotion does not accept the data of another database.
        no_foreign_data,
        no_abandoned_timelines,
        services_leave_nothing,
        /// The agents for routes and ARP leave a service.
        local_settings_block,
    }
    below 5 {
        /// A resource host of level 3 or below does not list a group of its predecessor that it could not terminate.
        old_hosts_hide_failures,
        /// It kills a task instead of signalling it.
        old_hosts_kill_tasks,
        /// One of level 2 or below cannot freeze.
        old_hosts_cannot_freeze,
    }
}

#[cfg(not(feature = "fault-injection"))]
fn is_switched_off(_rule: &str) -> bool {
    false
}

#[cfg(feature = "fault-injection")]
thread_local! {
    // Not in the state: the rules are derived with it, also from a snapshot.
    static SWITCHED_OFF: std::cell::Cell<&'static str> = const { std::cell::Cell::new("") };
}

#[cfg(feature = "fault-injection")]
fn is_switched_off(rule: &str) -> bool {
    SWITCHED_OFF.get() == rule
}

/// Makes the states that this thread creates from now on ignore one of [`OLD_RULES`], so that a test can show that a
/// recorded log needs it.
#[cfg(feature = "fault-injection")]
pub fn switch_off_old_rule(rule: &'static str) {
    SWITCHED_OFF.set(rule);
}
