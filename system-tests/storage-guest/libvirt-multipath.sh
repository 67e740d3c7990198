# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/libvirt-nodes.sh
# A domain whose disk is a map of multipathd is taken over, migrated and failed over. One on a logical volume moves.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /libvirt-nodes.sh
. /multipath-nodes.sh

on_logical_volume() {
    begin "a domain on a logical volume of a disk in Available Storage is taken over, and moves by a restart"
    lvm vgcreate -q san "/dev/mapper/$(map_of 3)" && lvm lvcreate -q -y -L 4M -n app san && lvm vgchange -q -an san || fail "there is no volume"
    disk=/dev/disk/by-id/dm-name-san-app
    for number in 1 2 3; do on $number ln -sf "/dev/mapper/san-app@n$number" $disk; done
    must disk add "$id" --name san
    must resource offline san
    must resource set san LogicalVolumes=san/app
    must resource online san
    [ "$(owner "Available Storage")" = n1 ] || must group move "Available Storage" n1
    define 1 app $disk
    at 1 role create virtual-machine --domain app TerminateDelay=1000 || fail "app is not taken over"
    must group move app n3
    counts 2
}

multipath_nodes 2
begin "libvirt starts"
install_libvirt
# The map of each node has another name here, but udev gives it this link on a real node.
lun=/dev/disk/by-id/wwn-0x$(id_of_lun 1 | cut -d. -f2)
for number in 1 2 3; do on $number ln -sf "/dev/mapper/$(map_of $number 1)" "$lun"; done
form 2000
must cluster set QuarantineThreshold=0
run_steps on_lun on_logical_volume
