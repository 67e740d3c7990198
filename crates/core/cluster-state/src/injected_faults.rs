//! Canary switches. Each violates one rule, so that the simulator can prove that it detects the violation. They are
//! never set by the service and are not part of a snapshot.

use crate::state::State;

#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InjectedFaults {
    /// Resources start and run without their providers (violates policies 2.1 and 2.5).
    pub ignore_dependencies: bool,
    /// Enforced anti-affinity is ignored (violates policies 9.25).
    pub ignore_anti_affinity: bool,
    /// An offline request stops the resource but leaves its persistent state unchanged (violates policies 2.12).
    pub forget_offline: bool,
    /// Restarts in place are not counted (violates policies 5.3).
    pub forget_restarts: bool,
    /// Failovers are not counted (violates policies 6.8).
    pub forget_failovers: bool,
    /// Queued moves are never retried (violates policies 10.4).
    pub forget_queue: bool,
    /// Groups start without their providers (violates policies 11.1).
    pub ignore_start_order: bool,
    /// Forced quorum does not advance the epochs in its log (violates policies 14).
    pub forget_epochs: bool,
}

impl State {
    /// Sets the injected faults. Call it again after each restore from a snapshot.
    #[doc(hidden)]
    pub fn inject_faults(&mut self, faults: InjectedFaults) {
        self.injected_faults = faults;
    }
}
