//! Rules to break, so that the simulator can prove that it would see it. Never set by the service.

use consensus::InjectedWitnessFault;

#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InjectedFaults {
    /// The agent starts before it has applied the index of its latest grant (against leases 7).
    pub start_before_grant_index: bool,
    /// A quarantined node stays out although no other node is up (against policies 13.9).
    pub keep_quarantine: bool,
    pub witness: InjectedWitnessFault,
    /// Of the state machine.
    pub policies: cluster_state::InjectedFaults,
}
