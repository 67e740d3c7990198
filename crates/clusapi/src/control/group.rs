//! Control codes of groups.

use super::call::{Call, Output};
use super::code::{Code, code, unsupported};
use super::{object_info, properties, reasons};
use crate::boundary::{Win32Result, check_parameter};
use crate::properties::encoding;
use crate::sys::{CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT, GROUP_FAILURE_INFO_VERSION_1, SYSTEMTIME};
use client::{GroupView, Object, PropertyScope};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use model::GroupState;
use model::Win32Code;

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("GROUP_UNKNOWN", 0x0300_0000, object_info::no_op),
    code("GROUP_GET_CHARACTERISTICS", 0x0300_0005, object_info::characteristics),
    code("GROUP_GET_FLAGS", 0x0300_0009, object_info::flags),
    code("GROUP_GET_FAILURE_INFO", 0x0300_0019, failure_info),
    code("GROUP_GET_NAME", 0x0300_0029, object_info::name),
    code("GROUP_GET_ID", 0x0300_0039, object_info::id),
    code("GROUP_ENUM_COMMON_PROPERTIES", 0x0300_0051, properties::enum_common),
    code("GROUP_GET_RO_COMMON_PROPERTIES", 0x0300_0055, properties::read_only_common),
    code("GROUP_GET_COMMON_PROPERTIES", 0x0300_0059, properties::common),
    code("GROUP_VALIDATE_COMMON_PROPERTIES", 0x0300_0061, properties::validate_common),
    code("GROUP_GET_COMMON_PROPERTY_FMTS", 0x0300_0065, properties::common_formats),
    code("GROUP_ENUM_PRIVATE_PROPERTIES", 0x0300_0079, properties::enum_private),
    code("GROUP_GET_RO_PRIVATE_PROPERTIES", 0x0300_007D, properties::read_only_private),
    code("GROUP_GET_PRIVATE_PROPERTIES", 0x0300_0081, properties::private),
    code("GROUP_VALIDATE_PRIVATE_PROPERTIES", 0x0300_0089, properties::validate_private),
    code("GROUP_GET_PRIVATE_PROPERTY_FMTS", 0x0300_008D, properties::private_formats),
    unsupported("GROUP_QUERY_DELETE", 0x0300_01B9, reasons::UNSUPPORTED_IN_WSFC),
    code("GROUP_GET_LAST_MOVE_TIME", 0x0300_02D9, last_move_time),
    code("GROUP_CHECK_FOR_STABLE_ONLINE_OR_TERMINAL_FAILED", 0x0300_228D, stable_or_failed),
    code("GROUP_GET_STATE_CHANGE_TIME", 0x0300_2D5D, state_change_time),
    code("GROUP_SET_COMMON_PROPERTIES", 0x0340_005E, properties::set_common),
    code("GROUP_SET_PRIVATE_PROPERTIES", 0x0340_0086, properties::set_private),
    code("GROUP_SET_CCF_FROM_MASTER", 0x0340_2D86, set_ccf_epoch),
    // WSFC gives these the object type of a group set.
    code("GROUP_GET_PROVIDER_GROUPS", 0x0800_2D7D, provider_groups),
    code("GROUP_GET_PROVIDER_GROUPSETS", 0x0800_2D81, provider_sets),
];

fn view(call: &Call<'_>) -> Win32Result<GroupView> {
    call.query(async |client| client.group(call.name()).await)
}

/// Returns a GROUP_FAILURE_INFO_BUFFER: version, remaining failovers, and the milliseconds until an earlier failover
/// stops counting (WSFC does not document the unit).
fn failure_info(call: &Call<'_>) -> Win32Result<Output> {
    let left = view(call)?.failovers_left.unwrap_or_default();
    let period_ms = u32::try_from(left.period_ms).unwrap_or(u32::MAX);
    Ok(Output::numbers(&[GROUP_FAILURE_INFO_VERSION_1, left.attempts, period_ms]))
}

/// Returns when the group moved to its owner, and that owner. The time is given as cluster time (WSFC uses the node's
/// uptime in milliseconds) and as wall-clock time. Both are zero if the group has never moved.
fn last_move_time(call: &Call<'_>) -> Win32Result<Output> {
    let view = view(call)?;
    let moved = CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT {
        GetTickCount64: view.last_move_cluster_time_ms.unwrap_or_default(),
        GetSystemTime: view.last_move_ms.map(system_time).unwrap_or_default(),
        NodeId: view.owner_id,
    };
    Ok(Output::Bytes(last_move_bytes(&moved)))
}

fn last_move_bytes(moved: &CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT) -> Vec<u8> {
    let SYSTEMTIME { wYear, wMonth, wDayOfWeek, wDay, wHour, wMinute, wSecond, wMilliseconds } = moved.GetSystemTime;
    let mut bytes = moved.GetTickCount64.to_le_bytes().to_vec();
    for part in [wYear, wMonth, wDayOfWeek, wDay, wHour, wMinute, wSecond, wMilliseconds] {
        bytes.extend(part.to_le_bytes());
    }
    bytes.extend(moved.NodeId.to_le_bytes());
    bytes.resize(size_of::<CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT>(), 0);
    bytes
}

/// Converts Unix time in milliseconds to a SYSTEMTIME in UTC.
fn system_time(wall_ms: u64) -> SYSTEMTIME {
    let time = Timestamp::from_millisecond(wall_ms.cast_signed()).unwrap_or_default().to_zoned_datetime(TimeZone::UTC);
    SYSTEMTIME {
        wYear: time.year() as u16,
        wMonth: time.month() as u16,
        wDayOfWeek: time.weekday().to_sunday_zero_offset() as u16,
        wDay: time.day() as u16,
        wHour: time.hour() as u16,
        wMinute: time.minute() as u16,
        wSecond: time.second() as u16,
        wMilliseconds: time.millisecond() as u16,
    }
}

/// Returns 0 for Online or PartialOnline, ERROR_IO_PENDING if the group is pending or its failed resource will be
/// restarted, and ERROR_RESMON_ONLINE_FAILED if it stays Failed. For Offline, which WSFC leaves undocumented, returns
/// ERROR_GROUP_NOT_ONLINE.
fn stable_or_failed(call: &Call<'_>) -> Win32Result<Output> {
    let view = view(call)?;
    let code = match view.state() {
        GroupState::Failed if !view.recovering => Win32Code::ERROR_RESMON_ONLINE_FAILED.number(),
        GroupState::Online | GroupState::PartialOnline => 0,
        GroupState::Offline => Win32Code::ERROR_GROUP_NOT_ONLINE.number(),
        _ => Win32Code::ERROR_IO_PENDING.number(),
    };
    Ok(Output::number(code))
}

fn state_change_time(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::file_time(view.state_changed_ms))
}

/// Sets CCFEpoch and CCFEpochHigh. The input list must contain exactly these two.
fn set_ccf_epoch(call: &Call<'_>) -> Win32Result<Output> {
    const REQUIRED: [&str; 2] = ["CCFEpoch", "CCFEpochHigh"];
    let changes = encoding::parse_changes(call.input)?;
    let is_present = |name: &&str| changes.iter().any(|change| change.name.eq_ignore_ascii_case(name));
    check_parameter(changes.len() == REQUIRED.len() && REQUIRED.iter().all(is_present))?;
    let group = Object::Group(call.name());
    call.change(async |client| client.set_properties(group, PropertyScope::Common, changes).await).map(Output::Empty)
}

/// Returns the groups that this group depends on.
fn provider_groups(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::texts(view.depends_on))
}

/// Returns the group set that this group depends on.
fn provider_sets(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::texts(Some(view.depends_on_set).filter(|set| !set.is_empty())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_time_matches_calendar() {
        let SYSTEMTIME { wYear, wMonth, wDayOfWeek, wDay, wHour, wMinute, wSecond, wMilliseconds } =
            system_time(20_786 * 86_400_000 + 3_723_004);
        assert_eq!((wYear, wMonth, wDayOfWeek, wDay), (2026, 11, 0, 29));
        assert_eq!((wHour, wMinute, wSecond, wMilliseconds), (1, 2, 3, 4));
    }

    #[test]
    fn last_move_output_has_wsfc_layout() {
        let moved = CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT {
            GetTickCount64: 1,
            GetSystemTime: SYSTEMTIME { wYear: 2, ..SYSTEMTIME::default() },
            NodeId: 3,
        };
        let bytes = last_move_bytes(&moved);
        assert_eq!(bytes.len(), size_of_val(&moved));
        assert_eq!((bytes[0], bytes[8], bytes[24]), (1, 2, 3));
    }
}
