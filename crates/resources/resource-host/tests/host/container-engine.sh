#!/bin/sh
# Stands in for podman: for the calls that the type Container makes it does what podman does, with a process instead of a container.
# As with docker, that process is no child of the caller: `daemon` starts it, in the control group that the call names.
E=$(dirname "$0")

# start NAME: what `run` has asked for, until it ends
start() {
    mount=$(awk '/ - cgroup2 / { print $5; exit }' /proc/self/mountinfo)
    group=$mount$(head -n 1 "$E/$1.taken")/libpod-$1
    mkdir -p "$group"
    sh -c 'echo $$ >"$0/cgroup.procs"; echo $$ >"$1"; exec sh -c "$2"' "$group" "$E/$1.pid" "$(tail -n +2 "$E/$1.taken")" >"$E/$1.output" 2>&1
    echo $? >"$E/$1.new"
    rmdir "$group" 2>/dev/null
    mv "$E/$1.new" "$E/$1.exit"
}

daemon() {
    while :; do
        for request in "$E"/*.request; do
            [ -e "$request" ] || continue
            name=$(basename "$request" .request)
            mv "$request" "$E/$name.taken"
            start "$name" &
        done
        sleep 0.01
    done
}

# run [OPTION...] IMAGE COMMAND...
run() {
    while :; do
        case $1 in
            --name) name=$2 && shift 2 ;;
            --cgroup-parent=*) group=${1#*=} && shift ;;
            --env | --volume) shift 2 ;;
            -*) shift ;;
            *) break ;;
        esac
    done
    [ "$1" != missing ] || { echo "Error: missing: image not known" >&2 && exit 125; }
    shift
    printf '%s\n%s\n' "$group" "$*" >"$E/$name.new"
    mv "$E/$name.new" "$E/$name.request"
    until [ -e "$E/$name.exit" ]; do sleep 0.01; done
    cat "$E/$name.output"
    code=$(cat "$E/$name.exit")
    rm -f "$E/$name".*
    exit "$code"
}

# stop --time SECONDS NAME
stop() {
    [ -e "$E/$3.pid" ] || exit 125
    pid=$(cat "$E/$3.pid")
    kill -TERM "$pid"
    rounds=$(($2 * 50))
    while kill -0 "$pid" 2>/dev/null; do
        [ $rounds -gt 0 ] || kill -KILL "$pid"
        rounds=$((rounds - 1))
        sleep 0.02
    done
}

echo "$*" >>"$E/calls"
[ "$1" != --cgroup-manager=cgroupfs ] || shift
call=$1
shift
case $call in
    daemon) daemon ;;
    run) run "$@" ;;
    stop) stop "$@" ;;
    inspect)
        for name in "$@"; do :; done
        [ -e "$E/$name.pid" ] || exit 125
        echo true
        ;;
    exec) shift && "$@" ;;
    rm)
        [ ! -e "$E/$2.pid" ] || kill -KILL "$(cat "$E/$2.pid")" 2>/dev/null
        rm -f "$E/$2".*
        ;;
    *) exit 125 ;;
esac
