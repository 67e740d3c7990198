# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Paths that fail on nodes without dm-multipath, and an array that asks for patience.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /array.sh

is_running() { [ "$(cat "/sys/block/$(path_to "$1" "$2")/device/state")" = running ]; }
set_recovery_timeout() { for file in /sys/class/iscsi_session/*/recovery_tmo; do echo "$1" >"$file"; done; }

transition() {
    start_writer "$id" --mount /srv/data
    begin "the LUN is in transition between controllers for 12 s"
    before=$(failures) access=$TARGET/core/iblock_0/lun0/alua/default_tg_pt_gp/alua_access_state
    echo 15 >$access
    sleep 12
    echo 0 >$access
    keeps_writing
    [ "$(failures)" = "$before" ] || fail "a resource has failed"
    end_writer
}

second_path() {
    start_writer "$id" --mount /srv/data
    begin "the owner's first path is removed, and the disk restarts on its second"
    session 1 1 --logout
    on 1 rm /sys/block/sda
    sleep 1
    keeps_writing
    is_online DB = n1 || fail "the group has left a node that has a path"
    session 1 1 --login
    await 30 "the path is back" path_to 1 1
    attach 1 "$(path_to 1 1)"
    end_writer
}

controller() {
    start_writer "$id" --mount /srv/data
    begin "controller 1 stops answering all nodes"
    set_recovery_timeout 5
    for number in 1 2 3; do pull 1 $number; done
    sleep 2
    keeps_writing 30
    for number in 1 2 3; do plug 1 $number; done
    for number in 1 2 3; do await 60 "the path of n$number is back" is_running 1 $number; done
    set_recovery_timeout 120
    end_writer
}

cable() {
    begin "the coordinator of a shared volume loses all cables, and iSCSI waits two minutes for them"
    must volume add "$id"
    must resource set "$(ask -o json volume list | member disk)" MountOptions=nouuid
    await 60 "every node has the volume" has_everywhere
    [ "$(ask -o json volume list | member coordinator)" = n1 ] || must volume move Volume1 n1
    on 2 python3 /shared.py hold /ClusterStorage/Volume1/held /q/held &
    await 60 "the program writes" test -s /q/held
    pull 1 1
    pull 2 1
    sleep 2
    has_written_more() { [ "$(wc -l </q/held)" -gt $(($1 + 20)) ]; }
    await 60 "the program writes on" has_written_more "$(wc -l </q/held)"
    touch /q/held.stop
    sleep 2
    on 3 timeout 20 python3 /shared.py check /ClusterStorage/Volume1/held /q/held || fail "the program has waited too long, or failed"
    must events --for "Cluster Disk 1" >/q/events
    ! grep 'restart 1 of' /q/events || fail "the lost disk has used up a restart"
    begin "the disk stays reserved while its old coordinator has it mounted"
    must group offline Volume1
    sg_persist -n -i -r "/dev/$(path_to 1 2)" | grep Key= || fail "the reservation was cleared"
}

array 2
modprobe -a nfsd nfs nfsv4
nodes
for number in 1 2 3; do attach $number "$(path_to 2 $number)"; done
mkfs.xfs -q /dev/sda
form 1000
run_steps transition second_path controller cable
