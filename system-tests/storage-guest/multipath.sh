# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/multipath-nodes.sh
# PostgreSQL under load, on XFS on LVM on dm-multipath, while paths come and go and its owner is frozen.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /multipath-nodes.sh
# shellcheck source=system-tests/storage-guest/postgres.sh
. /postgres.sh
# The steps wait for minutes, and the emulator skips only idle time.
THINK_TIME=0.1 BATCH=100

postmaster() { on "$(owner Stock | tr -d n)" head -1 /srv/stock/data/postmaster.pid; }
warns() { ask resource show Stock-disk | grep 'has lost 1 of its 2 paths'; }
is_calm() { ask resource show Stock-disk >/q/shown && ! grep -q 'has lost' /q/shown; }
# key_count: prints how many paths are registered, and with how many different keys.
key_count() {
    sg_persist -n -i -k "/dev/$(path_to 2 "$1")" | grep -E '^ +0x' >/q/keys
    echo "$(wc -l </q/keys) $(sort -u /q/keys | wc -l)"
}
has_keys() { [ "$(key_count "$1")" = "$2" ]; }

# Waits until every client has got over earlier steps. `is_undisturbed` then checks that none notices anything.
remember() {
    has_more() { [ "$(wc -l <"/q/committed$1")" -gt "$2" ]; }
    for writer in $WRITERS; do await 60 "client $writer commits" has_more "$writer" "$(wc -l <"/q/committed$writer")"; done
    before="$(owner Stock) $(postmaster) $(failures)"
    rm -f /q/errors
}
is_undisturbed() {
    more_is_committed
    [ "$(owner Stock) $(postmaster) $(failures)" = "$before" ] || fail "the database was restarted, or a resource has failed"
    [ ! -e /q/errors ] || fail "a client got an error: $(cat /q/errors)"
}

one_path() {
    number=$(owner Stock | tr -d n)
    remember
    for controller in 1 2; do
        begin "the owner's cable to controller $controller is pulled"
        pull $controller "$number"
        await 60 "the lost path is a warning" warns
        warns
        is_undisturbed
        plug $controller "$number"
        await 60 "the path is used again" has_paths "$number" 2
        await 60 "the warning ends" is_calm
    done
    is_undisturbed
}

transition() {
    begin "the LUN is in transition between controllers for 12 s"
    remember
    access=$TARGET/core/iblock_0/lun0/alua/default_tg_pt_gp/alua_access_state
    echo 15 >$access
    sleep 12
    echo 0 >$access
    more_is_committed
    for number in $NODES; do await 60 "n$number uses both paths" has_paths "$number" 2; done
    await 60 "no path counts as lost" is_calm
    is_undisturbed
}

# The path has no key when it appears, so the array refuses its writes unless multipathd registers it first.
new_path() {
    first=$(owner Stock) number=$(($(owner Stock | tr -d n) % 3 + 1))
    begin "the group moves to a node that has only one path, and then the other one appears"
    session 1 $number --logout
    await 60 "the map has one path" has_paths $number 1
    must group move Stock n$number
    more_is_committed
    has_keys $number "1 1" || fail "paths of $first still have a key: $(cat /q/keys)"
    remember
    session 1 $number --login
    await 60 "the new path is used" has_paths $number 2
    attach $number "$(path_to 1 $number)"
    await 30 "the new path has the key" has_keys $number "2 1"
    pull 2 $number
    await 60 "only the new path is left" has_paths $number 1
    is_undisturbed
    plug 2 $number
    await 60 "both paths are used" has_paths $number 2
}

# fails_over_in_time SINCE: the database runs on another node than $first within 45 s.
fails_over_in_time() {
    await 120 "it runs elsewhere" is_online Stock != "$first"
    await 60 "it accepts clients" sql -c "SELECT 1"
    say "it runs on $(owner Stock) after $(($(seconds) - $1)) s"
    [ $(($(seconds) - $1)) -le 45 ] || fail "that is more than 45 s"
    more_is_committed
}
has_only_owner() { [ "$(active_volumes)" = "san-data@$(owner Stock)" ]; }

failed_in_map() {
    first=$(owner Stock) number=$(owner Stock | tr -d n)
    begin "the owner's map fails one path and then the other, although both answer"
    remember
    multipathd fail path "$(path_to 1 "$number")"
    await 60 "the failed path is a warning" warns
    is_undisturbed
    daemon_key() { multipathd getprkey map "$(map_of "$number")"; }
    daemon_key | grep -q 0x || fail "multipathd has no key of the owner"
    # While the volume is open, the node cannot release the disk. It would end any holder that it can find.
    cp -aL "/dev/mapper/san-data@$first" /dev/hidden && /sbin/losetup -r /dev/loop40 /dev/hidden && rm /dev/hidden || fail "no loop device"
    multipathd fail path "$(path_to 2 "$number")"
    fails_over_in_time "$(seconds)"
    [ "$(daemon_key)" = none ] || fail "multipathd could still register the key $(daemon_key) of $first"
    /sbin/losetup -d /dev/loop40 || fail "$first has found the holder"
    for controller in 1 2; do multipathd reinstate path "$(path_to $controller "$number")"; done
    await 60 "its paths return" has_paths "$number" 2
    await 120 "the volume is active only on the owner" has_only_owner
}

all_paths() {
    first=$(owner Stock) number=$(owner Stock | tr -d n)
    begin "the owner loses all paths"
    pulled_at=$(seconds)
    pull 1 "$number"
    pull 2 "$number"
    fails_over_in_time "$pulled_at"
    plug 1 "$number"
    plug 2 "$number"
    await 60 "its paths return" has_paths "$number" 2
    await 120 "the volume is active only on the owner" has_only_owner
    has_keys "$number" "2 1" || fail "$first has a key: $(cat /q/keys)"
    more_is_committed
}

array_pause() {
    begin "no node reaches the array for 45 s"
    remember
    for number in $NODES; do pull 1 "$number" && pull 2 "$number"; done
    sleep 45
    for number in $NODES; do plug 1 "$number" && plug 2 "$number"; done
    for number in $NODES; do await 60 "n$number uses both paths" has_paths "$number" 2; done
    more_is_committed
    [ "$(owner Stock) $(postmaster) $(failures)" = "$before" ] || fail "the database was restarted, or a resource has failed"
}

# freeze_owner [CONTROLLER]: with a controller, the owner's cable to it is pulled until it has been replaced.
freeze_owner() {
    first=$(owner Stock) number=$(owner Stock | tr -d n)
    begin "the owner is frozen with writes in its cache${1:+, while a path is down}"
    if [ -n "${1:-}" ]; then
        pull "$1" "$number"
        await 60 "the path has failed" has_paths "$number" 1
    fi
    # Stop writeback, as if the kernel were frozen too. multipathd keeps running, and so still has the key.
    echo 0 >/proc/sys/vm/dirty_writeback_centisecs
    echo 720000 >/proc/sys/fs/xfs/xfssyncd_centisecs
    signal -STOP "$first"
    on "$number" dd if=/dev/urandom of=/srv/stock/cached bs=64k count=100 2>/dev/null
    await 180 "it runs elsewhere" is_online Stock != "$first"
    more_is_committed
    begin "the group is taken offline, and the frozen owner tries to write"
    must group offline Stock
    content=$(stored)
    [ -z "${1:-}" ] || plug "$1" "$number"
    await 60 "both of its paths are used" has_paths "$number" 2
    for controller in 1 2; do
        dd if=/dev/urandom of="/dev/$(path_to $controller "$number")" bs=4k count=1 seek=130000 oflag=direct 2>/dev/null &&
            fail "$first can write through controller $controller"
    done
    signal -CONT "$first"
    sync
    has_no_volume() { [ -z "$(active_volumes)" ]; }
    await 180 "$first has deactivated the volume" has_no_volume
    await 180 "$first has joined again" is_up "$first"
    [ "$(stored)" = "$content" ] || fail "a late write of $first has arrived"
    echo 500 >/proc/sys/vm/dirty_writeback_centisecs
    must group online Stock
    more_is_committed
}
frozen() { freeze_owner; }
frozen_with_path_down() { freeze_owner 1; }

prepare_postgres
multipath_nodes 1
client_machine
for node in $NODES; do on "$node" mkdir -m 777 /run/postgresql; done
begin "a volume group is created on n3, which leaves it active"
lvm vgcreate -q san "/dev/mapper/$(map_of 3)" && lvm lvcreate -q -y -L 480M -n data san && mkfs.xfs -q /dev/san/data || fail "there is no volume"
dmsetup rename san-data san-data@n3
form 1000
must cluster set QuarantineThreshold=0
must network dns set --hosts-file
must role create database Stock --disk "$id" --mount /srv/stock --data /srv/stock/data --address 10.0.0.51 --network-name stock --owner n1 --offline
must group set Stock FailoverThreshold=10
# All nodes share one kernel, which refuses to mount the same file system UUID twice.
must resource set Stock-disk MountOptions=nouuid
must resource online Stock-disk
must disk list
is_active_on_n1() { [ "$(active_volumes)" = san-data@n1 ]; }
await 60 "the volume is active only on n1" is_active_on_n1
sg_persist -n -i -r /dev/sda | grep "Write Exclusive, registrants only" || fail "the reservation has another type"
start_load /srv/stock/data
run_steps one_path transition array_pause new_path all_paths failed_in_map frozen frozen_with_path_down end_load
