# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Checks that clients lose no data when a role moves, or when all processes of its node are killed: PostgreSQL under
# load, on a disk and then on a shared volume, and a file that is copied to an NFS share and back.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set
# STEPS=disk_database,volume_database,share in the environment of `run`.
. /cluster.sh
# shellcheck source=system-tests/storage-guest/postgres.sh
. /postgres.sh

MB=100

# survives ROLE CHECK: moves the role, and then kills its node. CHECK verifies each time that its clients continue.
survives() {
    role=$1 check=$2
    first=$(owner "$role")
    begin "$role is moved while clients use it"
    must group move "$role"
    await 120 "$role is online on another node than $first" is_online "$role" != "$first"
    $check
    first=$(owner "$role")
    begin "everything on its node is killed"
    signal -KILL "$first"
    await 180 "$role is online on another node than $first" is_online "$role" != "$first"
    $check
    await 180 "$first has joined again" is_up "$first"
}

# database DIRECTORY
database() {
    start_load "$1"
    survives Stock more_is_committed
    end_load
    must group delete Stock --force
}

disk_database() {
    begin "a role is created on a disk"
    mkfs.xfs -q -f /dev/sda
    must role create database Stock --disk "$id" --mount /srv/stock --data /srv/stock/data --address 10.0.0.51 --network-name stock --owner n1 --offline
    # All nodes share one kernel, which refuses to mount the same file system UUID twice.
    must resource set Stock-disk MountOptions=nouuid
    must resource online Stock-disk
    database /srv/stock/data
}

volume_database() {
    begin "a role is created on a shared volume"
    mkfs.xfs -q -f /dev/sda
    must volume add "$id"
    must resource set "$(ask -o json volume list | member disk)" MountOptions=nouuid
    await 60 "every node has the volume" has_everywhere
    must role create database Stock --data /ClusterStorage/Volume1/stock --address 10.0.0.51 --network-name stock --owner n1 --offline
    must group depend Stock --add Volume1
    database /ClusterStorage/Volume1/stock
    must volume remove Volume1
    must resource offline "Cluster Disk 1"
}

copies() { ls /q/copied* 2>/dev/null | wc -l; }
# Repeatedly copies a file to the share, reads it back with direct I/O, and compares it with the original.
copy() {
    number=0
    while [ ! -e /q/enough ]; do
        number=$((number + 1))
        copy=/mnt/file$number
        at_client sh -c "cp /q/file $copy && sync $copy && dd if=$copy of=/q/back bs=1M iflag=direct && cmp /q/file /q/back && rm $copy" >/q/said 2>&1 || return
        echo >/q/copied$number
    done
    echo >/q/copying_ended
}
has_copied_more() { [ "$(copies)" -gt $(($1 + 1)) ]; }
is_copied() {
    await 300 "the client copies on: $(cat /q/said)" has_copied_more "$(copies)"
    say "$(copies) copies of $MB MB are whole"
}

share() {
    begin "a role is created that serves a folder over NFS"
    for node in $NODES; do serve_nfs "$node"; done
    mkfs.xfs -q -f /dev/sda
    must role create file-server Home --protocol nfs --share /srv/home --client 10.0.0.0/24 --disk "$id" --mount /srv/home --address 10.0.0.91 \
        --owner n1 --offline Options=no_root_squash
    must resource set Home-disk MountOptions=nouuid
    must group online Home
    begin "a client copies a file of $MB MB there and back"
    dd if=/dev/urandom of=/q/file bs=1M count=$MB 2>/dev/null
    rm -f /q/enough
    at_client mount -i -t nfs4 -o vers=4.2,addr=10.0.0.91,clientaddr=10.0.0.4 10.0.0.91:/srv/home /mnt || fail "the client cannot mount it"
    copy &
    is_copied
    survives Home is_copied
    touch /q/enough
    await 300 "the last copy ends" test -e /q/copying_ended
    at_client umount /mnt
    must group delete Home --force
}

mkdir -p /q /srv/home
prepare_postgres
mv /quorate /usr/bin/quorate
begin "the disk is made, with a path for each node"
disk
modprobe -a nfsd nfs nfsv4
nodes
client_machine
for node in $NODES; do on "$node" mkdir -m 777 /run/postgresql; done
form "${DELAY:-1000}"
must cluster set QuarantineThreshold=0
# The client has the same /etc/hosts as the nodes.
must network dns set --hosts-file
for step in $(echo "${STEPS:-disk_database,volume_database,share}" | tr , ' '); do $step; done
say "ALL PASSED"
