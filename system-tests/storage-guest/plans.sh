# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# The commands for disks and volumes as the web console runs them: first with --plan, then with its token. Also
# kills those that make several changes.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /array.sh

snapshot() { must export && must -o json resource list; }

# planned WORDS ARGUMENT...: the plan has these words and changes nothing, and its token is accepted.
planned() {
    words=$1
    shift
    begin "$*"
    snapshot >/q/before
    quorate --cluster /q/n1/quorate.sock -o json "$@" --plan >/q/plan || fail "there is no plan"
    grep -q "$words" /q/plan || fail "the plan lacks \"$words\": $(cat /q/plan)"
    snapshot | cmp - /q/before || fail "the plan has changed something"
    must "$@" --if-unchanged "$(member token </q/plan)"
}

# killed SECONDS ARGUMENT...: returns when the last process of the command has ended.
killed() {
    seconds=$1
    shift
    begin "$* is killed after $seconds s"
    timeout -s KILL "$seconds" quorate --cluster /q/n1/quorate.sock "$@" | cat
}

array 1
modprobe -a nfsd nfs nfsv4
nodes
form 1000
planned "becomes the witness" quorum set --disk "$id"
planned "Cluster Disk 1" quorum set --none
must resource offline "Cluster Disk 1"
must resource delete "Cluster Disk 1"
mkfs.xfs -q -f /dev/sda

planned "Every node mounts" volume add "$id"
await 60 "every node has the volume" has_everywhere
planned "are frozen" volume backup Volume1 on
planned "have resumed" volume backup Volume1 off
planned '"moves"' volume move Volume1
await 60 "every node has the volume" has_everywhere
planned '"deleted"' volume remove Volume1

must export >/q/without
must volume add "$id"
must export >/q/with
for delay in 0.05 0.1 0.2 0.3 0.5 0.8 1.3 2; do
    if must export | cmp -s - /q/with; then killed $delay volume remove Volume1; else killed $delay volume add "$id"; fi
    must export >/q/left
    cmp -s /q/left /q/with || cmp -s /q/left /q/without || fail "half of the command is left: $(cat /q/left)"
done
cmp -s /q/left /q/without || must volume remove Volume1

planned /srv/data role create application DB --command "sleep 1000" --disk "$id" --mount /srv/data
on 1 grep -q ' /srv/data ' /proc/self/mountinfo || fail "the role has no disk"
must disk grow "$id" --plan | grep "cannot be undone" || fail "growing a disk has no plan"
must group delete DB --force
must group create Files
planned /srv/files disk add "$id" --group Files --mount /srv/files
on 1 grep -q ' /srv/files ' /proc/self/mountinfo || fail "the group has no disk"
begin "ALL PASSED"
