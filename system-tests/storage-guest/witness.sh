# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Tests the witness on a share and on a disk: the contract of witness stores, and races of three nodes for each version
# of the record. Then each node of a two-node cluster with a disk witness fails in turn.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=share,disk_alone,cluster
# in the environment of `run`.
NODES="1 2"
. /cluster.sh

SHARE=/srv/witness
# The number of versions to race for, not counting the first one, which no node wins.
RACES=120
SERVER=10.0.0.9
# The expiry time of cache entries that must not expire: the latest time that every kernel supports.
FOR_EVER=2147483647

# Starts the kernel's NFS server, and fills its export caches directly instead of through exportfs(8). The flags are
# insecure, no_subtree_check and fsid. Unlike with `serve_nfs`, the server is not on a node, because that node would win
# every race.
serve() {
    modprobe -a nfsd nfs nfsv4
    ip addr add $SERVER/24 dev br0
    mkdir -p /export
    mount -t tmpfs t /export
    mount -t nfsd nfsd /proc/fs/nfsd
    for node in 1 2 3; do echo "nfsd 10.0.0.$node $FOR_EVER nodes" >/proc/net/rpc/auth.unix.ip/channel; done
    echo "nodes /export $FOR_EVER $((0x2 | 0x400 | 0x2000)) 65534 65534 0" >/proc/net/rpc/nfsd.export/channel
    printf '%s\n' "nodes 1 \\x00000000 $FOR_EVER /export" >/proc/net/rpc/nfsd.fh/channel
    echo "-3 -4.0" >/proc/fs/nfsd/versions
    for time in lease grace; do echo 10 >/proc/fs/nfsd/nfsv4${time}time; done
    echo "tcp 2049" >/proc/fs/nfsd/portlist
    echo 8 >/proc/fs/nfsd/threads
}

# race PLACE: all nodes compete to replace the record, repeatedly.
race() {
    pids=
    for node in 1 2 3; do
        on $node /race "$1" $node $((RACES + 1)) >/q/won$node 2>/q/said$node &
        pids="$pids $!"
    done
    for pid in $pids; do wait "$pid" || fail "a node could not go on: $(cat /q/said?)"; done
    twice=$(sort /q/won? | uniq -d)
    [ -z "$twice" ] || fail "these versions were written twice: $twice"
    [ "$(cat /q/won? | wc -l)" = $RACES ] || fail "$(cat /q/won? | wc -l) versions of $RACES were written"
    say "$RACES races, each with one winner: $(wc -l </q/won1), $(wc -l </q/won2) and $(wc -l </q/won3) of them by n1, n2 and n3"
}

share() {
    begin "the contract of places holds on a share"
    serve
    mkdir -p $SHARE
    for number in 1 2 3; do mount_nfs $number $SERVER $SHARE; done
    on 1 mkdir $SHARE/tmp
    TMPDIR=$SHARE/tmp on 1 /places --test-threads=1 || fail "see above"
    begin "three mounts of one share"
    race $SHARE
}

erase() { dd if=/dev/zero of="/dev/$(path_of 1)" bs=1M count=2 conv=fsync 2>/dev/null || fail "the disk cannot be erased"; }
# claim NODE OWNER: prints the operation that makes the disk a witness.
claim() { printf '{"Claim":{"disk":"%s","owner":"%s"}}' "$(path_of "$1")" "$2"; }

disk_alone() {
    begin "the contract of places holds on a disk"
    WITNESS_DISK=$id DISK_PROGRAM=/race on 1 /places --test-threads=1 || fail "see above"
    begin "three paths to one disk"
    erase
    on 1 /race resource-disk "$(claim 1 race)" || fail "the disk cannot be claimed"
    race "$id"
    on 2 /race resource-disk "$(claim 2 another)" && fail "two clusters can claim one disk"
    erase
}

# refused WORDS COMMAND...: checks that the command is refused with these words, and that no witness is set.
refused() {
    words=$1
    shift
    ask group list >/dev/null || fail "no node answers"
    timeout 300 quorate --cluster "/q/n$(cat /q/good)/quorate.sock" "$@" >/q/answer 2>&1 && fail "quorate $* is not refused: $(cat /q/answer)"
    cat /q/answer
    grep -q -e "$words" /q/answer || fail "it says something else than: $words"
    ask quorum show | grep -q "Witness *none" || fail "there is a witness: $(ask quorum show)"
}
is_free_again() { [ "$(ask -o json resource show "$DISK" | member group)" = "Available Storage" ] && [ "$(ask -o json resource show "$DISK" | member state)" = Online ]; }
votes() { ask quorum show | grep -q "Witness *$DISK ($id), which votes"; }
# A node that used the witness's vote releases it when the other node is back. Only then may either node fail.
vote_is_free() {
    dd if="/dev/$(path_of 1)" of=/q/records bs=512 count=1025 2>/dev/null
    grep -aq free_after /q/records && ! grep -aq held_by /q/records
}

# Simulates a power loss: kills the restart loop and all processes of the node.
switch_off() {
    for process in /proc/[0-9]*; do
        case $(tr '\0' ' ' <"$process/cmdline" 2>/dev/null) in "sh -c while "*"/q/n$1/"*) kill -KILL "${process#/proc/}" ;; esac
    done
    signal -KILL "n$1"
}

DISK="Cluster Disk 1"
cluster() {
    form 1000
    begin "disks are refused that cannot be the witness, and nothing changes"
    mkfs.xfs -q "/dev/$(path_of 1)" || fail "no file system can be made"
    refused "a file system (xfs)" quorum set --disk "$id"
    blkid "/dev/$(path_of 1)" | grep -q xfs || fail "the file system is gone"
    ask resource show "$DISK" && fail "the disk has become a resource"
    erase
    must disk add "$id"
    must group create DB
    must resource offline "$DISK"
    must resource move-to-group "$DISK" DB
    refused "is in the group DB" quorum set --disk "$DISK"
    must resource move-to-group "$DISK" "Available Storage"
    must resource online "$DISK"
    link=$(on 2 readlink "/sys/block/$(path_of 2)")
    on 2 rm "/sys/block/$(path_of 2)"
    refused "n2 does not see it" quorum set --disk "$DISK"
    on 2 ln -s "$link" "/sys/block/$(path_of 2)"

    begin "a disk in Available Storage becomes the witness"
    must quorum set --disk "$DISK"
    must quorum show
    votes || fail "it does not vote"
    must validate
    must disk list
    must group create App
    must resource create app --group App --type "Generic Application"
    must resource set app CommandLine="sleep 100000" CurrentDirectory=/
    must group online App --node n1

    for lost in 1 2; do
        left=$((3 - lost))
        begin "n$lost loses its power, and n$left goes on"
        await 120 "the vote of the witness is free" vote_is_free
        switch_off $lost
        await 120 "the application runs on n$left" is_online App = n$left
        must db set Kept "n$lost" 1
        must events --for App
        begin "n$lost comes back"
        switch_on $lost
        await 120 "n$lost is up" is_up n$lost
    done

    begin "the cluster does without a witness, and the disk is an ordinary one again"
    must quorum set --none
    is_free_again || fail "the disk is not in Available Storage: $(ask resource show "$DISK")"
    must quorum set --disk "$DISK"
    votes || fail "it does not vote again"
}

mkdir -p /q
mv /quorate /usr/bin/quorate
begin "the disk is made, with a path for each node"
disk
nodes
for step in $(echo "${STEPS:-share,disk_alone,cluster}" | tr , ' '); do $step; done
say "ALL PASSED"
