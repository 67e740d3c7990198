# shellcheck shell=bash
# What the scenarios with a watchdog share.

# As in docs/fencing.md. It takes effect when the service restarts.
configure_watchdog() {
    on "$1" install -D -m 644 /opt/lab/watchdog.conf /etc/systemd/system/quorate.service.d/override.conf
    on "$1" systemctl daemon-reload
    on "$1" sync
}

enable_watchdogs() {
    # An emulator on a busy host can stall for longer than the default timeout.
    on n1 quorate cluster set NodesAreNeverPaused=1
    on n1 quorate cluster watchdog on --seconds "${QUORATE_VM_WATCHDOG_SECONDS:-30}"
    on n2 grep -qx active /sys/class/watchdog/watchdog0/state
}

# Lets a script on n2 start a service that only the script or a reset can stop.
start_external_service() {
    enable_watchdogs
    on n1 quorate group move Front n2
    on n1 quorate resource create external --group Front --type "Generic Script" ScriptFilepath=/opt/lab/external-service
    on n1 quorate group online Front
    await_report n2 external
}

overlaps_or_was_reset() { seen n2 external "$1" || has_rebooted n2; }

# assert_reset_before_failover SINCE
assert_reset_before_failover() {
    local failover
    within 400 seen n1 external "$1" || wrong "n1 does not take the service over"
    failover=$(first_seen n1 external "$1")
    step "n1 has taken over"
    within 600 overlaps_or_was_reset "$failover" || await_reboot n2 || wrong "n2 is not reset"
    not seen n2 external "$failover" || wrong "n1 has started the service while it still runs on n2"
}
