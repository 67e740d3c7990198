//! Node commands: pause, drain and resume, add and evict, and leadership transfer.

use crate::Client;
use crate::connection::rpc;
use crate::request::outcome::OnTimeout;
use crate::request::{FirstSent, decode_reply};
use bytes::Bytes;
use model::flags::{DrainFlags, ResumeFailback};
use model::{Refusal, Win32Code};
use proto::answer::Reply;
use proto::client::change_membership_request::Change;
use proto::client::supposition::Supposed;
use proto::client::{
    AddNode, ChangeMembershipRequest, Membership, TransferLeaderRequest, change_membership_reply::Reply as Wire,
};
use proto::command::Command;
use proto::command::types::NodeCommand;
use proto::command::{reason_to_wire, request_id_to_wire};

impl Client {
    /// Pauses a node. It remains a member, but accepts no new groups.
    pub async fn pause_node(&self, node: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Node(NodeCommand::Pause { node: node.into() })).await
    }

    /// Pauses a node and moves its groups to `target`, or to nodes that the cluster chooses. Returns before the drain
    /// has finished; use [`Client::wait_for_node`] to wait for it.
    pub async fn drain_node(&self, node: &str, target: Option<&str>, flags: DrainFlags) -> Result<Reply, Refusal> {
        let (node, target, flags) = (node.into(), target.map(str::to_owned), flags.bits());
        self.execute(&Command::Node(NodeCommand::Drain { node, target, flags })).await
    }

    /// Resumes a paused node without moving groups back to it.
    pub async fn resume_node(&self, node: &str) -> Result<(), Refusal> {
        self.resume_node_with(node, ResumeFailback::None).await.map(|_| ())
    }

    /// Resumes a paused node. `failback` controls whether the drained groups return to it.
    pub async fn resume_node_with(&self, node: &str, failback: ResumeFailback) -> Result<Reply, Refusal> {
        self.execute(&Command::Node(NodeCommand::Resume { node: node.into(), failback: failback as u32 })).await
    }

    /// Ends the quarantine of a node.
    pub async fn clear_quarantine(&self, node: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Node(NodeCommand::ClearQuarantine { node: node.into() })).await
    }

    /// Confirms that the machine of a down node is powered off, so that groups waiting for it to be fenced can start
    /// elsewhere. The claim is not verified.
    pub async fn confirm_node_off(&self, node: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Node(NodeCommand::ConfirmOff { node: node.into() })).await
    }

    /// Adds a node, which is Down until its service joins. Returns what that service needs in order to start.
    ///
    /// `address` is the `host:port` of its node-to-node service. `storage` is a storage generation that this node id
    /// has never had (otherwise ERROR_INVALID_PARAMETER); with `None`, the cluster chooses one.
    pub async fn add_node(&self, name: &str, address: &str, storage: Option<u32>) -> Result<Membership, Refusal> {
        self.add_node_with_keys(name, address, storage, Bytes::new()).await
    }

    /// Like [`Client::add_node`]. `keys` are the public keys that the machine proved to own, or empty if they are
    /// unknown.
    pub(crate) async fn add_node_with_keys(
        &self,
        name: &str,
        address: &str,
        storage: Option<u32>,
        keys: Bytes,
    ) -> Result<Membership, Refusal> {
        let (name, address, storage) = (name.into(), address.into(), storage.unwrap_or(0));
        self.change_membership(Change::Add(AddNode { name, address, storage, keys })).await
    }

    /// Removes a node and its vote from the cluster.
    pub async fn evict_node(&self, node: &str) -> Result<Membership, Refusal> {
        self.change_membership(Change::Evict(node.into())).await
    }

    async fn change_membership(&self, change: Change) -> Result<Membership, Refusal> {
        if let (true, Change::Evict(node)) = (self.is_planning(), &change) {
            return self.suppose(Supposed::Evict(node.clone())).await.map(|_| Membership::default());
        }
        let request_id = request_id_to_wire(self.next_request_id());
        let reason = reason_to_wire(self.reason.as_ref());
        let first_sent = FirstSent::now();
        let request = ChangeMembershipRequest { request_id, change: Some(change), reason, asked_ms_ago: 0 };
        let reply = self
            .change("quorate node list", |channel| {
                let request = ChangeMembershipRequest { asked_ms_ago: first_sent.elapsed_ms(), ..request.clone() };
                async move { rpc(channel).change_membership(request).await }
            })
            .await?;
        match reply.reply {
            Some(Wire::Changed(membership)) => Ok(membership),
            Some(Wire::Refusal(refusal)) => Err(refusal.into()),
            None => Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, "The service's answer was empty")),
        }
    }

    /// Transfers Raft leadership to `node`. No group is moved. After ERROR_TIMEOUT, the transfer may still complete.
    pub async fn transfer_leader(&self, node: &str) -> Result<(), Refusal> {
        let request = TransferLeaderRequest { node: node.into() };
        let transfer = |channel| {
            let request = request.clone();
            async move { rpc(channel).transfer_leader(request).await }
        };
        // Each attempt holds up all changes, so one that has timed out is not repeated.
        decode_reply(self.change_with("quorate cluster show", OnTimeout::Report, transfer).await?).map(|_| ())
    }
}
