# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Tests storage that is damaged, missing or hung: each fault must be reported in time, and another group must still be
# able to move. First, a disk goes from Available Storage to a role, with file systems other than XFS.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=torn,stuck in the
# environment of `run`.
. /cluster.sh

# Disable restarts, so that the first failure stays visible.
ONCE="RestartAction=0 PendingTimeout=5000"

# has_said RESOURCE WORDS
has_said() { ask -o json resource show "$1" | grep '"status_text"' | tee /q/said | grep -q -e "$2"; }
says() {
    await 30 "$1 says: $2" has_said "$1" "$2"
    say "$(cat /q/said)"
}
is() { [ "$(ask -o json resource show "$1" | member state)" = "$2" ]; }
# Checks that another group can move to the affected node and away from it.
nothing_else_waits() { for target in n1 n2; do must --timeout 10s group move Other $target; done; }
erase() { dd if=/dev/zero of=/dev/sda bs=1M count=2 conv=fsync 2>/dev/null && blockdev --rereadpt /dev/sda; }

# role OPTION...: creates the role App on n1, offline.
role() {
    # shellcheck disable=SC2086 # word splitting is intended
    must role create application App --command "sleep 100000" --owner n1 --offline "$@" $ONCE >/dev/null
}
role_with_disk() {
    role --disk "wwn-0x${id#naa.}" --mount /srv/data
    # shellcheck disable=SC2086 # word splitting is intended
    must resource set App-disk $ONCE
}
end_role() {
    must group offline App
    must group delete App --force
}

# Forms the cluster with join codes, as administrators do, instead of with settings files.
join() {
    begin "three machines become a cluster, and their disk is in Available Storage"
    for number in $NODES; do
        mkdir -p "/q/n$number/state"
        switch_on "$number" "--state-dir /q/n$number/state --socket /q/n$number/quorate.sock --listen 10.0.0.$number:3343"
        await 60 "the service of n$number waits" test -S "/q/n$number/quorate.sock"
    done
    ip addr add 10.0.0.9/24 dev br0
    quorate --cluster /q/n1/quorate.sock cluster create disks --node-name n1 --address 10.0.0.1 >/q/answer 2>&1 || fail "$(cat /q/answer)"
    must cluster set SameSubnetDelay=1000
    add_node 2 --no-storage
    is "Cluster Disk 1" Offline && fail "the disk was added"
    add_node 3
    is "Cluster Disk 1" Offline || fail "the disk is not there"
    must role create application Other --command "sleep 100000" --owner n2 >/dev/null
}
add_node() {
    code=$(quorate --cluster "/q/n$1/quorate.sock" -o json node join-code | member code)
    must node add "n$1" --address "10.0.0.$1" --code "$code" ${2:+"$2"}
}

# refused WORDS COMMAND...: checks that the command is refused with these words, and causes no event for the disk.
refused() {
    words=$1
    shift
    before=$(ask events "Cluster Disk 1" | grep "Cluster Disk 1") || fail "the disk has no events"
    quorate --cluster /q/n1/quorate.sock "$@" >/q/answer 2>&1 && fail "quorate $* is not refused"
    grep -e "$words" /q/answer || fail "quorate $*: $(cat /q/answer)"
    [ "$(ask events "Cluster Disk 1" | grep "Cluster Disk 1")" = "$before" ] || fail "quorate $* has changed something: $(ask events "Cluster Disk 1")"
}

bad_input() {
    begin "what is refused leaves the disk in Available Storage as it is, offline or online"
    refused "no file system" volume add "$id"
    mkfs.xfs -q /dev/sda
    refused "a file system (xfs)" quorum set --disk "$id"
    refused "Other" volume add "$id" --name Other
    must disk add "$id"
    refused "a/b" volume add "$id" --name a/b
    refused "Other" disk add "$id" --group Other --name Other
    must resource offline "Cluster Disk 1"
    begin "a group takes all available disks, also those in Available Storage"
    must disk add --all-available --group Other
    [ "$(ask -o json resource show "Cluster Disk 1" | member group)" = Other ] || fail "the disk is not in the group"
    must resource offline "Cluster Disk 1"
    must resource move-to-group "Cluster Disk 1" "Available Storage"
    erase
}

partitions() {
    begin "a role takes the disk, which has ext4 and Btrfs on two partitions, and moves"
    printf '%s\n' n p 1 2048 +100M n p 2 262144 '' w | fdisk /dev/sda >/dev/null 2>&1
    mkfs.ext4 -q /dev/sda1 && mkfs.btrfs -q -f /dev/sda2 >/dev/null || fail "no file systems can be made"
    refused "2 file systems" volume add "$id"
    role_with_disk
    is "Cluster Disk 1" Offline && fail "the disk has two resources"
    ask role create application Second --command true --disk "$id" --mount /srv/second --offline && fail "two roles have one disk"
    must resource set App-disk MountPoints=1=/srv/data,2=/srv/log
    must group online App
    # Also move back, because the first node saw the disk before the second one wrote to it.
    for next in 2 1; do
        on $((3 - next)) sh -c "echo $next >>/srv/data/file && echo $next >>/srv/log/file" || fail "it cannot be written"
        must group move App n$next
    done
    [ "$(on 1 cat /srv/data/file /srv/log/file | tr -d '\n')" = 2121 ] || fail "what was written is not there"
    end_role
}

torn() {
    begin "the file system on a disk is torn"
    erase
    mkfs.xfs -q -f /dev/sda
    dd if=/dev/urandom of=/dev/sda bs=512 seek=1 count=2000 conv=fsync 2>/dev/null
    role_with_disk
    must --no-wait group online App
    says App-disk "mount: "
    nothing_else_waits
    end_role
}

stuck() {
    begin "a disk does not answer when it is to be mounted"
    erase
    mkfs.xfs -q -f /dev/sda
    role_with_disk
    tc qdisc add dev lo root netem loss 100% || fail "the path cannot be cut"
    must --no-wait group online App
    says App-disk "the disk does not answer"
    nothing_else_waits
    tc qdisc del dev lo root
    must group offline App
    must group online App
    end_role
}

unkillable() {
    begin "a mount hangs, and not even SIGKILL ends the program that writes there"
    erase
    mkfs.xfs -q -f /dev/sda
    role_with_disk
    must resource set App CommandLine="/usr/bin/python3 /blocks.py write" TerminateDelay=1000
    must group online App
    await 60 "the application writes" has_taken_more 0
    on 1 fsfreeze --freeze /srv/data
    must --no-wait group move App n3
    await 30 "its log says so" eval "ask resource log App | grep -q 'cannot be killed'"
    nothing_else_waits
    [ "$(owner App)" = n1 ] || fail "the group has moved while its program was still there"
    on 1 fsfreeze --unfreeze /srv/data
    await 60 "the group has moved" is_online App = n3
    end_role
}

gone() {
    begin "the folder of a share is gone"
    mkdir -p /srv/files
    on 1 mount -t tmpfs t /srv/files
    on 1 mkdir /srv/files/home
    serve_nfs 1
    # shellcheck disable=SC2086 # word splitting is intended
    must role create file-server Home --protocol nfs --share /srv/files/home --client 10.0.0.0/24 --address 10.0.0.91 --owner n1 \
        LooksAlivePollInterval=1000 IsAlivePollInterval=2000 $ONCE
    on 1 rmdir /srv/files/home
    says Home-home "is not a directory"
    nothing_else_waits
    must group delete Home --force
}

paused() {
    begin "nobody serves a shared volume, and an application is to start there"
    erase
    mkfs.xfs -q -f /dev/sda
    must --no-wait volume add "$id"
    await 60 "every node has the volume" has_everywhere
    on 2 mkdir /ClusterStorage/Volume1/app
    must group offline Volume1
    role --directory /ClusterStorage/Volume1/app
    must --no-wait group online App
    says App "/ClusterStorage/Volume1/app does not answer"
    nothing_else_waits
    begin "the node on which it waits becomes the coordinator"
    must resource set App PendingTimeout=60000
    must --no-wait group online App
    must group online Volume1 --node n1
    await 60 "the application runs" is_online App = n1
    end_role
}

name_server() {
    begin "the name server takes connections, and never answers"
    python3 -c 'import signal, socket; server = socket.create_server(("10.0.0.9", 53)); signal.pause()' &
    must network dns set --server 10.0.0.9 --zone example.org --no-test
    role --address 10.0.0.80 --network-name app
    must --timeout 20s group online App
    says App-name "answer"
    nothing_else_waits
    end_role
}

mkdir -p /q
mv /quorate /usr/bin/quorate
disk
modprobe -a btrfs nfsd nfs nfsv4 sch_netem
nodes
join
for step in $(echo "${STEPS:-bad_input,partitions,torn,stuck,unkillable,gone,paused,name_server}" | tr , ' '); do $step; done
say "ALL PASSED"
