# shellcheck shell=bash disable=SC2154
# Commands in the guests, their power, and snapshots.

# try_on SECONDS NODE COMMAND...: like `on`, for a guest that may be down. Returns 125 if it does not answer in time.
try_on() { "$lab/qemu_client.py" exec "$work/$2.agent" "$1" "${@:3}"; }

# on NODE [COMMAND...]: runs the command in a guest, or else the script on standard input. It needs no network.
on() {
    local node=$1 command=("${@:2}") status=0
    [ $# -gt 1 ] || command=(bash -euo pipefail -c "$(cat)")
    try_on 600 "$node" "${command[@]}" || status=$?
    [ $status != 125 ] || broken "no result from $node: ${command[*]}"
    return $status
}

# for_each "NODE..." FUNCTION ARGUMENT...: calls FUNCTION NODE ARGUMENT... for all these nodes in parallel.
for_each() {
    local node job jobs=()
    for node in $1; do
        "$2" "$node" "${@:3}" &
        jobs+=($!)
    done
    for job in "${jobs[@]}"; do
        wait "$job" || broken "$2 has failed for one of $1"
    done
}

# copy_to_guests "NODE..." NAME: copies the directory $work/NAME to /opt/NAME.
copy_to_guests() {
    local server
    tar -C "$work" -cf "$work/$2.tar" "$2"
    python3 -m http.server --bind "$CLIENT" --directory "$work" 80 >"$logs/http" 2>&1 &
    server=$!
    eventually curl --fail --head --noproxy '*' "http://$CLIENT/$2.tar"
    for_each "$1" on bash -o pipefail -c "busybox wget -q -O - http://$CLIENT/$2.tar | tar -C /opt --touch --no-same-owner -x"
    kill $server
}

ask_qemu() { "$lab/qemu_client.py" monitor "$work/$1.qmp" 600 "${@:2}" || broken "the QEMU of $1 does not answer"; }

# qemu NODE COMMAND...: gives the monitor a command that prints nothing unless it fails.
qemu() {
    local error
    error=$(ask_qemu "$@")
    [ -z "$error" ] || broken "qemu $*: $error"
}

# The guest loses everything that it has not written to its disk.
power_off() {
    qemu "$1" stop
    qemu "$1" system_reset
}

power_on() { qemu "$1" cont; }

is_shut_down() { [[ $(ask_qemu "$1" info status) == *shutdown* ]]; }

# Presses the power button, and waits for the end of the orderly shutdown.
shut_down() {
    qemu "$1" system_powerdown
    within 600 is_shut_down "$1"
}

# From now on only an fsync makes data durable, however long the scenario takes to reach its power loss.
disable_writeback() { on "$1" sysctl --quiet vm.dirty_writeback_centisecs=0 vm.dirty_expire_centisecs=360000; }

is_up() { try_on 10 "$1" true; }

# Whether the guest is up, and has booted since its snapshot.
has_rebooted() { try_on 10 "$1" test ! -e /run/first-boot; }

# Fails only if the guest itself says that it has not rebooted. One that stays silent breaks the test.
await_reboot() { within 900 has_rebooted "$1" || on "$1" test ! -e /run/first-boot; }

await_boot() {
    within 600 is_up "$1"
    # "degraded" is left for the scenario to judge: the failed unit may be the product.
    [[ $(on "$1" systemctl is-system-running --wait || true) =~ ^(running|degraded)$ ]]
}

# A guest that has shut down is booted again, because only its journal explains a bad shutdown.
save_journal() {
    (
        if is_shut_down "$1"; then power_off "$1" && power_on "$1" && await_boot "$1"; fi
        try_on 30 "$1" journalctl --no-pager --output short-precise
    ) >"$logs/$1.journal" 2>&1 || true
}

# start_guest NODE [QEMU-OPTION...]: guests get a higher priority, because their clocks run on while they wait for the
# host's CPU. A starved guest spends its share on timers and heartbeats, and gets nothing else done.
start_guest() {
    local niceness=-5 autogroup
    nice -n $niceness "$lab/start-guest" "$1" "$work" "$logs" -pidfile "$work/$1.pid" "${@:2}"
    # With autogroups, only the niceness of a daemon's group counts: see sched(7).
    autogroup=/proc/$(<"$work/$1.pid")/autogroup
    if [ -e "$autogroup" ]; then
        echo $niceness >"$autogroup"
    fi
}

# save_snapshot NAME: stores memory and disks of all guests in the cache.
save_snapshot() {
    for_each "n1 n2 n3" on sync
    for_each "n1 n2 n3" qemu stop
    for_each "n1 n2 n3" qemu savevm lab
    cp "$work"/*.qcow2 "$QUORATE_VM_CACHE/$1/"
}

# restore_snapshot NAME: the guests continue only when all are loaded, so that no lease expires.
restore_snapshot() {
    cp "$QUORATE_VM_CACHE/$1"/*.qcow2 "$work/"
    for_each "n1 n2 n3" start_guest -S -loadvm lab
    for_each "n1 n2 n3" qemu cont
}
