# shellcheck shell=bash disable=SC2154
# Part of many-nodes: runs copies on every node, and lets a node check flap there.

log_index() { ask 1 -o json node status | jq -e .applied_index; }
results_are() { [ "$(ask 1 -o json node-check show "$1" | jq "[.results[] | select(.state == \"Passing\")] | length")" = "$2" ]; }
set_links() {
    local node
    for ((node = $1; node <= nodes; node += 2)); do echo "link set flap$node $2"; done | ip -batch -
}

for ((node = 1; node <= nodes; node++)); do
    ip link add "flap$node" up type veth peer name uplink netns "${holder[$node]}"
    # Without an address, the link is not a network of the cluster.
    on "$node" ip link set uplink addrgenmode none
    on "$node" ip link set uplink up
done
for ((copy = 1; copy <= copies; copy++)); do
    ask 1 group create "copy$copy"
    ask 1 group set "copy$copy" Copies=all
    ask 1 resource create "copy$copy" --group "copy$copy" --type "Generic Application" CommandLine="$work/application copies" CurrentDirectory=/
    ask 1 --timeout 120s group online "copy$copy"
done >/dev/null
{
    ask 1 node-check create uplink --link uplink --rise 1 --fall 1
    ask 1 node-check create steady --command true
    make_group 1 front
    ask 1 group set front NodeChecks=uplink,steady
    ask 1 group depend front --add copy1
} >/dev/null
within 60 results_are uplink "$nodes"
within 60 results_are steady "$nodes"
sleep 5

first=$(log_index)
sleep 20
quiet=$(($(log_index) - first))
echo "$((nodes * copies)) copies, $((nodes * 2)) probes a second, no change: $quiet log entries in 20 s"

first=$(log_index) changes=0 end=$((SECONDS + 60))
while ((SECONDS < end)); do
    for half in 1 2; do
        set_links $half down
        within 30 results_are uplink $(((nodes + half - 1) / 2))
        set_links $half up
        within 30 results_are uplink "$nodes"
    done
    changes=$((changes + 2 * nodes))
done
entries=$(($(log_index) - first)) epochs=$(ask 1 -o json group show front | jq .epoch)
expired=$(cat "$work"/node*/log | grep -ac 'lease of this node has expired' || true)
echo "flapping: $changes changes and $((epochs - 1)) moves, $entries log entries, $expired expired leases"

# The nodes also compare their states periodically, and each move has reports of its resource.
((quiet <= nodes && entries <= changes + 4 * epochs + nodes)) || fail "the log has grown without a change"
((expired == 0)) || fail "a lease has expired"
started copies $((nodes * copies)) || fail "a copy was restarted"
