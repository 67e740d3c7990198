//! What the exit statuses of agents say (resource agent API 1.1; 189, 190, 191 and 193 are those of Pacemaker).

pub const SUCCESS: i32 = 0;
pub const UNIMPLEMENTED: i32 = 3;
pub const NOT_RUNNING: i32 = 7;
const PROMOTED: i32 = 8;
pub const DEGRADED: i32 = 190;
const DEGRADED_PROMOTED: i32 = 191;

const DESCRIPTIONS: &[(i32, &str)] = &[
    (SUCCESS, "success"),
    (1, "error"),
    (2, "wrong parameter on this machine"),
    (UNIMPLEMENTED, "the agent cannot do that"),
    (4, "missing permission"),
    (5, "something that it needs is not installed"),
    (6, "wrong parameter"),
    (NOT_RUNNING, "not running"),
    (PROMOTED, "running as the promoted one"),
    (9, "failed as the promoted one"),
    (189, "connection lost"),
    (DEGRADED, "running, and likely to fail soon"),
    (DEGRADED_PROMOTED, "running as the promoted one, and likely to fail soon"),
    (193, "not known"),
];

/// `7 (not running)`.
pub fn describe_status(status: i32) -> String {
    match DESCRIPTIONS.iter().find(|(known, _)| *known == status) {
        Some((_, description)) => format!("{status} ({description})"),
        None => status.to_string(),
    }
}

/// What `monitor` answers of a service that runs. One without promoted instances may run as if it was one.
pub fn is_running(status: i32) -> bool {
    matches!(status, SUCCESS | PROMOTED | DEGRADED | DEGRADED_PROMOTED)
}

/// The agent was not able to try: its parameters are wrong, or something is not installed.
pub fn is_configuration_error(status: i32) -> bool {
    matches!(status, 2 | UNIMPLEMENTED | 5 | 6)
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
