# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Processes and mounts outside the cluster that keep a disk from being unmounted.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /array.sh

# hold [COMMAND...]: starts a process on the owner that has its working directory on the disk, and sets `holder`.
hold() {
    first=$(owner DB)
    rm -f /q/holder
    on_owner "$@" sh -c 'cd /srv/data && echo $$ >/q/holder && exec sleep 100000' &
    await 30 "the process runs" test -s /q/holder
    holder=$(cat /q/holder)
}
has_left() {
    await 120 "the group is online on another node" is_online DB != "$first"
    keeps_writing
    ! on "${first#n}" grep ' - xfs ' /proc/self/mountinfo || fail "$first still has the disk mounted"
}
is_killed() { [ ! -e "/proc/$holder/cwd" ] || fail "the process still runs"; }

requests() {
    begin "a move, a stop and a restart are refused before anything is stopped"
    hold "$@"
    attempt=$(ask -o json resource show writer | member attempt)
    for request in "group move DB" "group offline DB" "resource offline disk" "resource restart disk"; do
        # shellcheck disable=SC2086 # several words
        rejects "in use by sleep ($holder) on $first" $request
    done
    keeps_writing
    [ "$(ask -o json resource show writer | member attempt)" = "$attempt" ] || fail "the application was restarted"
    begin "a move that insists kills the process"
    must group move DB --ignore-locked
    has_left
    is_killed
}
container() { requests unshare --mount --propagation private; }

drain() {
    begin "a drain kills the process"
    hold
    must node drain "$first"
    has_left
    is_killed
    must node resume "$first"
}

failure() {
    begin "so does a failure of the disk"
    hold
    must resource fail disk
    await 60 "the process is killed" test ! -e "/proc/$holder/cwd"
    await 120 "the group is online" is_online DB != none
    keeps_writing
}

bind_mount() {
    begin "a bind mount does not keep the group from moving"
    first=$(owner DB)
    on_owner sh -c 'mkdir -p /srv/bound && mount --bind /srv/data /srv/bound'
    must group move DB
    has_left
}

array 1
nodes
mkfs.xfs -q /dev/sda
form 1000
start_writer "$id" --mount /srv/data
run_steps requests container drain failure bind_mount end_writer
