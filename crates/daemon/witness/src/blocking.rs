//! Asynchronous requests from the blocking threads that call a witness.

use crate::WitnessStoreError;
use tokio::runtime::Handle;

/// Runs `request` as a task, and waits for it. The shutdown of the runtime cancels a task, whereas the timers of a future
/// that is polled by `block_on` would panic.
pub fn run_on<T: Send + 'static>(
    runtime: &Handle,
    request: impl Future<Output = T> + Send + 'static,
) -> Result<T, WitnessStoreError> {
    runtime.block_on(runtime.spawn(request)).map_err(|error| WitnessStoreError::new(error.to_string()))
}
