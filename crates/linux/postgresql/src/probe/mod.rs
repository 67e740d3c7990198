//! Finds out whether a replica serves: its disks take writes, its commits are confirmed, and its port is reached. The crate
//! `replication` concludes whether another replica would do better.
//!
//! Time is counted in ticks that have really passed here, so that a freeze of the whole node is no fault of the server.

mod commit;
mod disk;
mod port;

use crate::Config;
use crate::connection::Endpoint;
use crate::data_directory::DataDirectory;
use replication::Node;
use replication::request::{Assignment, Probing};
use replication::streaming::{Action, Fault, Health, Quorum, Report, Status};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const TICK: Duration = Duration::from_millis(250);
/// A fault has to outlast the evidence against it by this time, or its end on all nodes would look like a successor.
const SETTLING_TIME: Duration = Duration::from_millis(750);
/// Standbys that are well answer within this time. If they take longer, they have had the fault too.
const ANSWER_TIME: Duration = Duration::from_secs(3);

pub struct Probes {
    data: DataDirectory,
    endpoint: Endpoint,
    assignments: watch::Receiver<Assignment>,
    reports: watch::Sender<Report>,
    findings: RefCell<Findings>,
}

/// A primary has found a fault for which it gives up its term.
pub struct Resignation {
    pub fault: Fault,
    /// It outranks all that the supervisor may still report.
    pub report: Report,
}

/// The latest result of each probe.
#[derive(Default)]
struct Findings {
    disk: Option<Fault>,
    is_short_of_room: bool,
    commit: Option<Fault>,
    is_unreachable: bool,
    reached: BTreeMap<Node, bool>,
    /// The inquiries that were open when the latest probes of the disks and of the ports began.
    disk_inquiry: Option<u64>,
    port_inquiry: Option<u64>,
    /// Counts the inquiries that this replica has opened.
    inquiries: u32,
}

impl Findings {
    /// `term` is that of a primary that serves.
    fn health(&mut self, before: &Health, term: Option<u64>) -> Health {
        let of_primary = self.is_unreachable.then_some(Fault::Unreachable).or(self.commit).filter(|_| term.is_some());
        let fault = self.disk.or(of_primary);
        let inquiry = match (term, fault) {
            (None, _) => self.disk_inquiry.filter(|_| self.disk_inquiry == self.port_inquiry),
            // Standbys that confirm nothing now would not do so for another primary.
            (Some(_), None | Some(Fault::Unconfirmed)) => None,
            (Some(_), _) if fault == before.fault && before.inquiry.is_some() => before.inquiry,
            (Some(term), _) => {
                self.inquiries += 1;
                self.reached.clear();
                Some(term << 32 | u64::from(self.inquiries))
            }
        };
        Health { fault, inquiry, is_short_of_room: self.is_short_of_room, reached: self.reached.clone() }
    }
}

impl Probes {
    pub fn new(config: &Config, assignments: watch::Receiver<Assignment>, reports: watch::Sender<Report>) -> Probes {
        let (data, endpoint) = (DataDirectory::new(config), Endpoint::new(config, 0));
        Probes { data, endpoint, assignments, reports, findings: RefCell::default() }
    }

    /// Reports what the probes find, until the primary has to resign.
    pub async fn run(self) -> Resignation {
        self.wait_for(|assignment| assignment.context.probing.is_some()).await;
        let (term, fault) = tokio::select! {
            never = self.watch_disks() => match never {},
            never = self.watch_ports() => match never {},
            never = self.watch_commits() => match never {},
            verdict = self.await_verdict() => verdict,
        };
        let report = Report { sequence: u64::MAX, status: Status::Demoted { term }, ..self.reports.borrow().clone() };
        Resignation { fault, report }
    }

    async fn await_verdict(&self) -> (u64, Fault) {
        let mut reports = self.reports.subscribe();
        let verdict = || {
            let health = self.reports.borrow().details.health.clone();
            let (term, probing) = (self.serving()?.0, self.probing());
            let has_successor = probing.has_successor && probing.inquiry == health.inquiry;
            // A restart cures a stalled server, on whichever node the role ends up.
            let fault = health.fault.filter(|fault| has_successor || *fault == Fault::Stalled)?;
            (!self.assignments.borrow().context.is_in_maintenance).then_some((term, fault, health.inquiry))
        };
        let mut unanswered_for = Duration::ZERO;
        loop {
            if self.reports.borrow().details.health.inquiry.is_none() {
                unanswered_for = Duration::ZERO;
            }
            drop(reports.wait_for(|report| report.details.health.fault.is_some()).await);
            let first = verdict();
            let pause = match first {
                None => TICK / 5,
                // The repair of a common fault reaches one node after the other.
                Some(_) if unanswered_for > ANSWER_TIME => self.limit(),
                Some(_) => SETTLING_TIME,
            };
            sleep(pause).await;
            unanswered_for += pause;
            if let Some((term, fault, _)) = first.filter(|_| verdict() == first) {
                return (term, fault);
            }
        }
    }

    /// The time for which a disk or a port has to fail.
    fn limit(&self) -> Duration {
        self.endpoint.timeout / 2
    }

    fn probing(&self) -> Probing {
        self.assignments.borrow().context.probing.clone().unwrap_or_default()
    }

    /// Returns the term and the quorum, if this is a primary that admits clients.
    fn serving(&self) -> Option<(u64, Quorum)> {
        let instruction = &self.assignments.borrow().instruction;
        let Action::Lead(leadership) = &instruction.action else { return None };
        instruction.admits_clients.then(|| (instruction.term, leadership.quorum.clone()))
    }

    /// Returns the end of the primary's log, as last reported.
    fn flushed_lsn(&self) -> u64 {
        if let Status::Primary(status) = &self.reports.borrow().status { status.wal.end.lsn } else { 0 }
    }

    fn update(&self, change: impl FnOnce(&mut Findings)) {
        let (mut findings, term) = (self.findings.borrow_mut(), self.serving().map(|(term, _)| term));
        change(&mut findings);
        self.reports.send_if_modified(|report| add_health(report, findings.health(&report.details.health, term)));
    }

    async fn wait_for(&self, condition: impl FnMut(&Assignment) -> bool) {
        if self.assignments.clone().wait_for(condition).await.is_err() {
            std::future::pending().await
        }
    }

    /// Waits until the next probe is due, or a new inquiry or a lost primary wants one. Returns the time that counts.
    async fn pause(&self, interval: Duration, last: &Probing) -> Duration {
        let interval = if last.inquiry.is_some() { 2 * TICK } else { interval };
        let urgency = |probing: &Probing| (probing.inquiry, probing.is_primary_unreached);
        let is_urgent = |it: &Assignment| it.context.probing.as_ref().map(urgency).unwrap_or_default() != urgency(last);
        timeout(interval, self.wait_for(is_urgent)).await.map_or(interval, |()| Duration::ZERO)
    }
}

/// Returns whether to send the report. The first one is the supervisor's: without the ID of the data, it would tell the
/// cluster that the data is gone.
fn add_health(report: &mut Report, health: Health) -> bool {
    let has_changed = std::mem::replace(&mut report.details.health, health) != report.details.health;
    let is_due = has_changed && report.sequence > 0;
    report.sequence += u64::from(is_due);
    is_due
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probes_do_not_report_before_the_data_is_examined() {
        let (mut report, health) = (Report::default(), Health { is_short_of_room: true, ..Health::default() });
        assert!(!add_health(&mut report, health.clone()));
        assert_eq!((report.sequence, &report.details.health), (0, &health));
        report.sequence = 1;
        assert!(!add_health(&mut report, health) && add_health(&mut report, Health::default()));
    }

    #[test]
    fn each_fault_opens_an_inquiry_that_only_later_probes_answer() {
        let mut primary = Findings { disk: Some(Fault::DiskIsFull), ..Findings::default() };
        let first = primary.health(&Health::default(), Some(3));
        assert!(first.inquiry.is_some() && primary.health(&first, Some(3)) == first);
        assert_ne!(primary.health(&Health::default(), Some(3)).inquiry, first.inquiry);

        let mut standby = Findings { disk_inquiry: first.inquiry, commit: Some(Fault::Stalled), ..Findings::default() };
        assert_eq!(standby.health(&Health::default(), None), Health::default());
        standby.port_inquiry = first.inquiry;
        assert_eq!(standby.health(&Health::default(), None).inquiry, first.inquiry);
    }
}
