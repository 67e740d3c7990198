# shellcheck shell=bash
# What the scenarios with an orderly shutdown share.

# The application on n1 takes 25 s to save its data, and is allowed a minute.
start_slow_application() {
    on n1 <<'GUEST'
        quorate group offline Front
        quorate resource set "Front Server" CommandLine="/opt/lab/ticker slow 25" TerminateDelay=60000
        quorate group online Front
GUEST
    await_report n1 slow
}

assert_data_was_saved() {
    seen n1 stopped-slow 0 || wrong "n1 has killed the application before it had saved its data"
    if seen n2 slow 0; then
        seen n2 stopped-slow 0 || wrong "n2 has killed the application before it had saved its data"
    fi
}
