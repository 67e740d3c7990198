//! `quorate validate`: what would keep this cluster from its work, or from bearing the next loss, before that happens.
//!
//! Each service looks at its own machine ([`machine`]); the one that is asked compares what all have said, and looks at the votes and the
//! groups ([`cluster`]). What is serious is found every hour, too, and stays as a health fault until it is gone ([`hourly`]).

mod cluster;
mod hourly;
mod leftovers;
mod machine;
mod watchdog;

pub use hourly::watch;
pub use machine::Machine;

use crate::api::ClientApi;
use crate::clock::{boot_time, system_zone_offset_s, wall_time};
use crate::foresight;
use model::{BootTime, NodeId};
use proto::client::{Finding, MachineFacts, Severity, ValidateReply, ValidateRequest};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::timeout;

/// For the answer of another machine, which tries its disk and the paths to all nodes.
const PATIENCE: Duration = Duration::from_secs(15);

/// Each look writes to every disk, so frequent calls share one.
const RECENT_MS: u64 = 60_000;

/// What was found last.
pub type Recent = Arc<Mutex<Option<(BootTime, ValidateReply)>>>;

/// A result; `next` may be empty.
pub fn finding(severity: Severity, node: &str, check: &str, text: impl Into<String>, next: &str) -> Finding {
    let (node, check, text, next) = (node.into(), check.into(), text.into(), next.into());
    Finding { node, check, severity: severity.into(), text, next }
}

/// What another node said of its machine, and when.
struct Answer {
    node: NodeId,
    facts: MachineFacts,
    /// From the question to the answer, without the time for the checks.
    round_trip_ms: u64,
    /// What its time of day is ahead of this machine's.
    ahead_ms: i64,
}

impl ClientApi {
    /// One look for all who ask at the same time. It goes on when they do not wait for it.
    pub async fn validate_recently(&self) -> ValidateReply {
        let api = self.clone();
        let looked = tokio::spawn(async move {
            let mut last = api.validated.lock().await;
            if let Some((_, reply)) = last.as_ref().filter(|(at, _)| boot_time() < at.plus_ms(RECENT_MS)) {
                return reply.clone();
            }
            let reply = api.look(ValidateRequest::default()).await;
            *last = Some((boot_time(), reply.clone()));
            reply
        });
        self.with_losses(looked.await.unwrap_or_default()).await
    }

    pub async fn validate(&self, asked: ValidateRequest) -> ValidateReply {
        if asked.alone {
            return self.look(asked).await;
        }
        // Not in the frequent validation: each of these logs in to a controller.
        let (mut found, agents) = tokio::join!(self.look(asked), crate::power::validate(self));
        found.findings.extend(agents);
        self.with_losses(found).await
    }

    /// What the loss of a node would stop is always told of now: nodes come and groups move while a look counts.
    async fn with_losses(&self, mut reply: ValidateReply) -> ValidateReply {
        let published = self.router.latest.get();
        let losses = self.foresight.losses(&published.state).await;
        reply.findings.extend(foresight::findings(&published.state, &losses));
        reply
    }

    async fn look(&self, asked: ValidateRequest) -> ValidateReply {
        let published = self.router.latest.get();
        let machine = Machine::of(&self.settings, &published, &self.witnesses);
        let mut reply = machine.examine(asked.only_facts).await;
        if asked.alone {
            return reply;
        }
        let mut questions = Vec::new();
        for node in published.state.config().nodes.keys().copied().filter(|node| *node != self.me()) {
            let forwarder = self.router.forwarder.clone();
            questions.push(tokio::spawn(async move {
                let ask = |findings: bool| {
                    let asked = ValidateRequest { alone: true, only_facts: !findings, recent: false };
                    let forwarder = forwarder.clone();
                    async move { timeout(PATIENCE, forwarder.validate(node, asked)).await.ok()?.ok() }
                };
                // The clock is compared with the shorter question.
                let (before, wall) = (boot_time(), wall_time());
                let facts = ask(false).await?.machine?;
                let round_trip_ms = boot_time().since_ns(before) / 1_000_000;
                let ahead_ms = facts.wall_ms as i64 - (wall.0 + round_trip_ms / 2) as i64;
                Some((Answer { node, facts, round_trip_ms, ahead_ms }, ask(true).await?.findings))
            }));
        }
        let mut answers = Vec::new();
        for question in questions {
            if let Ok(Some((answer, findings))) = question.await {
                answers.push(answer);
                reply.findings.extend(findings);
            }
        }
        let own = reply.machine.clone().unwrap_or_default();
        reply.findings.extend(cluster::findings(&published, self.me(), &own, &answers));
        reply
    }
}

fn facts() -> MachineFacts {
    MachineFacts {
        wall_ms: wall_time().0,
        zone_offset_s: system_zone_offset_s(),
        version: env!("CARGO_PKG_VERSION").into(),
    }
}
