# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Three nodes share one disk. An application writes to it continuously while its group is moved, and while its owner is
# frozen, is cut off, and loses its path to the disk.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /cluster.sh

# Waits until the application writes on a node other than $1.
goes_on() {
    await 180 "the group is online on another node than $1" is_online DB != "$1"
    await 60 "the application writes there" has_taken_more "$(taken)"
    say "online on $(owner DB)"
}

# Waits until a former owner has rejoined, and checks that it has unmounted the disk.
rejoins() {
    await 180 "$1 has joined again" is_up "$1"
    on "${1#n}" grep -q ' /srv/data ' /proc/self/mountinfo && fail "the disk is still mounted on $1"
    return 0
}

# Prints a checksum of the disk, which the node reads with direct I/O.
content() { dd "if=/dev/$(path_of "${1#n}")" bs=1M iflag=direct 2>/dev/null | cksum; }

mkdir -p /q
mv /quorate /usr/bin/quorate
begin "the program is tried in the guest"
quorate --version || fail "it does not run: it was built for another system than Debian 12"
begin "the disk is made, with a path for each node"
disk
nodes

form 1000

begin "the commands of docs/disks.md are typed, which also make the file system"
ask group list >/dev/null
QUORATE_CLUSTER=/q/n$(cat /q/good)/quorate.sock python3 /page.py /disks.md "$id" "/dev/$(path_of 1)" || fail "the last command above is wrong"

begin "the disk is added for an application"
must group create DB
must disk add "$id" --group DB --mount /srv/data --name disk
# All nodes share one kernel, which refuses to mount the same file system UUID twice.
must resource set disk MountOptions=nouuid
must resource create writer --group DB --type "Generic Application"
must resource set writer CommandLine="/usr/bin/python3 /blocks.py write" CurrentDirectory=/
must resource depend writer --add disk
must group online DB
await 60 "the application writes" has_taken_more 0

begin "the group is moved"
first=$(owner DB)
must group move DB
goes_on "$first"

begin "a container has the disk's folder: the disk moves, and the container can write nothing there"
first=$(owner DB)
on "${first#n}" unshare --mount --propagation private sh -c 'echo $$ >/q/idle-container && exec sleep 100000' &
await 30 "the container runs" test -s /q/idle-container
must group move DB
goes_on "$first"
! nsenter --mount="/proc/$(cat /q/idle-container)/ns/mnt" touch /srv/data/late 2>/dev/null || fail "the container has written"
kill "$(cat /q/idle-container)"

begin "everything on its owner is frozen, and its kernel has not written all that it has"
first=$(owner DB)
# Stop writeback, as if the kernel were frozen too.
echo 0 >/proc/sys/vm/dirty_writeback_centisecs
echo 720000 >/proc/sys/fs/xfs/xfssyncd_centisecs
on "${first#n}" dd if=/dev/urandom of=/srv/data/cached bs=64k count=100 2>/dev/null
signal -STOP "$first"
goes_on "$first"

begin "the frozen owner is thawed while the disk is offline, and has to find out that it is no owner"
second=$(owner DB)
must group offline DB
before=$(content "$second")
signal -CONT "$first"
rejoins "$first"
[ "$(content "$second")" = "$before" ] || fail "$first has written to a disk that it did not own"
echo 500 >/proc/sys/vm/dirty_writeback_centisecs
must group online DB
await 60 "the application writes" has_taken_more "$(taken)"

begin "the network pauses: the application is frozen, and then writes on"
writer() { grep -lz '^/blocks.py$' /proc/[0-9]*/cmdline 2>/dev/null; }
freezes() { cat /q/n?/log | grep -c 'its resources are frozen'; }
are_all_frozen() { [ "$(freezes)" -ge $(($1 + 3)) ]; }
before=$(writer) count=$(freezes)
ip link set br0 down
await 60 "all nodes are frozen" are_all_frozen "$count"
ip link set br0 up
await 60 "the application writes" has_taken_more "$(taken)"
[ -n "$before" ] && [ "$(writer)" = "$before" ] || fail "the application was started again"

begin "its owner is isolated, keeps another group, and unmounts the disk that it has lost"
first=$(owner DB)
must cluster set FreezeTimeout=300 QuarantineThreshold=0
must group create Patient
must group set Patient ResiliencyPeriod=300
must resource create patient --group Patient --type "Generic Application" CommandLine="sleep 100000" CurrentDirectory=/
must group online Patient --node "$first"
cut_off_node "$first"
goes_on "$first"
ip link set "v${first#n}" up
rejoins "$first"
is_online Patient = "$first" || fail "the group did not wait for $first"
must group delete Patient --force

begin "its owner is cut off from the others, and not from the disk"
first=$(owner DB)
cut_off_node "$first"
goes_on "$first"
ip link set "v${first#n}" up
rejoins "$first"

begin "with all nodes back, the reservation ends when the disk goes offline"
# The reservation must end even if a property change is waiting for the next start.
must resource set disk MountOptions=nouuid,noatime
must group offline DB
[ "$(ask -o json disk list | member reserved_by)" = null ] || fail "it is still reserved"
must group online DB

begin "its owner loses the path to the disk"
first=$(owner DB)
"${BUS}_disconnect" "${first#n}"
goes_on "$first"

begin "all that the disk has taken is read on another node"
must resource offline writer
# Pick the node that is neither the owner nor the one without a path.
third=$(printf 'n1\nn2\nn3\n' | grep -vx -e "$first" -e "$(owner DB)")
must group move DB "$third"
# The group counts as offline without its application, so wait for the disk resource instead.
must resource online disk
on "${third#n}" python3 /blocks.py check || fail "blocks are lost or wrong"
must group offline DB
say "ALL PASSED"
