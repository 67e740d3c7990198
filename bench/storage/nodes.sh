# shellcheck shell=dash
# shellcheck source=packaging/storage-guest/cluster.sh
# The part of `measure` that runs in the guest.
. /cluster.sh

ROUNDS=3
VOLUME=/ClusterStorage/Volume1

# A second disk on the same paths, without a file system.
bare_disk() {
    # shellcheck disable=SC2154 # of lab.sh
    second=$target/core/rd_mcp_0/lun1
    mkdir -p "$second"
    # 64 MB.
    echo rd_pages=16384 >"$second/control"
    echo 1 >"$second/enable"
    # shellcheck disable=SC2154 # of lab.sh
    mkdir -p "$group/lun/lun_1"
    ln -s "$second" "$group/lun/lun_1/disk"
    for host in /sys/class/scsi_host/host*/scan; do echo "- - -" >"$host"; done
    await 30 "the second disk is there" test -b /dev/sdd
}

# As speed.py calls them.
speed_of() {
    case $1 in
    disk) python3 /speed.py write /dev/sdd ;;
    file-system) on "$home" python3 /speed.py write "$mounted/bench" ;;
    network) on "$away" python3 /speed.py send "10.0.0.$home" ;;
    coordinator) on "$home" python3 /speed.py write $VOLUME/coordinator ;;
    node) on "$away" python3 /speed.py write $VOLUME/node ;;
    esac
}

mkdir -p /q
mv /quorate /usr/bin/quorate
begin "the disks are made, with a path for each node"
disk
bare_disk
modprobe -a nfsd nfs nfsv4
nodes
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

# Back and forth, so that none is always the first.
order="disk file-system network coordinator node"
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
python3 /speed.py table /q/speeds || fail "the figures make no table"
say "ALL PASSED"
