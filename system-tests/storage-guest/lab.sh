# shellcheck shell=dash
# Sets up the machines in the guest: one disk on the kernel's iSCSI or NVMe target, and three nodes made of namespaces,
# each with its own path to the disk. The kernel's loopback target is unsuitable, because PREEMPT AND ABORT hangs on it.

# The device by which a node reaches the disk.
path_of() {
    case $BUS in
    nvme) echo "nvme$(($1 - 1))n1" ;;
    *) echo sda sdb sdc | cut -d' ' -f"$1" ;;
    esac
}

# Creates the disk, and sets `id`. The disk has 512 MB, because XFS needs at least 300 MB.
disk() {
    ip link set lo up
    modprobe -a configfs xfs
    mount -t configfs none /sys/kernel/config
    "${BUS}_target"
    for node in 1 2 3; do
        "${BUS}_connect" $node
        await 30 "node $node has a path to the disk" test -b "/dev/$(path_of $node)"
    done
    # shellcheck disable=SC2034 # for the scripts
    id=$(cat "/sys/block/$(path_of 1)/wwid" "/sys/block/$(path_of 1)/device/wwid" 2>/dev/null)
}

scsi_target() {
    modprobe -a iscsi_target_mod target_core_mod iscsi_tcp sd_mod sg
    mkdir -p /etc/target /var/target/pr
    target=/sys/kernel/config/target
    store=$target/core/rd_mcp_0/lun0
    mkdir -p $store
    # In pages of 4 KiB.
    echo rd_pages=131072 >$store/control
    echo 1 >$store/enable
    echo quorate-lun-0001 >$store/wwn/vpd_unit_serial
    mkdir -p $target/iscsi
    group=$target/iscsi/iqn.2026-12.lab:t/tpgt_1
    mkdir -p $group/np/127.0.0.1:3260 $group/np/127.0.0.2:3260 $group/np/127.0.0.3:3260 $group/lun/lun_0
    ln -s $store $group/lun/lun_0/disk
    for attribute in generate_node_acls=1 cache_dynamic_acls=1 demo_mode_write_protect=0 authentication=0; do
        echo ${attribute#*=} >$group/attrib/${attribute%=*}
    done
    echo 1 >$group/enable
}
scsi_connect() { iscsistart -i "iqn.2026-12.lab:n$1" -t iqn.2026-12.lab:t -g 1 -a "127.0.0.$1" -p 3260 2>&1 | tail -1; }
scsi_disconnect() { echo 1 >"/sys/block/$(path_of "$1")/device/delete"; }

nvme_target() {
    modprobe brd rd_nr=1 rd_size=524288
    modprobe -a nvmet_tcp nvme_tcp
    system=/sys/kernel/config/nvmet/subsystems/nqn.2026-12.lab:t port=/sys/kernel/config/nvmet/ports/1
    mkdir -p $system/namespaces/1 $port
    echo 1 >$system/attr_allow_any_host
    for attribute in device_path=/dev/ram0 resv_enable=1 enable=1; do echo ${attribute#*=} >$system/namespaces/1/${attribute%=*}; done
    for attribute in trtype=tcp adrfam=ipv4 traddr=127.0.0.1 trsvcid=4420; do echo ${attribute#*=} >$port/addr_${attribute%=*}; done
    ln -s $system $port/subsystems/
}
nvme_connect() {
    host=hostnqn=nqn.2026-12.lab:n$1,hostid=00000000-0000-4000-8000-00000000000$1
    echo "transport=tcp,traddr=127.0.0.1,trsvcid=4420,nqn=nqn.2026-12.lab:t,$host" >/dev/nvme-fabrics
}
nvme_disconnect() { echo 1 >"/sys/block/$(path_of "$1")/device/delete_controller"; }

nodes() {
    modprobe -a bridge veth
    ip link add br0 type bridge
    ip link set br0 up
    mkdir -p /run/mnt /srv /ClusterStorage
    mount --make-rprivate /
    mount -t tmpfs t /run/mnt
    mount --make-private /run/mnt
    for node in 1 2 3; do
        ip netns add n$node
        ip link add v$node type veth peer name eth0 netns n$node
        ip link set v$node master br0 up
        ip -n n$node link set lo up
        ip -n n$node link set eth0 up
        ip -n n$node addr add 10.0.0.$node/24 dev eth0
        touch /run/mnt/n$node
        path=$(path_of $node)
        # No node sees the paths of the others.
        nsenter --net=/run/netns/n$node unshare --mount=/run/mnt/n$node --propagation private sh -c "
            mount -t sysfs s /sys 2>/dev/null
            mount -t cgroup2 c /sys/fs/cgroup
            device=\$(readlink -f /sys/block/$path)
            mount -t tmpfs t /sys/block
            ln -s \$device /sys/block/$path
            mount -t tmpfs -o mode=755 t /ClusterStorage
            mount -t tmpfs t /run"
    done
}

on() {
    node=$1
    shift
    nsenter --mount=/run/mnt/n"$node" --net=/run/netns/n"$node" "$@"
}

# serve_nfs NODE [DIRECTORY]: starts an NFS server as nfs-server.service does. The server records its clients in the
# directory, for its successor.
serve_nfs() {
    mkdir -p /var/lib/nfs
    on "$1" sh -ec "
        mount -t tmpfs t /var/lib/nfs
        mount -t nfsd nfsd /proc/fs/nfsd
        touch /etc/exports /var/lib/nfs/etab
        mkdir -p /run/pipes ${2:-}
        mount -t rpc_pipefs pipes /run/pipes
        nfsdcld --pipefsdir /run/pipes --storagedir ${2:-/var/lib/nfs}
        rpc.mountd --no-nfs-version 3
        exportfs -r
        echo -3 >/proc/fs/nfsd/versions
        # Seconds.
        echo 10 >/proc/fs/nfsd/nfsv4leasetime
        echo 10 >/proc/fs/nfsd/nfsv4gracetime
        echo tcp 2049 >/proc/fs/nfsd/portlist
        echo 8 >/proc/fs/nfsd/threads" || fail "n$1 has no NFS server"
}

# mount_nfs NODE SERVER DIRECTORY: each node gets its own host name, by which the server tells its clients apart.
mount_nfs() {
    on "$1" unshare --uts sh -c "hostname n$1 && mount -i -t nfs4 -o vers=4.2,addr=$2,clientaddr=10.0.0.$1 $2:/ $3" || fail "n$1 cannot mount $2"
}

# nfs_writes NODE DIRECTORY: prints how many WRITE requests the node has sent to the server of that mount.
nfs_writes() { on "$1" awk -v folder="$2" '$1 == "device" {mount = $5} mount == folder && $1 == "WRITE:" {print $2}' /proc/self/mountstats; }

now() { read -r uptime _ </proc/uptime && echo "$uptime"; }
say() { echo "[$(now)] $*"; }

# await SECONDS WHAT COMMAND...: retries the command until it succeeds.
await() {
    limit=$1 what=$2
    shift 2
    deadline=$(($(now | cut -d. -f1) + limit))
    until "$@" >/dev/null 2>&1; do
        [ "$(now | cut -d. -f1)" -lt $deadline ] || fail "$what: not within $limit s"
        sleep 0.5
    done
}
