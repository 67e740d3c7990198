//! What other nodes send to this one, and which of it they may.

use crate::api::{self, ClientApi};
use crate::beats::Beats;
use crate::event::{Event, Events};
use crate::machines::Machines;
use crate::validate::Machine;
use crate::volumes::Volumes;
use cluster_state::command::{LogCommand, MemberCommand, VaultCommand};
use cluster_state::outcome::Reply;
use consensus::Beat;
use consensus::io::{Message, Role};
use model::{Guid, NodeId, Refusal, Request, VoterId, Win32Code};
use node::Input;
use peer_proto::forward::Forwarded;
use peer_proto::peer::{FindWitnessReply, FindWitnessRequest, MachineFrame, VolumeFrame};
use proto::client::{ControlResourceReply, ControlResourceRequest, ResourceLogRequest, ValidateReply, ValidateRequest};
use proto::client::{DisksReply, VolumesReply};
use std::sync::Arc;
use transport::{MachineAnswers, PeerHandler, ResourceLog, VolumeAnswers};

/// Takes messages of the log, and commands because it leads, or did.
pub struct FromPeers {
    pub api: ClientApi,
    pub volumes: Volumes,
    pub machines: Machines,
    pub beats: Arc<Beats>,
}

#[tonic::async_trait]
impl PeerHandler for FromPeers {
    fn called(&self, by: VoterId, is_member: bool) {
        self.api.router.events.input(Input::Called { by, is_member });
    }

    fn deliver(&self, message: Message) {
        if let Some(answer) = Beat::of(&message).filter(|beat| beat.is_answer) {
            return self.beats.keep_answer(answer);
        }
        if message.snapshot.is_none() {
            return self.api.router.events.input(Input::Message(message));
        }
        let events = self.api.router.events.clone();
        tokio::task::spawn_blocking(move || deliver_snapshot(message, &events));
    }

    async fn forward(&self, from: VoterId, request: Request, command: LogCommand) -> Forwarded {
        match speaker(&command) {
            Speaker::Anybody => self.api.router.execute_here(request, command).await,
            Speaker::Holder(node)
                if node == from.node || self.api.router.latest.get().state.node_keys(node).is_none() =>
            {
                self.api.router.execute_here(request, command).await
            }
            Speaker::Node(node) if node == from.node => {
                // Without an answer: it is said again until the state shows it.
                self.api.router.events.send(Event::Input(Input::Proposal(command)));
                Forwarded::Answered(Ok(Reply::Done))
            }
            Speaker::Node(_) | Speaker::Holder(_) | Speaker::Leader => {
                let message = format!("Node {} cannot say this for another", from.node);
                Forwarded::Answered(Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message)))
            }
        }
    }

    fn has_evicted(&self, voter: VoterId) -> bool {
        self.api.router.latest.get().state.has_evicted(voter)
    }

    fn forced_from(&self) -> Vec<Guid> {
        self.api.router.latest.get().state.forced_from()
    }

    async fn validate(&self, asked: ValidateRequest) -> ValidateReply {
        Machine::of(&self.api.settings, &self.api.router.latest.get(), &self.api.witnesses)
            .examine(asked.only_facts)
            .await
    }

    async fn find_witness(&self, asked: FindWitnessRequest) -> FindWitnessReply {
        let published = self.api.router.latest.get();
        let found = self.api.witnesses.find(&published.state, &asked).await;
        FindWitnessReply { problem: found.err().map(|error| error.to_string()).unwrap_or_default() }
    }

    async fn disks(&self) -> DisksReply {
        api::disks::of_this_node(self.api.settings.node_name.clone()).await
    }

    async fn volumes(&self) -> VolumesReply {
        self.volumes.of_this_node().await
    }

    async fn control_resource(&self, asked: ControlResourceRequest) -> ControlResourceReply {
        api::resource_control::answer_here(&self.api.router, asked).await
    }

    async fn carry_volume(
        &self,
        from: NodeId,
        frames: tonic::Streaming<VolumeFrame>,
    ) -> Result<VolumeAnswers, tonic::Status> {
        self.volumes.serve(from, frames).await
    }

    async fn carry_machine(
        &self,
        from: NodeId,
        frames: tonic::Streaming<MachineFrame>,
    ) -> Result<MachineAnswers, tonic::Status> {
        self.machines.receive(from, frames).await
    }

    fn resource_log(&self, asked: ResourceLogRequest) -> ResourceLog {
        api::resource_log::of_this_node(&self.api.logs, self.api.settings.node_name.clone(), &asked)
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

/// It replaces everything on this node's disk, so it is read once before; a large one takes its time.
fn deliver_snapshot(message: Message, events: &Events) {
    match message.snapshot.as_ref().map_or(Ok(()), node::check_snapshot) {
        Ok(()) => events.input(Input::Message(message)),
        Err(error) => {
            let from = VoterId::from_u64(message.from).node;
            tracing::error!(%from, %error, "a snapshot was refused; this node stays behind until it can read one");
        }
    }
}

/// Who may give a command.
#[derive(PartialEq, Eq, Debug)]
enum Speaker {
    /// A client, at any node.
    Anybody,
    /// The node that it is about.
    Node(NodeId),
    /// The same, once the cluster knows its keys; before that, the client that adds the node.
    Holder(NodeId),
    /// The leader, which concludes it by itself in its own term (leases 6) and never forwards it.
    Leader,
}

fn speaker(command: &LogCommand) -> Speaker {
    match command {
        LogCommand::Reports(reports) => Speaker::Node(reports.node),
        LogCommand::Member(
            MemberCommand::Join { node, .. }
            | MemberCommand::Released { node, .. }
            | MemberCommand::HandOver { node, .. }
            | MemberCommand::HandedOver { node, .. }
            | MemberCommand::Stopping { node, .. }
            | MemberCommand::Adapters { node, .. }
            | MemberCommand::Unreached { node, .. }
            | MemberCommand::RanBeside { node, .. }
            | MemberCommand::Described { node, .. }
            | MemberCommand::MissingVolumes { node, .. }
            | MemberCommand::MemoryCopied { node, .. }
            | MemberCommand::Digest { node, .. },
        ) => Speaker::Node(*node),
        LogCommand::Vault(VaultCommand::NodeKeys { node, .. }) => Speaker::Holder(*node),
        LogCommand::Member(
            MemberCommand::Down { .. }
            | MemberCommand::SwitchedOff { .. }
            | MemberCommand::WitnessLatency { .. }
            | MemberCommand::Compare,
        )
        | LogCommand::Tick
        | LogCommand::Form(_) => Speaker::Leader,
        LogCommand::Asked(_)
        | LogCommand::Planned { .. }
        | LogCommand::Member(MemberCommand::Add(_) | MemberCommand::Evict { .. })
        | LogCommand::Vault(
            VaultCommand::NodeKey { .. } | VaultCommand::Generation { .. } | VaultCommand::Wrap { .. },
        ) => Speaker::Anybody,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use cluster_state::command::{ClusterCommand, Command, DownCause};
    use model::{Attempt, Incarnation, ResourceId};

    #[test]
    fn a_node_speaks_for_itself_and_only_the_leader_of_a_removal() {
        let (node, incarnation) = (NodeId(3), Incarnation(5));
        let (release_key, version) = (Bytes::new(), String::new());
        let join = MemberCommand::Join {
            node,
            incarnation,
            release_key,
            version,
            pid: 1,
            versions: model::level::THIS_PROGRAM,
            ignore_persistent_state: false,
            lost_lease: false,
        };
        assert_eq!(speaker(&join.into()), Speaker::Node(node));
        let hand_over = MemberCommand::HandOver { node, incarnation, number: 1, lease_ms: 10_000 };
        assert_eq!(speaker(&hand_over.into()), Speaker::Node(node));
        let (resource, attempt, problem) = (ResourceId(Guid([0; 16])), Attempt(1), String::new());
        let copied = MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem };
        assert_eq!(speaker(&copied.into()), Speaker::Node(node));
        let down = MemberCommand::Down { node, incarnation, cause: DownCause::LeaseExpired, silent_ms: 0 };
        assert_eq!(speaker(&down.into()), Speaker::Leader);
        assert_eq!(speaker(&LogCommand::Tick), Speaker::Leader);
        assert_eq!(speaker(&Command::Cluster(ClusterCommand::Rename { name: "C".into() }).into()), Speaker::Anybody);
        let evict = MemberCommand::Evict { node: "n1".into() };
        assert_eq!(speaker(&evict.into()), Speaker::Anybody);
    }
}
