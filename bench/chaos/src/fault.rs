//! The kinds of fault that a run can inject.

use clap::ValueEnum;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Fault {
    /// Send SIGKILL to the application
    ApplicationKilled,
    /// Send SIGKILL to the service
    ServiceKilled,
    /// Send SIGKILL to the resource host
    HostKilled,
    /// Send SIGKILL to the guard
    GuardKilled,
    /// Send SIGKILL to the service, resource host and guard at once
    DaemonsKilled,
    /// Send SIGKILL to the services of all nodes
    AllServicesKilled,
    /// Cut the node's power
    PowerLost,
    /// Cut the power of all nodes
    AllPowerLost,
    /// Cut the node's power and boot it with a different boot clock
    ClockStep,
    /// Send SIGSTOP to the service
    ServiceFrozen,
    /// Send SIGSTOP to the service and resource host, but not to the guard
    HostFrozen,
    /// Send SIGSTOP to the services of all nodes
    AllServicesFrozen,
    /// Send SIGSTOP to every process of all nodes
    AllMachinesFrozen,
    /// Let the switches forward nothing
    NetworkPause,
    /// Take both of the node's links down
    LinkDown,
    /// Isolate the node from all other nodes
    CutOff,
    /// Partition the nodes into two halves
    Halves,
    /// Partition the nodes into two halves, with one node that reaches both
    Bridge,
    /// Let each node reach only its two neighbours
    Ring,
    /// Drop all packets from the node to other nodes
    Mute,
    /// Drop all packets from other nodes to the node
    Deaf,
    /// Block TCP between the node and other nodes, but let UDP pass
    TcpCut,
    /// Drop 30 % of all packets
    Loss,
    /// Fill the node's state disk
    DiskFull,
    /// Freeze the node's state disk for most of the time
    DiskSlow,
    /// Freeze the node's state disk
    DiskHangs,
    /// Stop the service gracefully
    ServiceStopped,
    /// Hand the service over to a new program, as an upgrade does
    HandOver,
    /// Hand the service over, and kill the successor immediately
    HandOverKilled,
    /// Move all groups to the node
    Moves,
    /// Make the node the leader
    LeaderTransfer,
    /// Make the witness unreachable for all nodes
    WitnessLost,
    /// Delete the witness's data, and set the witness up again later
    WitnessEmptied,
    /// Remove the witness from the cluster, and add it again later
    WitnessRemoved,
    /// Remove the node's vote
    VoteTaken,
}

impl Fault {
    /// Returns the fault's name on the command line.
    pub fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }

    /// Returns the minimum cluster size for this fault. With three nodes, a ring is fully connected and `Halves` is the
    /// same as `CutOff`.
    pub fn nodes_needed(self) -> usize {
        match self {
            Fault::Ring | Fault::Halves => 4,
            Fault::Bridge => 3,
            _ => 2,
        }
    }
}
