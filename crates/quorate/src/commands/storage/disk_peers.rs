//! Implements `quorate disk ask-peers`, with which a resource host puts a question to the other nodes.

use super::super::Session;
use crate::args::storage::disk::PeerQuestion;
use crate::exit_status::Failure;
use model::Win32Code;
use model::disk_controls::{IS_REACHABLE, IS_RELEASED};
use proto::client::ControlResourceRequest;
use resource_schema::PHYSICAL_DISK;
use tokio::task::JoinSet;

pub(super) async fn ask(session: &Session<'_>, question: PeerQuestion, subject: &str) -> Result<(), Failure> {
    // One answer decides: a no whether all have released the disk, and a yes whether one reaches it.
    let (code, deciding_answer) = match question {
        PeerQuestion::Released => (IS_RELEASED, false),
        PeerQuestion::Reachable => (IS_REACHABLE, true),
    };
    let me = session.client.status().await?.node_id;
    let mut answers = JoinSet::new();
    for node in session.client.nodes().await?.into_iter().filter(|node| node.id != me) {
        let (resource_type, input) = (PHYSICAL_DISK.into(), subject.to_owned().into());
        let request = ControlResourceRequest { resource_type, node: node.name, code, input, ..Default::default() };
        let client = session.client.clone();
        answers.spawn(async move {
            client.control_resource(request).await.is_ok_and(|reply| reply.code == Win32Code::ERROR_SUCCESS.number())
        });
    }
    let mut is_yes = !deciding_answer;
    while is_yes != deciding_answer
        && let Some(answer) = answers.join_next().await
    {
        is_yes = answer.unwrap_or(false);
    }
    is_yes.then_some(()).ok_or_else(|| {
        Failure::refused(Win32Code::ERROR_INVALID_STATE, "The other nodes do not confirm that")
            .next("quorate disk list")
    })
}
