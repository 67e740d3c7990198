# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Three nodes with two paths each to the array, with Debian's udev, multipathd and LVM.
# The nodes share one kernel, in which device-mapper names and UUIDs are unique. So one multipathd serves all of them and
# gets a WWID for each node, and each node has its own copy of LVM.
. /array.sh
MULTIPATHD_SOCKET=@/org/kernel/linux/storage/multipathd

# multipath_nodes LUNS
multipath_nodes() {
    array 2 "$1"
    modprobe -a dm_multipath dm_service_time dm_round_robin dm_crypt xts aesni_intel
    mkdir -p /etc/lvm /run/lock/lvm /run/cryptsetup /etc/multipath /etc/udev/rules.d /run/udev
    # The system's own LVM stands for n3 while it boots: it activates what udev reports on that node's maps.
    echo 'devices { global_filter = [ "a|^/dev/mapper/n3-|", "r|.*|" ] } activation { monitoring = 0 }' >/etc/lvm/lvm.conf
    start_udev
    start_multipathd
    for lun in $(seq 0 $(($1 - 1))); do
        for number in 1 2 3; do await 60 "n$number has a map of LUN $lun" has_paths $number 2 "$lun"; done
    done
    nodes
    for number in 1 2 3; do
        for lun in $(seq 0 $(($1 - 1))); do
            for controller in 1 2; do attach $number "$(path_to $controller $number "$lun")"; done
        done
        on $number sh -c 'mkdir -p /run/udev /run/lock/lvm /run/cryptsetup && mount --bind /q/udev /run/udev'
        on $number python3 /socket_relay.py $MULTIPATHD_SOCKET /q/multipathd.sock &
        install_lvm $number
    done
}

start_udev() {
    mkdir -p /q/udev
    mount --bind /q/udev /run/udev
    cat >/etc/udev/rules.d/61-node.rules <<'END'
KERNEL=="sd*[!0-9]", ACTION!="remove", PROGRAM="/bin/sh /q/node-of %k", ENV{NODE_WWID}="%c-$env{ID_SERIAL}"
END
    echo 'sed s/.*:// /sys/block/$1/device/../../iscsi_session/*/initiatorname' >/q/node-of
    systemd-udevd --resolve-names=never >/q/udevd.log 2>&1 &
    await 30 "udevd answers" udevadm control --ping
    udevadm trigger --action=add --subsystem-match=block --sysname-match='sd*' --settle
}

start_multipathd() {
    cat >/etc/multipath.conf <<'END'
defaults {
    reservation_key file
    find_multipaths no
}
overrides {
    uid_attribute NODE_WWID
    no_path_retry queue
}
END
    multipathd -d >/q/multipathd.log 2>&1 &
    await 60 "multipathd answers" multipathd show daemon
    python3 /socket_relay.py /q/multipathd.sock $MULTIPATHD_SOCKET &
}

# Gives the node an LVM whose devices have their own UUIDs, and get their own names as soon as they are active.
install_lvm() {
    python3 -c "import sys; sys.stdout.buffer.write(open('/sbin/lvm', 'rb').read().replace(b'LVM-', b'LV$1-'))" >"/q/lvm$1"
    cat >"/q/lvm$1.sh" <<END
#!/bin/sh
/q/lvm$1/lvm "\$@"
status=\$?
for name in \$(dmsetup info -c --noheadings -o name -S 'uuid=~^LV$1- && name!~@n$1\$'); do dmsetup rename "\$name" "\$name@n$1" >&2; done
exit \$status
END
    mv "/q/lvm$1" /q/lvm && mkdir "/q/lvm$1" && mv /q/lvm "/q/lvm$1/"
    chmod +x "/q/lvm$1/lvm" "/q/lvm$1.sh"
    on "$1" mount --bind "/q/lvm$1.sh" /sbin/lvm
}

# map_of NODE [LUN]: prints the name of the map.
map_of() { echo "n$1-3$(id_of_lun "${2:-0}" | cut -d. -f2)"; }
# has_paths NODE COUNT [LUN]: the map uses that many paths.
has_paths() { [ "$(dmsetup status "$(map_of "$1" "${3:-0}")" | grep -oE '[0-9]+:[0-9]+ A' | wc -l)" = "$2" ]; }
# Prints a checksum of what the array has stored for the first LUN.
stored() { dd if=/dev/loop0 bs=1M iflag=direct 2>/dev/null | cksum; }
# active_volumes: prints the names of the logical volumes and LUKS devices of all nodes.
active_volumes() { dmsetup info -c --noheadings -o name -S 'uuid=~^LV || uuid=~^CRYPT' | grep -v 'No devices' | sort | xargs; }
