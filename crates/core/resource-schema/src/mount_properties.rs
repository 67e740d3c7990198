//! Properties shared by the types that mount file systems.

use model::property::Property;
use model::property::Range::Listed;
use model::property::row::{dword, text};

pub const RUN_CHECK: Property = dword(
    "DiskRunChkDsk",
    0,
    Listed(&[(0, "when it needs it"), (2, "always"), (4, "never")]),
    "when to check a file system before mounting it",
);
pub const MOUNT_OPTIONS: Property = text("MountOptions", "options for `mount`: noatime,discard");
