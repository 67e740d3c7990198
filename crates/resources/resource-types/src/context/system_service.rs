//! Services of systemd as a type sees them. Only the host has them started: under the lease, and known to the guard.

use crate::{Call, Failure};
use std::rc::Rc;

/// Which service, and what it is given.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServiceSpec {
    /// With or without `.service`.
    pub name: String,
    /// Added to those that its file gives it.
    pub variables: Vec<(String, String)>,
}

/// Starts the services of one attempt.
pub trait SystemServices {
    /// Ends when the service runs, or with the reason why it does not.
    fn start(&self, spec: ServiceSpec) -> Call<'_, Result<Box<dyn RunningService>, Failure>>;

    /// From here on the end of the attempt also kills what runs in this control group: for what others than the host start, such as a container
    /// engine. One at most; `group` is as the system names it: `/engine/it`.
    fn hold_cgroup(&self, group: &str) -> Result<Rc<dyn HeldCgroup>, Failure>;
}

/// A control group that is killed with its attempt.
pub trait HeldCgroup {
    fn is_populated(&self) -> bool;

    /// All that is to run in it does: nothing more of it is being started.
    fn mark_complete(&self);
}

/// A service that was started. What is left of it the host ends with the attempt.
pub trait RunningService {
    /// As it is called by systemd.
    fn name(&self) -> &str;

    /// Ends when it has stopped in order.
    fn stop(&self) -> Call<'_, Result<(), Failure>>;

    /// Ends when it does not run any more. May be dropped and called again.
    fn exited(&self) -> Call<'_, Failure>;

    /// An error if it does not run now.
    fn check(&self) -> Call<'_, Result<(), Failure>>;
}
