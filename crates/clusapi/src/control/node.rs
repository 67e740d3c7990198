//! Control codes of nodes.

use super::code::{Code, code, unsupported};
use super::{object_info, properties, reasons};

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("NODE_UNKNOWN", 0x0400_0000, object_info::no_op),
    code("NODE_GET_CHARACTERISTICS", 0x0400_0005, object_info::characteristics),
    code("NODE_GET_FLAGS", 0x0400_0009, object_info::flags),
    code("NODE_GET_NAME", 0x0400_0029, object_info::name),
    code("NODE_GET_ID", 0x0400_0039, object_info::id),
    unsupported("NODE_GET_CLUSTER_SERVICE_ACCOUNT_NAME", 0x0400_0041, reasons::UNSUPPORTED_IN_WSFC),
    code("NODE_ENUM_COMMON_PROPERTIES", 0x0400_0051, properties::enum_common),
    code("NODE_GET_RO_COMMON_PROPERTIES", 0x0400_0055, properties::read_only_common),
    code("NODE_GET_COMMON_PROPERTIES", 0x0400_0059, properties::common),
    code("NODE_VALIDATE_COMMON_PROPERTIES", 0x0400_0061, properties::validate_common),
    code("NODE_GET_COMMON_PROPERTY_FMTS", 0x0400_0065, properties::common_formats),
    code("NODE_ENUM_PRIVATE_PROPERTIES", 0x0400_0079, properties::enum_private),
    code("NODE_GET_RO_PRIVATE_PROPERTIES", 0x0400_007D, properties::read_only_private),
    code("NODE_GET_PRIVATE_PROPERTIES", 0x0400_0081, properties::private),
    code("NODE_VALIDATE_PRIVATE_PROPERTIES", 0x0400_0089, properties::validate_private),
    code("NODE_GET_PRIVATE_PROPERTY_FMTS", 0x0400_008D, properties::private_formats),
    unsupported("NODE_GET_STUCK_NODES", 0x0400_02BD, reasons::UPDATE_PROTOCOL),
    unsupported("NODE_INJECT_GEM_FAULT", 0x0400_02C1, reasons::UPDATE_PROTOCOL),
    unsupported("NODE_INTRODUCE_GEM_REPAIR_DELAY", 0x0400_02C5, reasons::UPDATE_PROTOCOL),
    unsupported("NODE_SEND_DUMMY_GEM_MESSAGES", 0x0400_02C9, reasons::UPDATE_PROTOCOL),
    unsupported("NODE_BLOCK_GEM_SEND_RECV", 0x0400_02CD, reasons::UPDATE_PROTOCOL),
    unsupported("NODE_GET_GEMID_VECTOR", 0x0400_02D1, reasons::UPDATE_PROTOCOL),
    unsupported("NODE_GET_CLUSBFLT_PATHS", 0x0400_02FD, reasons::STORAGE_SPACES),
    code("NODE_SET_COMMON_PROPERTIES", 0x0440_005E, properties::set_common),
    code("NODE_SET_PRIVATE_PROPERTIES", 0x0440_0086, properties::set_private),
];
