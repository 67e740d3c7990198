//! Routes each command to its handler: `admin` for the configuration, `policy` for what runs.

use crate::admin::cluster::node_address::changes_address;
use crate::apply::Apply;
use crate::command::{GroupCommand, MemberCommand, NodeCommand, ResourceCommand};
use crate::outcome::Reply;
use crate::policy::StartOptions;
use crate::runtime::MigrationStage;
use model::ObjectKind;
use model::Refused;

impl Apply<'_> {
    pub(crate) fn apply_member(&mut self, command: &MemberCommand) -> Result<Reply, Refused> {
        use MemberCommand::Join;
        match command {
            MemberCommand::Add(node) => self.change_membership(|apply| apply.add_node(node)),
            Join { node, incarnation, release_key, version, pid, versions, ignore_persistent_state, lost_lease } => {
                self.check_version(*node, *versions)?;
                let start = StartOptions { ignore_persistent_state: *ignore_persistent_state, lost_lease: *lost_lease };
                self.join_node(*node, *incarnation, release_key, version, *pid, start)?;
                self.write_node_versions(*node, *versions);
                self.end_forced_quorum();
                Ok(Reply::Done)
            }
            MemberCommand::Down { node, incarnation, generation, cause, silent_ms } => {
                self.node_down(*node, *incarnation, *generation, *cause, *silent_ms)
            }
            MemberCommand::Released { node, incarnation, cause, groups } => {
                self.node_released(*node, *incarnation, *cause, groups)
            }
            MemberCommand::HandOver { node, incarnation, number, lease_ms } => {
                self.start_hand_over(*node, *incarnation, *number, *lease_ms)
            }
            MemberCommand::HandedOver { node, incarnation, number, version, versions } => {
                let result = self.finish_hand_over(*node, *incarnation, *number, version);
                result.inspect(|_| self.write_node_versions(*node, *versions))
            }
            MemberCommand::Stopping { node, incarnation } => self.node_stopping(*node, *incarnation),
            MemberCommand::Adapters { node, incarnation, adapters } => {
                self.apply_adapter_report(*node, *incarnation, adapters)
            }
            MemberCommand::UnreachableInterfaces { node, incarnation, interfaces } => {
                self.set_unreachable_interfaces(*node, *incarnation, interfaces)
            }
            MemberCommand::PoweredOff { node, incarnation } => self.node_powered_off(*node, *incarnation),
            MemberCommand::PowerOffFailed { node } => self.power_off_failed(*node),
            MemberCommand::RanOutsideCluster { node, incarnation, resource, service } => {
                self.record_run_outside_cluster(*node, *incarnation, *resource, service)
            }
            MemberCommand::Described { node, incarnation, description } => {
                self.apply_description(*node, *incarnation, description)
            }
            MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem } => {
                let reached = if problem.is_empty() { Ok(MigrationStage::Copied) } else { Err(problem.as_str()) };
                self.advance_migration(*node, *incarnation, *resource, *attempt, reached)
            }
            MemberCommand::SwitchingOver { node, incarnation, resource, attempt } => {
                self.advance_migration(*node, *incarnation, *resource, *attempt, Ok(MigrationStage::SwitchingOver))
            }
            MemberCommand::MissingVolumes { node, incarnation, missing } => {
                self.set_missing_volumes(*node, *incarnation, missing)
            }
            MemberCommand::Memory { node, incarnation, mb } => self.set_memory(*node, *incarnation, *mb),
            MemberCommand::Renumbered { node, address } => self.renumber(*node, address),
            MemberCommand::Evict { node } => self.change_membership(|apply| apply.evict_node(node)),
            MemberCommand::WitnessLatency { ms } => self.set_witness_latency(*ms),
            MemberCommand::Rejoin(rejoin) => self.rejoin_node(rejoin),
            MemberCommand::Thawed(thawed) => self.record_survived_pause(*thawed),
            MemberCommand::CheckResults(results) => self.set_check_results(results),
            MemberCommand::HookFailed(failure) => self.record_hook_failure(failure),
            MemberCommand::Replica(command) => self.apply_replica_command(command),
            MemberCommand::Host(report) => self.apply_host_report(report),
            MemberCommand::Leftovers(report) => self.apply_leftover_report(report),
            MemberCommand::UpdateStep(report) => self.apply_update_step_report(report),
            MemberCommand::StopOverdue { node } => self.block_overdue_stops(*node),
            MemberCommand::Compare => self.start_comparison(),
            MemberCommand::Digest { node, incarnation, index, digest } => {
                self.compare_state(*node, *incarnation, *index, digest)
            }
        }
    }

    pub(crate) fn apply_node(&mut self, command: &NodeCommand) -> Result<Reply, Refused> {
        match command {
            NodeCommand::Pause { node } => {
                let node = self.state.resolve_node(node)?;
                self.pause_node(node)
            }
            NodeCommand::Resume { node, failback } => {
                let node = self.state.resolve_node(node)?;
                self.resume_node(node, *failback)
            }
            NodeCommand::Drain { node, target, flags } => {
                let node = self.state.resolve_node(node)?;
                let target = target.as_deref().map(|target| self.state.resolve_node(target)).transpose()?;
                self.drain_node(node, target, *flags)
            }
            NodeCommand::ClearQuarantine { node } => {
                let node = self.state.resolve_node(node)?;
                self.clear_quarantine(node)
            }
            NodeCommand::ConfirmOff { node } => {
                let node = self.state.resolve_node(node)?;
                self.confirm_node_off(node)
            }
            NodeCommand::SetProperties { node, scope, changes } if changes_address(*scope, changes) => {
                let node = self.state.resolve_node(node)?;
                self.change_address(node, changes)
            }
            NodeCommand::SetProperties { node, scope, changes } => {
                let target = self.state.resolve_object(ObjectKind::Node, node)?;
                self.set_properties(target, *scope, changes)
            }
        }
    }

    pub(crate) fn apply_group(&mut self, command: &GroupCommand) -> Result<Reply, Refused> {
        match command {
            GroupCommand::Create { id, name, group_type, owner } => self.create_group(*id, name, *group_type, *owner),
            GroupCommand::Delete { group, force } => self.delete_group(group, *force),
            GroupCommand::Rename { group, name } => self.rename_group(group, name),
            GroupCommand::SetPreferredOwners { group, nodes } => self.set_preferred_owners(group, nodes),
            GroupCommand::SetProperties { group, scope, changes } => {
                let target = self.state.resolve_object(ObjectKind::Group, group)?;
                self.set_properties(target, *scope, changes)
            }
            GroupCommand::Online { group, node, flags } => {
                let group = self.available_group(group)?;
                let node = node.as_deref().map(|node| self.state.resolve_node(node)).transpose()?;
                self.online_group(group, node, *flags)
            }
            GroupCommand::Offline { group, flags } => {
                let group = self.available_group(group)?;
                self.offline_group(group, *flags)
            }
            GroupCommand::Move { group, node, flags, parameters } => {
                let group = self.available_group(group)?;
                let node = node.as_deref().map(|node| self.state.resolve_node(node)).transpose()?;
                self.move_group(group, node, *flags, parameters)
            }
            GroupCommand::Cancel { group, flags } => {
                let group = self.available_group(group)?;
                self.cancel_group_operation(group, *flags)
            }
            GroupCommand::Depend { group, change } => self.change_group_dependency(group, change),
        }
    }

    pub(crate) fn apply_resource(&mut self, command: &ResourceCommand) -> Result<Reply, Refused> {
        match command {
            ResourceCommand::Create { id, group, name, type_name, separate_monitor } => {
                self.create_resource(*id, group, name, type_name, *separate_monitor)
            }
            ResourceCommand::Delete { resource } => self.delete_resource(resource),
            ResourceCommand::Rename { resource, name } => self.rename_resource(resource, name),
            ResourceCommand::SetProperties { resource, scope, changes } => {
                let target = self.state.resolve_object(ObjectKind::Resource, resource)?;
                self.set_properties(target, *scope, changes)
            }
            ResourceCommand::AddDependency { resource, provider } => self.add_dependency(resource, provider),
            ResourceCommand::RemoveDependency { resource, provider } => self.remove_dependency(resource, provider),
            ResourceCommand::SetDependencies { resource, expression } => self.set_dependencies(resource, expression),
            ResourceCommand::AddPossibleOwner { resource, node } => self.add_possible_owner(resource, node),
            ResourceCommand::RemovePossibleOwner { resource, node } => self.remove_possible_owner(resource, node),
            ResourceCommand::ChangeGroup { resource, group } => self.move_to_group(resource, group),
            ResourceCommand::Online { resource, flags } => {
                let resource = self.available_resource(resource)?;
                self.online_resource(resource, *flags)
            }
            ResourceCommand::Offline { resource, flags } => {
                let resource = self.available_resource(resource)?;
                self.offline_resource(resource, *flags)
            }
            ResourceCommand::Restart { resource } => {
                let resource = self.available_resource(resource)?;
                self.restart_resource(resource)
            }
            ResourceCommand::Fail { resource } => {
                let resource = self.available_resource(resource)?;
                self.fail_resource(resource)
            }
            ResourceCommand::SetMaintenance { resource, on } => {
                let resource = self.available_resource(resource)?;
                self.set_maintenance(resource, *on)
            }
        }
    }
}
