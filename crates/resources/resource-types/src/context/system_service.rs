//! The interface through which resource types use systemd services. Only the host starts them, under the lease and
//! registered with the guard.

use crate::{Call, Failure};
use std::rc::Rc;

/// A service to start, and its extra environment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServiceSpec {
    /// The service's name, with or without `.service`.
    pub name: String,
    /// Added to the variables in its unit file.
    pub variables: Vec<(String, String)>,
}

/// Starts the services of one attempt.
pub trait SystemServices {
    /// Checks that the cluster can run a service, and returns whether it is a oneshot unit. No kill undoes the start of
    /// such a unit, so the host then calls `terminate` instead of freezing it.
    fn inspect<'a>(&'a self, name: &'a str) -> Call<'a, Result<bool, Failure>>;

    /// Stops a service that an earlier attempt has left active. Needs no lease.
    fn stop_leftover<'a>(&'a self, name: &'a str) -> Call<'a, Result<(), Failure>>;

    /// Fails if a oneshot unit may have left what it has set up. Ends a start of this attempt first.
    fn confirm_cleanup<'a>(&'a self, name: &'a str) -> Call<'a, Result<(), Failure>>;

    /// Starts a service and waits until it is running.
    fn start(&self, spec: ServiceSpec) -> Call<'_, Result<Box<dyn RunningService>, Failure>>;

    /// Ties a cgroup to the attempt, so that its processes are killed when the attempt ends. This is for processes that
    /// something other than the host starts, such as a container engine. `group` is a cgroup path
    /// such as `/engine/it`.
    fn hold_cgroup<'a>(&'a self, group: &'a str) -> Call<'a, Result<Rc<dyn HeldCgroup>, Failure>>;
}

/// A cgroup that is killed when its attempt ends.
pub trait HeldCgroup {
    /// Creates the cgroup, for a program that does not do that itself.
    fn create(&self) -> Result<(), Failure>;

    fn is_populated(&self) -> bool;

    /// Declares that all of the cgroup's processes are running, and that no more are being started.
    fn mark_complete(&self);
}

/// A service that has been started. The host kills whatever is left of it when the attempt ends.
pub trait RunningService {
    /// Returns the name that systemd uses for the service.
    fn name(&self) -> &str;

    /// Stops the service gracefully and waits until it has stopped.
    fn stop(&self) -> Call<'_, Result<(), Failure>>;

    /// Resolves when the service is no longer running. Cancel-safe.
    fn exited(&self) -> Call<'_, Failure>;

    /// Fails if the service is not running.
    fn check(&self) -> Call<'_, Result<(), Failure>>;
}
