//! Catalogue of events by number: what each means, why it occurs and what to do. docs/events.md is generated from it.
//!
//! Every message in the message table that is an event needs a row here, which a test checks. The wording may change at
//! any time.

/// Documentation of one kind of event, identified by its message number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EventKind {
    pub number: u32,
    pub meaning: &'static str,
    pub cause: &'static str,
    pub action: &'static str,
}

/// Looks up a kind of event by its number.
pub fn event_kind(number: u32) -> Option<&'static EventKind> {
    let position = EVENTS.binary_search_by_key(&number, |kind| kind.number).ok()?;
    EVENTS.get(position)
}

macro_rules! events {
    ($($number:literal $meaning:literal $cause:literal $action:literal;)*) => {
        /// All kinds of event, sorted by number.
        pub const EVENTS: &[EventKind] =
            &[$(EventKind { number: $number, meaning: $meaning, cause: $cause, action: $action }),*];
    };
}

events! {
    5 "A node is down, and its groups start on other nodes."
        "It did not respond before its lease expired, its service was restarted, or its machine was switched off."
        "Check the machine, its network and the log of the service: `journalctl -u quorate`. The node rejoins automatically.";
    9 "A node is down. All its resources have stopped, and its groups start on other nodes."
        "Its service was stopped, died or lost its lease."
        "Nothing, if you stopped it. Otherwise see `journalctl -u quorate` on that machine; the service restarts automatically.";
    10 "A node is paused, and its groups move to other nodes."
        "It was requested with `quorate node drain`."
        "After your work on the machine: `quorate node resume NODE --failback immediate`.";
    11 "A node is about to stop, and its groups move away first."
        "Its service is being stopped, and DrainOnShutdown is 1."
        "Nothing.";
    12 "A locked group moves away from a node that is being drained."
        "A drain also moves locked groups, unless it has the option `--remain-on-error`."
        "Nothing.";
    13 "A group stays on a node that is being drained."
        "The group is locked, or no other node can run it."
        "`quorate explain GROUP` says why each node cannot run it.";
    14 "A node is drained: it no longer owns any groups."
        "All its groups have moved away."
        "Work on the machine, then `quorate node resume NODE`.";
    15 "A drain has failed: some groups are still on the node."
        "No other node can run them, or the node went down."
        "Run `quorate explain GROUP` for each of them. They keep running until the service of the node stops.";
    22 "A newer program is replacing the service of a node. The node's resources keep running."
        "The package was upgraded, or it was requested with `quorate node hand-over`."
        "Nothing.";
    23 "A newer program has replaced the service of a node."
        "The hand-over is complete."
        "Nothing.";
    25 "A service did not report in time that it was replaced."
        "The new program took too long, or could not take over."
        "`quorate node list` shows the version. If it is the old one, see `journalctl -u quorate` on that machine.";
    28 "The cluster starts with its first node."
        "No node was up before."
        "Nothing.";
    29 "A node has joined."
        "Its service was started, or it has a lease again."
        "Nothing.";
    31 "A node is paused: its resources keep running, and nothing new starts there."
        "It was requested with `quorate node pause`."
        "After your work: `quorate node resume NODE`.";
    36 "A node is not quarantined, although its service failed repeatedly."
        "Too many nodes are already quarantined, or there is no other node to run its groups."
        "Find out why its service fails: `journalctl -u quorate` on that machine.";
    38 "A node is quarantined: it gets only groups that no other node can run."
        "Its service ended unexpectedly several times within an hour (QuarantineThreshold)."
        "Find out why, then end the quarantine with `quorate node clear-quarantine NODE`.";
    39 "A node is no longer quarantined."
        "Its quarantine has ended, or was cleared."
        "Nothing.";
    43 "A group waits before it starts on its new node."
        "On its old node, `terminate` of a resource may still be running."
        "Nothing: the group starts after the timeout of `terminate`.";
    44 "A group is not started, because part of it may still be running on its old node."
        "`terminate` of a resource failed there."
        "Switch the machine off, then run `quorate node confirm-off NODE`. A power agent does both: `quorate node power-agent`.";
    45 "A group that had to wait for its old node may start."
        "The timeout of `terminate` has passed, the old node has rejoined, or its machine is off."
        "Nothing.";
    50 "A node accepts groups again."
        "It was requested with `quorate node resume`."
        "Nothing.";
    51 "A group does not return to the node that it was drained from."
        "The group is locked, or the node cannot run it now."
        "`quorate explain GROUP` says why; `quorate group move GROUP NODE` moves it later.";
    54 "The whole cluster is being shut down."
        "It was requested with `quorate cluster shutdown`."
        "`systemctl start quorate` on each node starts it again.";
    69 "The state of a node differs from that of the other nodes. Its service restarts, and rebuilds the state from its snapshot and log."
        "The memory or a disk of the machine is damaged, or the program has a bug."
        "Test the memory and the disk of the machine. If it happens again, report it.";
    71 "A group will return to a node that it prefers when its failback window begins."
        "The node is up again, and the group has FailbackWindowStart and FailbackWindowEnd."
        "Nothing. `quorate group move GROUP NODE` moves it at once.";
    73 "A group returns to a node that it prefers."
        "The node is up again, and AutoFailbackType of the group is 1."
        "Nothing. With AutoFailbackType=0 the group would stay.";
    83 "A move is queued: the cluster retries it until it succeeds."
        "The move is not possible now, and was requested with `--queue`."
        "`quorate explain GROUP` says what it waits for; `quorate group cancel GROUP` cancels it.";
    84 "A queued move has ended, because the group is already on its target."
        "Something else has moved it there."
        "Nothing.";
    85 "A queued move was cancelled."
        "Its target is no longer in the cluster."
        "Nothing.";
    86 "A queued move begins."
        "It is possible now."
        "Nothing.";
    87 "A queued move was cancelled."
        "With the current configuration its target can never run the group."
        "`quorate explain GROUP` says why.";
    89 "A queued move was cancelled."
        "It was requested with `quorate group cancel`."
        "Nothing.";
    90 "A move was cancelled before the group had left its node."
        "It was requested with `quorate group cancel`."
        "Nothing.";
    91 "A move was cancelled, and the group returns to its old node."
        "It was requested with `quorate group cancel`."
        "Nothing.";
    92 "A move has failed, and the group returns to its old node, or to the node that it prefers."
        "A resource did not start on the target, and the move was requested with `--return-on-error` or `--failback`."
        "`quorate resource log RESOURCE` shows its output there.";
    96 "A group is taken offline to make room for a group of higher priority."
        "No node has room for both, according to what resources need and nodes offer."
        "Nothing: it starts as soon as a node has room. You can also add capacity, or change Priority.";
    99 "A group has a new owner, but stays offline there."
        "It had to leave its node, and no node that is up can run it."
        "`quorate explain GROUP` says why each node cannot run it.";
    100 "A group has a new owner."
        "The event names the cause: a request, a drain, a failure, or the loss of the node."
        "`quorate explain GROUP` shows the events that led to it.";
    101 "A group moves together with another group."
        "An affinity rule keeps both on one node."
        "Nothing.";
    102 "A move was cancelled, and the group stays on its node."
        "The target went down, was paused, or can no longer run the group."
        "`quorate group move GROUP` chooses another target.";
    105 "A group stays offline, and waits for a node that can run it."
        "Possible owners, affinity rules, anti-affinity or a lack of capacity exclude every node that is up."
        "`quorate explain GROUP` says which of them excludes each node.";
    106 "A group is no longer waiting: its node can run it."
        "The obstacle is gone."
        "Nothing.";
    136 "A group is going online."
        "It was requested."
        "Nothing.";
    137 "A group is going online on a specific node."
        "It was requested."
        "Nothing.";
    138 "A group is going offline."
        "It was requested."
        "`quorate group online GROUP` brings it back.";
    139 "A group is moving."
        "It was requested."
        "`quorate group cancel GROUP` cancels the move while it is in progress.";
    140 "A group is not started automatically."
        "Its Priority is 0, its ColdStartSetting is 1, or the cluster was started with the option to ignore persistent states."
        "`quorate group online GROUP` starts it.";
    141 "A group waits for a node that it prefers before it starts on another one."
        "The cluster has just started, and that node is not up yet (ClusterGroupWaitDelay)."
        "Nothing. `quorate group online GROUP` starts it at once.";
    142 "The cluster has started, and now starts its groups by priority."
        "Groups have different priorities."
        "Nothing.";
    145 "A group starts on a node other than the one that it prefers."
        "The preferred node did not come up in time."
        "Nothing.";
    146 "The groups of the next priority start."
        "Those of higher priority are online or have failed."
        "Nothing.";
    147 "A group starts later than others."
        "It has a GroupStartDelay."
        "Nothing.";
    150 "The groups of the next priority start, although a group of higher priority is not online yet."
        "That group is taking too long."
        "Run `quorate explain GROUP` for the slow group.";
    151 "A group set is ready: groups that depend on it may start."
        "Enough of its groups are online."
        "Nothing.";
    152 "A group set will be ready soon."
        "Enough of its groups are online, and its StartupDelay has not passed yet."
        "Nothing.";
    153 "A group does not start yet."
        "It starts after another group or group set, which is not ready."
        "Run `quorate explain GROUP` for the group that it waits for.";
    154 "A group that had to wait for others starts."
        "The others are ready."
        "Nothing.";
    155 "A group starts, although a group or group set that it depends on is not ready."
        "GroupDependencyTimeout has passed."
        "Check whether it works without the other one: `quorate explain GROUP`.";
    190 "A resource has failed, and the cluster does not recover it."
        "It was online although its persistent state is offline, or its group is leaving the node anyway."
        "Nothing. `quorate resource log RESOURCE` shows its output.";
    192 "A resource has failed, and is restarted on its node."
        "The event includes the reason that its type reported. It has not used up its restarts (RestartThreshold, RestartPeriod)."
        "`quorate resource log RESOURCE` shows its output.";
    193 "A resource has failed, and its group fails over."
        "It has used up its restarts on this node, or the node is paused."
        "`quorate resource log RESOURCE` shows its output there.";
    197 "A resource has failed, and stays Failed."
        "It has used up its restarts and its group has used up its failovers, no other node can run it, or RestartAction forbids a restart."
        "`quorate resource log RESOURCE` shows why it fails. Correct that, then `quorate resource online RESOURCE`.";
    203 "A resource refuses requests for now."
        "Its type has locked it, for example during a backup."
        "Wait until it is unlocked, or use `--ignore-locked`.";
    204 "A resource accepts requests again."
        "Its type has unlocked it."
        "Nothing.";
    207 "A resource is in maintenance mode: failed health checks have no effect."
        "It was requested with `quorate resource maintenance`."
        "After your work: `quorate resource maintenance RESOURCE off`.";
    208 "A resource is no longer in maintenance mode: failed health checks trigger recovery again."
        "Its maintenance mode was cleared."
        "Nothing.";
    209 "A resource in maintenance mode has stopped, and is not restarted until the mode is cleared."
        "The event includes the reason that its type reported."
        "`quorate resource maintenance RESOURCE off` starts it again.";
    210 "A resource in maintenance mode is healthy again."
        "Its health check succeeds."
        "Nothing.";
    211 "A resource in maintenance mode is not healthy."
        "Its health check fails, which has no effect now."
        "Correct that before you clear the mode.";
    212 "An object of the cluster was created, changed or deleted, or its state has changed."
        "It was requested, or a node has reported it; the event says which."
        "Nothing, if it was intended.";
    213 "A group moves to a node that has the network of its address."
        "The network has failed on the old node: a cable, a switch or an interface."
        "Check the network there: `quorate network interface list`.";
    214 "A group waits until the network of its address is back."
        "The network has failed on its node, and no other node can take the group."
        "Check the network: `quorate explain NETWORK`.";
    215 "An address is restarted, because its network is back."
        "The network works again on its node."
        "Nothing.";
    216 "A network is back on another node. The group moves there, unless the network returns to its owner first."
        "A network often recovers on one node before the others."
        "Nothing.";
    217 "A group is online."
        "All its resources are online."
        "Nothing.";
    218 "A group is offline."
        "It was requested, or the group is moving to another node."
        "`quorate explain GROUP` says which.";
    219 "Only some resources of a group are online."
        "The others were taken offline, are waiting, or cannot start."
        "`quorate explain GROUP` names them.";
    220 "A group has failed."
        "One of its resources has failed, and is not restarted automatically."
        "`quorate explain GROUP` says why, and what to do.";
    221 "A resource did not stop as requested, and was terminated."
        "It failed while it was being stopped, or reported no progress for longer than PendingTimeout."
        "`quorate resource log RESOURCE` shows its output. No part of it is left running.";
    232 "The cluster retries a resource that had stayed Failed."
        "RetryPeriodOnFailure has passed."
        "Nothing.";
    254 "A resource is going online."
        "It was requested."
        "Nothing.";
    255 "A resource is going offline."
        "It was requested."
        "`quorate resource online RESOURCE` brings it back.";
    256 "A resource is being terminated at once."
        "It was requested with `--force`, or its start hung."
        "Nothing.";
    257 "A resource is being restarted."
        "It was requested."
        "Nothing.";
    262 "An affinity rule was deleted."
        "It was requested."
        "Nothing: its groups stay where they are.";
    297 "A fault domain was removed."
        "It was requested."
        "Nothing.";
    315 "A group was deleted."
        "It was requested."
        "If it was a mistake, `quorate cluster restore FILE --force` brings it back from a backup.";
    316 "A group was deleted with its resource."
        "It was requested with `--force`."
        "If it was a mistake, `quorate cluster restore FILE --force` brings both back from a backup.";
    317 "A group was deleted with its resources."
        "It was requested with `--force`."
        "If it was a mistake, `quorate cluster restore FILE --force` brings them back from a backup.";
    335 "A group set was deleted."
        "It was requested."
        "Nothing: its groups stay.";
    341 "A health fault was reported."
        "A monitor has found the problem that the event names."
        "Fix the problem. `quorate health list` shows all known faults.";
    343 "A health fault was removed."
        "The monitor that reported it has found that the problem is fixed."
        "Nothing.";
    349 "A network was removed."
        "No node has an address in it any more."
        "Nothing, if it was intended.";
    356 "A node was evicted."
        "It was requested with `quorate node evict`."
        "To use its machine for something else, run `quorate node reset --force` there.";
    365 "A node was restored to the owner lists of groups and resources."
        "It was added under the name of an evicted node."
        "Nothing.";
    387 "A resource was deleted."
        "It was requested."
        "If it was a mistake, `quorate cluster restore FILE --force` brings it back from a backup.";
    396 "A resource type was deleted."
        "It was requested."
        "Nothing.";
    404 "The functional level of the cluster is being raised."
        "It was requested with `quorate cluster upgrade`."
        "Nothing.";
    412 "A node has a new node key."
        "Its state directory is new."
        "Nothing, if its disk was replaced.";
    414 "The cluster encrypts with a new key."
        "It was requested with `quorate cluster rotate-key`, or a node was evicted."
        "Nothing.";
    463 "The cluster was destroyed."
        "It was requested with `quorate cluster destroy`."
        "Nothing.";
    466 "An object was renamed."
        "It was requested."
        "Nothing: everything that refers to it has the new name.";
    472 "A property was set."
        "It was requested."
        "Nothing, if it was intended.";
    473 "A property was removed, and has its default again."
        "It was requested."
        "Nothing, if it was intended.";
    474 "Several properties were changed."
        "It was requested."
        "Nothing, if it was intended.";
    486 "A key of the cluster database was created, deleted or changed."
        "A program or a user requested it."
        "Nothing, if it was intended.";
    487 "A value of the cluster database was set."
        "A program or a user requested it."
        "Nothing, if it was intended.";
    488 "A value of the cluster database was deleted."
        "A program or a user requested it."
        "Nothing, if it was intended.";
    542 "A property was changed."
        "It was requested."
        "If it was a mistake, restore the earlier value, which the event shows: `quorate ... set`.";
    543 "A property that had a value was removed."
        "It was requested."
        "If it was a mistake, restore the earlier value, which the event shows: `quorate ... set`.";
    558 "One node continues alone, with its own data."
        "It was requested with `quorate quorum force`, because the majority is lost for good."
        "Add the other machines again as new nodes.";
    563 "A group leaves a node where clients cannot reach it."
        "A network is cut off there."
        "Check the network: `quorate explain NETWORK`.";
    569 "A systemd service was stopped, because it ran where the cluster had not started it."
        "A user or a program started it. While it is a resource, only the cluster may do that."
        "Disable it with `systemctl disable` on that machine.";
    640 "A resource did not stop when it was asked to, and was killed."
        "It needs more time to stop than it is allowed."
        "Give it more time (PendingTimeout), or see `quorate resource log RESOURCE`.";
    720 "The type of an online resource reports a problem: for example, a name could not be registered, or the DHCP lease of an address could not be renewed."
        "Something outside the cluster, such as a name server, refuses the request or does not respond."
        "The event names the cause. The resource stays online, and the cluster tries again; `quorate resource show RESOURCE` shows whether the problem remains.";
    740 "A group is not started, because its old node may still use its disk or address."
        "The old node stopped responding while it had a disk that no reservation protects, or an address that an OCF agent manages."
        "Start the node again, or switch the machine off and confirm that: `quorate node confirm-off NODE`.";
    743 "A file that moves with a resource (a checkpoint) could not be saved."
        "It is too large, or cannot be read."
        "The event names the cause. Until you correct it, the next node gets the version that was saved last.";
    774 "A shared volume is unavailable on a node, so programs there cannot use it."
        "The event names the cause, such as a kernel without NFS."
        "Fix the cause: the node retries every 5 s. `quorate volume list` shows the state of the volume on each node.";
    775 "A shared volume is available on a node again."
        "The problem that made it unavailable is gone."
        "Nothing.";
    782 "One request made too many changes for each to have its own event."
        "A file was applied, or a change was undone, that affected many objects."
        "`quorate history` shows all of them.";
    850 "A virtual machine is shut down to move to another node."
        "Live migration failed: the other node lacks its disk, has a different processor or version of QEMU, or was unreachable."
        "The event names the cause. While it is shutting down, `quorate group cancel GROUP` makes it start on its old node instead.";
    860 "Leases are longer than the cluster's properties specify, and failovers take correspondingly longer."
        "A request to the witness takes 100 ms or more. With a shorter lease, a healthy node would lose its lease while it waits for the witness's vote."
        "Nothing, or choose a witness with lower latency: `quorate quorum set --help`.";
    861 "Leases again have the length that the cluster's properties specify."
        "The witness responds faster than before, or no longer votes."
        "Nothing.";
    863 "A node has survived a pause. Its resources were frozen meanwhile, and kept their processes."
        "The network or the machines paused for longer than a lease, or the machine was too busy to renew it."
        "Nothing, unless it happens often: then check the network, the hypervisor and `quorate validate`.";
    864 "A node is down, but some of its groups wait for it. The others start on other nodes."
        "It did not respond before its lease expired, and it owns groups with a ResiliencyPeriod."
        "Check the machine and its network. If it is off, `quorate node confirm-off NODE` ends the wait.";
    865 "A group serves no clients while it waits for its isolated owner."
        "It has a ResiliencyPeriod."
        "Nothing, or end the wait with `quorate group move GROUP`.";
    866 "An isolated node is a member again."
        "It returned before the ResiliencyPeriod of its last group ended."
        "Nothing.";
    867 "A group continues on its owner without a failover."
        "The owner returned within the group's ResiliencyPeriod."
        "Nothing.";
    868 "A resource is restarted after a pause. This does not count as a failure."
        "A resource of its group needs `terminate` or has Freezable=0, or the node cannot use cgroups."
        "Nothing. `quorate validate` shows whether the node can use cgroups.";
    871 "A resource cannot be stopped, so no node starts it."
        "Its `stop` or `terminate` keeps failing, for example because of a wrong parameter."
        "Fix the cause, or stop it by hand and run `quorate resource confirm-stopped RESOURCE`.";
    874 "An alert, a secret, a node check or a checkpoint was created, changed or deleted."
        "Somebody has asked for it."
        "Nothing. `quorate history` shows the change, and `quorate revert` undoes it.";
    875 "The cluster was rebuilt from a backup."
        "An administrator ran `quorate cluster rebuild` after all machines were lost."
        "Add the other nodes again, set the witness, and review `quorate access list`.";
    876 "A virtual machine has left its old node, and does not resume on the new one."
        "Its disk or another resource that it depends on did not come online there, or its group was moved on or taken offline meanwhile."
        "The events before it name the cause. `quorate explain GROUP` shows whether the machine starts by itself.";
    900 "A node check fails on a node. Groups that name the check leave that node if another one is better."
        "Its probe has failed as often in a row as its `fall` says. The event has the last error."
        "Repair what the check tests. `quorate node-check list` shows the results of all nodes.";
    901 "A node check passes again. Groups with AutoFailbackType=1 that prefer the node return."
        "Its probe has succeeded as often in a row as its `rise` says."
        "Nothing.";
    902 "A group moves to a healthier node. This does not count as a failover."
        "Its owner fails a node check, or a copy that the group depends on is not online there."
        "`quorate explain NODE` shows what is wrong with the old owner.";
    910 "OnActiveCommand or OnStandbyCommand has failed. The group is not affected, and the command is not repeated."
        "It did not exit with status 0 within HookTimeout."
        "Fix the cause, and run the command on that node by hand.";
    912 "A group stops until a node is fit for it."
        "No node has an online copy that the group depends on, or it has StopWhenChecksFail=1 and its checks forbid every node."
        "`quorate explain GROUP` shows what each node lacks. The group starts again by itself.";
    934 "A restart of all copies has ended early, so that a bad configuration does not stop all of them."
        "The copy that was being restarted has failed, or its node was lost."
        "Read `quorate resource log RESOURCE@NODE`, fix the cause and restart the resource again.";
    935 "The copies of a resource were restarted one at a time."
        "It was requested with `quorate resource restart`."
        "Nothing.";
    936 "A copy stops, and starts again when it is needed and its node is available."
        "Its node is drained or about to stop, or the number of copies was lowered."
        "Nothing.";
    963 "A database continues without replicas that may have had later commits."
        "It was requested with `quorate replica force-promotion`."
        "Those replicas are rewound when they return, and keep their discarded log beside the data directory.";
    964 "A replica becomes the primary. It has every acknowledged commit."
        "Its node owns the group with the Primary Role, and enough replicas have reported their positions."
        "Nothing.";
    965 "New commits are on one machine only. If it fails, the database waits for it."
        "No standby is streaming, and MinimumStandbys is 0."
        "`quorate replica list` shows what the other replicas are doing.";
    966 "The database acknowledges no commits."
        "Fewer standbys are streaming than MinimumStandbys, as during the first base backup."
        "`quorate replica list` shows what the other replicas are doing.";
    967 "Other standbys confirm the commits of a database from now on."
        "A standby has caught up or was lost, or there is a new primary."
        "Nothing.";
    968 "A failover does not rely on this replica until it has confirmed a new write."
        "Its data directory was emptied or restored from a backup."
        "Nothing, if the database has a primary.";
    969 "A replica discards the end of its log, and keeps a copy of it beside the data directory."
        "It was the primary, and has writes that no standby confirmed."
        "Nothing.";
    970 "A replica copies the whole database from the primary."
        "It is new, it was away for too long, or a rewind has failed."
        "`quorate replica list` shows the progress.";
    1000 "A group waits until its old node has stopped it or has been reset."
        "That node has lost its lease, and has a watchdog."
        "Nothing: the group starts when the wait is over.";
    1003 "A group is not started, because its old node has not confirmed the stop."
        "That node responds, so `terminate` is still running there, or the node cannot report its result."
        "Read `journalctl -u quorate` there. Once you have stopped the group by hand: `quorate node confirm-off NODE`.";
    1006 "The cluster relies on the watchdog of a node."
        "Watchdog fencing was turned on, its timeout was changed, or the node has joined."
        "Nothing.";
    1007 "The cluster no longer relies on the watchdog of a node."
        "Watchdog fencing was turned off, or the node is about to try its device again."
        "Nothing.";
    1008 "A node cannot arm its watchdog, so exclusive resources do not fail over from it by themselves."
        "The device is missing, or belongs to another program."
        "`quorate validate` shows the next step.";
    1020 "A retry has failed on every node that it could try."
        "The cause of the failure is still there."
        "`quorate resource log RESOURCE` shows why it fails. `quorate resource offline RESOURCE` ends the retries.";
    1021 "A resource has failed, which counts towards no limit."
        "Its disk or interface is missing, or its frozen predecessor may hold a lock."
        "Nothing, if it comes online. Otherwise `quorate explain RESOURCE`.";
    1026 "A group moves to a node that has its shared volume."
        "A resource has failed on a node where the volume is unavailable."
        "`quorate volume list` shows why.";
    1027 "A resource waits for its shared volume."
        "The volume is not online, or no node that can run the group has it."
        "`quorate volume list` shows why.";
    1028 "A resource that has waited for a shared volume is restarted."
        "The volume is back."
        "Nothing.";
    1030 "A drain moves a group to a node that is unfit for it."
        "A node check fails, or a copy is missing, on all other nodes."
        "Repair that node, or undo the drain with `quorate node resume NODE --failback immediate`.";
    1031 "The run of a scheduled task is interrupted."
        "Its group moves or goes offline."
        "`quorate task run TASK` repeats it.";
    1032 "A group goes offline with its node."
        "The cluster is shut down, or a service is stopped and the group cannot move."
        "Nothing: the group starts again with the service.";
    1038 "A rolling update begins."
        "It was requested with `quorate cluster update`."
        "Follow it with `quorate cluster update --status`.";
    1039 "A rolling update was cancelled."
        "It was requested with `quorate cluster update --cancel`."
        "Resume a node that it has left paused.";
    1040 "A rolling update has finished with a node."
        "Its commands have succeeded, and its workloads are healthy."
        "Nothing.";
    1041 "A rolling update has ended."
        "All of its nodes were updated."
        "Nothing.";
    1042 "A restart of all copies has ended early, so that a bad configuration does not stop all of them."
        "The restarted copy has failed, or a node check that passed before no longer does."
        "Read `quorate resource log RESOURCE@NODE`, fix the cause and restart the resource again.";
    1043 "A rolling update has stopped before its end."
        "A step has failed or timed out, or a workload is unhealthy."
        "Fix the cause, and repeat the update for the nodes that `quorate cluster update --status` names.";
    1047 "A replica takes a new base backup, and its old data is deleted."
        "It was requested with `quorate replica rebuild`."
        "Nothing.";
    1060 "The stored data of an earlier release was raised to the functional level of this program."
        "The cluster was started with a program that cannot run the level that it had."
        "Nothing. The earlier release cannot open the data any more.";
    1061 "A value or key in the cluster database was renamed."
        "An application had stored it under a name that a later functional level uses for a setting."
        "Tell the application the new name. If it was meant as that setting, set the property.";
    1070 "A group is not started, because part of it may still be running on its old node."
        "The old node stopped responding while it ran a script, an agent or a oneshot unit, and no watchdog fences it."
        "Start the node again, or switch the machine off and confirm that: `quorate node confirm-off NODE`. A watchdog or a power agent does that for you.";
    1072 "A group is not started, because it may have been started by hand on its old node."
        "It left that node in maintenance mode, and the cluster cannot see what an administrator has started."
        "Stop it there and end maintenance mode, or switch the machine off and confirm that: `quorate node confirm-off NODE`.";
    1076 "A group waits for the power agent of its old node."
        "That node is a virtual machine and has stopped responding. If it is only paused, it wakes up with the group running."
        "Nothing: the group starts when the agent has switched the machine off, or has given up.";
    1079 "A group is still not started, although its maintenance mode has ended."
        "The node on which it may have been started by hand is down, and its return would show nothing about that copy."
        "Switch the machine off and confirm that: `quorate node confirm-off NODE`. Or bring the node back, stop the copy, and end the mode again.";
    1106 "A virtual machine migrates to a node that has more memory left."
        "The groups of its node need more of its memory than AutoBalancerLevel allows."
        "Nothing. To keep the machine where it is: `quorate group set GROUP PlacementOptions=1`.";
    1110 "A group stays offline, although a group that depends on it is to start."
        "No node can run it now; the event says why."
        "Remove the obstacle, and run `quorate group online GROUP`.";
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::table::ROWS;

    /// Messages that end with a full stop but are only used inside other messages.
    const FRAGMENTS: &[u32] = &[366];

    #[test]
    fn every_event_has_a_catalogue_row() {
        // Only events end with a full stop, possibly followed by an optional argument.
        let is_event = |text: &str| text.ends_with('.') || text.contains(".{");
        let missing: Vec<u32> = ROWS
            .iter()
            .filter(|(number, text)| is_event(text) && !FRAGMENTS.contains(number) && event_kind(*number).is_none())
            .map(|(number, _)| *number)
            .collect();
        assert!(missing.is_empty(), "catalogue.rs has no row for the events {missing:?}");
    }

    #[test]
    fn catalogue_is_sorted_and_matches_the_message_table() {
        assert!(EVENTS.is_sorted_by(|one, next| one.number < next.number));
        for kind in EVENTS {
            assert!(ROWS.iter().any(|(number, _)| *number == kind.number), "there is no sentence {}", kind.number);
            for text in [kind.meaning, kind.cause, kind.action] {
                assert!(text.ends_with('.') && !text.contains('|'), "{}: {text}", kind.number);
            }
        }
    }
}
