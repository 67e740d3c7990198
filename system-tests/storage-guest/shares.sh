# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# Two NFS roles on one node, and a client that uses both. Each has a server of its own, which moves with it.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=moved,access in the
# environment of `run`.
. /array.sh

at_client() { nsenter --net=/run/netns/client "$@"; }
# mounts ADDRESS SHARE DIRECTORY [VERSION]
mounts() {
    mkdir -p "$3"
    at_client timeout 60 mount -i -t nfs4 -o "vers=${4:-4.2},addr=$1,clientaddr=10.0.0.4" "$1:$2" "$3"
}
writes() { timeout -s KILL 60 sh -c "echo x >$1/file && sync $1/file" || fail "the client cannot write to $1"; }
written() { wc -l </q/held; }
has_written_more() { [ "$(written)" -gt $(($1 + 20)) ]; }
keeps_its_lock() {
    await 120 "the program goes on" has_written_more "$(written)"
    python3 /shared.py locked /mnt/home/held || fail "the lock is lost"
    writes /mnt/home
    writes /mnt/more
    say "longest write $(sort -n -k2 /q/held | tail -1 | cut -d' ' -f2) s"
}
has_server() { on "${1#n}" grep -q "/state/nfs/$(ask -o json group show "$2" | member id)/" /proc/self/mountinfo; }

moved() {
    begin "one role moves, and the client keeps the other and its lock"
    must group move Home n2 >/dev/null
    keeps_its_lock
    writes /mnt/tools
    has_server n1 Home && fail "its server is still on n1"
    has_server n1 Tools || fail "the other role has lost its server"
}

killed() {
    begin "everything on its node is killed"
    first=$(owner Home)
    signal -KILL "$first"
    await 180 "the role is online on another node than $first" is_online Home != "$first"
    keeps_its_lock
    await 180 "$first has joined again" is_up "$first"
    [ "$(owner Home)" = "$first" ] || ! has_server "$first" Home || fail "its server is still on $first"
}

access() {
    begin "the server sees the client's own address, and finds clients by their names in the DNS"
    must role create file-server Other --protocol nfs --share /srv/other --client 10.0.0.5 --address 10.0.0.93 --owner n1 >/dev/null
    mounts 10.0.0.93 /srv/other /mnt/other && fail "a client that is not allowed has mounted it"
    must group offline Other >/dev/null
    must resource set "$(share_of Other)" Clients=client.example.org Options=no_root_squash >/dev/null
    must group online Other >/dev/null
    mounts 10.0.0.93 /srv/other /mnt/other 4.0 || fail "the client cannot mount it by its name, with NFS 4.0"
    writes /mnt/other
    umount /mnt/other
    must group delete Other --force >/dev/null
}
share_of() { ask resource list | awk -v group="$1" '/File Share/ && $0 ~ group {print $1; exit}'; }

ipv6() {
    begin "a client uses a role over IPv6"
    ip -n n1 addr add fd00::1/64 dev eth0 nodad
    ip -n client addr add fd00::4/64 dev eth0 nodad
    await 60 "the cluster knows the network" sh -c "quorate --cluster /q/n1/quorate.sock network list | grep -q fd00"
    must role create file-server Six --protocol nfs --share /srv/other --client fd00::4 --address fd00::94/64 --owner n1 Options=no_root_squash >/dev/null
    mkdir -p /mnt/six
    at_client timeout 60 mount -i -t nfs4 -o vers=4.2,proto=tcp6,addr=fd00::94,clientaddr=fd00::4 "[fd00::94]:/srv/other" /mnt/six || fail "no mount"
    writes /mnt/six
    on 1 sh -c "cat /q/n1/state/nfs/*/server/nfsd/clients/*/info" | grep -q "fd00:.*4\]" || fail "the server of the machine has the client"
    umount /mnt/six
    must group delete Six --force >/dev/null
}

array 1
modprobe -a nfsd nfs nfsv4
mkdir -p /srv/home /srv/tools /srv/other
mount -t tmpfs t /srv/other
nodes
mkfs.xfs -q -f /dev/sda
mount /dev/sda /mnt && mkdir /mnt/data /mnt/more && umount /mnt
ip netns add client
ip link add v4 type veth peer name eth0 netns client
ip link set v4 master br0 up
ip -n client link set lo up
ip -n client link set eth0 up
ip -n client addr add 10.0.0.4/24 dev eth0
at_client python3 /name_server.py 10.0.0.4 10.0.0.4 &
echo "hosts: files dns" >/etc/nsswitch.conf
echo "nameserver 10.0.0.4" >/etc/resolv.conf
# The servers of real machines have different names.
for number in 1 2 3; do unshare --uts sh -c ". /lab.sh; hostname n$number; serve_nfs $number"; done
on 1 mount -t tmpfs t /srv/tools
form 1000
must cluster set QuarantineThreshold=0

begin "a client mounts the shares of two roles on n1"
must role create file-server Tools --protocol nfs --share /srv/tools --client 10.0.0.0/24 --address 10.0.0.92 --owner n1 Options=no_root_squash >/dev/null
must role create file-server Home --protocol nfs --share /srv/home/data --share /srv/home/more --client 10.0.0.0/24 --disk "$id" --mount /srv/home \
    --address 10.0.0.91 --owner n1 --offline Options=no_root_squash >/dev/null
# All nodes share one kernel, which refuses to mount the same file system UUID twice.
must resource set Home-disk MountOptions=nouuid >/dev/null
must group online Home >/dev/null
mounts 10.0.0.92 /srv/tools /mnt/tools && mounts 10.0.0.91 /srv/home/data /mnt/home && mounts 10.0.0.91 /srv/home/more /mnt/more || fail "no mount"
python3 /shared.py hold /mnt/home/held /q/held &
await 60 "the program writes" test -s /q/held
run_steps moved killed access ipv6
