//! Interface to a system under test: a cluster that keeps one address on one of its nodes.

use crate::application::Application;
use lab::{Lab, Process};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

pub type Failure = Box<dyn std::error::Error + Send + Sync>;

pub const PORT: u16 = 7777;

pub fn role_address() -> IpAddr {
    [10, 77, 0, 100].into()
}

pub fn role() -> SocketAddr {
    (role_address(), PORT).into()
}

pub trait Subject {
    /// Starts the cluster, with the role on any node.
    fn start(&mut self, lab: &Lab) -> Result<(), Failure>;

    fn application(&self) -> Application {
        Application::Echo
    }

    /// Starts the application on a node, unless the subject does that itself.
    fn start_application(&self, lab: &Lab, node: &str) -> Result<(), Failure> {
        self.application().start(lab, node)
    }

    /// Returns whether the process is one of the subject's daemons. The application is not.
    fn is_daemon(&self, process: &Process) -> bool;

    /// Returns whether the process is the main one, as a service manager sees it.
    fn is_service(&self, process: &Process) -> bool {
        self.is_daemon(process)
    }

    /// Returns the leader node, if the subject has one.
    fn leader(&self, _lab: &Lab) -> Option<String> {
        None
    }

    /// Arranges for the owner to be the leader, or not to be. Does nothing if the subject has no leader.
    fn arrange(&mut self, _lab: &Lab, _owner: &str, _owner_leads: bool) -> Result<(), Failure> {
        Ok(())
    }

    /// Returns whether, once settled, only the owner has the address configured.
    fn leaves_no_address(&self) -> bool {
        true
    }

    /// Returns whether all nodes are members and no operation is in progress.
    fn is_settled(&self, lab: &Lab) -> bool;

    /// Starts a planned move away from the owner. Returns when the command does.
    fn move_away(&mut self, lab: &Lab, owner: &str) -> Result<(), Failure>;

    /// Undoes any configuration that the move left behind.
    fn end_move(&mut self, _lab: &Lab, _owner: &str) -> Result<(), Failure> {
        Ok(())
    }

    /// Restarts the node's processes after they were killed or the node lost power.
    fn start_node(&mut self, lab: &Lab, node: &str) -> Result<(), Failure>;

    /// Returns how long to observe the effects of a fault.
    fn window(&self) -> Duration;

    /// Returns the minimum time to observe the effects of a repair.
    fn heal_window(&self) -> Duration;

    /// Returns how often a node has been removed from the membership so far, or `None` if the subject does not record
    /// that.
    fn removals(&self, _lab: &Lab) -> Option<usize> {
        None
    }

    /// Returns the phases of the failover as the surviving nodes recorded them, or null if they record none.
    fn phases(&self, _lab: &Lab, _struck: &str) -> serde_json::Value {
        serde_json::Value::Null
    }
}
