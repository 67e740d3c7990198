//! Control codes of affinity rules.

use super::call::{Call, Output};
use super::code::{Code, code};
use super::{object_info, properties};
use crate::boundary::Win32Result;

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("AFFINITYRULE_GET_ID", 0x0900_0039, object_info::id),
    code("AFFINITYRULE_GET_RO_COMMON_PROPERTIES", 0x0900_0055, properties::read_only_common),
    code("AFFINITYRULE_GET_COMMON_PROPERTIES", 0x0900_0059, properties::common),
    code("AFFINITYRULE_GET_GROUPNAMES", 0x0900_2D71, group_names),
    code("AFFINITYRULE_SET_COMMON_PROPERTIES", 0x0940_005E, properties::set_common),
];

/// Returns the rule's groups in the order in which they were added.
fn group_names(call: &Call<'_>) -> Win32Result<Output> {
    let view = call.query(async |client| client.affinity_rule(call.name()).await)?;
    Ok(Output::texts(view.groups))
}
