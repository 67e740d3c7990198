//! Classifies the completion status of a SCSI command, and describes it in words (SAM-5 5.3, SPC-4 4.5).

use std::fmt;

const GOOD: u8 = 0;
const CHECK_CONDITION: u8 = 2;
const RESERVATION_CONFLICT: u8 = 0x18;
/// BUSY, TASK SET FULL and TASK ABORTED.
const BUSY_STATUSES: [u8; 3] = [0x08, 0x28, 0x40];

const RECOVERED_ERROR: u8 = 1;
const NOT_READY: u8 = 2;
const ILLEGAL_REQUEST: u8 = 5;
const UNIT_ATTENTION: u8 = 6;
const ABORTED_COMMAND: u8 = 0xB;
const MISCOMPARE: u8 = 0xE;

/// The kernel's statuses for a path that it has given up: DID_NO_CONNECT, DID_BAD_TARGET and DID_TRANSPORT_FAILFAST.
const PATH_FAILED: [u16; 3] = [0x1, 0x4, 0xF];

/// Additional sense codes with their qualifiers, whether the condition passes, and what it means.
const CONDITIONS: [(u8, u8, bool, &str); 12] = [
    (0x04, 0x00, true, "the disk is not ready"),
    (0x04, 0x01, true, "the disk is becoming ready"),
    (0x04, 0x02, false, "the disk has to be started"),
    (0x04, 0x03, false, "the disk needs manual intervention"),
    (0x04, 0x07, true, "the disk is busy with another operation"),
    (0x04, 0x0A, true, "the disk is in transition between the controllers of its array"),
    (0x04, 0x0B, false, "the controller of this path is on standby"),
    (0x04, 0x0C, false, "the controller of this path is unavailable"),
    (0x25, 0x00, false, "the array no longer presents the disk to this node"),
    (0x27, 0x00, false, "the disk is write-protected"),
    (0x27, 0x07, false, "the thin pool of the array is full"),
    (0x55, 0x04, false, "the array has no room for more registrations"),
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ScsiStatus {
    status: u8,
    /// Non-zero if the command or its answer was lost on the path.
    host_status: u16,
    sense_key: u8,
    /// The additional sense code and its qualifier.
    sense_code: (u8, u8),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ScsiOutcome {
    Good,
    Miscompare,
    Conflict,
    Unsupported,
    /// The disk has only reported a change, so the command can be repeated at once.
    UnitAttention,
    /// The command can be repeated after a pause.
    Busy,
    Failed,
}

impl ScsiStatus {
    pub(crate) fn new(status: u8, host_status: u16, sense: &[u8; 32]) -> ScsiStatus {
        // The descriptor format and the fixed format have these fields at different offsets.
        let (key, code) = if sense[0] & 0x7E == 0x72 { (1, 2) } else { (2, 12) };
        ScsiStatus { status, host_status, sense_key: sense[key] & 0xF, sense_code: (sense[code], sense[code + 1]) }
    }

    pub(crate) fn outcome(self) -> ScsiOutcome {
        match (self.status, self.sense_key, self.sense_code) {
            (RESERVATION_CONFLICT, ..) => ScsiOutcome::Conflict,
            (GOOD, ..) if self.host_status == 0 => ScsiOutcome::Good,
            (CHECK_CONDITION, RECOVERED_ERROR, _) => ScsiOutcome::Good,
            (CHECK_CONDITION, MISCOMPARE, _) => ScsiOutcome::Miscompare,
            // Invalid opcode, invalid field in the command, and invalid field in its parameters.
            (CHECK_CONDITION, ILLEGAL_REQUEST, (0x20 | 0x24, _) | (0x26, 0)) => ScsiOutcome::Unsupported,
            (CHECK_CONDITION, UNIT_ATTENTION, _) => ScsiOutcome::UnitAttention,
            (CHECK_CONDITION, ABORTED_COMMAND, _) => ScsiOutcome::Busy,
            (CHECK_CONDITION, NOT_READY, _) if self.condition().is_some_and(|(passes, _)| passes) => ScsiOutcome::Busy,
            (CHECK_CONDITION, ..) => ScsiOutcome::Failed,
            _ if PATH_FAILED.contains(&self.host_status) => ScsiOutcome::Failed,
            _ if self.host_status != 0 || BUSY_STATUSES.contains(&self.status) => ScsiOutcome::Busy,
            _ => ScsiOutcome::Failed,
        }
    }

    fn condition(self) -> Option<(bool, &'static str)> {
        let found = CONDITIONS.iter().find(|(code, qualifier, ..)| (*code, *qualifier) == self.sense_code);
        found.map(|(_, _, passes, text)| (*passes, *text))
    }
}

impl fmt::Display for ScsiStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ScsiStatus { status, host_status, sense_key, sense_code: (code, qualifier) } = *self;
        if status == CHECK_CONDITION {
            let general = match sense_key {
                NOT_READY => "the disk is not ready",
                3 => "the disk reports a medium error",
                4 => "the disk reports a hardware error",
                UNIT_ATTENTION => "the disk keeps reporting changes",
                ABORTED_COMMAND => "the disk has aborted the command",
                _ => "the disk has refused the command",
            };
            let text = self.condition().map_or(general, |(_, text)| text);
            write!(f, "{text} (sense {sense_key:X}/{code:02X}/{qualifier:02X})")
        } else if host_status != 0 {
            write!(f, "the connection to the disk is lost (host status {host_status:#x})")
        } else {
            write!(f, "the disk is busy (status {status:#x})")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fixed(key: u8, code: u8, qualifier: u8) -> ScsiStatus {
        let mut sense = [0; 32];
        (sense[0], sense[2], sense[12], sense[13]) = (0x70, key, code, qualifier);
        ScsiStatus::new(CHECK_CONDITION, 0, &sense)
    }

    #[test]
    fn transition_is_temporary_in_both_formats() {
        let mut descriptor = [0; 32];
        descriptor[..4].copy_from_slice(&[0x72, 2, 0x04, 0x0A]);
        for status in [fixed(2, 0x04, 0x0A), ScsiStatus::new(CHECK_CONDITION, 0, &descriptor)] {
            assert_eq!(status.outcome(), ScsiOutcome::Busy);
            assert!(status.to_string().ends_with("in transition between the controllers of its array (sense 2/04/0A)"));
        }
    }

    #[test]
    fn only_unknown_commands_are_unsupported() {
        assert_eq!(fixed(5, 0x20, 0).outcome(), ScsiOutcome::Unsupported);
        assert_eq!(fixed(5, 0x25, 0).outcome(), ScsiOutcome::Failed, "the LUN was unmapped");
        assert_eq!(fixed(2, 0x04, 0x0C).outcome(), ScsiOutcome::Failed);
    }

    #[test]
    fn lost_command_is_no_success() {
        let outcome = |status, host_status| ScsiStatus::new(status, host_status, &[0; 32]).outcome();
        assert_eq!(
            [0, 0xE, 0xF].map(|host| outcome(GOOD, host)),
            [ScsiOutcome::Good, ScsiOutcome::Busy, ScsiOutcome::Failed]
        );
        assert_eq!([0x08, 0x18].map(|status| outcome(status, 0)), [ScsiOutcome::Busy, ScsiOutcome::Conflict]);
    }
}
