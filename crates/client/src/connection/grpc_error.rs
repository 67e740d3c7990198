//! Maps gRPC errors to refusals, and decides which are worth a retry.

use super::Client;
use model::{Refusal, Win32Code};
use tonic::{Code, Status};

impl Client {
    /// Maps a gRPC error to a refusal.
    pub(crate) fn refusal(&self, status: &Status) -> Refusal {
        if let Some(refusal) = proto::answer::refusal_from_status(status) {
            return refusal;
        }
        let code = match status.code() {
            Code::DeadlineExceeded => return self.timeout_refusal(),
            Code::InvalidArgument | Code::OutOfRange | Code::ResourceExhausted => Win32Code::ERROR_INVALID_DATA,
            Code::Unimplemented if status.message().is_empty() => {
                let message = "The service is from an earlier release, which lacks this call";
                return Refusal::new(Win32Code::ERROR_CALL_NOT_IMPLEMENTED, message).next("quorate node list");
            }
            Code::Unimplemented => Win32Code::ERROR_CALL_NOT_IMPLEMENTED,
            Code::PermissionDenied | Code::Unauthenticated => Win32Code::ERROR_ACCESS_DENIED,
            _ => return self.unavailable(status.message()),
        };
        Refusal::new(code, format!("The service refused the call: {}", status.message()))
    }
}

/// Returns whether a retry, possibly on another service, may succeed: the connection broke, or the service is stopping
/// or not ready yet.
pub(super) fn is_retryable(status: &Status) -> bool {
    matches!(status.code(), Code::Unavailable | Code::Unknown | Code::Cancelled | Code::Aborted | Code::Internal)
}
