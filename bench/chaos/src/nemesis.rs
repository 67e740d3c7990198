//! Injects the scheduled faults and heals them.

use crate::cluster::{GROUPS, TestCluster, VOTE_TIMEOUT};
use crate::fault::Fault;
use crate::partition;
use crate::schedule::{FaultTarget, Injection};
use client::{Object, PropertyChange, PropertyScope, Refusal, Value};
use lab::{DiskCondition, Networks, Node, Process, Skip, wait};
use rustix::process::Signal;

const LOSS_PERCENT: u8 = 30;
/// The clock fault moves the boot clock ahead by a whole number of days.
const CLOCK_STEP_S: i64 = 86_400;
const CLOCK_STEPS: i64 = 30;

impl TestCluster {
    /// Returns all nodes in cyclic order, starting with the fault's target.
    pub fn nodes_from(&self, target: FaultTarget) -> Vec<&Node> {
        let nodes = self.lab.nodes();
        let named = |pick: fn(crate::cluster::NodeReport) -> Option<String>| {
            let name = nodes.iter().find_map(|node| pick(self.report_from(node).ok()?))?;
            nodes.iter().position(|node| node.name() == name)
        };
        let first = match target {
            FaultTarget::Owner => named(|report| report.owner),
            FaultTarget::Leader => named(|report| report.leader),
            FaultTarget::Node(index) => Some(index),
        };
        nodes.iter().cycle().skip(first.unwrap_or(0)).take(nodes.len()).collect()
    }

    /// Injects a fault, targeting the first of `nodes`. Returns the refusal if the fault is a request that the cluster
    /// refused.
    pub fn inject(&self, injection: &Injection, nodes: &[&Node]) -> Result<Option<Refusal>, Skip> {
        let (target, name) = (nodes[0], nodes[0].name());
        let names: Vec<&str> = nodes.iter().map(|node| node.name()).collect();
        if let Some(cuts) = partition::cuts(injection.fault, &names) {
            return self.lab.cut(&cuts).map(|()| None);
        }
        let is_service = |process: &Process| self.cluster.is_service(process);
        let is_host = |process: &Process| self.cluster.is_resource_host(process);
        let mut result = Ok(());
        match injection.fault {
            Fault::ApplicationKilled => target.kill_at_once(is_application),
            Fault::ServiceKilled => target.kill_at_once(is_service),
            Fault::HostKilled => target.kill_at_once(is_host),
            Fault::GuardKilled => target.kill_at_once(is_guard),
            Fault::DaemonsKilled => target.kill_at_once(|process| self.cluster.is_daemon(process)),
            Fault::AllServicesKilled => nodes.iter().for_each(|node| node.kill_at_once(is_service)),
            Fault::PowerLost => self.lab.power_off(name),
            Fault::AllPowerLost => names.iter().for_each(|name| self.lab.power_off(name)),
            Fault::ClockStep => {
                self.lab.power_off(name);
                target.set_clock_ahead(CLOCK_STEP_S * (1 + injection.duration.as_millis() as i64 % CLOCK_STEPS));
            }
            Fault::ServiceFrozen => drop(self.lab.freeze(name, is_service)),
            Fault::HostFrozen => drop(self.lab.freeze(name, |process| is_service(process) || is_host(process))),
            Fault::AllServicesFrozen => names.iter().for_each(|name| drop(self.lab.freeze(name, is_service))),
            Fault::AllMachinesFrozen => names.iter().for_each(|name| drop(self.lab.freeze(name, |_| true))),
            Fault::NetworkPause => names.iter().for_each(|name| self.lab.isolate(name, Networks::Both)),
            Fault::LinkDown => self.lab.link_down(name, Networks::Both),
            Fault::Loss => self.lab.set_packet_loss(LOSS_PERCENT)?,
            Fault::DiskFull => target.set_disk(DiskCondition::Full)?,
            Fault::DiskSlow => target.set_disk(DiskCondition::Slow)?,
            Fault::DiskHangs => target.set_disk(DiskCondition::Hung)?,
            Fault::ServiceStopped => drop(target.signal(Signal::TERM, is_service)),
            Fault::HandOver => {
                result = self.request(target, |client| async move { client.hand_over().await.map(drop) })
            }
            Fault::HandOverKilled => {
                result = self.request(target, |client| async move { client.hand_over().await.map(drop) });
                target.kill_at_once(is_service);
            }
            Fault::Moves => {
                result = self.request(target, |client| async move {
                    for group in GROUPS {
                        client.move_group(group, Some(name)).await?;
                    }
                    Ok(())
                });
            }
            Fault::LeaderTransfer => {
                result = self.request(target, |client| async move { client.transfer_leader(name).await });
            }
            Fault::WitnessLost => self.witness.set_reachable(false)?,
            Fault::WitnessEmptied => self.witness.wipe()?,
            Fault::WitnessRemoved => {
                result = self.request(target, |client| async move { client.remove_witness(VOTE_TIMEOUT).await });
            }
            Fault::VoteTaken => result = self.set_weight(target, name, 0),
            partition => unreachable!("{partition:?} has cuts"),
        }
        Ok(result.err())
    }

    fn set_weight(&self, via: &Node, node: &str, weight: u32) -> Result<(), Refusal> {
        let changes = vec![PropertyChange { name: "NodeWeight".into(), value: Some(Value::Dword(weight)) }];
        self.request(via, |client| async move {
            client.set_properties(Object::Node(node), PropertyScope::Common, changes).await.map(drop)
        })
    }

    /// Heals all faults, and restarts nodes and services that are down.
    pub fn heal(&self, injection: &Injection, nodes: &[&Node]) -> Result<(), Skip> {
        match injection.fault {
            Fault::WitnessLost => self.witness.set_reachable(true)?,
            Fault::WitnessEmptied | Fault::WitnessRemoved => self.set_witness(nodes[1])?,
            Fault::VoteTaken => {
                let name = nodes[0].name();
                let restored = wait::within(VOTE_TIMEOUT, || self.set_weight(nodes[1], name, 1).ok());
                restored.ok_or_else(|| Skip(format!("{name} gets no vote back")))?;
            }
            _ => {}
        }
        self.lab.cut(&[])?;
        self.lab.set_packet_loss(0)?;
        for node in self.lab.nodes() {
            // Restore the disk first: a process that is blocked on it can be neither killed nor thawed.
            node.set_disk(DiskCondition::Healthy)?;
            if node.is_on() {
                self.lab.thaw(node.name());
                self.lab.heal(node.name(), Networks::Both);
            } else {
                self.lab.power_on(node.name());
            }
        }
        self.start_services();
        Ok(())
    }

    /// Starts every service that is not running, as a service manager would.
    pub fn start_services(&self) {
        let is_running = |node: &&Node| node.processes().iter().any(|process| self.cluster.is_supervisor(process));
        for node in self.lab.nodes().iter().filter(|node| !is_running(node)) {
            self.cluster.start(&self.lab, node.name());
        }
    }
}

fn is_application(process: &Process) -> bool {
    process.arguments.get(1).is_some_and(|argument| argument == "write")
}

fn is_guard(process: &Process) -> bool {
    process.arguments.get(1).is_some_and(|argument| argument == "resource-guard")
}
