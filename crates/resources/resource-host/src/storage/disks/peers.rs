//! Asks the other nodes about a disk, through the node's own service. No answer counts as no.

use super::command::own_command;
use resource_types::{Context, Exit};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns true if every other node confirms that it has released the resource's disks.
pub(super) async fn have_released(context: &Context) -> bool {
    ask(context, "released", &context.start.resource.to_string()).await
}

/// Returns true if the disk answers on another node.
pub(super) async fn can_reach(context: &Context, id: &str) -> bool {
    ask(context, "reachable", id).await
}

async fn ask(context: &Context, question: &str, subject: &str) -> bool {
    let socket = context.node.socket.to_string_lossy();
    let arguments = ["--cluster", &socket, "disk", "ask-peers", question, "--", subject].map(str::to_owned);
    let answer = async {
        let command = own_command(arguments.into(), Rc::new(|_, _| {})).ok()?;
        Some(context.start_process(command).await.ok()?.exited().await)
    };
    timeout(TIMEOUT, answer).await == Ok(Some(Exit::Status(0)))
}
