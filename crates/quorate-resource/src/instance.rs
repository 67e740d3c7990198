//! An open resource and the worker thread that brings it online or offline.

use crate::{Context, Error, Level, Pending, Resource};
use resource_abi::state;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{Builder, JoinHandle};

pub(crate) struct Instance<T> {
    pub(crate) resource: T,
    context: Context,
    cancelled: AtomicBool,
    worker: Mutex<Option<JoinHandle<()>>>,
}

/// The state transition that a worker performs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transition {
    Online,
    Offline,
}

impl<T: Resource> Instance<T> {
    /// Opens the resource. On failure, logs the error and returns `None`.
    pub(crate) fn open(context: Context) -> Option<Instance<T>> {
        let opened = catch_panic(|| T::open(&context));
        let resource = opened.inspect_err(|error| context.log(Level::Error, &error.message)).ok()?;
        Some(Instance { resource, context, cancelled: AtomicBool::new(false), worker: Mutex::new(None) })
    }

    /// Starts a worker thread, which reports the outcome to the host. Returns `false` if the thread cannot be created.
    pub(crate) fn start_worker(self: &Arc<Self>, transition: Transition) -> bool {
        self.wait();
        self.cancelled.store(false, Ordering::SeqCst);
        let this = Arc::clone(self);
        let worker = Builder::new().name("resource".into()).spawn(move || this.run_transition(transition)).ok();
        let is_started = worker.is_some();
        *self.worker.lock().unwrap_or_else(PoisonError::into_inner) = worker;
        is_started
    }

    fn run_transition(&self, transition: Transition) {
        let (pending, desired) = match transition {
            Transition::Online => (state::ONLINE_PENDING, state::ONLINE),
            Transition::Offline => (state::OFFLINE_PENDING, state::OFFLINE),
        };
        let check_point = AtomicU32::new(0);
        let pending = Pending { context: &self.context, state: pending, check_point, cancelled: &self.cancelled };
        let result = catch_panic(|| match transition {
            Transition::Online => self.resource.online(&pending),
            Transition::Offline => self.resource.offline(&pending),
        });
        let check_point = pending.check_point.load(Ordering::SeqCst) + 1;
        match result {
            Ok(()) => self.context.report(desired, check_point, 0),
            Err(error) => {
                self.context.log(Level::Error, &error.message);
                self.context.report(state::FAILED, check_point, error.code)
            }
        };
    }

    pub(crate) fn terminate(&self) {
        self.cancelled.store(true, Ordering::SeqCst);
        self.ok_or_log(catch_panic(|| {
            self.resource.terminate();
            Ok(())
        }));
        self.wait();
    }

    /// Waits for the worker thread, if there is one.
    pub(crate) fn wait(&self) {
        let worker = self.worker.lock().unwrap_or_else(PoisonError::into_inner).take();
        // The worker catches its own panics.
        let _ = worker.map(JoinHandle::join);
    }

    /// Runs a health check. A panic counts as a failed check.
    pub(crate) fn check(&self, check: impl FnOnce(&T) -> bool) -> bool {
        self.ok_or_log(catch_panic(|| Ok(check(&self.resource)))).unwrap_or(false)
    }

    pub(crate) fn control(&self, code: u32, input: &[u8]) -> Option<Result<Vec<u8>, Error>> {
        catch_panic(|| Ok(self.resource.control(code, input))).unwrap_or_else(|error| Some(Err(error)))
    }

    fn ok_or_log<Done>(&self, result: Result<Done, Error>) -> Option<Done> {
        result.inspect_err(|error| self.context.log(Level::Error, &error.message)).ok()
    }
}

/// Converts a panic into an error, because it must not unwind into C.
fn catch_panic<Done>(call: impl FnOnce() -> Result<Done, Error>) -> Result<Done, Error> {
    catch_unwind(AssertUnwindSafe(call)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
        let text = text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_default();
        Err(format!("the resource type's code panicked: {text}").into())
    })
}
