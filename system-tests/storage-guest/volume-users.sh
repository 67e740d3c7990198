# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# What users and administrators do to a shared volume: they fill it, empty it, unmount it, and have many groups.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=full,groups in the
# environment of `run`.
. /array.sh

VOLUME=/ClusterStorage/Volume1

coordinator() { ask -o json volume list | member coordinator; }
serve_on() { [ "$(coordinator)" = "$1" ] || must volume move Volume1 "$1" >/dev/null; }
has_written_more() { [ "$(wc -l </q/held)" -gt $(($1 + 20)) ]; }
is_mounted() { on "$1" grep -q " $VOLUME " /proc/self/mountinfo; }
has_restarted() { ask events "$1" | grep -q "is Down" && is_up "$1"; }

# keeps_file_through COMMAND...: a program on n2 keeps its locked file when the volume moves after the command.
keeps_file_through() {
    rm -f /q/held /q/held.stop
    on 2 python3 /shared.py hold $VOLUME/held /q/held &
    await 60 "the program writes" test -s /q/held
    "$@" || fail "$* has failed"
    serve_on n3
    await 60 "the program goes on" has_written_more "$(wc -l </q/held)"
    on 1 python3 /shared.py locked $VOLUME/held || fail "the lock is lost"
    touch /q/held.stop
    await 60 "the program ends" grep -q end /q/held
    serve_on n1
}

full() {
    begin "the volume is full when n2 starts again, and then it moves"
    on 1 dd if=/dev/zero of=$VOLUME/held bs=1M count=16 conv=fsync 2>/dev/null
    disk=$(on 1 awk '$5 ~ "^/q/.*/disk$" {print $5}' /proc/self/mountinfo)
    for bytes in 64M 4M 256K 4K; do
        for part in $(seq 20); do on 1 fallocate -l $bytes "$disk/filler-$bytes-$part" 2>/dev/null || break; done
    done
    on 3 sh -c "echo x >$VOLUME/more && sync $VOLUME/more" 2>/dev/null && fail "the volume is not full"
    signal -KILL n2
    await 120 "n2 has joined again" has_restarted n2
    await 120 "every node has the volume" has_everywhere
    keeps_file_through true
    on 1 sh -c "rm $VOLUME/filler-*"
}

emptied() {
    begin "everything else on the volume is deleted, and then it moves"
    keeps_file_through on 3 find $VOLUME -mindepth 1 -maxdepth 1 ! -name held -exec rm -r {} +
}

unmounted() {
    begin "somebody unmounts the volume, and nothing can be written in its place"
    # The write succeeds on the volume if the service has been faster.
    on 3 sh -c "umount $VOLUME && echo x >$VOLUME/lost" 2>/dev/null && ! on 1 test -e $VOLUME/lost && fail "a program writes to the node's own disk"
    await 30 "it is mounted again" is_mounted 3
    await 30 "an event says so" sh -c "quorate --cluster /q/n1/quorate.sock events Volume1 | grep -q 'it was unmounted'"
    begin "somebody unmounts its network namespace too"
    on 3 sh -c "umount $VOLUME /q/n3/state/volumes/*/node/net"
    await 60 "it is mounted again" is_mounted 3
    on 3 sh -c "echo x >$VOLUME/found" && on 1 test -e $VOLUME/found || fail "n3 does not write to the volume"
}

# reads NODE USER FIRST LAST FILE: as a user with the groups from FIRST to LAST.
reads() {
    on "$1" python3 -c "import os; os.setgroups(range($3, $4 + 1)); os.setgid(1000); os.setuid($2); open('$VOLUME/$5').read()" 2>/dev/null
}
groups() {
    begin "a user with 40 groups reads a file of the last one, and other users have only their own groups"
    for group in 2005 2040 2041; do on 1 sh -c "cd $VOLUME && echo x >$group && chown 0:$group $group && chmod 640 $group"; done
    for server in n1 n3; do
        serve_on $server
        reads 2 1001 2005 2005 2005 || fail "a user with one group is refused"
        for number in 2 3; do reads $number 1000 2001 2040 2040 || fail "the last group does not count on n$number"; done
        reads 2 1000 2001 2040 2041 && fail "the user has a group too many"
        reads 3 1002 2005 2005 2005 || fail "a user with one group is refused after that"
        reads 3 1003 2001 2016 2040 && fail "a user has the groups of another"
    done
    serve_on n1
}

array 1
modprobe -a nfsd nfs nfsv4
nodes
mkfs.xfs -q -f /dev/sda
form 1000
must cluster set QuarantineThreshold=0
must volume add "$id" >/dev/null
# All nodes share one kernel, which refuses to mount the same file system UUID twice.
must resource set "$(ask -o json volume list | member disk)" MountOptions=nouuid >/dev/null
await 60 "every node has the volume" has_everywhere
serve_on n1
run_steps groups full emptied unmounted
