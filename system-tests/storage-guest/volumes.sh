# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# A shared volume on three nodes. Programs on two of them write continuously to open, locked files while the coordinator
# is changed, paused, killed, frozen and cut off, and loses its disk. Also runs every command of docs/volumes.md.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=moved,frozen in the
# environment of `run`.
. /cluster.sh

VOLUME=/ClusterStorage/Volume1

volumes() { ask -o json volume list; }
coordinator() { volumes | member coordinator; }
is_served_elsewhere() { [ -n "$(coordinator)" ] && [ "$(coordinator)" != "$1" ]; }
written() { wc -l <"/q/held$1"; }
has_written_more() { [ "$(written "$1")" -gt $(($2 + 20)) ]; }

# hold NODE...: starts a writer on each of these nodes.
hold() {
    for node in "$@"; do
        rm -f "/q/held$node" "/q/held$node.stop"
        on "$node" python3 /shared.py hold "$VOLUME/held$node" "/q/held$node" &
    done
    for node in "$@"; do await 60 "the program on n$node writes" test -s "/q/held$node"; done
}
# let_go NODE...: stops the writers, and verifies their acknowledged blocks on another node.
let_go() {
    for node in "$@"; do
        touch "/q/held$node.stop"
        await 60 "the program on n$node ends" grep -q end "/q/held$node"
        on $((node % 3 + 1)) python3 /shared.py check "$VOLUME/held$node" "/q/held$node" || fail "blocks are lost or wrong, or a write took too long"
    done
}

# Waits until a node other than $1 is the coordinator and the writers continue, and checks their locks.
go_on() {
    await 180 "the volume is served by another node than $1" is_served_elsewhere "$1"
    for node in 2 3; do await 60 "the program on n$node goes on" has_written_more $node "$(written $node)"; done
    for number in 2 3; do on $((5 - number)) python3 /shared.py locked "$VOLUME/held$number" || fail "n$number has lost its lock"; done
    # Print the phases of the failover, in ms. The rest of the longest write is the time that the nodes need to reclaim
    # their files.
    say "longest write $(longest) s; $(ask events Volume1 | grep -o 'is Online on.*' | tail -1)"
}
# Prints the duration of the longest write since the step began.
longest() { cat /q/held2 /q/held3 | awk -v since="$begun" '$3 > since && $2 > most {most = $2} END {print most}'; }

# Waits until a failed node has rejoined and mounted the volume, and checks that it has unmounted the disk.
comes_back() {
    await 180 "$1 has joined again" is_up "$1"
    on "${1#n}" grep -q ' /q/[^ ]*/disk ' /proc/self/mountinfo && fail "the disk is still mounted on $1"
    await 120 "every node has the volume" has_everywhere
}
# Makes n1 the coordinator again: it has no writer, and the next fault is injected there.
back_to_n1() {
    [ "$(coordinator)" = n1 ] || must volume move Volume1 n1
    await 60 "every node has the volume" has_everywhere
}

# Prints the commands of docs/volumes.md: the lines in code fences, and the commands in backticks.
commands() {
    awk '/^```/ {typed = !typed; next} typed {print; next}
        {while (match($0, /`quorate [^`]*`/)) {print substr($0, RSTART + 1, RLENGTH - 2); $0 = substr($0, RSTART + RLENGTH)}}' /volumes.md
}
# types PREFIX: runs the command of the page that starts with PREFIX, with the ID of the guest's disk.
types() {
    line=$(grep -m1 -F -e "$1" /q/page) || fail "docs/volumes.md has no such command: $1"
    grep -vxF -e "$line" /q/page >/q/left
    mv /q/left /q/page
    line=$(echo "$line" | sed "s/60014051b2c9d3e4/${id#naa.}/")
    ask group list >/dev/null || fail "no node answers"
    node=$(cat /q/good)
    say "n$node# $line"
    on "$node" env QUORATE_CLUSTER="/q/n$node/quorate.sock" timeout 300 sh -c "$line" >/q/answer 2>&1 || fail "$line: $(cat /q/answer)"
    cat /q/answer
}

moved() {
    begin "the volume is moved"
    types "quorate volume move"
    go_on n1
    back_to_n1
}

paused() {
    begin "the node that serves it is paused and drained"
    must node drain n1
    go_on n1
    must node resume n1
    back_to_n1
}

killed() {
    begin "everything on the node that serves it is killed"
    signal -KILL n1
    go_on n1
    comes_back n1
    back_to_n1
}

frozen() {
    begin "everything on the node that serves it is frozen"
    signal -STOP n1
    go_on n1
    begin "the frozen node is thawed, and has to find out that it serves nothing"
    signal -CONT n1
    comes_back n1
    back_to_n1
}

cut_off() {
    begin "the node that serves it is cut off from the others, and not from the disk"
    cut_off_node n1
    go_on n1
    ip link set v1 up
    comes_back n1
    back_to_n1
}

lost_path() {
    begin "the node that serves it loses the path to the disk, and programs there and elsewhere wait"
    hold 1
    echo offline >/sys/block/sda/device/state
    go_on n1
    await 60 "the program on n1 goes on" has_written_more 1 "$(written 1)"
    let_go 1
    echo running >/sys/block/sda/device/state
    comes_back n1
    back_to_n1
}

backup() {
    begin "nothing is written while a snapshot is taken"
    types "quorate volume backup Volume1 on"
    # Let writes that were already in flight finish.
    sleep 1
    before=$(written 2)
    sleep 2
    [ "$(written 2)" = "$before" ] || fail "the program on n2 goes on"
    types "quorate volume backup Volume1 off"
    await 60 "the program on n2 goes on" has_written_more 2 "$(written 2)"
}

application() {
    begin "an application of the cluster writes there, and its node is frozen"
    # Stop the writer on n2 first, because its open files would return errors after the freeze.
    let_go 2
    must group create App
    types "quorate group depend App"
    must resource create writer --group App --type "Generic Application"
    must resource set writer CommandLine="/usr/bin/python3 /blocks.py write $VOLUME/blocks" CurrentDirectory=/
    must group online App --node n2
    await 60 "the application writes" test -s /q/taken
    sleep 2
    signal -STOP n2
    await 180 "the application runs on another node" is_online App != n2
    sleep 3
    begin "its node is thawed, and what it still writes does not arrive"
    signal -CONT n2
    comes_back n2
    must group offline App
    on 1 python3 /blocks.py check $VOLUME/blocks || fail "blocks of the application are lost or wrong"
    hold 2
}

mkdir -p /q
mv /quorate /nice /usr/bin/
# This LUN cannot grow; layers.sh runs that command.
commands | grep -v "volume grow" >/q/page
begin "the disk is made, with a path for each node"
disk
mkdir -p /dev/disk/by-id
ln -s /dev/sda "/dev/disk/by-id/wwn-0x${id#naa.}"
modprobe -a nfsd nfs nfsv4
nodes
form "${DELAY:-500}"
# The faults in this test would otherwise quarantine the nodes.
must cluster set QuarantineThreshold=0

begin "a disk becomes a shared volume, which one node cannot mount"
on 3 mount -o remount,ro /ClusterStorage
types "quorate disk list"
types "mkfs.xfs"
types "quorate volume add"
disk=$(volumes | member disk)
# All nodes share one kernel, which refuses to mount the same file system UUID twice.
must resource set "$disk" MountOptions=nouuid
says() { ask status | grep -q "$1"; }
await 60 "status says that n3 does not have it" says "Volume1 is unavailable on n3: Read-only"
types "quorate explain Volume1"
types "quorate status"
on 3 mount -o remount,rw /ClusterStorage
await 60 "every node has the volume" has_everywhere
types "quorate volume list"
types "echo hello"
for node in 1 2 3; do on $node sh -c "echo from $node >$VOLUME/$node" || fail "n$node cannot write"; done
[ "$(on 1 cat $VOLUME/file $VOLUME/2 $VOLUME/3 | tr '\n' ' ')" = "hello from 2 from 3 " ] || fail "n1 does not read what the others have written"

begin "two programs hold files there"
hold 2 3
back_to_n1
for step in $(echo "${STEPS:-moved,paused,killed,frozen,cut_off,lost_path,backup,application}" | tr , ' '); do
    begun=$(now)
    $step
done
begin "all that the volume has taken is read on other nodes"
let_go 2 3
[ -z "$STEPS" ] || { say "$STEPS: ALL PASSED"; exit; }

begin "the volume is an ordinary disk again"
types "quorate volume maintenance Volume1 on"
[ -e $VOLUME ] && fail "the folder is still there"
types "quorate volume maintenance Volume1 off"
await 60 "every node has the volume" has_everywhere
types "quorate volume remove"
[ -e $VOLUME ] && fail "the folder is still there"
must resource show "$disk"

begin "a program in C makes it a shared volume, prepares a backup, and makes it a disk again"
on 2 env LD_LIBRARY_PATH=/ QUORATE_CLUSTER=/q/n2/quorate.sock /shared_volume "$disk" $VOLUME || fail "the C interface"
[ -s /q/page ] && fail "these commands of docs/volumes.md were not typed: $(cat /q/page)"
say "ALL PASSED"
