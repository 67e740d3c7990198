# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/multipath-nodes.sh
# LVM, LUKS and partitions on multipath maps: who activates them, and how they grow. Also the witness on a map.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /multipath-nodes.sh

PASSPHRASE="correct horse"
# on_n3 LUN: prints the device that the system's own tools use.
on_n3() { echo "/dev/mapper/$(map_of 3 "$1")"; }
erase() {
    await 60 "the udev rules are removed" test ! -e /etc/udev/rules.d/63-quorate-disks.rules
    for lun in 0 1 2; do
        sg_persist -n -i -k "/dev/$(path_to 1 1 $lun)" | grep -q 'NO registered' || fail "LUN $lun is still reserved"
        dd if=/dev/zero of="$(on_n3 $lun)" bs=1M count=20 oflag=direct 2>/dev/null
        for number in 1 2 3; do kpartx -d "/dev/mapper/$(map_of $number $lun)"; done
    done
}
is_reserved() { sg_persist -n -i -r "/dev/$(path_to 1 1 "$1")" | grep -q Key=; }
are_active() { [ "$(active_volumes)" = "$*" ]; }
# has_size DIRECTORY MB: the file system is at least that large, and at most 100 MB larger.
has_size() {
    size=$(on_owner df -Pm "$1" | awk 'END {print $2}')
    [ "$size" -ge "$2" ] && [ "$size" -le $(($2 + 100)) ] || fail "$1 has $size MB instead of about $2"
}
# Does what n3 does with its maps at boot.
boot_n3() {
    rm -rf /run/lvm/pvs_online /run/lvm/vgs_online
    for lun in 0 1 2; do
        udevadm trigger --action=add --settle "$(readlink -f "$(on_n3 $lun)")" || fail "udev has not handled LUN $lun"
    done
}
moves_to() {
    must group move DB "$1"
    keeps_writing
}

volume_group() {
    begin "a volume group is on two LUNs, one of which has a partition"
    echo , | sfdisk -q "$(on_n3 1)" 2>/dev/null
    kpartx -as -p -part "$(on_n3 1)"
    lvm vgcreate -q san "$(on_n3 0)" "$(on_n3 1)-part1" && lvm lvcreate -q -y -L 600M -n data san && lvm lvcreate -q -y -L 320M -n log san &&
        mkfs.xfs -q /dev/san/data && mkfs.xfs -q /dev/san/log && lvm vgchange -q -an san || fail "there are no volumes"
    rejects "logical volumes san/data, san/log" disk add "$id" --mount /srv/data --name wrong
    must resource offline wrong
    must resource delete wrong
    start_writer "/dev/mapper/$(map_of 1)" --mount data=/srv/data --mount san/log=/srv/log
    must disk list
    is_reserved 0 && is_reserved 1 && ! is_reserved 2 || fail "not exactly the LUNs of the group are reserved"
    rejects 'belongs to resource "disk"' disk add "$(id_of_lun 1)"

    begin "no other node activates it, neither at boot nor by vgchange"
    boot_n3
    lvm vgchange -q -ay san
    are_active san-data@n1 san-log@n1 || fail "these are active: $(active_volumes)"
    moves_to n2
    are_active san-data@n2 san-log@n2 || fail "these are active: $(active_volumes)"

    begin "one volume grows with its LUN, and the other onto a new one"
    before=$(failures)
    grow_lun 1 712
    rejects "a size is for one logical volume" disk grow disk --size +50G
    rejects "nsufficient free space" disk grow disk /srv/data --size +50G
    must disk grow disk /srv/data --size +200M
    has_size /srv/data 700
    on 2 lvm vgextend -q san "/dev/mapper/$(map_of 2 2)" --config 'devices { global_filter = [ "a|^/dev/mapper/n2-|", "r|.*|" ] }' ||
        fail "the group cannot be extended"
    must disk grow disk /srv/log
    has_size /srv/log 850
    is_reserved 2 || fail "the new LUN is not reserved"
    rejects "no new space" disk grow disk
    [ "$(failures)" = "$before" ] || fail "a resource has failed"

    begin "a node that knew the old sizes takes over from one that is killed"
    signal -KILL n2
    await 180 "the group is online on another node" is_online DB != n2
    keeps_writing
    has_size /srv/data 700
    await 180 "n2 has joined again" is_up n2
    await 60 "only the owner has the volumes" are_active "san-data@$(owner DB)" "san-log@$(owner DB)"
    end_writer
    erase
}

luks() {
    begin "a logical volume is inside LUKS"
    printf %s "$PASSPHRASE" | cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 "$(on_n3 0)" -
    echo "$PASSPHRASE" | cryptsetup open "$(on_n3 0)" n3-open
    lvm vgcreate -q safe /dev/mapper/n3-open && lvm lvcreate -q -y -l 100%FREE -n data safe && mkfs.xfs -q /dev/safe/data &&
        lvm vgchange -q -an safe && cryptsetup close n3-open || fail "there is no volume"
    rejects "is encrypted" disk add "$id" --mount /srv/data
    rejects "no secret" disk add "$id" --mount /srv/data --luks-secret luks
    echo wrong | must secret set luks
    rejects "does not unlock" disk add "$id" --mount /srv/data --luks-secret luks --name wrong
    must resource offline wrong
    must resource delete wrong
    echo "$PASSPHRASE" | must secret set luks
    start_writer "$id" --mount /srv/data --luks-secret luks
    moves_to n2
    [ "$(active_volumes | sed 's/quorate-2-[^ ]*/quorate-2/')" = "quorate-2 safe-data@n2" ] || fail "these are active: $(active_volumes)"
    begin "all layers grow"
    grow_lun 0 800
    must disk grow disk
    has_size /srv/data 700
    moves_to n1
    { ask export && ask resource show disk && ask resource log disk && ask events; } >/q/shown || fail "no node answers"
    grep -rl "$PASSPHRASE" /q/shown /q/n? | grep . && fail "the passphrase is readable"
    end_writer
    erase
}

luks_on_volume() {
    begin "ext4 is inside LUKS on a logical volume, and grows"
    lvm vgcreate -q plain "$(on_n3 0)" && lvm lvcreate -q -y -L 200M -n data plain || fail "there is no volume"
    printf %s "$PASSPHRASE" | cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 /dev/plain/data -
    echo "$PASSPHRASE" | cryptsetup open /dev/plain/data n3-open && mkfs.ext4 -q -b 4096 /dev/mapper/n3-open &&
        cryptsetup close n3-open && lvm vgchange -q -an plain || fail "there is no file system"
    echo "$PASSPHRASE" | must secret set luks
    MOUNT_OPTIONS=noatime start_writer "$id" --mount /srv/data --luks-secret luks
    must disk grow disk /srv/data --size +200M
    has_size /srv/data 300
    moves_to n2
    [ "$(active_volumes | sed 's/quorate-2-[^ ]*/quorate-2/')" = "plain-data@n2 quorate-2" ] || fail "these are active: $(active_volumes)"
    end_writer
    erase
}

guest() {
    begin "a LUN holds the volume group of a virtual machine, which a node activates when it boots"
    lvm vgcreate -q guest "$(on_n3 0)" && lvm lvcreate -q -y -L 100M -n root guest && lvm vgchange -q -an guest || fail "there is no volume"
    boot_n3
    are_active guest-root || fail "udev has to activate guest-root alone for this step, but active are: $(active_volumes)"
    content=$(stored)
    must group create VM
    [ "$(owner VM)" = n1 ] || must group move VM n1
    # By itself, udevd looks for changed rules only every 3 s.
    udevadm control --log-level=debug || fail "udevd does not answer"
    must disk add "$id" --group VM --name lun
    await 60 "udevd is told to reload its rules" grep -q 'control message (RELOAD)' /q/udevd.log
    udevadm control --log-level=info || fail "udevd does not answer"
    await 60 "n3 has deactivated it" are_active ""
    boot_n3
    are_active "" || fail "n3 has activated it again"
    must group offline VM
    must group delete VM --force
    [ "$(stored)" = "$content" ] || fail "the cluster has written to the disk"
    erase
}

shared_volume() {
    begin "a shared volume on a partition of a map grows"
    echo , | sfdisk -q "$(on_n3 2)" 2>/dev/null
    kpartx -as -p -part "$(on_n3 2)"
    mkfs.xfs -q -f "$(on_n3 2)-part1"
    must volume add "$(id_of_lun 2)"
    await 60 "every node has the volume" has_everywhere
    grow_lun 2 900
    must volume grow Volume1
    has_grown() { [ "$(on "$1" df -Pm /ClusterStorage/Volume1 | awk 'END {print $2}')" -gt 800 ]; }
    for number in 1 2 3; do await 30 "n$number sees the new size" has_grown $number; done
    must volume move Volume1
    must volume remove Volume1
    must resource offline "Cluster Disk 1"
    must resource delete "Cluster Disk 1"
    erase
}

witness() {
    begin "the witness is on a map, and every node loses its first path to it"
    must quorum set --disk "$(id_of_lun 1)"
    before=$(failures)
    for number in 1 2 3; do pull 1 $number; done
    for number in 1 2 3; do await 60 "n$number has one path" has_paths $number 1 1; done
    [ "$(failures)" = "$before" ] || fail "a resource has failed"
    begin "two nodes stop in turn, and the last one keeps quorum with the witness"
    signal -STOP n3
    votes() { ask quorum show | grep -q 'which votes'; }
    await 120 "the witness votes" votes
    signal -STOP n2
    echo 1 >/q/good
    is_down() { [ "$(ask -o json node show n2 | member state)" = Down ]; }
    await 120 "n2 is down" is_down
    must db set Kept n1 1
}

multipath_nodes 3
modprobe -a nfsd nfs nfsv4
form 1000
must cluster set QuarantineThreshold=0
run_steps volume_group luks luks_on_volume guest shared_volume witness
