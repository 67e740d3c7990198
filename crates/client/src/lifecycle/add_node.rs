//! Adds a machine to an existing cluster. The cluster is not changed until the machine has proved that it knows its
//! join code.

use super::machines::{Machine, Machines};
use super::{Course, Phase};
use crate::nodes::joining::{JoiningMachine, NotConfigured};
use crate::{Client, Membership, NodeConfiguration, NodeView};
use bytes::Bytes;
use model::NodeState;
use model::{Guid, Refusal, Win32Code, fold, group_type, shell_word};
use proto::joining::JoinCode;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Delay between attempts to add a node while AddEvictDelay blocks it.
const ADD_RETRY_INTERVAL: Duration = Duration::from_secs(1);
const VOTE_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Specification of a node to add.
#[derive(Clone, Debug)]
pub struct NewNode {
    pub name: String,
    /// Address at which the other nodes reach it, as `IP:port`.
    pub address: String,
    pub code: JoinCode,
    /// Generation of its storage. With `None`, the cluster chooses an unused one.
    pub storage: Option<u32>,
}

impl From<Machine> for NewNode {
    fn from(machine: Machine) -> NewNode {
        NewNode { name: machine.name, address: machine.address.to_string(), code: machine.code, storage: None }
    }
}

/// Timeouts for adding a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AddWait {
    /// Time to wait for AddEvictDelay to expire. With `None`, the call fails immediately while the delay is in effect.
    pub to_add: Option<Duration>,
    /// Time to wait for the node to be Up and to get its vote. With `None`, the call does not wait.
    pub to_be_up: Option<Duration>,
}

impl Client {
    /// Adds the named machine as a node, resolving it through [`Machines`]. Fails with ERROR_CLUSTER_NODE_EXISTS if the
    /// cluster already has a node with this name, and with ERROR_NODE_CANNOT_BE_CLUSTERED if the machine belongs to
    /// another cluster.
    pub async fn add_machine(&self, name: &str, wait: AddWait, course: &mut Course<'_>) -> Result<NodeView, Refusal> {
        course.start(Phase::GettingCurrentMembership, name)?;
        let found = self.find_machine(name).await;
        let machine = course.ended(Phase::GettingCurrentMembership, name, found)?;
        self.take_in(&NewNode::from(machine), wait, course).await.map_err(map_already_member)
    }

    /// Resolves a machine after checking that no node has its name.
    pub(super) async fn find_machine(&self, name: &str) -> Result<Machine, Refusal> {
        self.check_new_node(name).await?;
        Machines::known()?.find(name).await.map_err(map_already_member)
    }

    /// Checks that `name` is a valid node name. Fails with ERROR_CLUSTER_NODE_EXISTS if it is taken.
    pub(super) async fn check_new_node(&self, name: &str) -> Result<(), Refusal> {
        model::name::check_node_name(name)?;
        if self.nodes().await?.iter().any(|node| fold::equals(&node.name, name)) {
            let message = format!("The cluster already has a node {name}");
            return Err(Refusal::new(Win32Code::ERROR_CLUSTER_NODE_EXISTS, message).next("quorate node list"));
        }
        Ok(())
    }

    /// Adds a machine with a known address and join code as a node. Returns the node as it is once the waits in `wait`
    /// are over.
    pub async fn take_in(&self, new: &NewNode, wait: AddWait, course: &mut Course<'_>) -> Result<NodeView, Refusal> {
        course.start(Phase::ValidateNodeState, &new.name)?;
        let (machine, keys) = course.ended(Phase::ValidateNodeState, &new.name, verify_machine(new).await)?;
        course.start(Phase::AddNodeToCluster, &new.name)?;
        let add = || self.add_node_with_keys(&new.name, &new.address, new.storage, keys.clone());
        let added = add_with_retries(add, &new.name, wait.to_add, course).await;
        let membership = match course.ended(Phase::AddNodeToCluster, &new.name, added) {
            Err(refusal) if refusal.code == Win32Code::ERROR_CANCELLED => {
                return self.roll_back_add(new, refusal, course).await;
            }
            other => other?,
        };
        match self.configure_machine(&machine, new, &membership, course).await {
            // The machine may have become a node, so it must not be evicted. Only the machine itself knows.
            Err(NotConfigured::Unknown(refusal)) => return Err(outcome_unknown(new, &refusal)),
            Err(NotConfigured::Refused(refusal)) => return self.roll_back_add(new, refusal, course).await,
            Ok(()) => {}
        }
        // The machine is configured and will join by itself.
        course.disable_cancel();
        let Some(timeout) = wait.to_be_up else { return self.node(&new.name).await };
        course.start(Phase::NodeUp, &new.name)?;
        course.ended(Phase::NodeUp, &new.name, self.wait_until_joined(&new.name, timeout).await)
    }

    /// Waits until a new node is Up and has its vote, if it is due one. Only then does it help to survive a failure.
    pub async fn wait_until_joined(&self, name: &str, timeout: Duration) -> Result<NodeView, Refusal> {
        let deadline = Instant::now() + timeout;
        let up = self.wait_for_node(name, |node| node.state() == NodeState::Up, timeout).await;
        let mut node = up.map_err(|refusal| match refusal.code {
            // A new node has no events to explain it. The usual cause is a firewall that drops UDP.
            Win32Code::ERROR_TIMEOUT => {
                let message = format!("{name} was added, but has not joined yet; it needs both TCP and UDP");
                Refusal::new(refusal.code, message).next("quorate validate")
            }
            _ => refusal,
        })?;
        // No notification announces a vote.
        while node.awaits_vote {
            if Instant::now() >= deadline {
                let message = format!("{name} has joined, but has not caught up yet, and so has no vote");
                return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate quorum show"));
            }
            sleep(VOTE_POLL_INTERVAL).await;
            node = self.node(name).await?;
        }
        Ok(node)
    }

    /// Like [`Client::add_node`], but waits up to `wait` for AddEvictDelay, which blocks adding a node after an
    /// eviction.
    pub async fn add_when_possible(
        &self,
        name: &str,
        address: &str,
        storage: Option<u32>,
        wait: Option<Duration>,
        course: &mut Course<'_>,
    ) -> Result<Membership, Refusal> {
        add_with_retries(|| self.add_node(name, address, storage), name, wait, course).await
    }

    async fn configure_machine(
        &self,
        machine: &JoiningMachine,
        new: &NewNode,
        membership: &Membership,
        course: &mut Course<'_>,
    ) -> Result<(), NotConfigured> {
        let phase = Phase::ConfigureService;
        course.start(phase, &new.name).map_err(NotConfigured::Refused)?;
        let configuration = self.node_configuration(membership).await.map_err(NotConfigured::Refused)?;
        machine.configure(&new.code, &configuration).await?;
        // From here on, the operation cannot be cancelled.
        course.disable_cancel();
        course.end(phase, &new.name).map_err(NotConfigured::Refused)
    }

    /// Evicts a node that was added but never started, and returns `why`.
    async fn roll_back_add<T>(&self, new: &NewNode, why: Refusal, course: &mut Course<'_>) -> Result<T, Refusal> {
        course.disable_cancel();
        course.start(Phase::FailureCleanup, &new.name)?;
        let evicted = match self.evict_node(&new.name).await {
            // The node was never added.
            Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND => Ok(()),
            evicted => evicted.map(|_| ()),
        };
        drop(course.ended(Phase::FailureCleanup, &new.name, evicted));
        Err(why)
    }

    /// Builds the configuration for the service of a node that was just added.
    pub async fn node_configuration(&self, membership: &Membership) -> Result<NodeConfiguration, Refusal> {
        let groups = self.groups().await?;
        let group =
            |group_type| groups.iter().find(|group| group.group_type == group_type).map(|group| group.id.clone());
        let resources = self.resources().await?;
        let name_resource =
            resources.into_iter().find(|resource| resource.core && resource.type_name == "Network Name");
        let instance: [u8; 16] = membership.cluster_instance.as_ref().try_into().unwrap_or_default();
        let new_node = membership.nodes.iter().find(|node| node.id == membership.node_id).ok_or_else(|| {
            let message = "The node was evicted immediately after it was added";
            Refusal::new(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND, message).next("quorate node list")
        })?;
        Ok(NodeConfiguration {
            node_id: membership.node_id,
            storage: new_node.storage,
            cluster_name: membership.cluster_name.clone(),
            cluster_instance: Guid(instance).to_string(),
            cluster_group: group(group_type::CORE_CLUSTER).unwrap_or_default(),
            available_storage: group(group_type::AVAILABLE_STORAGE).unwrap_or_default(),
            cluster_name_resource: name_resource.map(|resource| resource.id).unwrap_or_default(),
            nodes: membership
                .nodes
                .iter()
                .map(|node| crate::NodeAddress {
                    id: node.id,
                    name: node.name.clone(),
                    storage: node.storage,
                    address: node.address.clone(),
                    keys: node.keys.clone(),
                })
                .collect(),
        })
    }
}

async fn verify_machine(new: &NewNode) -> Result<(JoiningMachine, Bytes), Refusal> {
    let machine = JoiningMachine::connect(&new.address).await?;
    let keys = machine.keys(&new.code).await?;
    // A machine without keys could not join. The keys may also have been stripped in transit.
    if keys.is_empty() {
        let message = format!(
            "The service at {} did not prove the keys of its machine, which the nodes of this cluster need: is \
             the same version installed there?",
            new.address
        );
        return Err(Refusal::new(Win32Code::ERROR_NODE_CANNOT_BE_CLUSTERED, message).next("quorate --version"));
    }
    Ok((machine, keys))
}

/// Calls `add`, retrying for up to `wait` while AddEvictDelay blocks it.
async fn add_with_retries<F: Future<Output = Result<Membership, Refusal>>>(
    add: impl Fn() -> F,
    name: &str,
    wait: Option<Duration>,
    course: &mut Course<'_>,
) -> Result<Membership, Refusal> {
    let deadline = wait.map(|wait| Instant::now() + wait);
    let mut warned = false;
    loop {
        let refusal = match add().await {
            Ok(membership) => return Ok(membership),
            Err(refusal) => refusal,
        };
        let too_early = refusal.code == Win32Code::ERROR_CLUSTER_NODE_NOT_READY;
        if !too_early || deadline.is_none_or(|until| Instant::now() >= until) {
            return Err(refusal);
        }
        if !warned {
            course.warn(Phase::AddNodeToCluster, name, &refusal)?;
            warned = true;
        }
        sleep(ADD_RETRY_INTERVAL).await;
    }
}

fn map_already_member(refusal: Refusal) -> Refusal {
    match refusal.code {
        Win32Code::ERROR_CLUSTER_NODE_ALREADY_MEMBER => {
            Refusal { code: Win32Code::ERROR_NODE_CANNOT_BE_CLUSTERED, ..refusal }
        }
        _ => refusal,
    }
}

fn outcome_unknown(new: &NewNode, why: &Refusal) -> Refusal {
    let message = format!(
        "The node {} was added to the cluster, but its machine stopped responding and may not have been configured \
         ({}); if it does not come Up, evict it and add it again",
        new.name, why.message
    );
    Refusal::new(why.code, message).next(format!("quorate node show {}", shell_word(&new.name)))
}
