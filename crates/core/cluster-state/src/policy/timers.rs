//! Fires the timers that are due. A timer is in the index exactly as long as its object's field is set, so there are no
//! stale timers.

use super::events::duration;
use super::resources::failures::ObservedFailure;
use crate::apply::Apply;
use crate::runtime::{Recovery, Timer};
use model::{ResourceId, ResourceState, message};

impl Apply<'_> {
    /// Fires every timer that is due at the time of the entry, in order.
    pub(crate) fn apply_tick(&mut self) {
        while let Some(&(at, timer)) = self.state.runtime.timers.get_min() {
            if at > self.state.time {
                break;
            }
            match timer {
                Timer::Pending(resource) => self.pending_expired(resource),
                Timer::Recovery(resource) => self.recovery_due(resource),
                Timer::ProviderWait(group) => self.provider_wait_due(group),
                Timer::SetReady(set) => self.set_ready_due(set),
                Timer::Quarantine(node) => self.quarantine_expired(node),
                Timer::LeaseLength => {
                    self.state.runtime.lease.earlier = None;
                    self.state.runtime.timers.remove(&(at, timer));
                }
                Timer::HandOverLease(node) => self.hand_over_lease_due(node),
                Timer::PreferredWait => self.preferred_wait_expired(),
                Timer::StartLevel => self.level_wait_expired(),
                Timer::StartDelay(group) => self.start_delay_expired(group),
                Timer::Resiliency(node) => self.resiliency_period_expired(node),
                Timer::LeaveOwner(group) => self.leave_owner_due(group, at),
                Timer::Update => self.update_timer_expired(),
                Timer::RestartGate(copy) => self.restart_gate_timer_expired(copy),
                Timer::LocalHour => self.handle_full_hour(),
                Timer::Balancing => self.balance(),
                Timer::LeftoverWait(group) => self.leftover_wait_expired(group),
            }
            debug_assert!(!self.state.runtime.timers.contains(&(at, timer)), "{timer:?} was not cleared when it fired");
        }
    }

    /// Handles a pending timeout by terminating the attempt (policies 3).
    fn pending_expired(&mut self, id: ResourceId) {
        let limit = duration(u64::from(self.state.config.resource(id).pending_timeout_ms));
        let online = self.state.resource(id).state == ResourceState::OnlinePending;
        let doing = if online { message!(GoingOnline) } else { message!(GoingOffline) };
        let message = message!(ReportedNothing { limit, doing });
        // The code with which the resource host reports the same.
        let code = if online && self.state.needs_evidence() { model::Win32Code::ERROR_TIMEOUT.number() } else { 0 };
        let failure = ObservedFailure { gone: false, code, message };
        if online {
            self.resource_failed(id, failure);
        } else {
            self.failed_to_stop(id, failure);
        }
    }

    fn recovery_due(&mut self, id: ResourceId) {
        match self.state.resource(id).recovery {
            Recovery::RetryAt(_) => self.retry_due(id),
            _ => self.change_resource(id, |resource| resource.recovery = Recovery::Free),
        }
    }
}
