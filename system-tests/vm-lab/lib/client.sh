# shellcheck shell=bash disable=SC2154
# The network, and what the client sees of it. The client is the network namespace in which the scenario runs.

readonly ADDRESS=10.0.0.100
readonly CLIENT=10.0.0.254
readonly CLIENT_MAC=02:00:00:00:00:fe

start_network() {
    ip link set lo up
    ip link add lan address $CLIENT_MAC up type bridge
    ip address add $CLIENT/24 dev lan
    # Like a router, the client trusts its ARP cache for an hour. So only an announcement can move its traffic.
    ip ntable change name arp_cache dev lan base_reachable 3600000 delay_probe 3600000 gc_stale 3600000
    "$lab/capture.py" >"$logs/packets" &
    capture=$!
    eventually test -s "$logs/packets"
}

# unplug NODE, plug NODE: cuts the first card off at the switch. The guest keeps its carrier.
unplug() { ip link set "$1-eth0" nomaster; }
plug() { ip link set "$1-eth0" master lan; }

now() { echo "$EPOCHREALTIME"; }

# packets KIND SINCE: prints TIME and NODE of the packets of this kind (see capture.py) after the time SINCE.
packets() {
    kill -0 "$capture" || broken "the packet capture has ended"
    [ -n "$2" ] || broken "no time to search for '$1' from"
    awk -v kind="$1" -v since="$2" '$3 == kind && $1 > since { print $1, $2 }' "$logs/packets"
}

# first_seen NODE KIND SINCE: prints the time of the first such packet, if there is one.
first_seen() { packets "$2" "$3" | awk -v node="$1" '$2 == node && !found++ { print $1 }'; }

# seen NODE KIND SINCE
seen() { [ -n "$(first_seen "$@")" ]; }

# senders KIND SINCE: prints the senders in order, such as "n1 n2" for a move. They alternate if both send at once.
senders() { packets "$@" | cut -d ' ' -f 2 | uniq | xargs; }

# longest_gap NODE-PATTERN KIND SINCE: prints the longest wait for such a packet, in milliseconds.
longest_gap() {
    packets "$2" "$3" | awk -v node="$1" -v last="$3" '
        $2 !~ node { next }
        $1 - last > gap { gap = $1 - last }
        { last = $1 }
        END { printf "%d\n", gap * 1000 }'
}

# await_report NODE WORD: waits until the ticker with this word runs on the node.
await_report() { eventually seen "$1" "$2" "$(now)"; }

# answers NODE: whether this node answers a ping to the group's address.
answers() {
    local since
    since=$(now)
    ping -c 1 -W 2 $ADDRESS >/dev/null && within 2 seen "$1" answer "$since"
}

# A new owner repeats its announcement for a few seconds, with pauses of up to 2 s.
has_finished_announcing() { not seen "$1" arp $((EPOCHSECONDS - 6)); }

# Pings the group's address until the scenario ends.
start_pinging() {
    ping -i 0.1 $ADDRESS >/dev/null &
}
