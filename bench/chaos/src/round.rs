//! One round: faults and a command, the repair, and the judgements at each stage.

use crate::administrator::{Administrator, force_recovery};
use crate::cluster::{DEADLINE, TestCluster};
use crate::command::STOPPED_BY_HAND;
use crate::fault::Injection;
use crate::finding::{Finding, Kind};
use crate::judge::demand::Demand;
use crate::judge::exclusion::{self, Exclusion};
use crate::judge::{self, Scenario};
use crate::nemesis::Nemesis;
use crate::observe::Observer;
use crate::observe::snapshot::Snapshot;
use crate::options::name;
use crate::postgres;
use crate::report::Report;
use crate::schedule::{Action, Plan, Target};
use crate::workload::Workload;
use lab::{Skip, monotonic_ns};
use std::thread::sleep;
use std::time::{Duration, Instant};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);
/// A settled cluster has kept its processes for this long. Node checks need about two seconds to react.
const QUIET_TIME: Duration = Duration::from_millis(2_500);

/// Plays rounds on one cluster.
pub struct Driver<'a> {
    cluster: &'a TestCluster,
    pub observer: Observer<'a>,
    pub report: &'a mut Report,
    scenario: Scenario,
    latest: Snapshot,
    /// When the latest snapshot was begun.
    latest_ns: u64,
    /// Whether the cluster has failed to serve in this round.
    had_outage: bool,
}

impl<'a> Driver<'a> {
    /// Waits until the new cluster runs all workloads.
    pub fn start(cluster: &'a TestCluster, report: &'a mut Report) -> Result<Driver<'a>, Skip> {
        let scenario = Scenario {
            nodes: cluster.nodes(),
            has_witness: cluster.witness.is_some(),
            workloads: cluster.workloads.clone(),
            ..Scenario::default()
        };
        let observer = Observer::start(cluster)?;
        let mut driver = Driver {
            cluster,
            observer,
            report,
            scenario,
            latest: Snapshot::default(),
            latest_ns: 0,
            had_outage: false,
        };
        match driver.settle()?.first() {
            Some(finding) => Err(Skip(format!("the new cluster does not run: {}", finding.detail))),
            None => Ok(driver),
        }
    }

    /// Returns whether the cluster is fit for another round.
    pub fn play(&mut self, plan: &Plan) -> Result<bool, Skip> {
        self.observer.end_round(self.latest_ns);
        self.scenario.before = self.latest.clone();
        self.had_outage = false;
        let started_ns = monotonic_ns();
        let mut nemesis = Nemesis::new(self.cluster, self.report.rounds);
        let mut administrator = self.take_steps(plan, &mut nemesis)?;
        self.hold_faults(plan)?;

        nemesis.repair()?;
        let repaired_ns = monotonic_ns();
        self.report.log("repaired");
        let has_recovered = self.judge_recovery(repaired_ns)?;
        self.judge_maintenance(started_ns)?;

        let has_succeeded = administrator.as_mut().map(Administrator::wait).transpose()? == Some(true);
        self.report.count("commands that succeeded", has_succeeded.into());
        let undone = nemesis
            .repair_as_administrator()
            .and_then(|()| administrator.iter().try_for_each(Administrator::undo))
            .and_then(|()| nemesis.replace_backup());
        let is_fit = match undone {
            Ok(()) => self.judge_settled(has_recovered)?,
            Err(Skip(error)) => {
                self.report.add([Finding::new(Kind::NoRecovery, error)]);
                false
            }
        };
        if is_fit && let Some(administrator) = &administrator {
            self.report.add(administrator.verify(has_succeeded)?);
        }
        self.judge_history(repaired_ns)?;
        Ok(is_fit && self.judge_commits()?)
    }

    fn take_steps(&mut self, plan: &Plan, nemesis: &mut Nemesis) -> Result<Option<Administrator<'a>>, Skip> {
        self.scenario.command = plan.steps.iter().find_map(|step| match step.action {
            Action::Command(command) => Some((command, self.resolve(step.target))),
            Action::Fault(_) => None,
        });
        let prepare = |(command, node)| Administrator::prepare(self.cluster, command, node);
        let mut administrator = self.scenario.command.map(prepare).transpose()?;
        for step in &plan.steps {
            sleep(step.delay);
            let node = self.resolve(step.target);
            match step.action {
                Action::Fault(fault) => {
                    self.report.log(&format!("fault {} at {node} ({:?})", name(&fault), step.target));
                    nemesis.inject(Injection { fault, node })?;
                }
                Action::Command(command) => {
                    self.report.log(&format!("command {} at {node}", name(&command)));
                    self.report.count("commands", 1);
                    administrator.iter_mut().try_for_each(Administrator::begin)?;
                }
            }
        }
        self.scenario.injections.clone_from(&nemesis.injections);
        Ok(administrator)
    }

    fn resolve(&self, target: Target) -> &'static str {
        let Scenario { nodes, before, .. } = &self.scenario;
        let is_target = |name: &&str| match target {
            Target::Owner(workload) => before.group(&workload.group()).is_some_and(|group| group.owner == *name),
            Target::Leader => before.node(name).is_some_and(|node| node.is_leader),
            Target::Node(index) => nodes[index] == *name,
        };
        nodes.iter().copied().find(is_target).unwrap_or(nodes[0])
    }

    fn hold_faults(&mut self, plan: &Plan) -> Result<(), Skip> {
        let Some(demand) = Demand::during_fault(&self.scenario).filter(|_| plan.awaits_failover) else {
            sleep(plan.duration);
            return Ok(());
        };
        // Service under a lease from before the fault would prove nothing.
        sleep(plan.duration.max(2 * self.cluster.lease));
        self.report.count("majorities judged during a fault", 1);
        if self.judge_service(&demand)? {
            self.report.log("the majority serves");
            self.judge_status(&demand)?;
        }
        Ok(())
    }

    fn judge_recovery(&mut self, repaired_ns: u64) -> Result<bool, Skip> {
        let repaired_at = Instant::now();
        let demand = Demand::repaired(&self.scenario);
        let recovery = self.judge_service(&demand)?.then(|| repaired_at.elapsed());
        if !demand.workloads.is_empty() {
            self.report.add_recovery(&self.scenario.injections, recovery);
        }
        for workload in demand.workloads.iter().filter(|workload| recovery.is_some() && workload.is_singleton()) {
            if let Some(outage_ns) = self.observer.resumed_ns(*workload).checked_sub(repaired_ns) {
                self.report.add_outage(*workload, Duration::from_nanos(outage_ns));
            }
        }
        Ok(recovery.is_some())
    }

    fn judge_service(&mut self, demand: &Demand) -> Result<bool, Skip> {
        let findings = self.poll(demand, |driver| judge::service::judge(demand, &driver.latest))?;
        let serves = findings.is_empty();
        self.had_outage |= !serves;
        self.report.add(findings);
        Ok(serves)
    }

    fn judge_status(&mut self, demand: &Demand) -> Result<(), Skip> {
        let findings = self.poll(demand, |driver| {
            let judge_node = |node: &&str| match driver.cluster.status(node) {
                Ok(status) => judge::status::judge(&driver.scenario, demand, &driver.latest, &status),
                Err(Skip(error)) => vec![Finding::new(Kind::StatusIsFalse, format!("{node}: {error}"))],
            };
            judge::status::speakers(&driver.scenario, demand).iter().flat_map(judge_node).collect()
        })?;
        self.report.add(findings);
        Ok(())
    }

    fn judge_maintenance(&mut self, stopped_ns: u64) -> Result<(), Skip> {
        if !self.scenario.command.is_some_and(|(command, _)| command.is_maintenance()) {
            return Ok(());
        }
        // No condition shows that a start will never come. The nodes are back, so a wrong one is due now.
        sleep(QUIET_TIME);
        let now = self.observer.snapshot(&self.scenario.nodes)?;
        self.report.count("maintenance periods judged", 1);
        for (workload, ledger) in
            self.observer.ledgers.iter().filter(|(workload, _)| STOPPED_BY_HAND.contains(workload))
        {
            self.report.add(judge::maintenance::judge(&self.scenario, &now, *workload, &ledger.instances, stopped_ns));
        }
        Ok(())
    }

    /// Returns whether the cluster has settled, by itself or by force.
    fn judge_settled(&mut self, has_recovered: bool) -> Result<bool, Skip> {
        if has_recovered {
            let findings = self.settle()?;
            self.had_outage |= !findings.is_empty();
            self.report.add(findings);
        }
        if let Some(findings) = judge::pause::judge(&self.scenario, &self.latest) {
            self.report.count("pauses judged", 1);
            self.report.add(findings);
        }
        let settled = self.latest.clone();
        self.judge_status(&Demand::settled(&self.scenario))?;
        if !self.had_outage {
            self.latest = settled;
            return Ok(true);
        }
        self.report.log("forcing the recovery");
        force_recovery(self.cluster, &settled);
        let remaining = self.settle()?;
        let has_settled = remaining.is_empty();
        self.report.add(remaining);
        Ok(has_settled)
    }

    fn judge_history(&mut self, repaired_ns: u64) -> Result<(), Skip> {
        let exclusion = Exclusion { scenario: &self.scenario, repaired_ns };
        for (workload, ledger) in &self.observer.ledgers {
            self.report.add(exclusion.judge(*workload, &ledger.instances));
        }
        for (address, history) in &self.observer.addresses {
            self.report.add(exclusion::judge_address(address, &history.ownerships));
        }
        self.report.add(judge::panic::judge(&self.observer.new_log_lines()?));
        Ok(())
    }

    /// Returns whether PostgreSQL has all rows.
    fn judge_commits(&mut self) -> Result<bool, Skip> {
        let Some(clients) = &self.cluster.sql_clients else { return Ok(true) };
        let loss = judge::data::commits(self.cluster.retry(|| clients.missing(&self.cluster.lab, postgres::ADDRESS))?);
        let is_complete = loss.is_none();
        self.report.add(loss);
        Ok(is_complete)
    }

    /// Waits until everything runs and nothing moves any more. Returns what is still missing at the deadline.
    fn settle(&mut self) -> Result<Vec<Finding>, Skip> {
        let demand = Demand::settled(&self.scenario);
        let mut newest_start_ns = monotonic_ns();
        let mut vote_held_at = Instant::now();
        self.poll(&demand, |driver| {
            let mut findings = judge::service::judge(&demand, &driver.latest);
            // If the next round took the vote's holder away, the other node could not continue (docs/pauses.md).
            if driver.scenario.has_witness && (!findings.is_empty() || !driver.cluster.is_witness_vote_free()) {
                vote_held_at = Instant::now();
            }
            if findings.is_empty() && driver.scenario.has_witness && vote_held_at.elapsed() < QUIET_TIME {
                findings.push(Finding::new(Kind::NoRecovery, "the leader may still hold the witness's vote"));
            }
            let services = driver.observer.ledgers.iter().filter(|(workload, _)| **workload != Workload::Task);
            let instances = services.flat_map(|(_, ledger)| &ledger.instances);
            newest_start_ns = instances.map(|instance| instance.started_ns).fold(newest_start_ns, u64::max);
            if findings.is_empty() && Duration::from_nanos(monotonic_ns() - newest_start_ns) < QUIET_TIME {
                findings.push(Finding::new(Kind::NoRecovery, "processes keep starting"));
            }
            findings
        })
    }

    /// Takes snapshots until `judge` finds nothing. Returns what it still finds at the deadline.
    fn poll(&mut self, demand: &Demand, mut judge: impl FnMut(&Self) -> Vec<Finding>) -> Result<Vec<Finding>, Skip> {
        let started_at = Instant::now();
        let mut logged_at = started_at;
        loop {
            self.cluster.start_services(&demand.nodes);
            self.latest_ns = monotonic_ns();
            self.latest = self.observer.snapshot(&demand.nodes)?;
            let findings = judge(self);
            if findings.is_empty() || started_at.elapsed() >= DEADLINE {
                return Ok(findings);
            }
            if logged_at.elapsed() >= PROGRESS_INTERVAL {
                findings.iter().for_each(|finding| self.report.log(&format!("waiting: {}", finding.detail)));
                logged_at = Instant::now();
            }
        }
    }
}
