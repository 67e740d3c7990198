# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Gives each node its own libvirtd, and defines domains whose firmware shows on their disk when they start and run
# (libvirt-guest/counter.s).
. /array.sh

install_libvirt() {
    tar -xf /libvirt.tar -C / || fail "libvirt cannot be unpacked"
    rm /libvirt.tar
    printf '%s\n' libvirt-qemu:x:64055:64055::/:/bin/false tss:x:101:101::/:/bin/false >>/etc/passwd
    printf '%s\n' libvirt-qemu:x:64055: tss:x:101: >>/etc/group
    mkdir -p /etc/libvirt /var/lib/libvirt /var/log /var/cache/libvirt /dev/pts /dev/shm
    chmod 755 /
    ln -s /run /var/run
    head -c 65536 /dev/zero >/variables.bin
    for number in 1 2 3; do
        on $number sh -ec "
            for directory in /etc/libvirt /var/lib/libvirt /var/log /dev/disk/by-id; do mount -t tmpfs -o mode=755 t \$directory; done
            printf '%s\n' 'host_uuid = \"3f0c5a52-6ba8-4d0f-9d54-0d7c1a3be10$number\"' 'auth_unix_rw = \"none\"' >/etc/libvirt/libvirtd.conf
            mkdir /etc/libvirt/hooks /var/log/libvirt
            printf '%s\n' '#!/bin/sh' 'while [ \$2 = start -a -e /q/stall$number ]; do touch /q/stalled; sleep 1; done' >/etc/libvirt/hooks/qemu
            chmod +x /etc/libvirt/hooks/qemu
            virtlogd --daemon"
        start_libvirtd $number
    done
}

# libvirt refuses to migrate between two machines of the same name.
start_libvirtd() {
    on "$1" unshare --uts sh -c "hostname n$1 && exec libvirtd --pid-file /q/libvirtd$1.pid" >>"/q/libvirtd$1.log" 2>&1 &
    await 300 "libvirtd of n$1 answers" on "$1" virsh domcapabilities --virttype qemu
}
libvirtd_of() { cat "/q/libvirtd$1.pid"; }

# show_lun LUN: lets each node see its own path to the LUN, with the link that udev would create. Prints that link.
show_lun() {
    link=/dev/disk/by-id/wwn-0x$(id_of_lun "$1" | cut -d. -f2)
    for number in 1 2 3; do
        device=$(path_to 1 $number "$1")
        attach $number "$device"
        on $number ln -sf "/dev/$device" "$link"
    done
    echo "$link"
}

# define NODE NAME DISK [DEVICES [OS]]: defines a domain whose first disk is a raw file or a device.
define() {
    case $3 in
    /dev/*) source="type='block'><source dev='$3'/>" ;;
    *) source="type='file'><source file='$3'/>" ;;
    esac
    cat >/q/domain.xml <<END
<domain type='qemu'>
  <name>$2</name>
  <memory unit='MiB'>16</memory>
  <os><type machine='pc'>hvm</type>${5:-<loader type='rom'>/counter.bin</loader>}</os>
  <features><acpi/></features>
  <cpu mode='host-model'/>
  <devices>
    <disk $source<driver name='qemu' type='raw'/><target dev='hda' bus='ide'/></disk>
    <controller type='usb' model='none'/>
    <memballoon model='none'/>
    ${4:-}
  </devices>
</domain>
END
    on "$1" virsh -q define /q/domain.xml || fail "libvirt does not accept $2"
}
qcow2_disk() { echo "<disk type='file'><driver name='qemu' type='qcow2'/><source file='$1'/><target dev='hdb' bus='ide'/></disk>"; }
uefi() { echo "<loader readonly='yes' type='pflash'>/counter.bin</loader><nvram template='/variables.bin'>$1</nvram>"; }

# sector NUMBER: prints the counter in that sector of $disk, as n3 reads it.
# shellcheck disable=SC2154 # set by each step
sector() { on 3 dd "if=$disk" bs=512 "skip=$1" count=1 iflag=direct 2>/dev/null | od -An -tu4 -N4 | tr -d ' '; }
starts() { sector 0; }
has_counted_beyond() { [ "$(sector "$1")" -gt "$2" ]; }
# counts START: waits until that start of the guest counts, and checks that there was no later one.
counts() {
    await 120 "start $1 of the guest counts" has_counted_beyond "$1" $(($(sector "$1") + 3))
    [ "$(starts)" = "$1" ] || fail "the guest has started $(starts) times instead of $1"
}

# shows NODE DOMAIN TEXT: `virsh dominfo` has that text.
shows() { on "$1" virsh dominfo "$2" | tr -s ' ' | grep -q "$3"; }
lacks() { list=$(on "$1" virsh list --all --name) && ! echo "$list" | grep -qx "$2"; }
qemu_of() { on "$1" cat "/run/libvirt/qemu/$2.pid"; }
has_ended() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; }
is_frozen() { on 1 grep -qx 'frozen 1' "/sys/fs/cgroup$(cut -d: -f3 "/proc/$1/cgroup")/cgroup.events"; }

# at NODE ARGUMENT...: runs a quorate command on that node, with its libvirt.
at() { on "$1" sh -c 'node=$0 && shift && exec quorate --cluster "/q/n$node/quorate.sock" --timeout 600 "$@"' "$1" "$@"; }
