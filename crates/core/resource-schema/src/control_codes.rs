//! WSFC's control codes that a node's service answers or sends, without their prefixes.

// Our own codes, in the range that WSFC leaves to resource types.
/// Input: the name of a signal, in UTF-8.
pub const SEND_SIGNAL: u32 = 0x0160_1006;
pub const RUN_TASK: u32 = 0x0160_100A;
/// Input: a call of a promotable agent, as JSON. Only the service sends it.
pub const CALL_AGENT: u32 = 0x0170_1402;
/// Output: bytes of memory, microseconds of CPU time and the number of processes, as three 64-bit numbers.
pub const GET_USAGE: u32 = 0x0120_100D;
/// Output: the end of the node's log, in UTF-8.
pub const GET_SERVICE_LOG: u32 = 0x0220_1012;
/// To the type Generic Application on a node: returns the end of the output of the command at which the last rolling
/// update has stopped.
pub const GET_UPDATE_OUTPUT: u32 = 0x0220_1016;

// Questions to built-in types that only a node can answer.
pub const GET_DISK_INFO: u32 = 0x0100_0191;
pub const GET_DISK_INFO_EX: u32 = 0x0100_01F1;
pub const GET_DISK_INFO_EX2: u32 = 0x0100_01F9;
pub const IS_PATH_VALID: u32 = 0x0100_0199;
pub const GET_DISK_NUMBER_INFO: u32 = 0x0100_01A1;
pub const GET_DISKID: u32 = 0x0100_0205;
pub const GET_MOUNTPOINTS: u32 = 0x0100_0211;
pub const GET_DIRTY: u32 = 0x0100_0219;
pub const RELEASE_LEASE: u32 = 0x0140_01C2;
pub const GET_AVAILABLE_DISKS: u32 = 0x0200_0195;
pub const GET_AVAILABLE_DISKS_EX: u32 = 0x0200_01F5;
pub const GET_AVAILABLE_DISKS_EX2: u32 = 0x0200_1FE1;
pub const GET_DISKID_OF_PATH: u32 = 0x0200_0205;
pub const IS_CLUSTERABLE: u32 = 0x0200_0209;
pub const GET_RESOURCEID: u32 = 0x0200_022D;
pub const VALIDATE_PATH: u32 = 0x0200_0231;
pub const VALIDATE_DIRECTORY: u32 = 0x0200_0239;
pub const VALIDATE_CREDENTIALS: u32 = 0x0200_20E1;
pub const VALIDATE_CREDENTIALS_WITH_KEY: u32 = 0x0200_20F1;

// What the cluster tells or asks a resource library. docs/resource-libraries.md says when.
pub const GET_CHARACTERISTICS: u32 = 0x0100_0005;
pub const INITIALIZE: u32 = 0x0150_004A;
pub const DELETE: u32 = 0x0150_0006;
pub const UNDELETE: u32 = 0x0150_0086;
pub const SET_NAME: u32 = 0x0150_0026;
pub const ADD_DEPENDENCY: u32 = 0x0150_0012;
pub const REMOVE_DEPENDENCY: u32 = 0x0150_0016;
pub const ADD_OWNER: u32 = 0x0150_001A;
pub const REMOVE_OWNER: u32 = 0x0150_001E;
pub const LEAVING_GROUP: u32 = 0x0150_0056;
pub const JOINING_GROUP: u32 = 0x0150_005A;
pub const PROVIDER_STATE_CHANGE: u32 = 0x0150_0052;
pub const STATE_CHANGE_REASON: u32 = 0x0150_004E;
pub const NOTIFY_OWNER_CHANGE: u32 = 0x0150_2122;
pub const CLUSTER_NAME_CHANGED: u32 = 0x0150_002A;
pub const INSTALL_NODE: u32 = 0x0150_000A;
pub const EVICT_NODE: u32 = 0x0150_000E;
pub const CLUSTER_VERSION_CHANGED: u32 = 0x0150_002E;
pub const PREPARE_UPGRADE: u32 = 0x0140_20EA;
pub const UPGRADE_COMPLETED: u32 = 0x0140_20EE;
pub const CHECK_DRAIN_VETO: u32 = 0x0110_212D;
pub const NOTIFY_DRAIN_COMPLETE: u32 = 0x0110_2131;
pub const FIXUP_ON_UPGRADE: u32 = 0x0250_0032;

/// The bits in a library's answer to [`GET_CHARACTERISTICS`] with which it asks for further codes.
pub mod characteristic {
    pub const REQUIRES_STATE_CHANGE_REASON: u32 = 0x10;
    pub const BROADCAST_DELETE: u32 = 0x20;
    pub const NOTIFY_NEW_OWNER: u32 = 0x8000;
    pub const VETO_DRAIN: u32 = 0x4_0000;

    /// Returns whether a library's answer has this bit.
    pub fn is_set(answer: &[u8], bit: u32) -> bool {
        answer.first_chunk().is_some_and(|bits| u32::from_le_bytes(*bits) & bit != 0)
    }
}

/// Returns the code with the same function for a resource type.
pub const fn for_type(code: u32) -> u32 {
    0x0200_0000 | code & 0x00FF_FFFF
}

/// Returns whether only the cluster may send this code to a library.
pub const fn is_internal(code: u32) -> bool {
    code & 0x0010_0000 != 0
}
