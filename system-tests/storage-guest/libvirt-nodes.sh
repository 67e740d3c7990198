# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Gives each node its own libvirtd, and defines domains whose firmware shows on their disk when they start and run
# (libvirt-guest/counter.s).
. /array.sh

has_systemd() { [ -d /run/systemd/system ]; }

install_libvirt() {
    has_systemd || tar -xf /libvirt.tar -C / || fail "libvirt cannot be unpacked"
    rm -f /libvirt.tar
    printf '%s\n' libvirt-qemu:x:64055:64055::/:/bin/false tss:x:101:101::/:/bin/false >>/etc/passwd
    printf '%s\n' libvirt-qemu:x:64055: tss:x:101: >>/etc/group
    mkdir -p /etc/libvirt /var/lib/libvirt /var/log /var/cache/libvirt /dev/pts /dev/shm
    chmod 755 /
    ln -s /run /var/run
    head -c 65536 /dev/zero >/variables.bin
    mkdir -p /usr/share/qemu/firmware
    cat >/usr/share/qemu/firmware/counter.json <<END
{"interface-types": ["uefi"], "targets": [{"architecture": "x86_64", "machines": ["pc-q35-*"]}], "features": [], "mapping": {"device": "flash",
 "executable": {"filename": "/counter.bin", "format": "raw"}, "nvram-template": {"filename": "/variables.bin", "format": "raw"}}}
END
    for number in 1 2 3; do
        on $number sh -ec "
            for directory in /etc/libvirt /var/lib/libvirt /var/log /dev/disk/by-id; do mount -t tmpfs -o mode=755 t \$directory; done
            printf '%s\n' 'host_uuid = \"3f0c5a52-6ba8-4d0f-9d54-0d7c1a3be10$number\"' 'auth_unix_rw = \"none\"' >/etc/libvirt/libvirtd.conf
            mkdir /etc/libvirt/hooks /var/log/libvirt
            printf '%s\n' '#!/bin/sh' 'while [ \$2 = start -a -e /q/stall$number ]; do touch /q/stalled; sleep 1; done' >/etc/libvirt/hooks/qemu
            chmod +x /etc/libvirt/hooks/qemu
            mount -t devpts -o newinstance,ptmxmode=666 devpts /dev/pts
            if [ -d /host ]; then ln -s /host/dbus /host/systemd /run/; fi
            virtlogd --daemon"
        start_libvirtd $number
        if has_systemd; then skip_domain_ids $number; fi
    done
}

# The nodes share one systemd-machined, which knows a domain by its name and ID. Each start that fails uses up an ID.
skip_domain_ids() {
    define "$1" missing /missing
    on "$1" virsh "$(for _ in $(seq $(($1 * 20 - 20))); do echo 'start missing;'; done) undefine missing" >/dev/null 2>&1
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

# sector NUMBER: prints the counter in that sector of $disk, as n3 reads it. Busybox does direct I/O only with whole pages.
# shellcheck disable=SC2154 # set by each step
sector() { on 3 dd "if=$disk" bs=16k count=1 iflag=direct 2>/dev/null | od -An -tu4 -j$(($1 * 512)) -N4 | tr -d ' '; }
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
# A thread that waits for a shared volume runs no more, but the kernel reports it as frozen only when the answer comes.
is_frozen() { on 1 grep -qx 1 "/sys/fs/cgroup/$(cut -d/ -f2 "/proc/$1/cgroup")/cgroup.freeze"; }

# at NODE ARGUMENT...: runs a quorate command on that node, with its libvirt.
at() { on "$1" sh -c 'node=$0 && shift && exec quorate --cluster "/q/n$node/quorate.sock" --timeout 600 "$@"' "$1" "$@"; }

number_of_owner() { owner "$1" | tr -d n; }

# moves GROUP NODE COMMAND...: the command moves the domain there, and its guest keeps counting.
moves() {
    group_name=$1 from=$(number_of_owner "$1") to=$2 start=$(starts)
    shift 2
    "$@"
    await 120 "it is on n$to" is_online "$group_name" = "n$to"
    counts "$start"
    shows "$to" "$group_name" "State: running" && lacks "$from" "$group_name" || fail "virsh does not show it on n$to alone"
    ask events "$group_name" | tail -3
}

# returns NODE GROUP START: the node is back, has no domain, and that start of the guest has written nothing more.
returns() {
    await 180 "n$1 has joined again" is_up "n$1"
    await 120 "n$1 has no domain" lacks "$1" "$2"
    counts $(($3 + 1))
    [ "$(sector "$3")" = "$last" ] || fail "n$1 has written $(sector "$3") over $last"
}
# fails_over NODE GROUP START: the domain starts on another node. Sets `last` to the counter of the earlier start.
fails_over() {
    await 180 "it runs elsewhere" is_online "$2" != "n$1"
    counts $(($3 + 1))
    last=$(sector "$3")
}

# shellcheck disable=SC2154 # set by each script
on_lun() {
    begin "a domain on a LUN is taken over, which reserves the LUN, and migrated live"
    disk=$lun
    define 1 db "$disk"
    at 1 role create virtual-machine --domain db TerminateDelay=1000 || fail "db is not taken over"
    # The first answer on a path may be a unit attention.
    for _ in 1 2; do sg_persist -n -i -r "/dev/$(path_to 1 3 1)"; done
    on 3 dd if=/dev/zero "of=$disk" bs=4k seek=100 count=1 oflag=direct conv=notrunc 2>/dev/null && fail "n3 can write to the LUN"
    counts 1
    python3 /longest_pause.py /dev/loop1 >/q/pause &
    watcher=$!
    await 60 "the counter is watched" test -s /q/pause
    moves db 2 must group move db n2
    kill $watcher
    grep -q '"aio":"native"' "/proc/$(qemu_of 2 db)/cmdline" || fail "QEMU does not use Linux AIO for the LUN"
    say "the longest time between two writes of the guest was $(tail -1 /q/pause) s"

    begin "all of Quorate stops on its node, so that only the reservation keeps its QEMU from writing"
    qemu=$(qemu_of 2 db)
    signal -STOP n2
    fails_over 2 db 1
    has_ended "$qemu" && fail "the test proves nothing, because the old QEMU has ended"
    counts 2
    signal -CONT n2
    returns 2 db 1
    must group offline db
}
