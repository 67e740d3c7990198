//! Control codes of group sets.

use super::call::{Call, Output};
use super::code::{Code, code};
use super::{object_info, properties};
use crate::boundary::Win32Result;
use client::GroupSetView;

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("GROUPSET_GET_ID", 0x0800_0039, object_info::id),
    code("GROUPSET_GET_RO_COMMON_PROPERTIES", 0x0800_0055, properties::read_only_common),
    code("GROUPSET_GET_COMMON_PROPERTIES", 0x0800_0059, properties::common),
    code("GROUPSET_GET_GROUPS", 0x0800_2D71, groups),
    code("GROUPSET_GET_PROVIDER_GROUPS", 0x0800_2D75, provider_groups),
    code("GROUPSET_GET_PROVIDER_GROUPSETS", 0x0800_2D79, provider_sets),
    code("GROUPSET_SET_COMMON_PROPERTIES", 0x0840_005E, properties::set_common),
];

fn view(call: &Call<'_>) -> Win32Result<GroupSetView> {
    call.query(async |client| client.group_set(call.name()).await)
}

fn groups(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::texts(view.groups))
}

/// Returns an empty list, because a set can only depend on other sets.
fn provider_groups(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|_| Output::texts::<&str>([]))
}

/// Returns the sets that this set depends on.
fn provider_sets(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::texts(view.depends_on))
}
