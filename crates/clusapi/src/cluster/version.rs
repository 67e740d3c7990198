//! Versions as WSFC numbers them: of the cluster, and of the structures that programs pass.

use crate::boundary::{Win32Result, check_parameter};
use crate::sys::*;
use model::{Value, Version};

/// The major version of Windows Server 2025, whose features every functional level has.
pub const WSFC_MAJOR_VERSION: u32 = 12;
/// The newest CLUSAPI_VERSION of the SDK. The metadata does not have it yet.
const CLUSAPI_VERSION_GA: u32 = 0xC05;

/// Returns the cluster version for a functional level, which becomes the minor version.
pub fn cluster_version(functional_level: u32) -> u32 {
    WSFC_MAJOR_VERSION << 16 | functional_level
}

/// Translates a common property that holds a functional level. A node that has never joined has the version 0.
pub fn translate_property(name: &str, value: Value) -> Value {
    let is = |known: &str| known.eq_ignore_ascii_case(name);
    match value {
        Value::Dword(_) if is("ClusterFunctionalLevel") => Value::Dword(WSFC_MAJOR_VERSION),
        Value::Dword(version @ 1..) if is("NodeHighestVersion") || is("NodeLowestVersion") => {
            Value::Dword(cluster_version(Version::from_dword(version).level.into()))
        }
        value => value,
    }
}

/// Checks the `dwVersion` of a structure that is versioned by CLUSAPI_VERSION.
pub fn check_struct_version(version: u32) -> Win32Result<()> {
    let known = CLUSAPI_VERSION_SERVER2008..=CLUSAPI_VERSION_GA;
    check_parameter(known.contains(&(version & CREATE_CLUSTER_MAJOR_VERSION_MASK)))
}
