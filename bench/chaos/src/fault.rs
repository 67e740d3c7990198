//! Which faults there are.

use clap::ValueEnum;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Fault {
    /// SIGKILL to the application
    ApplicationKilled,
    /// SIGKILL to the service
    ServiceKilled,
    /// SIGKILL to the resource host
    HostKilled,
    /// SIGKILL to the guard
    GuardKilled,
    /// SIGKILL to service, host and guard at one instant
    DaemonsKilled,
    /// SIGKILL to the services of all nodes
    AllServicesKilled,
    /// The machine loses its power
    PowerLost,
    /// All machines do
    AllPowerLost,
    /// The machine loses its power, and its boot clock says something else afterwards
    ClockStep,
    /// SIGSTOP to the service
    ServiceFrozen,
    /// SIGSTOP to service and resource host; the guard goes on
    HostFrozen,
    /// SIGSTOP to the services of all nodes
    AllServicesFrozen,
    /// Both interfaces lose their carrier
    LinkDown,
    /// One node and the others do not reach each other
    CutOff,
    /// Two halves do not
    Halves,
    /// Two halves do not, and one node reaches both
    Bridge,
    /// Each node reaches its two neighbours only
    Ring,
    /// No other node hears the node, and it hears all
    Mute,
    /// The node hears no other, and all hear it
    Deaf,
    /// TCP from and to the node is cut, and UDP passes
    TcpCut,
    /// Three of ten packets are lost
    Loss,
    /// Nothing more can be written to the disk with the state
    DiskFull,
    /// That disk hangs for most of the time
    DiskSlow,
    /// That disk does not answer
    DiskHangs,
    /// The service is stopped in order
    ServiceStopped,
    /// The service becomes the next program
    HandOver,
    /// The service becomes the next program, which is killed at once
    HandOverKilled,
    /// Groups move to the node
    Moves,
    /// The node becomes the leader
    LeaderTransfer,
    /// No node reaches the witness
    WitnessLost,
    /// What the witness knew is deleted, and later it is set up again
    WitnessEmptied,
    /// The cluster is to do without a witness, and then to have one again
    WitnessRemoved,
    /// The node has no vote
    VoteTaken,
}

impl Fault {
    /// As it is written on the command line.
    pub fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }

    /// A ring of three is whole, and their halves are one node and the others.
    pub fn nodes_needed(self) -> usize {
        match self {
            Fault::Ring | Fault::Halves => 4,
            Fault::Bridge => 3,
            _ => 2,
        }
    }
}
