//! Common properties of a group.

use crate::property::Property;
use crate::property::Range::{Any, Listed, Within, WithinOr};
use crate::property::row::{ALL_BITS, SWITCH, dword, list, qword, text};

/// Hours of the day, or no window.
const HOUR: crate::property::Range = WithinOr(0, 23, &[(ALL_BITS, "no window")]);

pub(in crate::property) const GROUP: &[Property] = &[
    list("AntiAffinityClassNames", "groups that share one of these strings avoid each other"),
    dword(
        "AutoFailbackType",
        0,
        Listed(&[(0, "prevent"), (1, "allow")]),
        "whether the group fails back to a preferred owner automatically; needs a list of preferred owners",
    ),
    qword("CCFEpoch", 0, "no effect; in WSFC: epoch of client access continuity, low part"),
    qword("CCFEpochHigh", 0, "no effect; in WSFC: epoch of client access continuity, high part"),
    dword(
        "ColdStartSetting",
        0,
        Listed(&[(0, "always"), (1, "do not start"), (2, "allowed")]),
        "whether the group starts when the cluster starts",
    ),
    dword(
        "Copies",
        0,
        WithinOr(0, 64, &[(ALL_BITS, "all")]),
        "number of nodes that run a copy of the group; 0 for an ordinary group",
    ),
    dword("CopyNode", 0, Any, "for a copy, the id of its node").read_only(),
    text("CopyOf", "for a copy, the id of its template").read_only(),
    dword(
        "DefaultOwner",
        ALL_BITS,
        WithinOr(0, 512, &[(ALL_BITS, "none")]),
        "id of the node the group was last activated on or moved to",
    ),
    text("Description", "comment"),
    dword("FailbackWindowEnd", ALL_BITS, HOUR, "local hour from which failback may no longer begin").unit("h"),
    dword("FailbackWindowStart", ALL_BITS, HOUR, "local hour from which failback may begin").unit("h"),
    dword("FailoverPeriod", 6, Within(0, 1193), "period over which failovers count towards FailoverThreshold")
        .unit("h"),
    dword(
        "FailoverThreshold",
        ALL_BITS,
        Any,
        "maximum number of failovers within FailoverPeriod; 0xFFFFFFFF for the number of nodes minus one",
    ),
    dword("FaultDomain", 0, Any, "no effect; in WSFC: fault domain index in an availability set"),
    list("ForbiddenNodes", "names of the nodes on which the group never runs"),
    dword("GroupStartDelay", 0, Within(0, 1_800_000), "delay before the group is brought online").unit("ms"),
    dword("GroupType", 9999, Any, "what the group is for (CLUSGROUP_TYPE)").read_only(),
    dword(
        "HookStyle",
        0,
        Listed(&[(0, "owner"), (1, "keepalived")]),
        "with keepalived, hooks also notify a standby of its faults and its stop, and are never killed",
    ),
    dword(
        "HookTimeout",
        60_000,
        Within(10, 3_600_000),
        "time after which OnActiveCommand or OnStandbyCommand is killed",
    )
    .unit("ms"),
    text("HookUser", "user who runs OnActiveCommand and OnStandbyCommand"),
    dword("LockedFromMoving", 0, SWITCH, "refuse requests to move the group; it still fails over"),
    text("Name", "name").read_only(),
    list("NodeChecks", "node checks whose failure forbids a node (NAME) or lowers its rank (NAME:WEIGHT)"),
    text("OnActiveCommand", "shell command that a node runs when the group has come online there"),
    text("OnStandbyCommand", "shell command that a node runs when it loses the group, or starts without it"),
    dword(
        "OwnerSelection",
        0,
        Listed(&[(0, "next"), (1, "best")]),
        "with best, every start and failover takes the first preferred owner that is available, and waits for no other",
    ),
    dword("PersistentState", 0, SWITCH, "bring the group online when the cluster forms"),
    dword("PlacementOptions", 0, SWITCH, "1 excludes the group from balancing"),
    text("PreferredSite", "name of the preferred site"),
    dword(
        "Priority",
        2000,
        Within(0, 4999),
        "groups of higher priority start first: 0 no automatic start, 1000 low, 2000 medium, 3000 high",
    ),
    dword(
        "ResiliencyPeriod",
        0,
        Any,
        "how long the group waits, frozen, for an unresponsive owner; at most FreezeTimeout",
    )
    .unit("s"),
    qword("StatusInformation", 0, "bits of CLUSGRP_STATUS").read_only(),
    dword("StopWhenChecksFail", 0, SWITCH, "stop the group while its node checks forbid every node"),
    dword("UpdateDomain", 0, Any, "no effect; in WSFC: update domain index in an availability set"),
];
