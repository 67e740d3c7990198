# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/lab.sh
# Tests the kernel without Quorate: reservations and the restart of an NFS server, on which disks and shared volumes
# rely, and direct access (pNFS), on which they do not (docs/decisions/0020-shared-volumes.md).
# Runs in the guest. A successful run ends with "ALL PASSED".
. /lab.sh

SERVER=10.0.0.100
# The reservation key that every Linux pNFS server uses.
SERVER_KEY=0x100000000000000
# Reservation types, both of the "registrants only" kind.
WRITE_EXCLUSIVE=5
EXCLUSIVE_ACCESS=6

fail() {
    echo "FAILED: $*"
    poweroff -f
}
# check WHAT COMMAND...
check() {
    claim=$1
    shift
    "$@" || fail "$claim"
    say "$claim"
}
not() { ! "$@"; }

# persist NODE OPTION...: runs sg_persist, and retries once in case the disk first reports a unit attention.
persist() {
    device=/dev/$(path_of "$1")
    shift
    sg_persist --no-inquiry "$@" "$device" 2>/dev/null || sg_persist --no-inquiry "$@" "$device"
}
writes() { dd if=/dev/zero of="/dev/$(path_of "$1")" bs=4096 count=1 oflag=direct 2>/dev/null; }
# take NODE KEY TYPE: preempts all other keys, and reserves the disk.
take() {
    keys=$(persist "$1" --in --read-keys | awk 'NR > 1 {print $1}')
    persist "$1" --out --register-ignore --param-sark="$2"
    for key in $keys; do persist "$1" --out --preempt-abort --param-rk="$2" --param-sark="$key" --prout-type="$3"; done
    persist "$1" --out --reserve --param-rk="$2" --prout-type="$3"
}

reservations() {
    take 1 0x11 $WRITE_EXCLUSIVE
    check "the owner of a disk writes" writes 1
    check "another node does not" not writes 2
    take 2 0x22 $WRITE_EXCLUSIVE
    check "the old owner does not write" not writes 1
    check "the new owner writes" writes 2
    persist 2 --out --clear --param-rk=0x22
}

serve() {
    on "$1" mount -o nouuid "/dev/$(path_of "$1")" /srv || fail "node $1 cannot mount the disk"
    serve_nfs "$1" /srv/clients
    ip -n "n$1" addr add $SERVER/24 dev eth0
    ip -n n2 neighbour flush all
}
written() { wc -l <"/tmp/$1"; }
has_written() { [ "$(written "$1")" -gt "$2" ]; }

direct_access() {
    mkfs.xfs -q -f /dev/sda
    mkdir -p /dev/disk/by-id
    ln -s /dev/sdb "/dev/disk/by-id/wwn-0x${id#naa.}"
    options=rw,no_root_squash,no_subtree_check,fsid=0
    echo "/srv 10.0.0.2($options,pnfs) 10.0.0.0/24($options)" >/etc/exports
    serve 1
    for number in 1 2; do
        mount_nfs $number $SERVER /mnt
        on $number dd if=/dev/zero of=/mnt/n$number bs=64k count=16 oflag=direct 2>/dev/null || fail "node $number cannot write"
    done
    check "another node writes to the disk itself" test "$(nfs_writes 2 /mnt)" = 0
    check "the coordinator writes through its server" test "$(nfs_writes 1 /mnt)" = 16
    on 1 umount /mnt
}

# The coordinator fails while one program overwrites existing data and another writes to preallocated space.
lost_coordinator() {
    on 1 dd if=/dev/zero of=/srv/old bs=1M count=16 conv=fsync 2>/dev/null
    on 1 sh -c "fallocate -l 16777216 /srv/new && sync"
    for file in old new; do on 2 python3 /shared.py hold /mnt/$file /tmp/$file & done
    for file in old new; do await 60 "the program writes" has_written $file 20; done
    ip link set v1 down
    # Wait for the length of a lease.
    sleep 1.5
    take 3 $SERVER_KEY $EXCLUSIVE_ACCESS
    on 1 dd if=/dev/zero of=/srv/late count=1 conv=fsync 2>/dev/null
    serve 3
    for file in old new; do
        await 60 "the program goes on" has_written $file $(($(written $file) + 20))
        touch /tmp/$file.stop
        await 60 "the program ends" grep -q end /tmp/$file
    done
    check "no write over existing data is lost" on 3 python3 /shared.py check /srv/old /tmp/old
    check "the late write of the old coordinator is not there" on 3 test ! -e /srv/late
    say "with direct access, Linux $(uname -r) has kept this of the writes to new space:"
    on 3 python3 /shared.py check /srv/new /tmp/new
}

disk
reservations
modprobe -a nfsd nfs nfsv4 blocklayoutdriver
nodes
direct_access
lost_coordinator
say "ALL PASSED"
