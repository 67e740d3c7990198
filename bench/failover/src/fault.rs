//! The faults that are injected into the owner node, and their repair.

use crate::subject::{Failure, Subject};
use clap::ValueEnum;
use lab::{Lab, Networks};
use rustix::process::Signal;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Fault {
    /// SIGKILL to the main process, as a service manager sees it
    ServiceKilled,
    /// SIGKILL to all daemons at once; the application and the address in the kernel remain
    DaemonsKilled,
    /// SIGKILL to HAProxy
    ProxyKilled,
    /// The owner loses power
    NodeLost,
    /// Both networks drop all traffic, but the links stay up
    CutOff,
    /// Both network links go down
    LinkDown,
    /// The client network link goes down
    ClientLinkDown,
    /// The network over which the nodes joined the cluster drops all traffic, but the link stays up
    NetworkLost,
    /// SIGSTOP to all daemons; the application keeps responding unless it is blocked
    Frozen,
    /// SIGSTOP to all daemons and to the application
    FrozenAll,
    /// A planned move
    Move,
}

impl Fault {
    pub fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }

    pub fn strike(self, lab: &Lab, subject: &mut dyn Subject, owner: &str) -> Result<(), Failure> {
        let node = lab.node(owner);
        match self {
            Fault::ServiceKilled => node.kill_at_once(|process| subject.is_service(process)),
            Fault::DaemonsKilled => node.kill_at_once(|process| subject.is_daemon(process)),
            Fault::ProxyKilled => node.kill_at_once(|process| subject.application().matches(process)),
            Fault::NodeLost => lab.power_off(owner),
            Fault::CutOff => lab.isolate(owner, Networks::Both),
            Fault::LinkDown => lab.link_down(owner, Networks::Both),
            Fault::ClientLinkDown => lab.link_down(owner, Networks::Client),
            Fault::NetworkLost => lab.isolate(owner, Networks::Heartbeat),
            Fault::Frozen => drop(node.signal(Signal::STOP, |process| subject.is_daemon(process))),
            Fault::FrozenAll => drop(node.signal(Signal::STOP, |_| true)),
            Fault::Move => subject.move_away(lab, owner)?,
        }
        Ok(())
    }

    pub fn repair(self, lab: &Lab, subject: &mut dyn Subject, owner: &str) -> Result<(), Failure> {
        match self {
            Fault::ServiceKilled | Fault::DaemonsKilled => {
                // Kill the surviving daemons first, as a service manager would.
                lab.node(owner).kill_at_once(|process| subject.is_daemon(process));
                subject.start_node(lab, owner)?;
            }
            Fault::NodeLost => {
                lab.power_on(owner);
                subject.start_node(lab, owner)?;
            }
            Fault::CutOff | Fault::LinkDown | Fault::ClientLinkDown | Fault::NetworkLost => {
                lab.heal(owner, Networks::Both);
            }
            Fault::ProxyKilled => subject.start_application(lab, owner)?,
            Fault::Frozen | Fault::FrozenAll => lab.thaw(owner),
            Fault::Move => subject.end_move(lab, owner)?,
        }
        Ok(())
    }
}
