//! Handles messages and requests from other nodes, and checks which commands a node may forward.

use crate::api::{self};
use crate::api_handle::ClientApi;
use crate::heartbeat::raft_beats::RaftBeats;
use crate::live_migration::LiveMigrations;
use crate::runtime::event::{Event, EventSender};
use crate::volumes::Volumes;
use cluster_state::command::{LogCommand, MemberCommand, VaultCommand};
use cluster_state::outcome::Reply;
use consensus::Beat;
use consensus::io::{Message, Role};
use model::level::SUPPORTED_VERSIONS;
use model::{Guid, NodeId, PublicKey, Refusal, Request, VoterId, Win32Code};
use node::Input;
use peer_proto::forward::Forwarded;
use peer_proto::peer::{FindWitnessReply, FindWitnessRequest, MachineFrame, VolumeFrame};
use proto::client::{ControlResourceReply, ControlResourceRequest, ResourceLogRequest, ValidateReply, ValidateRequest};
use proto::client::{DisksReply, TimeSeries, VolumesReply};
use std::sync::Arc;
use transport::{MachineResponses, PeerHandler, ResourceLog, VolumeResponses};

/// Receives Raft messages, and commands that are forwarded because this node is, or was, the leader.
pub struct PeerRequestHandler {
    pub api: ClientApi,
    pub volumes: Volumes,
    pub machines: LiveMigrations,
    pub beats: Arc<RaftBeats>,
    /// The keys of the nodes that a forced quorum has left out.
    pub left_behind: Vec<PublicKey>,
}

#[tonic::async_trait]
impl PeerHandler for PeerRequestHandler {
    fn on_peer_call(&self, by: VoterId, is_member: bool, is_older: bool) {
        self.api.router.events.input(Input::PeerConnected { by, is_member, is_older });
    }

    fn deliver(&self, message: Message) {
        if let Some(response) = Beat::from_message(&message).filter(|beat| beat.is_response) {
            return self.beats.store_response(response);
        }
        if message.snapshot.is_none() {
            return self.api.router.events.input(Input::Message(message));
        }
        let events = self.api.router.events.clone();
        tokio::task::spawn_blocking(move || deliver_snapshot(message, &events));
    }

    async fn forward(&self, from: VoterId, request: Request, command: LogCommand) -> Forwarded {
        match allowed_origin(&command) {
            AllowedOrigin::Any => self.api.router.execute_locally(request, command).await,
            AllowedOrigin::KeyOwner(node)
                if node == from.node || self.api.router.latest.get().state.node_keys(node).is_none() =>
            {
                self.api.router.execute_locally(request, command).await
            }
            AllowedOrigin::Node(node) if node == from.node => {
                // The outcome is not awaited: the sender repeats the command until the state reflects it.
                self.api.router.events.send(Event::Input(Input::Proposal(command)));
                Forwarded::Answered(Ok(Reply::Done))
            }
            AllowedOrigin::Node(_) | AllowedOrigin::KeyOwner(_) | AllowedOrigin::Leader => {
                let message = format!("Node {} cannot send this command on behalf of another node", from.node);
                Forwarded::Answered(Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message)))
            }
        }
    }

    fn has_evicted(&self, voter: VoterId) -> bool {
        self.api.router.latest.get().state.has_evicted(voter)
    }

    fn excludes_older_releases(&self) -> bool {
        self.api.router.latest.get().state.version().level >= SUPPORTED_VERSIONS.highest.level
    }

    fn forced_from(&self) -> Vec<Guid> {
        self.api.router.latest.get().state.forced_from()
    }

    fn on_call_from_running_majority(&self, by: VoterId, key: PublicKey) {
        if self.left_behind.contains(&key) {
            self.api.router.events.input(Input::MajorityRuns { member: by.node });
        }
    }

    async fn validate(&self, request: ValidateRequest) -> ValidateReply {
        self.api.validate(ValidateRequest { alone: true, ..request }).await
    }

    async fn find_witness(&self, request: FindWitnessRequest) -> FindWitnessReply {
        let published = self.api.router.latest.get();
        let found = self.api.witnesses.find(&published.state, &request).await;
        FindWitnessReply { problem: found.err().map(|error| error.to_string()).unwrap_or_default() }
    }

    fn lease_margins(&self) -> TimeSeries {
        crate::metrics::trends::own_lease_margins(&self.api)
    }

    fn redeem_ticket(&self, code: &str) -> Option<String> {
        Some(self.api.web.tickets.redeem(code, crate::system::clock::boot_time())?.to_string())
    }

    async fn disks(&self) -> DisksReply {
        api::disks::list_local(self.api.settings.node_name.clone()).await
    }

    async fn volumes(&self) -> VolumesReply {
        self.volumes.local_status().await
    }

    async fn control_resource(&self, request: ControlResourceRequest) -> ControlResourceReply {
        api::resource_control::handle_locally(&self.api, request).await
    }

    async fn carry_volume(
        &self,
        from: NodeId,
        frames: tonic::Streaming<VolumeFrame>,
    ) -> Result<VolumeResponses, tonic::Status> {
        self.volumes.serve(from, frames).await
    }

    async fn carry_machine(
        &self,
        from: NodeId,
        frames: tonic::Streaming<MachineFrame>,
    ) -> Result<MachineResponses, tonic::Status> {
        self.machines.receive(from, frames).await
    }

    fn resource_log(&self, request: ResourceLogRequest) -> ResourceLog {
        api::resource_log::stream_local(&self.api.logs, self.api.settings.node_name.clone(), &request)
    }

    async fn transfer_leadership(&self, to: NodeId) -> Forwarded {
        let status = self.api.router.latest.get().status.clone();
        if status.role != Role::Leader {
            return Forwarded::NotLeader(status.leader);
        }
        self.api.router.events.input(Input::TransferLeadership { to });
        Forwarded::Answered(Ok(Reply::Done))
    }
}

/// Validates a snapshot before delivering it, because it replaces everything on this node's disk. Slow for a large
/// snapshot.
fn deliver_snapshot(message: Message, events: &EventSender) {
    match message.snapshot.as_ref().map_or(Ok(()), node::check_snapshot) {
        Ok(()) => events.input(Input::Message(message)),
        Err(error) => {
            let from = VoterId::from_u64(message.from).node;
            tracing::error!(%from, %error, "a snapshot was refused; this node stays behind until it can read one");
        }
    }
}

/// The party that may issue a command.
#[derive(PartialEq, Eq, Debug)]
enum AllowedOrigin {
    /// A client, at any node.
    Any,
    /// The node that the command is about.
    Node(NodeId),
    /// The node that the command is about, once the cluster knows its keys; before that, the client that adds the node.
    KeyOwner(NodeId),
    /// The leader, which generates the command in its own term (leases 6) and never forwards it.
    Leader,
}

fn allowed_origin(command: &LogCommand) -> AllowedOrigin {
    match command {
        LogCommand::Reports(reports) => AllowedOrigin::Node(reports.node),
        LogCommand::Member(
            MemberCommand::Join { node, .. }
            | MemberCommand::Released { node, .. }
            | MemberCommand::HandOver { node, .. }
            | MemberCommand::HandedOver { node, .. }
            | MemberCommand::Stopping { node, .. }
            | MemberCommand::Renumbered { node, .. }
            | MemberCommand::Adapters { node, .. }
            | MemberCommand::UnreachableInterfaces { node, .. }
            | MemberCommand::RanOutsideCluster { node, .. }
            | MemberCommand::Described { node, .. }
            | MemberCommand::MissingVolumes { node, .. }
            | MemberCommand::Memory { node, .. }
            | MemberCommand::MemoryCopied { node, .. }
            | MemberCommand::SwitchingOver { node, .. }
            | MemberCommand::Digest { node, .. },
        ) => AllowedOrigin::Node(*node),
        LogCommand::Member(MemberCommand::Rejoin(rejoin)) => AllowedOrigin::Node(rejoin.node),
        LogCommand::Member(MemberCommand::CheckResults(report)) => AllowedOrigin::Node(report.node),
        LogCommand::Member(MemberCommand::Host(report)) => AllowedOrigin::Node(report.node),
        LogCommand::Member(MemberCommand::Leftovers(report)) => AllowedOrigin::Node(report.node),
        LogCommand::Member(MemberCommand::UpdateStep(report)) => AllowedOrigin::Node(report.node),
        LogCommand::Member(MemberCommand::Replica(_)) => AllowedOrigin::Any,
        LogCommand::Member(MemberCommand::HookFailed(failure)) => AllowedOrigin::Node(failure.node),
        LogCommand::Member(MemberCommand::Thawed(thawed)) => AllowedOrigin::Node(thawed.node),
        LogCommand::Vault(VaultCommand::NodeKeys { node, .. }) => AllowedOrigin::KeyOwner(*node),
        LogCommand::Member(
            MemberCommand::Down { .. }
            | MemberCommand::PoweredOff { .. }
            | MemberCommand::WitnessLatency { .. }
            | MemberCommand::PowerOffFailed { .. }
            | MemberCommand::StopOverdue { .. }
            | MemberCommand::Compare,
        )
        | LogCommand::Tick
        | LogCommand::Migrate(_)
        | LogCommand::Form(_) => AllowedOrigin::Leader,
        LogCommand::Client(_)
        | LogCommand::Planned { .. }
        | LogCommand::Member(MemberCommand::Add(_) | MemberCommand::Evict { .. })
        | LogCommand::Vault(
            VaultCommand::NodeKey { .. } | VaultCommand::Generation { .. } | VaultCommand::Wrap { .. },
        ) => AllowedOrigin::Any,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use cluster_state::command::{ClusterCommand, Command, DownCause};
    use model::{Attempt, Incarnation, ResourceId};

    #[test]
    fn member_commands_are_restricted_to_their_node_or_the_leader() {
        let (node, incarnation) = (NodeId(3), Incarnation(5));
        let (release_key, version) = (Bytes::new(), String::new());
        let join = MemberCommand::Join {
            node,
            incarnation,
            release_key,
            version,
            pid: 1,
            versions: model::level::SUPPORTED_VERSIONS,
            ignore_persistent_state: false,
            lost_lease: false,
        };
        assert_eq!(allowed_origin(&join.into()), AllowedOrigin::Node(node));
        let hand_over = MemberCommand::HandOver { node, incarnation, number: 1, lease_ms: 10_000 };
        assert_eq!(allowed_origin(&hand_over.into()), AllowedOrigin::Node(node));
        let (resource, attempt, problem) = (ResourceId(Guid([0; 16])), Attempt(1), String::new());
        let copied = MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem };
        assert_eq!(allowed_origin(&copied.into()), AllowedOrigin::Node(node));
        let down =
            MemberCommand::Down { node, incarnation, generation: 0, cause: DownCause::LeaseExpired, silent_ms: 0 };
        assert_eq!(allowed_origin(&down.into()), AllowedOrigin::Leader);
        assert_eq!(allowed_origin(&LogCommand::Tick), AllowedOrigin::Leader);
        assert_eq!(
            allowed_origin(&Command::Cluster(ClusterCommand::Rename { name: "C".into() }).into()),
            AllowedOrigin::Any
        );
        let evict = MemberCommand::Evict { node: "n1".into() };
        assert_eq!(allowed_origin(&evict.into()), AllowedOrigin::Any);
    }
}
