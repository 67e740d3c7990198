//! Switches that break rules on purpose, so that the simulator can prove that it detects the violation. The service
//! never sets them.

use consensus::InjectedWitnessFault;

#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InjectedFaults {
    /// The agent starts resources before it has applied the index of its latest grant (violates leases 7).
    pub start_before_grant_index: bool,
    /// A node stays in quarantine although no other node is up (violates policies 13.9).
    pub keep_quarantine: bool,
    pub witness: InjectedWitnessFault,
    /// Faults to inject into the state machine.
    pub policies: cluster_state::InjectedFaults,
}
