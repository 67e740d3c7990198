//! Common properties of the cluster.

use super::heartbeat::{DEFAULT_INTERVAL_MS, DEFAULT_THRESHOLD};
use crate::property::Property;
use crate::property::Range::{Any, Listed, Within};
use crate::property::row::{ALL_BITS, SWITCH, dword, file_time, list, security_descriptor, text};

pub(in crate::property) const CLUSTER: &[Property] = &[
    dword("AddEvictDelay", 60, Within(0, 600), "time after an eviction before a node may be added").unit("s"),
    dword(
        "AdminAccessPoint",
        1,
        Listed(&[(0, "none"), (1, "CNO"), (2, "DNS only"), (3, "CNO only")]),
        "no effect; in WSFC: type of the administrative access point",
    )
    .read_only(),
    dword("AutoAssignNodeSite", 0, SWITCH, "a node in no fault domain joins the site whose nodes share its subnet"),
    dword(
        "AutoBalancerLevel",
        1,
        Listed(&[(1, "80 %"), (2, "70 %"), (3, "60 %")]),
        "the share of a node's memory above which machines migrate away",
    ),
    dword(
        "AutoBalancerMode",
        2,
        Listed(&[(0, "off"), (1, "when a node joins"), (2, "when a node joins and every 30 minutes")]),
        "when virtual machines are balanced",
    ),
    dword("BackupInProgress", 0, SWITCH, "no effect; in WSFC: a backup of the database is running"),
    dword("BlockCacheSize", 0, Any, "no effect; in WSFC: read cache of shared volumes").unit("MB"),
    dword(
        "ClusSvcHangTimeout",
        60,
        Within(6, ALL_BITS),
        "no effect; in WSFC: time without a response after which the service counts as hung",
    )
    .unit("s")
    .read_only(),
    dword(
        "ClusSvcRegroupOpeningTimeout",
        5,
        Within(1, 20),
        "no effect; in WSFC: timeout of the opening stage of a membership change",
    )
    .unit("s")
    .read_only(),
    dword("ClusSvcRegroupPruningTimeout", 5, Within(1, 30), "no effect; in WSFC: time to wait for full connectivity")
        .unit("s")
        .read_only(),
    dword(
        "ClusSvcRegroupStageTimeout",
        5,
        Within(2, 30),
        "no effect; in WSFC: timeout of one stage of a membership change",
    )
    .unit("s")
    .read_only(),
    dword(
        "ClusSvcRegroupTickInMilliseconds",
        300,
        Within(50, 1000),
        "no effect; in WSFC: interval between membership messages",
    )
    .unit("ms")
    .read_only(),
    dword("ClusterEnforcedAntiAffinity", 0, SWITCH, "AntiAffinityClassNames is a hard rule"),
    dword("ClusterFunctionalLevel", 0, Any, "level at which the cluster operates").read_only(),
    dword(
        "ClusterGroupWaitDelay",
        120,
        Within(0, 3600),
        "how long a group waits for its preferred node at cluster start",
    )
    .unit("s"),
    dword(
        "ClusterLogLevel",
        3,
        Within(0, 5),
        "what the services log: 0 or 1 errors, 2 warnings, 3 information, 4 or 5 details",
    ),
    dword("ClusterLogSize", 300, Within(8, 1024), "no effect; in WSFC: size of the cluster log of a node").unit("MB"),
    dword("ClusterUpgradeVersion", 0, Any, "upgrade revision within the functional level").read_only(),
    dword(
        "CrossSiteDelay",
        DEFAULT_INTERVAL_MS,
        Within(250, 4000),
        "heartbeat interval between nodes of different sites",
    )
    .unit("ms"),
    dword(
        "CrossSiteThreshold",
        DEFAULT_THRESHOLD,
        Within(3, 120),
        "missed heartbeats before a node in another site counts as down",
    ),
    dword("CrossSubnetDelay", DEFAULT_INTERVAL_MS, Within(250, 4000), "heartbeat interval between different subnets")
        .unit("ms"),
    dword(
        "CrossSubnetThreshold",
        DEFAULT_THRESHOLD,
        Within(3, 120),
        "missed heartbeats before a node in another subnet counts as down",
    ),
    dword("CsvBalancer", 1, SWITCH, "no effect; in WSFC: balance the owners of shared volumes"),
    dword(
        "DatabaseReadWriteMode",
        0,
        Listed(&[
            (0, "write to all nodes"),
            (1, "write to and read from a majority"),
            (2, "write to a majority, read locally"),
        ]),
        "no effect; in WSFC: replication mode of the cluster database",
    ),
    dword(
        "DefaultNetworkRole",
        3,
        Listed(&[(0, "none"), (1, "internal use"), (2, "client access"), (3, "internal and client")]),
        "role of newly discovered networks",
    ),
    text("Description", "comment"),
    dword(
        "DetectedCloudPlatform",
        0,
        Listed(&[(0, "none"), (1, "Azure"), (0x80, "mixed"), (ALL_BITS, "unknown")]),
        "no effect; in WSFC: platform the nodes run on",
    )
    .read_only(),
    dword(
        "DisableGroupPreferredOwnerRandomization",
        0,
        SWITCH,
        "choose nodes in the order of the node list instead of at random",
    ),
    dword("DrainOnShutdown", 1, SWITCH, "move the groups of a node away before its service stops"),
    dword("DynamicQuorum", 1, SWITCH, "manage votes dynamically"),
    list("EnabledEventLogs", "no effect; in WSFC: logs that diagnostics collect"),
    dword("EnableSharedVolumes", 1, SWITCH, "shared volumes are enabled").read_only(),
    dword("FixQuorum", 0, SWITCH, "the cluster runs under forced quorum").read_only(),
    dword(
        "FreezeTimeout",
        30,
        Within(0, 3600),
        "how long a node without a lease keeps its resources frozen before it kills them; 0 to kill at once",
    )
    .unit("s"),
    dword("GroupDependencyTimeout", 600, Any, "how long a group waits for the groups that it depends on").unit("s"),
    dword(
        "HangRecoveryAction",
        6,
        Listed(&[
            (0, "nothing"),
            (1, "log"),
            (2, "terminate"),
            (3, "stop the machine from the driver"),
            (4, "stop the machine from the driver or the process"),
            (5, "break into the debugger"),
            (6, "live dump and terminate"),
        ]),
        "from 2 on, systemd restarts a service that hangs for a minute, or for FreezeTimeout and 30 s",
    ),
    dword("IgnorePersistentStateOnStartup", 0, SWITCH, "bring no group online at cluster start"),
    dword("LogResourceControls", 0, SWITCH, "log the control codes that programs send to resources"),
    dword(
        "LowerQuorumPriorityNodeId",
        0,
        Any,
        "id of the node that loses its vote first when votes split evenly; 0 for none",
    ),
    dword("MaintenanceMode", 0, SWITCH, "ignore failed health checks, and recover no failed resource"),
    dword("MaximumParallelMigrations", 1, Any, "maximum number of concurrent live migrations"),
    dword(
        "MessageBufferLength",
        50,
        Within(1, 1000),
        "no effect; in WSFC: messages that a node buffers for a slow receiver",
    ),
    dword("MinimumNeverPreemptPriority", 3000, Within(0, 4999), "groups of this priority or above are never preempted"),
    dword("MinimumPreemptorPriority", 1, Within(0, 4999), "lowest priority of a group that may preempt"),
    dword("MixedMode", 0, SWITCH, "nodes of different versions are present").read_only(),
    dword("NetftIPSecEnabled", 1, SWITCH, "no effect; in WSFC: encrypt traffic between nodes with IPsec"),
    dword(
        "NodesAreNeverPaused",
        0,
        Within(0, 1),
        "1 if no hypervisor ever pauses a node, so that the watchdog of a virtual machine counts as fencing",
    ),
    dword(
        "PlacementOptions",
        0,
        Within(0, 0x3FF),
        "bits: 2 count offline virtual machines, 4 ignore memory, 8 ignore CPU; the others have no effect",
    )
    .uses_only(2 | 4 | 8),
    dword("PlumbAllCrossSubnetRoutes", 0, Within(0, 2), "no effect; in WSFC: try every route between subnets"),
    text("PreferredSite", "name of the preferred site"),
    dword("PreventQuorum", 0, SWITCH, "the node that answers counts for no majority until it has caught up")
        .read_only(),
    dword(
        "QuarantineDuration",
        7200,
        Any,
        "how long a node stays quarantined; 0xFFFFFFFF for until the quarantine is cleared",
    )
    .unit("s"),
    dword(
        "QuarantineThreshold",
        3,
        Any,
        "number of unexpected exits of a node's service within an hour at which the node is quarantined; 0 for no limit",
    ),
    dword(
        "QuorumArbitrationTimeMax",
        20,
        Within(1, 3600),
        "no effect; in WSFC: maximum time to arbitrate for the witness",
    )
    .unit("s"),
    dword(
        "QuorumArbitrationTimeMin",
        7,
        Within(1, 3600),
        "no effect; in WSFC: minimum time to arbitrate for the witness; obsolete",
    )
    .unit("s"),
    file_time("RecentEventsResetTime", "no effect; in WSFC: events before this time are not counted as recent"),
    dword(
        "RequestReplyTimeout",
        60,
        Within(5, 1440),
        "no effect; in WSFC: timeout for a node's reply to an update; a node that does not reply is removed",
    )
    .unit("min"),
    dword("ResiliencyDefaultPeriod", 240, Any, "ResiliencyPeriod of the groups for which that is 0xFFFFFFFF").unit("s"),
    dword(
        "ResiliencyLevel",
        1,
        Listed(&[(1, "isolate on a special heartbeat"), (2, "always isolate")]),
        "no effect: ResiliencyPeriod decides whether a node is isolated",
    ),
    dword(
        "ResourceDllDeadlockPeriod",
        1800,
        Within(180, ALL_BITS),
        "no effect; in WSFC: period of deadlock detection; obsolete",
    )
    .unit("s"),
    dword(
        "RetryBackoff",
        1,
        SWITCH,
        "retry failed resources with growing pauses; 0 waits for RetryPeriodOnFailure, as WSFC does",
    ),
    dword(
        "RootMemoryReserved",
        ALL_BITS,
        Within(64, ALL_BITS),
        "no effect; in WSFC: memory reserved for the host; not supported",
    )
    .unit("MB"),
    dword("RouteHistoryLength", 10, Within(0, 40), "no effect; in WSFC: heartbeats retained for diagnosing routes"),
    dword("SameSubnetDelay", DEFAULT_INTERVAL_MS, Within(50, 2000), "heartbeat interval in one subnet").unit("ms"),
    dword(
        "SameSubnetThreshold",
        DEFAULT_THRESHOLD,
        Within(3, 120),
        "missed heartbeats before a node in the same subnet counts as down",
    ),
    security_descriptor("Security Descriptor", "who may read and who may change the cluster"),
    dword(
        "SecurityLevel",
        1,
        Listed(&[(0, "clear"), (1, "sign"), (2, "encrypt")]),
        "least protection of messages between nodes; they are always encrypted",
    )
    .read_only(),
    list("SharedVolumeCompatibleFilters", "no effect; in WSFC: filters that shared volumes work with"),
    list("SharedVolumeIncompatibleFilters", "no effect; in WSFC: filters that shared volumes do not work with"),
    text("SharedVolumesRoot", "directory in which shared volumes appear").read_only(),
    dword(
        "SharedVolumeVssWriterOperationTimeout",
        1800,
        Any,
        "no effect; in WSFC: timeout of a backup operation on a shared volume",
    )
    .unit("s"),
    dword(
        "ShutdownTimeoutInMinutes",
        20,
        Within(0, 1440),
        "how long a stopping service waits for its groups to move away",
    )
    .unit("min"),
    dword(
        "UseClientAccessNetworksForSharedVolumes",
        0,
        Within(0, 2),
        "no effect; in WSFC: shared volumes also use client networks",
    ),
    dword("WatchdogTimeout", 0, Within(0, 600), "timeout of each node's watchdog; 0 turns watchdog fencing off")
        .unit("s"),
    dword(
        "WitnessDatabaseWriteTimeout",
        300,
        Within(1, 86400),
        "no effect; in WSFC: timeout of a write to the witness",
    )
    .unit("s"),
    dword("WitnessDynamicWeight", 0, SWITCH, "current vote of the witness").read_only(),
    dword(
        "WitnessRestartInterval",
        15,
        Within(5, 1440),
        "no effect; in WSFC: time between attempts to restart a failed witness",
    )
    .unit("min"),
];
