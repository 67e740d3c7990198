# shellcheck shell=bash disable=SC2154
# Verdicts, and waiting for conditions.

step() { echo "--- $SECONDS s: $*"; }

# wrong MESSAGE: the product has misbehaved.
wrong() {
    echo "WRONG: $*" >&2
    exit "$WRONG"
}

# broken MESSAGE: the test did not work. In a subshell `exit` does not end the script, so a file keeps the verdict.
broken() {
    echo "BROKEN: $*" >>"$work/broken"
    exit 3
}

# within SECONDS COMMAND...: repeats the command until it succeeds. If it never does, prints its last output and fails.
within() {
    local begun=$SECONDS output
    until output=$("${@:2}" 2>&1); do
        [ ! -e "$work/broken" ] || exit 3
        if ((SECONDS - begun >= $1)); then
            echo "not within $1 s: ${*:2}" >&2
            echo "$output" >&2
            return 1
        fi
        # Back off, because polling takes CPU time from a guest that is slow already.
        sleep $((SECONDS - begun < 10 ? 1 : 4))
    done
}

# eventually COMMAND...: `within`, with a limit that leaves room for a busy host.
eventually() { within 180 "$@"; }

not() { ! "$@"; }

# matches JSON FILTER: whether the jq filter is true. Empty or malformed input is neither true nor false.
matches() {
    case $(jq "$2" <<<"$1") in
    true) return 0 ;;
    false) return 1 ;;
    *) broken "cannot evaluate '$2' on '$1'" ;;
    esac
}
