# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# The part of `measure` that runs in the guest.
. /cluster.sh

ROUNDS=3
VOLUME=/ClusterStorage/Volume1

# another_disk NUMBER MB DEVICE: adds a disk on the same paths. DEVICE is the name that it will have on the last node.
another_disk() {
    # shellcheck disable=SC2154 # of lab.sh
    another=$target/core/rd_mcp_0/lun$1
    mkdir -p "$another"
    echo rd_pages=$(($2 * 256)) >"$another/control"
    echo 1 >"$another/enable"
    echo "quorate-lun-$1" >"$another/wwn/vpd_unit_serial"
    # shellcheck disable=SC2154 # of lab.sh
    mkdir -p "$group/lun/lun_$1"
    ln -s "$another" "$group/lun/lun_$1/disk"
    for host in /sys/class/scsi_host/host*/scan; do echo "- - -" >"$host"; done
    await 30 "the disk is there" test -b "$3"
}

# The baselines: n1 exports a disk with the kernel's NFS server. n2 writes to that disk directly (pNFS), and n3 through
# the server.
kernel_alone() {
    another_disk 2 320 /dev/sdi
    mkfs.xfs -q /dev/sdg
    on 1 mount /dev/sdg /srv
    mkdir -p /dev/disk/by-id
    ln -s /dev/sdh "/dev/disk/by-id/wwn-0x$(cut -d. -f2 /sys/block/sdh/device/wwid)"
    options=rw,no_root_squash,no_subtree_check,fsid=0
    echo "/srv 10.0.0.2($options,pnfs) 10.0.0.3($options)" >/etc/exports
    serve_nfs 1
    for number in 2 3; do mount_nfs $number 10.0.0.1 /mnt; done
}

# Measures one case, by its name in speed.py.
speed_of() {
    case $1 in
    disk) python3 /speed.py write /dev/sdd ;;
    file-system) on "$home" python3 /speed.py write "$mounted/bench" ;;
    network) on "$away" python3 /speed.py send "10.0.0.$home" ;;
    nfs) on 3 python3 /speed.py write /mnt/nfs ;;
    pnfs) on 2 python3 /speed.py write /mnt/pnfs ;;
    coordinator) on "$home" python3 /speed.py write $VOLUME/coordinator ;;
    node) on "$away" python3 /speed.py write $VOLUME/node ;;
    esac
}

mkdir -p /q
mv /quorate /usr/bin/quorate
begin "the disks are made, with a path for each node"
disk
another_disk 1 64 /dev/sdf
modprobe -a nfsd nfs nfsv4 blocklayoutdriver
nodes
kernel_alone
form 500

begin "one becomes a shared volume"
mkfs.xfs -q /dev/sda
must volume add "$id"
await 60 "every node has the volume" has_everywhere
home=$(ask -o json volume list | member coordinator)
home=${home#n}
away=$((home % 3 + 1))
mounted=$(on "$home" awk '$5 ~ "^/q/.*/disk$" {print $5}' /proc/self/mountinfo)
on "$home" python3 /speed.py receive &

# Reverse the order in each round, so that no case always runs first.
order="disk file-system network nfs pnfs coordinator node"
for round in $(seq $ROUNDS); do
    begin "round $round"
    back=
    for place in $order; do
        speed=$(speed_of "$place") || fail "$place cannot be measured"
        echo "$place $speed" | tee -a /q/speeds
        back="$place $back"
    done
    order=$back
done
[ "$(nfs_writes 2 /mnt)" = 0 ] || fail "n2 has not written to the disk itself"
python3 /speed.py table /q/speeds || fail "the figures make no table"
say "ALL PASSED"
