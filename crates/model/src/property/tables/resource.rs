//! Common properties of a resource and of a resource type.

use crate::property::Property;
use crate::property::Range::{Any, Listed, Within};
use crate::property::row::{ALL_BITS, SWITCH, dword, list, qword, text};

pub(in crate::property) const RESOURCE: &[Property] = &[
    text("CopyOf", "in a copy, the id of the template's resource").read_only(),
    dword("CpuNeeded", 0, Any, "CPU time the resource needs; 0 for no requirement").unit("% of a CPU"),
    dword("DeadlockTimeout", 300_000, Within(1000, ALL_BITS), "timeout of one call to the resource type").unit("ms"),
    text("Description", "comment"),
    dword(
        "EmbeddedFailureAction",
        2,
        Listed(&[(0, "nothing"), (1, "log"), (2, "recover")]),
        "below 2, a failed health check of a virtual machine, or an embedded failure that a library signals, is only logged",
    ),
    dword("Freezable", 1, SWITCH, "the resource may be frozen instead of killed when its node's lease expires"),
    dword(
        "IsAlivePollInterval",
        ALL_BITS,
        Within(10, ALL_BITS),
        "time between thorough health checks; 0xFFFFFFFF to use the value of the type",
    )
    .unit("ms"),
    qword("LastOperationStatusCode", 0, "result code of the last online or offline operation").read_only(),
    dword(
        "LooksAlivePollInterval",
        ALL_BITS,
        Within(10, ALL_BITS),
        "time between quick health checks; 0xFFFFFFFF to use the value of the type",
    )
    .unit("ms"),
    dword(
        "MemoryNeeded",
        0,
        Any,
        "memory the resource needs; with 0, a virtual machine needs that of its guest, and others none",
    )
    .unit("MB"),
    dword("MonitorProcessId", 0, Any, "no effect; in WSFC: process id of the resource host").read_only(),
    text("Name", "name").read_only(),
    dword(
        "PendingTimeout",
        180_000,
        Within(10, ALL_BITS),
        "maximum time between progress reports while the resource is pending",
    )
    .unit("ms"),
    dword("PersistentState", 0, SWITCH, "bring the resource online with its group; defaults to the group's value"),
    qword("ResourceSpecificData1", 0, "no effect; in WSFC: set by the type").read_only(),
    qword("ResourceSpecificData2", 0, "no effect; in WSFC: set by the type").read_only(),
    text("ResourceSpecificStatus", "text set by the type").read_only(),
    dword(
        "RestartAction",
        2,
        Listed(&[(0, "do not restart"), (1, "restart without failover"), (2, "restart, then failover")]),
        "what happens after a failure",
    ),
    dword("RestartDelay", 500, Any, "delay before a restart").unit("ms"),
    dword("RestartPeriod", 900_000, Any, "period over which restarts count towards RestartThreshold").unit("ms"),
    dword(
        "RestartThreshold",
        3,
        Any,
        "maximum number of restarts within RestartPeriod before the group fails over; 0xFFFFFFFF for no limit",
    ),
    dword(
        "RetryPeriodOnFailure",
        3_600_000,
        Any,
        "delay before a failed resource is retried; 0xFFFFFFFF for never; if it is not set, RetryBackoff applies",
    )
    .unit("ms"),
    dword("SeparateMonitor", 0, SWITCH, "run in a resource host of its own"),
    dword("StartFailureIsFatal", 0, SWITCH, "fail over after a start that fails, even if restarts are left"),
    qword("StatusInformation", 0, "bits of CLUSRES_STATUS").read_only(),
    text("Type", "name of the resource type").read_only(),
];

pub(in crate::property) const RESOURCE_TYPE: &[Property] = &[
    list("AdminExtensions", "no effect; in WSFC: obsolete"),
    dword("DeadlockTimeout", 300_000, Within(30_000, ALL_BITS), "timeout of one call to the resource type").unit("ms"),
    text("Description", "comment"),
    text("DllName", "implementation").read_only(),
    list("DumpLogQuery", "no effect; in WSFC: queries whose events diagnostics collect"),
    list("DumpServices", "no effect; in WSFC: services whose dumps diagnostics collect"),
    list("EnabledEventLogs", "no effect; in WSFC: logs that diagnostics collect"),
    dword("IsAlivePollInterval", 60_000, Within(1, ALL_BITS), "time between thorough health checks").unit("ms"),
    dword("LooksAlivePollInterval", 5000, Within(1, ALL_BITS), "time between quick health checks").unit("ms"),
    dword("MaximumMonitors", 1, Any, "no effect; in WSFC: maximum number of resource hosts for resources of the type"),
    text("Name", "display name"),
    dword(
        "PendingTimeout",
        180_000,
        Within(10, ALL_BITS),
        "maximum time between progress reports while a resource is pending",
    )
    .unit("ms"),
];
