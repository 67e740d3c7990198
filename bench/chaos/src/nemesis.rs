//! Does the faults, and undoes them.

use crate::cluster::{GROUPS, Struck, VOTE_DEADLINE};
use crate::fault::Fault;
use crate::schedule::{Place, Strike};
use crate::shape;
use client::{Object, PropertyChange, PropertyScope, Refusal, Value};
use lab::{Health, Node, Process, Skip, Which, wait};
use rustix::process::Signal;

const LOSS_PERCENT: u8 = 30;
/// Another boot clock is ahead by a number of days.
const CLOCK_STEP_S: i64 = 86_400;
const CLOCK_STEPS: i64 = 30;

impl Struck {
    /// The lab's nodes, that of the place first and the others in their order.
    pub fn nodes_from(&self, place: Place) -> Vec<&Node> {
        let nodes = self.lab.nodes();
        let named = |pick: fn(crate::cluster::Seen) -> Option<String>| {
            let name = nodes.iter().find_map(|node| pick(self.seen_by(node).ok()?))?;
            nodes.iter().position(|node| node.name() == name)
        };
        let first = match place {
            Place::Owner => named(|seen| seen.owner),
            Place::Leader => named(|seen| seen.leader),
            Place::Node(index) => Some(index),
        };
        nodes.iter().cycle().skip(first.unwrap_or(0)).take(nodes.len()).collect()
    }

    /// Begins the fault at the first of these nodes. What is said is a refusal of something that was asked of the cluster.
    pub fn strike(&self, strike: &Strike, nodes: &[&Node]) -> Result<Option<Refusal>, Skip> {
        let (struck, name) = (nodes[0], nodes[0].name());
        let names: Vec<&str> = nodes.iter().map(|node| node.name()).collect();
        if let Some(cuts) = shape::cuts(strike.fault, &names) {
            return self.lab.cut(&cuts).map(|()| None);
        }
        let is_service = |process: &Process| self.cluster.is_service(process);
        let is_host = |process: &Process| self.cluster.is_resource_host(process);
        let mut asked = Ok(());
        match strike.fault {
            Fault::ApplicationKilled => struck.kill_at_once(is_application),
            Fault::ServiceKilled => struck.kill_at_once(is_service),
            Fault::HostKilled => struck.kill_at_once(is_host),
            Fault::GuardKilled => struck.kill_at_once(is_guard),
            Fault::DaemonsKilled => struck.kill_at_once(|process| self.cluster.is_daemon(process)),
            Fault::AllServicesKilled => nodes.iter().for_each(|node| node.kill_at_once(is_service)),
            Fault::PowerLost => self.lab.power_off(name),
            Fault::AllPowerLost => names.iter().for_each(|name| self.lab.power_off(name)),
            Fault::ClockStep => {
                self.lab.power_off(name);
                struck.set_clock_ahead(CLOCK_STEP_S * (1 + strike.lasts.as_millis() as i64 % CLOCK_STEPS));
            }
            Fault::ServiceFrozen => drop(self.lab.freeze(name, is_service)),
            Fault::HostFrozen => drop(self.lab.freeze(name, |process| is_service(process) || is_host(process))),
            Fault::AllServicesFrozen => names.iter().for_each(|name| drop(self.lab.freeze(name, is_service))),
            Fault::LinkDown => self.lab.link_down(name, Which::Both),
            Fault::Loss => self.lab.loss(LOSS_PERCENT)?,
            Fault::DiskFull => struck.set_disk(Health::Full)?,
            Fault::DiskSlow => struck.set_disk(Health::Slow)?,
            Fault::DiskHangs => struck.set_disk(Health::Hangs)?,
            Fault::ServiceStopped => drop(struck.signal(Signal::TERM, is_service)),
            Fault::HandOver => asked = self.ask(struck, |client| async move { client.hand_over().await.map(drop) }),
            Fault::HandOverKilled => {
                asked = self.ask(struck, |client| async move { client.hand_over().await.map(drop) });
                struck.kill_at_once(is_service);
            }
            Fault::Moves => {
                asked = self.ask(struck, |client| async move {
                    for group in GROUPS {
                        client.move_group(group, Some(name)).await?;
                    }
                    Ok(())
                });
            }
            Fault::LeaderTransfer => {
                asked = self.ask(struck, |client| async move { client.transfer_leader(name).await });
            }
            Fault::WitnessLost => self.witness.set_reachable(false)?,
            Fault::WitnessEmptied => self.witness.empty()?,
            Fault::WitnessRemoved => {
                asked = self.ask(struck, |client| async move { client.remove_witness(VOTE_DEADLINE).await });
            }
            Fault::VoteTaken => asked = self.set_weight(struck, name, 0),
            partition => unreachable!("{partition:?} has cuts"),
        }
        Ok(asked.err())
    }

    fn set_weight(&self, asked: &Node, node: &str, weight: u32) -> Result<(), Refusal> {
        let changes = vec![PropertyChange { name: "NodeWeight".into(), value: Some(Value::Dword(weight)) }];
        self.ask(asked, |client| async move {
            client.set_properties(Object::Node(node), PropertyScope::Common, changes).await.map(drop)
        })
    }

    /// Undoes whatever was done, and starts what does not run.
    pub fn heal(&self, strike: &Strike, nodes: &[&Node]) -> Result<(), Skip> {
        match strike.fault {
            Fault::WitnessLost => self.witness.set_reachable(true)?,
            Fault::WitnessEmptied | Fault::WitnessRemoved => self.set_witness(nodes[1])?,
            Fault::VoteTaken => {
                let name = nodes[0].name();
                let given = wait::within(VOTE_DEADLINE, || self.set_weight(nodes[1], name, 1).ok());
                given.ok_or_else(|| Skip(format!("{name} gets no vote back")))?;
            }
            _ => {}
        }
        self.lab.cut(&[])?;
        self.lab.loss(0)?;
        for node in self.lab.nodes() {
            // First, because a process that waits for a disk can be neither killed nor thawed.
            node.set_disk(Health::Well)?;
            if node.is_on() {
                self.lab.thaw(node.name());
                self.lab.heal(node.name(), Which::Both);
            } else {
                self.lab.power_on(node.name());
            }
        }
        self.start_services();
        Ok(())
    }

    /// As a service manager does with a service that ended.
    pub fn start_services(&self) {
        let runs = |node: &&Node| node.processes().iter().any(|process| self.cluster.is_keeper(process));
        for node in self.lab.nodes().iter().filter(|node| !runs(node)) {
            self.cluster.start(&self.lab, node.name());
        }
    }
}

fn is_application(process: &Process) -> bool {
    process.arguments.get(1).is_some_and(|word| word == "write")
}

fn is_guard(process: &Process) -> bool {
    process.arguments.get(1).is_some_and(|word| word == "resource-guard")
}
