# shellcheck shell=dash
# A client machine, which puts the PostgreSQL of the role Stock under load and checks that it loses no commit.

PROGRAMS=/usr/lib/postgresql/15/bin
WRITERS="1 2 3 4"
# Seconds between the commits of a writer, and the number of rows that counts as progress.
THINK_TIME=0 BATCH=1000

# Creates a client machine, which has no path to the disk.
client_machine() {
    ip netns add client
    ip link add v4 type veth peer name eth0 netns client
    ip link set v4 master br0 up
    ip -n client link set lo up
    ip -n client link set eth0 up
    ip -n client addr add 10.0.0.4/24 dev eth0
}
at_client() { nsenter --net=/run/netns/client "$@"; }
as_postgres() {
    node=$1
    shift
    on "$node" busybox su postgres -s /bin/sh -c "$*"
}

prepare_postgres() {
    mkdir -p /srv/stock /dev/shm
    mount -t tmpfs t /dev/shm
    rm -rf /var/run
    ln -s /run /var/run
}

# sql OPTION...: runs psql against the network name of the role.
sql() { at_client $PROGRAMS/psql -XqAt "host=stock user=postgres dbname=postgres connect_timeout=3 keepalives_idle=1 keepalives_interval=1 keepalives_count=3" "$@"; }

# Inserts rows, one per transaction. A row counts as committed once the server has acknowledged it.
load() {
    session=${1}000
    while [ ! -e /q/enough ]; do
        session=$((session + 1))
        seq ${session}000 ${session}199 | sed "s/.*/INSERT INTO kept SELECT & FROM pg_sleep($THINK_TIME) RETURNING number;/" |
            sql -v ON_ERROR_STOP=1 >>"/q/committed$1" 2>"/q/said$1" || { cat "/q/said$1" >>/q/errors; sleep 0.2; }
    done
    echo >"/q/ended$1"
}
committed() { cat /q/committed? | wc -l; }
has_committed_more() { [ "$(committed)" -gt $(($1 + BATCH)) ]; }
more_is_committed() {
    await 120 "clients commit again" has_committed_more "$(committed)"
    say "$(committed) rows are committed, on $(owner Stock)"
}

# start_load DIRECTORY: expects the role to exist and be offline, with its storage online on n1.
start_load() {
    begin "a database is created in $1"
    on 1 mkdir -p "$1"
    on 1 chown postgres "$1"
    on 1 chmod 700 "$1"
    as_postgres 1 "$PROGRAMS/initdb --no-sync --pgdata=$1" >/q/answer 2>&1 || fail "initdb: $(cat /q/answer)"
    sync
    on 1 sh -c "echo 'host all all 10.0.0.0/24 trust' >>$1/pg_hba.conf"
    must group online Stock
    await 60 "clients find it by its name" sql -c "CREATE TABLE kept (number bigint)"
    rm -f /q/enough /q/committed? /q/ended?
    for writer in $WRITERS; do
        : >"/q/committed$writer"
        load "$writer" &
    done
    more_is_committed
}

end_load() {
    begin "every row is there that a client was told to be committed"
    touch /q/enough
    for writer in $WRITERS; do await 60 "client $writer ends" test -e "/q/ended$writer"; done
    cat /q/committed? >/q/told
    sql -c "SELECT number FROM kept" >/q/there
    lost=$(awk 'FILENAME == "/q/there" {there[$0]; next} !($0 in there) {lost++} END {print lost + 0}' /q/there /q/told)
    say "$(wc -l </q/told) rows were committed, $(wc -l </q/there) are there, $lost are lost"
    [ -s /q/told ] && [ "$lost" = 0 ] || fail "rows are lost"
}
