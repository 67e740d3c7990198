# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Disks go through what administrators do in the years after they were added. Each step has LUNs of its own.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /array.sh

device() { echo "/dev/$(path_to 1 1 "$1")"; }
admin() { LVM_SUPPRESS_FD_WARNINGS=1 lvm "$@" -q --devices "$members" || fail "lvm $* has failed"; }
format() { mkfs.ext4 -q -F -E nodiscard -e remount-ro "$1" 32M; }
# volume_group NAME LUN LVCREATE-OPTION...
volume_group() {
    volumes=$1 members=$(device "$2")
    shift 2
    admin vgcreate "$volumes" "$members"
    admin lvcreate -y -L 40M -n data "$@"
    format "/dev/$volumes/data"
    admin vgchange -an "$volumes"
}
# add NAME LUN: mounts the LUN at /srv/NAME on n1.
add() {
    must group create "$1" --owner n1
    must disk add "$(id_of_lun "$2")" --group "$1" --name "$1" --mount "/srv/$1"
    on 1 touch "/srv/$1/marker"
}
moves() {
    must group move "$@"
    on "${2#n}" test -e "/srv/$1/marker" || fail "$2 does not have the data"
    must group offline "$1"
}
says() { ask resource "$1" "$2" | tr -s ' \n' ' ' | grep -q "$3"; }

new_array() {
    begin "a volume group gets a second volume, and moves to another LUN"
    volume_group old 0 old
    add old 0
    members=$members,$(device 1)
    admin lvcreate -y -L 4M -n another old
    admin lvrename old data renamed
    admin vgextend old "$(device 1)"
    admin pvmove -i 1 "$(device 0)"
    admin vgreduce old "$(device 0)"
    await 60 "the old LUN is released" says log old "has left the volume group"
    sg_persist -n -i -k "$(device 0)" | grep -q 'NO registered' || fail "the old LUN is still reserved"
    [ "$(failures)" = 0 ] || fail "the disk has failed"
    moves old n2

    begin "a volume that the mount point names is renamed"
    must resource set old MountPoints=renamed=/srv/old
    must group online old --node n1
    await 30 "its UUID is recorded" eval "ask -o json resource properties old --private | grep volume:renamed"
    admin lvrename old renamed third-name
    moves old n2
}

imported() {
    begin "a volume group is imported from Pacemaker"
    volume_group from-pcs 8 from-pcs
    pair() { echo "<nvpair name='$1' value='$2'/>"; }
    agent() { echo "<primitive id='$1' class='ocf' type='$1'><instance_attributes>$2</instance_attributes></primitive>"; }
    echo "<resources><group id='pcs'>$(agent LVM-activate "$(pair vgname from-pcs)")
        $(agent Filesystem "$(pair device /dev/mapper/from--pcs-data)$(pair directory /srv/pcs)")</group></resources>" >/q/cib.xml
    on 1 quorate import pacemaker /q/cib.xml >/q/pcs.yaml || fail "the import is refused"
    must apply /q/pcs.yaml
    must group online pcs --node n1
    on 1 touch /srv/pcs/marker
    moves pcs n2
}

nested() {
    begin "a disk is added around one that is mounted"
    format "$(device 2)"
    format "$(device 3)"
    must group create tree --owner n1
    must disk add "$(id_of_lun 2)" --group tree --name inner --mount /srv/tree/inner
    on 1 touch /srv/tree/inner/marker
    ln -s tree /srv/link
    rejects "resolves to /srv/tree/new" disk add "$(id_of_lun 3)" --group tree --mount /srv/link/new
    must disk add "$(id_of_lun 3)" --group tree --name outer --mount /srv/tree
    await 60 "the inner disk is visible" on 1 ls /srv/tree/inner/marker
    must group online tree
    on 1 ln -s inner/marker /srv/tree/marker
    moves tree n2
}

holders() {
    begin "a loop device and the reader of a volume block a move, unless it is forced"
    volume_group held 4 held
    add held 4
    on 1 sh -ec 'mkfs.ext4 -q /srv/held/image 4M; /sbin/losetup /dev/loop40 /srv/held/image; mount /dev/loop40 /mnt'
    on 1 sh -c 'exec sleep 100000 </dev/mapper/held-data' &
    await 10 "the reader runs" sh -c 'ls -l /proc/*/fd/0 | grep "held-data\|dm-"'
    rejects "the loop device /dev/loop40, sleep" group move held n2
    moves held n2 --ignore-locked

    begin "a socket blocks a move too, and a frozen file system is thawed for it"
    must group online held
    on 2 python3 -c 'import socket, time; s = socket.socket(socket.AF_UNIX); s.bind("/srv/held/socket"); time.sleep(1000)' &
    await 10 "the socket is bound" on 2 test -S /srv/held/socket
    rejects "in use by python3" group move held n1 --plan
    on 2 fsfreeze --freeze /srv/held
    moves held n1 --ignore-locked
}

health() {
    begin "a thin pool fills up, and ext4 on it stops writing"
    volume_group thin 5 -T thin/pool -V 100M
    add thin 5
    admin lvcreate -y -T thin/pool -V 100M -n filler
    used=$(admin lvs --noheadings -o data_percent thin/pool | cut -d. -f1)
    dd if=/dev/zero of=/dev/thin/filler bs=4k count=$(((93 - used) * 102)) conv=fsync
    await 60 "the status warns" says show thin "thin pool"
    admin lvremove -y thin/filler
    echo test | tee /sys/fs/ext4/dm-*/trigger_fs_error
    await 60 "the error is noticed" sh -c "quorate --cluster /q/n1/quorate.sock events thin | grep read-only"
    await 60 "it is mounted again" on 1 sh -c 'echo again | dd of=/srv/thin/lost+found/file'

    begin "the devices file of LVM lacks the disk"
    mkdir -p /etc/lvm/devices
    echo VERSION=1.1.1 >/etc/lvm/devices/system.devices
    await 120 "the status warns" says show thin vgimportdevices
    rm /etc/lvm/devices/system.devices
    must group offline thin
}

mirror() {
    begin "a mirror is refused"
    members=$(device 6),$(device 7)
    admin vgcreate two "$(device 6)" "$(device 7)"
    admin lvcreate -y --type raid1 --nosync -L 8M two
    admin vgchange -an two
    rejects "LVM RAID" disk add "$(id_of_lun 7)" --mount /srv/two
    lvm=$(readlink -f "$(command -v lvm)")
    mv "$lvm" "$lvm.real" && cp /bin/false "$lvm"
    rejects "content is unknown" disk add "$(id_of_lun 7)" --mount /srv/two
    mv "$lvm.real" "$lvm"
}

array 1 9
modprobe -a dm_mirror dm_thin_pool dm_raid raid1
nodes
mkdir -p /etc/lvm /run/lock/lvm
cat >/etc/lvm/lvm.conf <<END
devices { obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
global { thin_check_executable = "" }
END
form 2000
for lun in $(seq 8); do
    for number in 1 2 3; do attach $number "$(path_to 1 $number "$lun")"; done
done
run_steps new_array imported nested holders health mirror
