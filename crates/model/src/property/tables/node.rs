//! Common properties of a node.

use crate::property::Property;
use crate::property::Range::{Any, Listed};
use crate::property::row::{ALL_BITS, SWITCH, dword, list, text};

pub(in crate::property) const NODE: &[Property] = &[
    dword("BuildNumber", 0, Any, "no effect; in WSFC: build of the operating system").read_only(),
    dword("CpuOffered", 0, Any, "total CPU time available to groups; 0 for no limit").unit("% of a CPU"),
    text("CSDVersion", "no effect; in WSFC: service pack of the operating system").read_only(),
    text("Description", "comment"),
    dword("DrainErrorCode", 0, Any, "error code of the last failed drain").read_only(),
    dword("DynamicWeight", 0, SWITCH, "current vote").read_only(),
    list("FaultDomain", "the fault domains the node is in, outermost first").read_only(),
    text("FaultDomainId", "id of the fault domain the node is in"),
    dword("MajorVersion", 0, Any, "no effect; in WSFC: major version of the operating system").read_only(),
    text("Manufacturer", "no effect; in WSFC: manufacturer of the machine").read_only(),
    dword("MemoryOffered", 0, Any, "total memory available to groups; 0 for that of the machine, less 256 MB and 1/32")
        .unit("MB"),
    dword("MinorVersion", 0, Any, "no effect; in WSFC: minor version of the operating system").read_only(),
    text("Model", "no effect; in WSFC: model of the machine").read_only(),
    dword(
        "NeedsPreventQuorum",
        0,
        SWITCH,
        "no effect; in WSFC: the node must be started so that it cannot form a cluster",
    )
    .read_only(),
    dword(
        "NodeDrainStatus",
        0,
        Listed(&[(0, "not initiated"), (1, "in progress"), (2, "completed"), (3, "failed")]),
        "progress of the drain",
    )
    .read_only(),
    dword("NodeDrainTarget", ALL_BITS, Any, "id of the target node of the drain, if one was given").read_only(),
    dword("NodeFailbackStatus", 0, Any, "progress of the failback").read_only(),
    dword("NodeHighestVersion", 0, Any, "highest functional level the node can run, up to that of the cluster")
        .read_only(),
    dword("NodeLowestVersion", 0, Any, "lowest functional level the node can run").read_only(),
    text("NodeName", "name").read_only(),
    dword("NodeWeight", 1, SWITCH, "the node has a vote"),
    text("SerialNumber", "no effect; in WSFC: serial number of the machine").read_only(),
    dword(
        "StatusInformation",
        0,
        Any,
        "bits: 1 isolated, 2 quarantined, 4 drain in progress, 8 drain completed, 16 drain failed, 32 avoid placement",
    )
    .read_only(),
    text("UniqueID", "no effect; in WSFC: id of the machine").read_only(),
];
