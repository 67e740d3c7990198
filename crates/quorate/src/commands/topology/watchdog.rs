//! Implements `quorate cluster watchdog`.

use super::super::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use client::{NodeState, Object, PropertyScope, Reply};
use model::watchdog::{CHECK, HYPERVISOR_CHECK, TIMEOUT_PROPERTY};
use model::{Refusal, Value, Win32Code};
use proto::client::{Finding, Severity};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Longer than a resource host waits for its device.
const ARM_TIMEOUT: Duration = Duration::from_secs(25);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub(super) async fn turn_on(session: &Session<'_>, seconds: u32) -> Result<Outcome, Failure> {
    let reply = set_timeout(session, seconds).await?;
    if !session.describe_if_planning("Every node arms its watchdog.".into()) {
        let findings = wait_until_armed(session).await?;
        let virtual_nodes =
            Vec::from_iter(findings.iter().filter(|it| it.check == HYPERVISOR_CHECK).map(|it| it.node.as_str()));
        if !virtual_nodes.is_empty() {
            session.output.warn(&format!(
                "A hypervisor can pause {} with its watchdog, which therefore ends no wait: quorate node power-agent --help",
                virtual_nodes.join(" or ")
            ));
        }
    }
    Ok(Outcome::done(reply, "Watchdog fencing is on"))
}

pub(super) async fn turn_off(session: &Session<'_>) -> Result<Outcome, Failure> {
    Ok(Outcome::done(set_timeout(session, 0).await?, "Watchdog fencing is off"))
}

pub(super) async fn is_on(session: &Session<'_>) -> Result<bool, Refusal> {
    let properties = session.client.properties(Object::Cluster, PropertyScope::Common).await?;
    Ok(properties.iter().any(|it| it.name == TIMEOUT_PROPERTY && it.value != it.default_value))
}

async fn set_timeout(session: &Session<'_>, seconds: u32) -> Result<Reply, Failure> {
    let value = Some(Value::Dword(seconds));
    Ok(session.client.set_property(Object::Cluster, PropertyScope::Common, TIMEOUT_PROPERTY, value).await?)
}

/// Waits until every running node has armed its watchdog, and returns the findings that show it.
async fn wait_until_armed(session: &Session<'_>) -> Result<Vec<Finding>, Refusal> {
    let deadline = Instant::now() + ARM_TIMEOUT;
    loop {
        let (nodes, findings) = tokio::try_join!(session.client.nodes(), session.client.validate())?;
        let reports = || findings.iter().filter(|it| it.check == CHECK);
        let failed = Vec::from_iter(reports().filter(|it| it.severity() == Severity::Error));
        if let Some(Finding { next, .. }) = failed.first() {
            let reasons = Vec::from_iter(failed.iter().map(|it| format!("on {} {}", it.node, it.text)));
            let message = format!("Watchdog fencing is on, but {}", reasons.join(", and "));
            return Err(Refusal::new(Win32Code::ERROR_NOT_READY, message).next(next));
        }
        let mut running = nodes.iter().filter(|node| node.state() != NodeState::Down);
        let Some(silent) = running.find(|node| !reports().any(|it| it.node == node.name)) else {
            for node in nodes.iter().filter(|node| node.state() == NodeState::Down) {
                session.output.warn(&format!("{} is Down, and arms its watchdog when it joins", node.name));
            }
            return Ok(findings);
        };
        if Instant::now() >= deadline {
            let message = format!("Watchdog fencing is on, but {} has not armed its watchdog yet", silent.name);
            return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate validate"));
        }
        sleep(POLL_INTERVAL).await;
    }
}
