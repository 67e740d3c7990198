//! Exit statuses of OCF agents (resource agent API 1.1; 189, 190, 191 and 193 come from Pacemaker).

pub const SUCCESS: i32 = 0;
pub const UNIMPLEMENTED: i32 = 3;
pub const NOT_RUNNING: i32 = 7;
const PROMOTED: i32 = 8;
pub const DEGRADED: i32 = 190;
const DEGRADED_PROMOTED: i32 = 191;

const DESCRIPTIONS: &[(i32, &str)] = &[
    (SUCCESS, "success"),
    (1, "error"),
    (2, "invalid parameter on this machine"),
    (UNIMPLEMENTED, "not implemented"),
    (4, "insufficient permissions"),
    (5, "a required component is not installed"),
    (6, "invalid parameter"),
    (NOT_RUNNING, "not running"),
    (PROMOTED, "running, promoted"),
    (9, "failed, promoted"),
    (189, "connection lost"),
    (DEGRADED, "running, but degraded"),
    (DEGRADED_PROMOTED, "running and promoted, but degraded"),
    (193, "unknown"),
];

/// Formats a status with its description, such as `7 (not running)`.
pub fn describe_status(status: i32) -> String {
    match DESCRIPTIONS.iter().find(|(known, _)| *known == status) {
        Some((_, description)) => format!("{status} ({description})"),
        None => status.to_string(),
    }
}

/// Returns true if this `monitor` status means that the service is running. A service without promotable instances may
/// still report itself as promoted.
pub fn is_running(status: i32) -> bool {
    matches!(status, SUCCESS | PROMOTED | DEGRADED | DEGRADED_PROMOTED)
}

/// Returns true if the agent could not even try: its parameters are invalid, it lacks a permission, or something is not
/// installed. Pacemaker calls these hard and fatal errors.
pub fn is_configuration_error(status: i32) -> bool {
    matches!(status, 2..=6)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_standard_status_has_a_description() {
        for status in (0..=9).chain([189, 190, 191, 193]) {
            assert!(describe_status(status).ends_with(')'), "{status}");
        }
        assert_eq!(describe_status(7), "7 (not running)");
        assert_eq!(describe_status(77), "77");
        assert!(
            is_running(0) && is_running(8) && is_running(190) && !is_running(7) && !is_running(1) && !is_running(9)
        );
    }
}
