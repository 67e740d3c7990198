//! Client side of the join protocol (docs/decisions/0006-joining.md). The first node is created through its own
//! service; the others are configured over the network by a client that knows their join code.

use crate::request::new_guid;
use crate::{Client, Endpoint};
use bytes::Bytes;
use model::{Refusal, Win32Code};
use proto::join::joining_client::JoiningClient;
use proto::join::setup_client::SetupClient;
use proto::join::{
    ChallengeRequest, ConfigureReply, ConfigureRequest, Configured, CreateClusterRequest, CreatedCluster,
    JoinCode as ShownJoinCode, NodeConfiguration, ShowJoinCodeRequest, Unconfigured, challenge_reply, configure_reply,
    create_cluster_reply, show_join_code_reply,
};
use proto::joining::{JOINING_BYTES_MAX, JoinCode, NONCE_BYTES, Said};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Timeout for one request to a machine, including retries.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Time to keep checking whether a machine has become a node after its response was lost.
const OUTCOME_TIMEOUT: Duration = Duration::from_secs(20);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Minimum time allowed for one attempt, however short the overall timeout is.
const ATTEMPT_TIMEOUT_MIN: Duration = Duration::from_millis(500);

impl Client {
    /// Returns the join code with which a cluster can add the connected service's machine. Fails with
    /// ERROR_CLUSTER_NODE_ALREADY_MEMBER if the machine is already a node.
    pub async fn join_code(&self) -> Result<ShownJoinCode, Refusal> {
        use show_join_code_reply::Reply;
        let call = |channel| async move { SetupClient::new(channel).show_join_code(ShowJoinCodeRequest {}).await };
        match self.call_on_channel(call).await?.reply {
            Some(Reply::Code(code)) => Ok(code),
            Some(Reply::Refusal(refusal)) => Err(refusal.into()),
            None => Err(empty_response()),
        }
    }

    /// Creates a single-node cluster on the connected service's machine. An empty `node_name` selects the host name.
    /// `address` may be empty if the machine has only one address.
    pub async fn create_cluster(&self, name: &str, node_name: &str, address: &str) -> Result<CreatedCluster, Refusal> {
        let (cluster_name, node_name, address) = (name.into(), node_name.into(), address.into());
        self.send_create(CreateClusterRequest { cluster_name, node_name, address, ..Default::default() }).await
    }

    /// Like [`Client::create_cluster`], but rebuilds a cluster from a backup. The machine becomes the node whose
    /// `node.key` is given; both files are absolute paths on that machine. Groups that were online start, so no machine
    /// of the old cluster may be running.
    pub async fn rebuild_cluster(
        &self,
        backup_file: &str,
        key_file: &str,
        address: &str,
    ) -> Result<CreatedCluster, Refusal> {
        let (backup_file, key_file, address) = (backup_file.into(), key_file.into(), address.into());
        self.send_create(CreateClusterRequest { backup_file, key_file, address, ..Default::default() }).await
    }

    async fn send_create(&self, mut request: CreateClusterRequest) -> Result<CreatedCluster, Refusal> {
        use create_cluster_reply::Reply;
        request.instance = Bytes::copy_from_slice(&new_guid().0);
        let call = |channel| {
            let request = request.clone();
            async move { SetupClient::new(channel).create_cluster(request).await }
        };
        match self.change("quorate status", call).await?.reply {
            Some(Reply::Created(created)) => Ok(created),
            Some(Reply::Refusal(refusal)) => Err(refusal.into()),
            None => Err(empty_response()),
        }
    }
}

/// Connection to the join service of a machine, which is either waiting to be configured or already a node.
pub struct JoiningMachine {
    client: Client,
    address: String,
}

/// Error from [`JoiningMachine::configure`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NotConfigured {
    /// The machine definitely did not become a node.
    Refused(Refusal),
    /// The machine stopped responding, and may or may not have become a node.
    Unknown(Refusal),
}

/// Whether a machine is a node, as reported by the machine itself.
pub(crate) enum JoinStatus {
    Unconfigured(Unconfigured),
    Configured(Configured),
}

impl JoiningMachine {
    /// Connects to a machine. `address` is the `host:port` of its node-to-node service. Fails with
    /// ERROR_CLUSTER_NODE_UNREACHABLE if it cannot be reached.
    pub async fn connect(address: &str) -> Result<JoiningMachine, Refusal> {
        let client =
            Client::connect(&Endpoint::tcp(address)).await.map_err(|refusal| unreachable(address, &refusal))?;
        Ok(JoiningMachine { client: client.with_request_timeout(REQUEST_TIMEOUT), address: address.to_owned() })
    }

    /// Checks that `code` is the machine's join code and that the machine can be configured. Changes nothing, but a
    /// machine tolerates only a few wrong codes.
    pub async fn try_code(&self, code: &JoinCode) -> Result<(), Refusal> {
        self.keys(code).await.map(|_| ())
    }

    /// Like [`JoiningMachine::try_code`], but returns the machine's public keys, encoded as in [`crate::NodeAddress`].
    pub(crate) async fn keys(&self, code: &JoinCode) -> Result<Bytes, Refusal> {
        match self.join_status().await? {
            JoinStatus::Configured(node) => Err(self.already_member(&node)),
            JoinStatus::Unconfigured(machine) => match self.send_configuration(code, &machine, Bytes::new()).await {
                Ok(keys) => Ok(keys),
                Err(NotConfigured::Refused(refusal) | NotConfigured::Unknown(refusal)) => Err(refusal),
            },
        }
    }

    /// Configures the machine as the node that `configuration` describes. Idempotent: when it is repeated or a response
    /// is lost, it checks whether the machine has already become that node.
    pub async fn configure(&self, code: &JoinCode, configuration: &NodeConfiguration) -> Result<(), NotConfigured> {
        let encoded = Bytes::from(prost::Message::encode_to_vec(configuration));
        let deadline = Instant::now() + OUTCOME_TIMEOUT;
        loop {
            let unknown = match self.join_status().await {
                Ok(JoinStatus::Configured(node)) if is_same_node(&node, configuration) => return Ok(()),
                Ok(JoinStatus::Configured(node)) => return Err(NotConfigured::Refused(self.already_member(&node))),
                Ok(JoinStatus::Unconfigured(machine)) => {
                    match self.send_configuration(code, &machine, encoded.clone()).await {
                        Err(NotConfigured::Unknown(refusal)) => refusal,
                        result => return result.map(|_| ()),
                    }
                }
                Err(refusal) => refusal,
            };
            if Instant::now() >= deadline {
                return Err(NotConfigured::Unknown(unknown));
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Waits until the machine at `address` reports that it is unconfigured, as an evicted node does once it has been
    /// reset.
    ///
    /// After `timeout`, fails with ERROR_CLUSTER_NODE_UNREACHABLE if the machine does not respond, and with
    /// ERROR_CLUSTER_NODE_ALREADY_MEMBER if it is still a node.
    pub async fn wait_until_clean(address: &str, timeout: Duration) -> Result<(), Refusal> {
        let deadline = Instant::now() + timeout;
        loop {
            let attempt = async {
                let machine = JoiningMachine::connect(address).await?;
                match machine.join_status().await? {
                    JoinStatus::Unconfigured(_) => Ok(()),
                    JoinStatus::Configured(node) => Err(machine.already_member(&node)),
                }
            };
            let result = tokio::time::timeout_at(deadline.max(Instant::now() + ATTEMPT_TIMEOUT_MIN), attempt).await;
            let result = result.unwrap_or_else(|_| {
                let message = format!("The machine at {address} did not answer in time");
                Err(Refusal::new(Win32Code::ERROR_CLUSTER_NODE_UNREACHABLE, message))
            });
            if result.is_ok() || Instant::now() + RETRY_INTERVAL >= deadline {
                return result;
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    pub(crate) async fn join_status(&self) -> Result<JoinStatus, Refusal> {
        use challenge_reply::Reply;
        let call = |channel| async move {
            JoiningClient::new(channel)
                .max_decoding_message_size(JOINING_BYTES_MAX)
                .challenge(ChallengeRequest {})
                .await
        };
        let result = self.client.call_on_channel(call).await;
        match result.map_err(|refusal| unreachable(&self.address, &refusal))?.reply {
            Some(Reply::Unconfigured(machine)) => Ok(JoinStatus::Unconfigured(machine)),
            Some(Reply::Configured(node)) => Ok(JoinStatus::Configured(node)),
            Some(Reply::Refusal(refusal)) => Err(refusal.into()),
            None => Err(empty_response()),
        }
    }

    async fn send_configuration(
        &self,
        code: &JoinCode,
        machine: &Unconfigured,
        configuration: Bytes,
    ) -> Result<Bytes, NotConfigured> {
        use configure_reply::Reply;
        let mut client_nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut client_nonce).expect("the kernel gives random bytes");
        let transcript = Said { nonce: &machine.nonce, client_nonce: &client_nonce, configuration: &configuration };
        let request = ConfigureRequest {
            nonce: machine.nonce.clone(),
            client_nonce: Bytes::copy_from_slice(&client_nonce),
            configuration: configuration.clone(),
            proof: code.prove(&transcript).into(),
        };
        let call = |channel| async move {
            JoiningClient::new(channel).max_decoding_message_size(JOINING_BYTES_MAX).configure(request).await
        };
        let ConfigureReply { reply, keys, keys_proof } = self
            .client
            .call_once(call)
            .await
            .map_err(|status| NotConfigured::Unknown(unreachable(&self.address, &self.client.refusal(&status))))?;
        match reply {
            Some(Reply::Proof(proof))
                if code.check_answer(&transcript, &proof)
                    && (keys.is_empty()
                        || code.check_keys(&Said { configuration: &keys, ..transcript }, &keys_proof)) =>
            {
                Ok(keys)
            }
            Some(Reply::Refusal(refusal)) => Err(NotConfigured::Refused(refusal.into())),
            Some(Reply::Proof(_)) | None => {
                let message =
                    format!("The service at {} does not know the join code: it is not that machine", self.address);
                Err(NotConfigured::Refused(
                    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate node join-code"),
                ))
            }
        }
    }

    fn already_member(&self, node: &Configured) -> Refusal {
        let Configured { node_name, cluster_name, .. } = node;
        let message = format!("The machine at {} is already node {node_name} of cluster {cluster_name}", self.address);
        Refusal::new(Win32Code::ERROR_CLUSTER_NODE_ALREADY_MEMBER, message).next("quorate node list")
    }
}

fn is_same_node(node: &Configured, configuration: &NodeConfiguration) -> bool {
    node.node_id == configuration.node_id && node.cluster_instance == configuration.cluster_instance
}

fn unreachable(address: &str, why: &Refusal) -> Refusal {
    if why.code != Win32Code::RPC_S_SERVER_UNAVAILABLE {
        return why.clone();
    }
    let reason = why.message.rsplit_once(": ").map_or(why.message.as_str(), |(_, reason)| reason);
    let message = format!(
        "No service answers at {address}, TCP: {reason}; is it running there, and does the firewall allow the connection?"
    );
    Refusal::new(Win32Code::ERROR_CLUSTER_NODE_UNREACHABLE, message).next("systemctl status quorate")
}

fn empty_response() -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_DATA, "The service's answer was empty")
}
