//! Checks that the kernel is recent enough.

use rustix::io::Errno;
use rustix::process::{PidfdFlags, getpid, pidfd_open};

/// Returns why no resource could run on this kernel. Distributions backport features, so this tries the latest one that
/// has no fallback instead of comparing versions.
pub(crate) fn unsupported_reason() -> Option<String> {
    // Other errors, such as too many open files, say nothing about the kernel.
    let is_missing = matches!(pidfd_open(getpid(), PidfdFlags::NONBLOCK), Err(Errno::NOSYS | Errno::INVAL));
    is_missing.then(|| {
        format!(
            "the kernel {} is too old, because it lacks pidfd_open with PIDFD_NONBLOCK (ERROR_NOT_SUPPORTED); boot Linux \
             5.10 or later, and check that with: uname -r",
            rustix::system::uname().release().to_string_lossy()
        )
    })
}
