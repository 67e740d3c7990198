# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Three nodes, with a disk that DRBD replicates between n1 and n2. An application writes to it continuously while its
# group is moved, its owner is killed and powered off, and the replication link fails.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /cluster.sh

# Sets up the two replicas. They share one kernel, so each is a DRBD resource of its own: the name `data` maps to data1
# on n1 and to data2 on n2. DRBD works only in the initial network namespace, so the loopback device is the replication
# link.
copies() {
    modprobe brd rd_nr=3 rd_size=393216
    modprobe drbd usermode_helper=/usr/sbin/drbd-helper
    ip link set lo up
    ip addr add 10.1.0.1/24 dev br0
    ip addr add 10.1.0.2/24 dev br0
    mkdir -p /usr/sbin /var/lib/drbd /var/lock /var/run
    cat >/usr/sbin/drbdadm <<'END'
#!/bin/sh
number=${NODE#n}
for word; do
    shift
    [ "$word" = data ] && word=data$number
    set -- "$@" "$word"
done
case $0 in
*setup) set -- /lib/drbd/drbdsetup-84 "$@" ;;
*) set -- /lib/drbd/drbdadm-84 -c "/etc/drbd-$number.conf" "$@" ;;
esac
exec nsenter --net=/proc/1/ns/net unshare --uts sh -c 'hostname "$NODE" && exec "$@"' sh "$@"
END
    # The kernel calls this helper with a name such as data1 or minor-1.
    cat >/usr/sbin/drbd-helper <<'END'
#!/bin/sh
export NODE="n${2##*[!0-9]}"
[ "$1" = fence-peer ] || exit 0
nsenter --mount="/run/mnt/$NODE" --net="/run/netns/$NODE" drbdadm "$1" data >>"/q/$NODE/handler" 2>&1
status=$?
echo "$(cut -d' ' -f1 /proc/uptime) $1 $status" >>"/q/$NODE/handler"
exit $status
END
    chmod +x /usr/sbin/drbdadm /usr/sbin/drbd-helper
    ln -s drbdadm /usr/sbin/drbdsetup
    for node in 1 2; do
        mkdir -p /q/n$node
        cat >/etc/drbd-$node.conf <<END
global { usage-count no; }
resource data$node {
    device /dev/drbd$node;
    disk /dev/ram$node;
    meta-disk internal;
    disk { fencing resource-and-stonith; c-plan-ahead 0; resync-rate 200M; }
    net { ping-int 1; timeout 30; }
    handlers { fence-peer "QUORATE_CLUSTER=/q/n$node/quorate.sock DRBD_RESOURCE=data quorate drbd fence-peer"; }
    on n1 { address 10.1.0.1:7789; }
    on n2 { address 10.1.0.2:7789; }
}
END
        drbd "$node" create-md --force data || fail "n$node has no metadata"
        drbd "$node" up data || fail "the copy of n$node is not up"
        # Create the links that udev would.
        on "$node" sh -c "
            ln -s \$(readlink -f /sys/devices/virtual/block/drbd$node) /sys/block/drbd$node
            mkdir -p /dev/drbd && mount -t tmpfs t /dev/drbd
            mkdir /dev/drbd/by-res && ln -s ../../drbd$node /dev/drbd/by-res/data"
    done
    await 60 "the copies are connected" copies_are Inconsistent/Inconsistent
    drbd 1 new-current-uuid --clear-bitmap data || fail "the first copy is not made the current one"
    await 60 "the copies are equal" copies_are UpToDate/UpToDate
}

# drbd NODE WORD...
drbd() {
    node=$1
    shift
    NODE=n$node on "$node" drbdadm "$@"
}
copies_are() { [ "$(drbd 1 dstate data)" = "$1" ]; }

other() { [ "$1" = n1 ] && echo n2 || echo n1; }
goes_on() {
    await 240 "the group is online on $1" is_online DB = "$1"
    await 60 "the application writes there" has_taken_more "$(taken)"
    say "online on $1"
}
# Prints the node that, according to the cluster database, has the only current replica.
current() { ask db get DRBD data | grep -o 'n[12]' | head -1; }
counts_alone() { [ "$(current)" = "$1" ]; }
are_equal_again() {
    await 240 "the copies are equal again" copies_are UpToDate/UpToDate
    await 120 "both copies count again" counts_alone ""
}
says_what_it_lacks() { ask resource log disk | grep "lacks writes of data that $1 has"; }
# refuses EDIT WORDS: the disk does not start on n1 after this edit of its configuration.
refuses() {
    sed "$1" /q/drbd.conf >/etc/drbd-1.conf
    quorate --cluster /q/n1/quorate.sock group online DB --node n1 >/q/answer 2>&1 && fail "it starts after $1"
    ask resource show disk | grep "^Status.*$2" || fail "it does not say why: $(cat /q/answer)"
    must group offline DB
}
# Checks that the replica on a node has every acknowledged block.
check_blocks() { on "${1#n}" python3 /blocks.py check || fail "blocks are lost or wrong"; }

# Simulates a power loss: the node stops and is silent, and its cached writes reach neither the disk nor the peer.
switch_off() {
    signal -STOP "$1"
    cut_off_node "$1"
    drbd "${1#n}" detach --force data
    ip link set lo down
    await 120 "$1 is Down" is_down "$1"
    say "$1 is off"
}
is_down() { [ "$(ask -o json node show "$1" | member state)" = Down ]; }
# Restarts a node, with its disk as it was at the power loss.
switch_on_again() {
    signal -KILL "$1"
    ip link set "v${1#n}" up
    await 240 "$1 has joined again" is_up "$1"
    on "${1#n}" grep -q ' /srv/data ' /proc/self/mountinfo && fail "the disk is still mounted on $1"
    drbd "${1#n}" down data
    drbd "${1#n}" up data
    ip link set lo up
}
# waits NODE: checks that the group does not start there automatically.
waits() {
    sleep 15
    on "${1#n}" grep -q ' /srv/data ' /proc/self/mountinfo && fail "$1 has mounted its copy"
    ask explain DB | head -12
}

mv /quorate /usr/bin/quorate
begin "the program is tried in the guest"
quorate --version || fail "it does not run: it was built for another system than Debian 12"
nodes
begin "two copies are made"
copies
drbd 1 primary data || fail "n1 cannot use its copy"
on 1 mkfs.xfs -q /dev/drbd1 || fail "there is no file system"
drbd 1 secondary data

form 1000

begin "the disk is added for an application"
must group create DB
must resource create disk --group DB --type DRBD DrbdResource=data MountPoints=/srv/data MountOptions=nouuid
must resource create writer --group DB --type "Generic Application" CommandLine="/usr/bin/python3 /blocks.py write" CurrentDirectory=/
must resource depend writer --add disk
must group forbid DB n3

begin "a resource with another fence handler is refused, and so is one with a third node"
must resource set disk RestartAction=0
cp /etc/drbd-1.conf /q/drbd.conf
refuses 's|fence-peer ".*"|fence-peer "/usr/lib/drbd/crm-fence-peer.sh"|' "without the handler"
refuses '/handlers/d' "without the handler"
refuses 's|on n2 .*|& on n3 { address 10.1.0.3:7789; }|' "has 3 replicas"
cp /q/drbd.conf /etc/drbd-1.conf
must resource set disk RestartAction=2

begin "the group starts"
must group online DB --node n1
goes_on n1

begin "the group is moved"
must group move DB n2
goes_on n2

begin "everything on its owner is killed, and its node comes back"
signal -KILL n2
await 300 "the application writes again" has_taken_more "$(taken)"
say "online on $(owner DB)"
await 240 "n2 has joined again" is_up n2

begin "the link between the copies is lost, and the owner goes on alone"
first=$(owner DB)
second=$(other "$first")
ip link set lo down
await 120 "$first counts alone" counts_alone "$first"
await 120 "the application writes" has_taken_more "$(taken)"
ask group move DB "$second"
goes_on "$first"
says_what_it_lacks "$first" || fail "$second does not say what it lacks"
ip link set lo up
are_equal_again

begin "the owner is switched off, and the group waits until somebody says so"
switch_off "$first"
waits "$second"
must node confirm-off "$first"
goes_on "$second"
check_blocks "$second"
counts_alone "$second" || fail "$second is alone, and $(current) counts"
switch_on_again "$first"
are_equal_again

begin "the link is lost, the owner goes on alone, and is switched off"
cp /q/taken /q/taken-by-both
ip link set lo down
await 120 "$second counts alone" counts_alone "$second"
await 120 "the application writes" has_taken_more "$(taken)"
switch_off "$second"
must node confirm-off "$second"
await 240 "$first says what it lacks" says_what_it_lacks "$second"
waits "$first"

begin "the copy that lacks writes is forced"
NODE=$first on "${first#n}" quorate --cluster "/q/$first/quorate.sock" drbd force data --accept-data-loss || fail "it is refused"
must group online DB --node "$first"
goes_on "$first"
cp /q/taken-by-both /q/taken
check_blocks "$first"
say "ALL PASSED"
