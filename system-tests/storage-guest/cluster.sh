# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/lab.sh
# Nodes of Quorate in the guest, and what the scripts that try something with them have in common. NODES: which of the three machines are nodes.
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

# The node that answered last is asked first.
ask() {
    for node in $(cat /q/good 2>/dev/null) 1 2 3; do
        timeout 30 quorate --cluster "/q/n$node/quorate.sock" "$@" 2>/dev/null && echo "$node" >/q/good && return 0
    done
    return 1
}
must() {
    ask group list >/dev/null || fail "no node answers"
    timeout 300 quorate --cluster "/q/n$(cat /q/good)/quorate.sock" "$@" >/q/answer 2>&1 || fail "quorate $*: $(cat /q/answer)"
    cat /q/answer
}
# A member of the answer to `... -o json`.
member() { sed -n "s/^ *\"$1\": \"\{0,1\}\([^\",]*\)\"\{0,1\},\{0,1\}$/\1/p" | head -1; }
is_up() { [ "$(ask -o json node show "$1" | member state)" = Up ]; }
owner() { ask -o json group show "$1" | member owner; }
# is_online GROUP = NODE, or with != on another one.
is_online() {
    ask -o json group show "$1" >/q/group
    [ "$(member state </q/group)" = Online ] && test "$(member owner </q/group)" "$2" "$3"
}
has_everywhere() { [ "$(ask -o json volume list | grep -c '"state": "redirected"')" = 3 ]; }
# What an application was told to be on the disk (blocks.py).
taken() { wc -l </q/taken; }
has_taken_more() { [ "$(taken)" -gt $(($1 + 20)) ]; }

# The processes of a node: its service, and all that it has started.
processes_of() { grep -lzx "NODE=$1" /proc/[0-9]*/environ 2>/dev/null | cut -d/ -f3; }
# A node that is frozen or cut off would keep the next question waiting.
ask_another_than() { for other in $NODES; do [ "n$other" = "$1" ] || echo "$other" >/q/good; done; }
cut_off_node() {
    ask_another_than "$1"
    ip link set "v${1#n}" down
}
# What one of them was just starting is found the second time.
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

# switch_on NODE [OPTIONS]. As systemd does: another life begins when one has ended.
switch_on() {
    on "$1" sh -c "while :; do NODE=n$1 quorate serve --settings /q/n$1/node.toml ${2:-} >>/q/n$1/log 2>&1; sleep 0.5; done" &
}

# form DELAY: a cluster of the nodes. All of them share one processor, so their heartbeats are slower than usual, by DELAY in ms.
form() {
    begin "the cluster is formed"
    mkdir -p /q
    for number in $NODES; do
        mkdir -p "/q/n$number/state"
        settings "$number" >"/q/n$number/node.toml"
        switch_on "$number"
    done
    await 120 "a node leads" ask group list
    # Until then a slow program may lose its lease again and again.
    await 300 "the heartbeats are slower" ask cluster set SameSubnetDelay="$1"
    for number in $NODES; do await 120 "n$number is up" is_up "n$number"; done
}
