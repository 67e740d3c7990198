# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Checks that clients lose no data when a role moves, or when all processes of its node are killed: PostgreSQL under
# load, on a disk and then on a shared volume, and a file that is copied to an NFS share and back.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set
# STEPS=disk_database,volume_database,share in the environment of `run`.
. /cluster.sh

PROGRAMS=/usr/lib/postgresql/15/bin
WRITERS="1 2 3 4"
MB=100

# Creates a client machine, which has no path to the disk.
client_machine() {
    ip netns add client
    ip link add v4 type veth peer name eth0 netns client
    ip link set v4 master br0 up
    ip -n client link set lo up
    ip -n client link set eth0 up
    ip -n client addr add 10.0.0.4/24 dev eth0
}
at_client() { nsenter --net=/run/netns/client "$@"; }
as_postgres() {
    node=$1
    shift
    on "$node" busybox su postgres -s /bin/sh -c "$*"
}

# survives ROLE CHECK: moves the role, and then kills its node. CHECK verifies each time that its clients continue.
survives() {
    role=$1 check=$2
    first=$(owner "$role")
    begin "$role is moved while clients use it"
    must group move "$role"
    await 120 "$role is online on another node than $first" is_online "$role" != "$first"
    $check
    first=$(owner "$role")
    begin "everything on its node is killed"
    signal -KILL "$first"
    await 180 "$role is online on another node than $first" is_online "$role" != "$first"
    $check
    await 180 "$first has joined again" is_up "$first"
}

# sql OPTION...: runs psql against the network name of the role.
sql() { at_client $PROGRAMS/psql -XqAt "host=stock user=postgres dbname=postgres connect_timeout=3 keepalives_idle=1 keepalives_interval=1 keepalives_count=3" "$@"; }

# Inserts rows, one per transaction. A row counts as committed once the server has acknowledged it.
load() {
    session=${1}000
    while [ ! -e /q/enough ]; do
        session=$((session + 1))
        seq ${session}000 ${session}199 | sed 's/.*/INSERT INTO kept VALUES (&) RETURNING number;/' |
            sql -v ON_ERROR_STOP=1 >>"/q/committed$1" 2>"/q/said$1" || sleep 0.2
    done
    echo >"/q/ended$1"
}
committed() { cat /q/committed? | wc -l; }
has_committed_more() { [ "$(committed)" -gt $(($1 + 1000)) ]; }
more_is_committed() {
    await 120 "clients commit again" has_committed_more "$(committed)"
    say "$(committed) rows are committed, on $(owner Stock)"
}

# database DIRECTORY: expects the role to exist and be offline, with its storage online on n1.
database() {
    begin "a database is created in $1"
    on 1 mkdir -p "$1"
    on 1 chown postgres "$1"
    on 1 chmod 700 "$1"
    as_postgres 1 "$PROGRAMS/initdb --no-sync --pgdata=$1" >/q/answer 2>&1 || fail "initdb: $(cat /q/answer)"
    on 1 sh -c "echo 'host all all 10.0.0.0/24 trust' >>$1/pg_hba.conf"
    must group online Stock
    await 60 "clients find it by its name" sql -c "CREATE TABLE kept (number bigint)"
    rm -f /q/enough /q/committed? /q/ended?
    for writer in $WRITERS; do
        : >"/q/committed$writer"
        load "$writer" &
    done
    more_is_committed
    survives Stock more_is_committed
    begin "every row is there that a client was told to be committed"
    touch /q/enough
    for writer in $WRITERS; do await 60 "client $writer ends" test -e "/q/ended$writer"; done
    cat /q/committed? >/q/told
    sql -c "SELECT number FROM kept" >/q/there
    lost=$(awk 'FILENAME == "/q/there" {there[$0]; next} !($0 in there) {lost++} END {print lost + 0}' /q/there /q/told)
    say "$(wc -l </q/told) rows were committed, $(wc -l </q/there) are there, $lost are lost"
    [ -s /q/told ] && [ "$lost" = 0 ] || fail "rows are lost"
    must group delete Stock --force
}

disk_database() {
    begin "a role is created on a disk"
    mkfs.xfs -q -f /dev/sda
    must role create database Stock --disk "$id" --mount /srv/stock --data /srv/stock/data --address 10.0.0.51 --network-name stock --owner n1 --offline
    # All nodes share one kernel, which refuses to mount the same file system UUID twice.
    must resource set Stock-disk MountOptions=nouuid
    must resource online Stock-disk
    database /srv/stock/data
}

volume_database() {
    begin "a role is created on a shared volume"
    mkfs.xfs -q -f /dev/sda
    must volume add "$id"
    must resource set "$(ask -o json volume list | member disk)" MountOptions=nouuid
    await 60 "every node has the volume" has_everywhere
    must role create database Stock --data /ClusterStorage/Volume1/stock --address 10.0.0.51 --network-name stock --owner n1 --offline
    must group depend Stock --add Volume1
    database /ClusterStorage/Volume1/stock
    must volume remove Volume1
    must resource offline "Cluster Disk 1"
}

copies() { ls /q/copied* 2>/dev/null | wc -l; }
# Repeatedly copies a file to the share, reads it back with direct I/O, and compares it with the original.
copy() {
    number=0
    while [ ! -e /q/enough ]; do
        number=$((number + 1))
        copy=/mnt/file$number
        at_client sh -c "cp /q/file $copy && sync $copy && dd if=$copy of=/q/back bs=1M iflag=direct && cmp /q/file /q/back && rm $copy" >/q/said 2>&1 || return
        echo >/q/copied$number
    done
    echo >/q/copying_ended
}
has_copied_more() { [ "$(copies)" -gt $(($1 + 1)) ]; }
is_copied() {
    await 300 "the client copies on: $(cat /q/said)" has_copied_more "$(copies)"
    say "$(copies) copies of $MB MB are whole"
}

share() {
    begin "a role is created that serves a folder over NFS"
    for node in $NODES; do serve_nfs "$node"; done
    mkfs.xfs -q -f /dev/sda
    must role create file-server Home --protocol nfs --share /srv/home --client 10.0.0.0/24 --disk "$id" --mount /srv/home --address 10.0.0.91 \
        --owner n1 --offline Options=no_root_squash
    must resource set Home-disk MountOptions=nouuid
    must group online Home
    begin "a client copies a file of $MB MB there and back"
    dd if=/dev/urandom of=/q/file bs=1M count=$MB 2>/dev/null
    rm -f /q/enough
    at_client mount -i -t nfs4 -o vers=4.2,addr=10.0.0.91,clientaddr=10.0.0.4 10.0.0.91:/srv/home /mnt || fail "the client cannot mount it"
    copy &
    is_copied
    survives Home is_copied
    touch /q/enough
    await 300 "the last copy ends" test -e /q/copying_ended
    at_client umount /mnt
    must group delete Home --force
}

mkdir -p /q /srv/stock /srv/home /dev/shm
mount -t tmpfs t /dev/shm
rm -rf /var/run
ln -s /run /var/run
mv /quorate /usr/bin/quorate
begin "the disk is made, with a path for each node"
disk
modprobe -a nfsd nfs nfsv4
nodes
client_machine
for node in $NODES; do on "$node" mkdir -m 777 /run/postgresql; done
form "${DELAY:-1000}"
must cluster set QuarantineThreshold=0
# The client has the same /etc/hosts as the nodes.
must network dns set --hosts-file
for step in $(echo "${STEPS:-disk_database,volume_database,share}" | tr , ' '); do $step; done
say "ALL PASSED"
