//! Common properties of a group set.

use crate::property::Property;
use crate::property::Range::{Any, Listed};
use crate::property::row::{ALL_BITS, SWITCH, dword, list, qword, text};

pub(in crate::property) const GROUP_SET: &[Property] = &[
    dword("FaultDomains", 0, Any, "number of values of FaultDomain that an availability set gives its groups"),
    dword("IsAvailabilitySet", 0, SWITCH, "its groups get fault and update domains, which do not affect placement"),
    dword("IsGlobal", 0, SWITCH, "every other set and group starts after this one"),
    text("Name", "name"),
    list("NodeDomainInfo", "no effect; in WSFC: fault and update domain of each node").read_only(),
    dword("ReserveSpareNode", 0, SWITCH, "no effect; in WSFC: an availability set keeps one node free"),
    dword(
        "StartupCount",
        ALL_BITS,
        Any,
        "number of groups that must meet StartupSetting before the set is ready; 0xFFFFFFFF for all of them",
    ),
    dword("StartupDelay", 20, Any, "delay after StartupCount is reached, before dependents of the set start").unit("s"),
    dword(
        "StartupSetting",
        1,
        Listed(&[
            (1, "delay: at least on its way online"),
            (2, "online"),
            (3, "OS heartbeat, as online"),
            (4, "application ready, as online"),
        ]),
        "state that a group must reach to count towards StartupCount",
    ),
    qword("StatusInformation", 0, "bits: 1 enough groups pending, 2 enough groups online").read_only(),
    dword("UpdateDomains", 0, Any, "number of values of UpdateDomain that an availability set gives its groups"),
];
