# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# An iSCSI array with two controllers, which the nodes reach through open-iscsi with the settings that Debian ships.
# Node N reaches controller C at 127.0.C.N. Use this instead of `disk` of lab.sh when paths have to fail or LUNs to grow.
. /cluster.sh
IQN=iqn.2026-12.lab:t
TARGET=/sys/kernel/config/target

# array CONTROLLERS [LUNS]: creates LUNs of 512 MB, and sets `id` to the ID of the first. The paths to that one are sda
# to sdc through controller 1, and sdd to sdf through controller 2.
array() {
    mkdir -p /q /etc/target/pr /var/target/pr /etc/iscsi /run/lock/iscsi /dev/disk/by-id
    mv /quorate /usr/bin/quorate
    ip link set lo up
    modprobe -a configfs xfs loop iscsi_target_mod target_core_mod target_core_iblock iscsi_tcp sd_mod sg
    mount -t configfs none /sys/kernel/config
    mkdir -p $TARGET/iscsi
    echo InitiatorName=iqn.2026-12.lab:none >/etc/iscsi/initiatorname.iscsi
    printf '%s\n' 'node.session.timeo.replacement_timeout = 120' 'node.conn[0].timeo.noop_out_interval = 5' \
        'node.conn[0].timeo.noop_out_timeout = 5' >/etc/iscsi/iscsid.conf
    iscsid -f >/q/iscsid.log 2>&1 &
    for node in 1 2 3; do
        iscsiadm -m iface -I n$node -o new >/dev/null
        iscsiadm -m iface -I n$node -o update -n iface.initiatorname -v iqn.2026-12.lab:n$node >/dev/null
    done
    for controller in $(seq "$1"); do create_controller "$controller"; done
    create_lun 0
    for controller in $(seq "$1"); do
        for node in 1 2 3; do
            iscsiadm -m node -T $IQN -p "127.0.$controller.$node:3260,$controller" -I n$node -o new >/dev/null
            session "$controller" $node --login
            await 30 "n$node has a path to controller $controller" path_to "$controller" $node
        done
    done
    for lun in $(seq $((${2:-1} - 1))); do
        create_lun "$lun"
        for host in /sys/class/scsi_host/host*/scan; do echo "- - -" >"$host"; done
        await 30 "LUN $lun is there" path_to "$1" 3 "$lun"
    done
    # shellcheck disable=SC2034 # for the scripts
    id=$(id_of_lun 0)
}

create_controller() {
    group=$TARGET/iscsi/$IQN/tpgt_$1
    mkdir -p "$group"
    for attribute in generate_node_acls=1 cache_dynamic_acls=1 demo_mode_write_protect=0 authentication=0; do
        echo ${attribute#*=} >"$group/attrib/${attribute%=*}"
    done
    echo 1 >"$group/enable"
    for node in 1 2 3; do mkdir -p "$group/np/127.0.$1.$node:3260"; done
}

backing_of() { echo "$1"; }

create_lun() {
    truncate -s 512M "/tmp/lun$1"
    /sbin/losetup "/dev/loop$1" "/tmp/lun$1"
    store=$TARGET/core/iblock_0/lun$1
    mkdir -p "$store"
    echo "udev_path=$(backing_of "/dev/loop$1")" >"$store/control"
    echo 1 >"$store/enable"
    echo "quorate-lun-000$(($1 + 1))" >"$store/wwn/vpd_unit_serial"
    for group in "$TARGET/iscsi/$IQN"/tpgt_*; do
        mkdir -p "$group/lun/lun_$1"
        ln -s "$store" "$group/lun/lun_$1/disk"
    done
}

# grow_lun LUN MB: enlarges the LUN on the array. No node is told.
grow_lun() {
    truncate -s "$2M" "/tmp/lun$1"
    /sbin/losetup -c "/dev/loop$1"
}

# path_to CONTROLLER NODE [LUN]: prints the name of the device.
path_to() {
    for connection in /sys/class/iscsi_connection/*; do
        [ "$(cat "$connection/persistent_address")" = "127.0.$1.$2" ] || continue
        for device in "$connection"/device/../target*/*:"${3:-0}"/block/*; do
            [ -b "/dev/${device##*/}" ] && echo "${device##*/}" && return 0
        done
    done
    return 1
}
id_of_lun() { cat "/sys/block/$(path_to 1 1 "$1")/device/wwid"; }

# session CONTROLLER NODE --login|--logout
session() { iscsiadm -m node -T $IQN -p "127.0.$1.$2:3260" -I "n$2" "$3" >/dev/null; }
# attach NODE DEVICE: makes the device visible to that node.
attach() { on "$1" ln -sfn "$(readlink -f "/sys/class/block/$2")" "/sys/block/$2"; }
# pull CONTROLLER NODE, plug CONTROLLER NODE: the cable between the two. Nothing answers while it is pulled.
pull() { ip route add blackhole "127.0.$1.$2/32" table local; }
plug() { ip route del blackhole "127.0.$1.$2/32" table local; }

seconds() { now | cut -d. -f1; }
state() { ask -o json resource show "$1" | member state; }
failures() { ask events | grep -c ' failed on '; }
# rejects WORDS COMMAND...: the quorate command fails with these words.
rejects() {
    words=$1
    shift
    timeout 300 quorate --cluster "/q/n$(cat /q/good)/quorate.sock" "$@" >/q/answer 2>&1 && fail "quorate $* has succeeded"
    cat /q/answer
    tr -s ' \n' ' ' </q/answer | grep -q -e "$words" || fail "quorate $* does not say: $words"
}
# start_writer OPTION...: starts the group DB on n1, with a disk that is added with these options and a program that writes
# to /srv/data.
start_writer() {
    rm -f /q/taken
    must group create DB
    must group set DB FailoverThreshold=10
    must disk add "$@" --group DB --name disk
    must group offline DB
    # All nodes share one kernel, which refuses to mount the same file system UUID twice.
    must resource set disk MountOptions="${MOUNT_OPTIONS:-nouuid}"
    must resource create writer --group DB --type "Generic Application" CommandLine="/usr/bin/python3 /blocks.py write" CurrentDirectory=/
    must resource depend writer --add disk
    must group online DB --node n1
    await 60 "the application writes" has_taken_more 0
}
keeps_writing() { await "${1:-60}" "the application writes" has_taken_more "$(taken)"; }
on_owner() { on "$(owner DB | tr -d n)" "$@"; }
# Checks all that the program has written, and deletes its group.
end_writer() {
    must resource offline writer
    on_owner python3 /blocks.py check || fail "blocks are lost or wrong"
    must group offline DB
    must group delete DB --force
}
# run_steps STEP...: runs these functions, or those that STEPS names, and ends the test.
run_steps() {
    for name in $(echo "${STEPS:-$*}" | tr , ' '); do $name; done
    say "ALL PASSED"
}
