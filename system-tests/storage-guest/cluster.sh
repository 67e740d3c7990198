# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/lab.sh
# Starts Quorate nodes in the guest, and defines the functions that the test scripts share. NODES: which of the three
# machines are nodes.
. /lab.sh
NODES=${NODES:-1 2 3}

step="the guest starts"
begin() {
    step=$*
    say "$step"
}
fail() {
    echo "FAILED while $step: $*"
    quorate --cluster /q/n1/quorate.sock --local events 2>&1 | tail -40
    for node in 1 2 3; do
        echo "--- node $node"
        tail -15 /q/n$node/log
    done
    quorate --cluster /q/n1/quorate.sock --local status
    poweroff -f
}

# Runs a quorate command on the first node that answers, starting with the one that answered last.
ask() {
    for node in $(cat /q/good 2>/dev/null) 1 2 3; do
        timeout 30 quorate --cluster "/q/n$node/quorate.sock" "$@" 2>/dev/null && echo "$node" >/q/good && return 0
    done
    return 1
}
must() {
    ask group list >/dev/null || fail "no node answers"
    timeout 300 quorate --cluster "/q/n$(cat /q/good)/quorate.sock" "$@" >/q/answer 2>&1 || fail "quorate $*: $(cat /q/answer)" >&2
    cat /q/answer
}
# Extracts a member from the output of `quorate -o json`.
member() { sed -n "s/^ *\"$1\": \"\{0,1\}\([^\",]*\)\"\{0,1\},\{0,1\}$/\1/p" | head -1; }
is_up() { [ "$(ask -o json node show "$1" | member state)" = Up ]; }
owner() { ask -o json group show "$1" | member owner; }
# is_online GROUP = NODE, or is_online GROUP != NODE.
is_online() {
    ask -o json group show "$1" >/q/group
    [ "$(member state </q/group)" = Online ] && test "$(member owner </q/group)" "$2" "$3"
}
has_everywhere() { [ "$(ask -o json volume list | grep -c '"state": "redirected"')" = 3 ]; }
# Prints how many blocks the disk has acknowledged to blocks.py.
taken() { wc -l </q/taken; }
has_taken_more() { [ "$(taken)" -gt $(($1 + 20)) ]; }

# The processes of a node: its service, and all that it has started.
processes_of() { grep -lzx "NODE=$1" /proc/[0-9]*/environ 2>/dev/null | cut -d/ -f3; }
# Makes `ask` start with another node, because a frozen or isolated one would block it.
ask_another_than() { for other in $NODES; do [ "n$other" = "$1" ] || echo "$other" >/q/good; done; }
cut_off_node() {
    ask_another_than "$1"
    ip link set "v${1#n}" down
}
# signal SIGNAL NODE: signals all processes of the node. The second pass catches children forked during the first.
signal() {
    ask_another_than "$2"
    for _ in 1 2; do processes_of "$2" | xargs kill "$1" 2>/dev/null; done
}

settings() {
    cat <<TOML
node_id = $1
node_name = "n$1"
storage = 1
state_dir = "/q/n$1/state"
socket = "/q/n$1/quorate.sock"
peer_listen = "10.0.0.$1:3343"

[cluster]
name = "disks"
instance = "3f0c5a52-6ba8-4d0f-9d54-0d7c1a3be001"
founding = true
cluster_group = "3f0c5a52-6ba8-4d0f-9d54-0d7c1a3be002"
available_storage = "3f0c5a52-6ba8-4d0f-9d54-0d7c1a3be003"
cluster_name_resource = "3f0c5a52-6ba8-4d0f-9d54-0d7c1a3be004"
TOML
    for other in $NODES; do
        printf '\n[[cluster.nodes]]\nid = %s\nname = "n%s"\nstorage = 1\naddress = "10.0.0.%s:3343"\n' "$other" "$other" "$other"
    done
}

# switch_on NODE [OPTIONS]: runs the service and, like systemd, restarts it whenever it exits.
switch_on() {
    on "$1" sh -c "while :; do NODE=n$1 quorate serve --settings /q/n$1/node.toml ${2:-} >>/q/n$1/log 2>&1; sleep 0.5; done" &
}

# form DELAY: forms the cluster with a heartbeat interval of DELAY ms. That is longer than usual, because all nodes
# share one processor.
form() {
    begin "the cluster is formed"
    mkdir -p /q
    for number in $NODES; do
        mkdir -p "/q/n$number/state"
        settings "$number" >"/q/n$number/node.toml"
        switch_on "$number"
    done
    await 120 "a node leads" ask group list
    # Until the interval is set, a slow build may lose its lease repeatedly.
    await 300 "the heartbeats are slower" ask cluster set SameSubnetDelay="$1"
    for number in $NODES; do await 120 "n$number is up" is_up "n$number"; done
    # A new group starts on the node that is asked. Make that the first one, not the one that happened to answer first.
    rm -f /q/good
}
