//! Checks an administrator's word that machines are off against the machines themselves, on every network. No answer
//! proves nothing, but an answer disproves it.

use cluster_state::State;
use model::{NodeId, PublicKey, Refusal, Win32Code};
use std::collections::BTreeSet;
use tokio::task::JoinSet;

pub(crate) struct SaidOff {
    pub(crate) name: String,
    pub(crate) addresses: BTreeSet<String>,
    key: Option<PublicKey>,
}

impl SaidOff {
    pub(crate) fn node(state: &State, node: NodeId) -> SaidOff {
        SaidOff {
            name: state.config().nodes[&node].name.clone(),
            addresses: state.all_addresses_of(node),
            key: state.node_keys(node).map(|keys| keys.signing),
        }
    }
}

/// Fails with ERROR_CLUSTER_NODE_UP if one of the nodes answers. `remedy` completes the sentence.
pub(crate) async fn check(nodes: Vec<SaidOff>, remedy: &str) -> Result<(), Refusal> {
    let mut probes = JoinSet::new();
    for SaidOff { name, addresses, key } in nodes {
        for address in addresses {
            let name = name.clone();
            probes.spawn(async move { transport::probe::answers(&address, key).await.then_some((name, address)) });
        }
    }
    match probes.join_all().await.into_iter().flatten().min() {
        Some((name, address)) => Err(refusal(&name, &format!("answers at {address}"), remedy)),
        None => Ok(()),
    }
}

/// For callers that cannot wait asynchronously. They may be on a thread of a runtime, so this uses another.
pub(crate) fn check_blocking(nodes: Vec<SaidOff>, remedy: &str) -> Result<(), Refusal> {
    let ask = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(|error| {
            Refusal::new(Win32Code::ERROR_NOT_READY, format!("The other nodes cannot be asked: {error}"))
        })?;
        let result = runtime.block_on(check(nodes, remedy));
        // The lookup of a name may still hang.
        runtime.shutdown_background();
        result
    };
    std::thread::scope(|scope| scope.spawn(ask).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

pub(crate) fn refusal(name: &str, evidence: &str, remedy: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_CLUSTER_NODE_UP, format!("{name} is not off: its service {evidence}; {remedy}"))
}
