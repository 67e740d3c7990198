//! Request flags, with the bit values of the WSFC API (policies 10, 12).
//!
//! Commands carry raw bits, so that flags unknown to this version are refused with a message instead of being dropped.

use crate::{Refused, Win32Code, message};
use std::ops::BitOr;

macro_rules! flags {
    ($(#[$doc:meta])* $name:ident of $request:literal { $($(#[$fdoc:meta])* $flag:ident = $bits:literal),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
        pub struct $name(u32);

        impl $name {
            pub const NONE: $name = $name(0);
            $($(#[$fdoc])* pub const $flag: $name = $name($bits);)+

            /// Validates raw bits. Fails with ERROR_INVALID_PARAMETER if any is unknown for this request.
            pub fn from_bits(bits: u32) -> Result<$name, Refused> {
                let unknown = bits & !(0 $(| $bits)+);
                if unknown == 0 {
                    return Ok($name(bits));
                }
                Err(Self::refuse(unknown))
            }

            pub fn refuse(unknown: u32) -> Refused {
                let message = message!(FlagsAreUnknown { request: $request, flags: format!("{unknown:#x}") });
                Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
            }

            /// Keeps the known bits and drops the rest.
            pub fn from_known_bits(bits: u32) -> $name {
                $name(bits & (0 $(| $bits)+))
            }

            pub fn bits(self) -> u32 {
                self.0
            }

            /// Returns whether all of `flags` are set.
            pub fn has(self, flags: $name) -> bool {
                self.0 & flags.0 == flags.0
            }
        }

        impl BitOr for $name {
            type Output = $name;

            fn bitor(self, other: $name) -> $name {
                $name(self.0 | other.0)
            }
        }
    };
}

flags!(
    /// CLUSAPI_GROUP_ONLINE_*.
    OnlineGroupFlags of "A request to bring a group online" {
        /// Ignore locked mode.
        IGNORE_RESOURCE_STATUS = 1,
        /// The caller waits until the operation has finished.
        SYNCHRONOUS = 2,
        /// Let the cluster choose the best node.
        BEST_POSSIBLE_NODE = 4,
        IGNORE_AFFINITY_RULE = 8,
        /// Ours: leave the groups that it starts after as they are. Needs functional level 5.
        WITHOUT_PROVIDERS = 0x4000_0000,
    }
);

flags!(
    /// CLUSAPI_GROUP_OFFLINE_*.
    OfflineGroupFlags of "A request to take a group offline" {
        /// Ignore locked mode.
        IGNORE_RESOURCE_STATUS = 1,
    }
);

flags!(
    /// CLUSAPI_GROUP_MOVE_*.
    MoveFlags of "A move" {
        /// Ignore locked mode.
        IGNORE_RESOURCE_STATUS = 1,
        /// Return to the source node if the group does not reach its persistent state on the target.
        RETURN_TO_SOURCE_NODE_ON_ERROR = 2,
        /// If a policy blocks the move, queue and retry it.
        QUEUE_ENABLED = 4,
        /// Start the group first on the target.
        HIGH_PRIORITY_START = 8,
        /// Move to the most preferred node if the group does not reach its persistent state on the target.
        FAILBACK = 0x10,
        IGNORE_AFFINITY_RULE = 0x20,
    }
);

flags!(
    /// CLUSAPI_RESOURCE_ONLINE_*.
    OnlineResourceFlags of "A request to bring a resource online" {
        /// Ignore locked mode.
        IGNORE_RESOURCE_STATUS = 1,
        /// Leave the persistent state unchanged.
        DO_NOT_UPDATE_PERSISTENT_STATE = 2,
        NECESSARY_FOR_QUORUM = 4,
        /// Let the cluster choose the best node.
        BEST_POSSIBLE_NODE = 8,
        IGNORE_AFFINITY_RULE = 0x20,
    }
);

flags!(
    /// CLUSAPI_RESOURCE_OFFLINE_*.
    OfflineResourceFlags of "A request to take a resource offline" {
        /// Ignore locked mode, including that of dependents.
        IGNORE_RESOURCE_STATUS = 1,
        /// Terminate the resource at once instead of stopping it cleanly.
        FORCE_WITH_TERMINATION = 2,
        /// Leave the persistent state unchanged.
        DO_NOT_UPDATE_PERSISTENT_STATE = 4,
    }
);

flags!(
    /// CLUSAPI_NODE_PAUSE_*.
    DrainFlags of "A drain" {
        /// A group that cannot run elsewhere keeps running on the drained node.
        REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR = 1,
        /// Place groups on the node only if there is no other.
        AVOID_PLACEMENT = 2,
        /// Retry groups that could not be moved.
        RETRY_DRAIN_ON_FAILURE = 4,
    }
);

/// CLUSTER_NODE_RESUME_FAILBACK_TYPE.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub enum ResumeFailback {
    /// No group returns.
    #[default]
    None = 0,
    /// Drained groups return at once.
    Immediate = 1,
    /// Drained groups return if they have failback enabled.
    Policy = 2,
}

impl ResumeFailback {
    /// Converts the API's number. Fails with ERROR_INVALID_PARAMETER if it is unknown.
    pub fn from_number(number: u32) -> Result<ResumeFailback, Refused> {
        match number {
            0 => Ok(ResumeFailback::None),
            1 => Ok(ResumeFailback::Immediate),
            2 => Ok(ResumeFailback::Policy),
            _ => {
                let message = message!(NoTypeOfFailback { number });
                Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message))
            }
        }
    }
}

/// The inputs of CLUSCTL_CLUSTER_UPGRADE_CLUSTER_VERSION.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UpgradeAction {
    /// Checks whether the functional level can be raised by one.
    Check = 1,
    /// Raises the functional level by one.
    Perform = 2,
}

impl UpgradeAction {
    pub fn from_number(number: u32) -> Option<UpgradeAction> {
        [UpgradeAction::Check, UpgradeAction::Perform].into_iter().find(|action| *action as u32 == number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_bits_are_refused_and_named() {
        let flags = MoveFlags::from_bits(0x12).expect("both are known");
        assert!(flags.has(MoveFlags::RETURN_TO_SOURCE_NODE_ON_ERROR) && flags.has(MoveFlags::FAILBACK));
        assert!(!flags.has(MoveFlags::FAILBACK | MoveFlags::QUEUE_ENABLED));
        assert_eq!(flags.bits(), 0x12);
        let refusal = OnlineResourceFlags::from_bits(0x10).expect_err("0x10 is free");
        assert_eq!(refusal.code, Win32Code::ERROR_INVALID_PARAMETER);
        assert!(refusal.message.to_string().contains("0x10"), "{}", refusal.message);
        assert_eq!(DrainFlags::from_known_bits(0xff).bits(), 7);
    }

    #[test]
    fn failback_types_convert_from_numbers() {
        for number in 0..3 {
            assert_eq!(ResumeFailback::from_number(number).map(|kind| kind as u32), Ok(number));
        }
        assert!(ResumeFailback::from_number(3).is_err());
    }
}
