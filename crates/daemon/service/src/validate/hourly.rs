//! Hourly validation on the leader. Each error becomes a health fault for as long as it lasts.

use crate::api_handle::ClientApi;
use crate::power_fencing;
use crate::validate::LEADER_DISK_CHECK;
use cluster_state::command::{ClusterCommand, Command};
use model::health::HealthFault;
use proto::client::{Finding, Severity, ValidateRequest};
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_secs(3_600);
const POLL_INTERVAL: Duration = Duration::from_secs(5);
const PROVIDER: &str = "quorate validate";

/// Validates the cluster every hour until the service stops.
pub async fn watch(api: ClientApi) {
    let (mut due, mut last_change) = (Instant::now() + PERIOD, 0);
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let published = api.router.latest.get();
        // A change may have deleted or repaired what a fault is about.
        let change = published.state.history().latest();
        let may_be_stale = std::mem::replace(&mut last_change, change) != change
            && published.state.health_faults().iter().any(|fault| fault.provider == PROVIDER);
        if Instant::now() < due && !may_be_stale {
            continue;
        }
        due = Instant::now() + PERIOD;
        if published.status.leader.map(|leader| leader.node.0) != Some(api.settings.node_id) {
            continue;
        }
        let found = api.validate(ValidateRequest::default()).await.findings;
        for command in changes(&found, &published.state.health_faults()) {
            // A failed command is retried in the next hour.
            api.router.report(Command::Cluster(command)).await;
        }
    }
}

/// Returns the commands that bring this provider's health faults in line with the findings.
fn changes(found: &[Finding], known: &[HealthFault]) -> Vec<ClusterCommand> {
    // A fault about the leader's disk could be written only once it no longer applies.
    let serious = found.iter().filter(|it| it.severity() == Severity::Error && it.check != LEADER_DISK_CHECK);
    let faults: Vec<HealthFault> = serious.map(fault).collect();
    let own = known.iter().filter(|fault| fault.provider == PROVIDER);
    // The warning of a power agent is a timeout, which does not show that it works again. An answer to `status` has to
    // do as proof, because `off` cannot be tried.
    let is_inconclusive = |it: &&Finding| it.check == power_fencing::CHECK_NAME && it.severity() == Severity::Warning;
    let inconclusive: Vec<HealthFault> = found.iter().filter(is_inconclusive).map(fault).collect();
    let gone = own.filter(|known| faults.iter().chain(&inconclusive).all(|fault| fault.id != known.id));
    let gone = gone.map(|fault| ClusterCommand::RemoveHealthFault { id: fault.id.clone() });
    let new = faults.iter().filter(|fault| !known.contains(fault));
    gone.chain(new.cloned().map(ClusterCommand::AddHealthFault)).collect()
}

fn fault(finding: &Finding) -> HealthFault {
    let of = if finding.node.is_empty() { String::new() } else { format!(" of {}", finding.node) };
    HealthFault {
        id: format!("{}{of}", finding.check),
        description: format!("{}{of}: {}", finding.check, finding.text),
        provider: PROVIDER.into(),
        ..HealthFault::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::finding::finding;

    #[test]
    fn health_faults_follow_error_findings() {
        let found = [
            finding(Severity::Error, "n1", "disk space", "3 MB are free", "df -h"),
            finding(Severity::Warning, "n1", "memory", "it may be swapped out", ""),
            finding(Severity::Error, "n1", LEADER_DISK_CHECK, "its disk hangs", ""),
        ];
        let first = changes(&found, &[]);
        let [ClusterCommand::AddHealthFault(fault)] = first.as_slice() else { panic!("{first:?}") };
        assert_eq!(fault.id, "disk space of n1");
        let others = HealthFault { id: "mine".into(), provider: "a monitor".into(), ..HealthFault::default() };
        let known = [fault.clone(), others];
        assert_eq!(changes(&found, &known), []);
        assert_eq!(changes(&[], &known), [ClusterCommand::RemoveHealthFault { id: "disk space of n1".into() }]);
    }

    #[test]
    fn timeout_of_a_power_agent_keeps_its_fault() {
        let agent = |severity| finding(severity, "n1", power_fencing::CHECK_NAME, "", "");
        let known = [fault(&agent(Severity::Error))];
        assert_eq!(changes(&[agent(Severity::Warning)], &known), []);
        assert_eq!(changes(&[agent(Severity::Passed)], &known).len(), 1);
    }
}
