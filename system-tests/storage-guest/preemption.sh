# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/multipath-nodes.sh
# What a pool assumes of an array and of multipathd, without Quorate (docs/decisions/0030-pools.md). Three nodes write
# under one reservation for all registrants, and n2 preempts the key of n3. The last steps record that the kernel's
# target lets a write through unless n3 holds the reservation. If `accepted_write` fails, pools may have become possible.
. /multipath-nodes.sh

# Write Exclusive, for all registrants.
HOLDER=1 TYPE=7

# Lets the test hold writes back inside the array.
backing_of() {
    dmsetup create backing --noudevsync --table "0 $(blockdev --getsz "$1") linear $1 0"
    echo "/dev/$(dmsetup info -c --noheadings -o blkdevname backing)"
}

# The first command after a change only gets a unit attention.
persist() {
    device=/dev/$(path_to "$1" "$2")
    shift 2
    for _ in 1 2 3 4 5; do sg_persist --no-inquiry "$@" "$device" 2>/q/persist && return; done
    fail "sg_persist $*: $(cat /q/persist)"
}
preempt() { persist 1 2 --out --preempt-abort --prout-type="$TYPE" --param-rk=2 --param-sark=3; }
is_preempted() { ! persist 1 1 --read-keys | grep -q '0x3$'; }
stored_by() { python3 /counter.py read /dev/loop0 "$1"; }
writes_of() { wc -l <"/q/writes$1"; }
has_written() { [ "$(writes_of "$1")" -gt "$2" ]; }
goes_on() { await 120 "n$1 writes" has_written "$1" $(($(writes_of "$1") + 10)); }
through_path() { echo "/dev/$(path_to 1 "$1")"; }
through_map() { echo "/dev/mapper/$(map_of "$1")"; }

# start_writers through_path|through_map [NODE]: all nodes register, and all write, or only that one.
start_writers() {
    writers=
    for n in 1 2 3; do
        for c in 1 2; do persist $c $n --out --register-ignore --param-aptpl --param-sark=$n; done
        multipathd setprkey map "$(map_of $n)" key "0x$n:aptpl" >/dev/null
        multipathd setprstatus map "$(map_of $n)" >/dev/null
        [ $n != "$HOLDER" ] || persist 1 $n --out --reserve --prout-type="$TYPE" --param-rk=$n
        : >/q/writes$n
        [ "${2:-$n}" = $n ] || continue
        python3 /counter.py write "$($1 $n)" $n /q/writes$n &
        writers="$writers $!"
    done
    for n in ${2:-1 2 3}; do goes_on "$n"; done
}

# judge [COMMAND...]: the preemption has returned. The command lets the writes of n3 through.
judge() {
    last=$(stored_by 3)
    is_preempted || fail "the key is still registered"
    "$@"
    await 300 "the write of n3 fails" grep error /q/writes3
    for n in 1 2; do goes_on $n; done
    [ "$(stored_by 3)" = "$last" ] || fail "a late write of n3 has arrived"
    is_preempted || fail "the key has been registered again"
    ! grep error /q/writes1 /q/writes2 || fail "another node has got an error"
    persist 1 1 --read-reservation | grep -q 'Write Exclusive, all registrants' || fail "the reservation is gone"
    say "n3 stops at $last with $(tail -1 /q/writes3); n1 and n2 have made $(writes_of 1) and $(writes_of 2) writes"
    stop_writers
}

stop_writers() {
    # shellcheck disable=SC2086 # a list
    kill $writers 2>/dev/null
    # shellcheck disable=SC2086
    wait $writers
    persist 1 2 --out --clear --param-rk=2
}

later() {
    for way in through_path through_map; do
        begin "later writes, $way"
        start_writers $way
        preempt
        judge true
    done
}

queued_on_a_path() {
    begin "a write that waits for its path"
    start_writers through_path
    pull 1 3
    await 60 "the path is blocked" grep blocked "/sys/block/$(path_to 1 3)/device/state"
    preempt
    judge plug 1 3
    await 120 "n3 has both paths" has_paths 3 2
}

plug_both() {
    for c in 1 2; do plug $c 3; done
    await 120 "n3 has both paths" has_paths 3 2
}
queued_in_a_map() {
    begin "a write that a map has queued, while multipathd still has the key"
    start_writers through_map
    for c in 1 2; do pull $c 3; done
    await 120 "n3 has no path" has_paths 3 0
    preempt
    judge plug_both
}

# Preempts n3 while the array holds a write of it back. Sets `is_late` if that arrives after the preemption has returned.
preempt_during_a_write() {
    start_writers through_path 3
    dmsetup suspend --noudevsync --nolockfs backing
    sleep 1
    (preempt && stored_by 3 >/q/at-return) &
    preemption=$!
    sleep 3
    dmsetup resume --noudevsync backing
    wait $preemption || fail "the preemption has failed"
    await 300 "the writes of n3 end" grep error /q/writes3
    say "the disk had $(cat /q/at-return) when the preemption returned, and has $(stored_by 3)"
    is_late=false
    [ "$(stored_by 3)" = "$(cat /q/at-return)" ] || is_late=true
    stop_writers
}

accepted_write() {
    begin "a write that the array has accepted from a registrant"
    preempt_during_a_write
    $is_late || fail "this target stops the write"
}

# That is how a Physical Disk is fenced.
accepted_write_of_the_holder() {
    begin "a write that the array has accepted from the only owner"
    HOLDER=3 TYPE=5
    preempt_during_a_write
    ! $is_late || fail "the write has arrived after the preemption had returned"
}

modprobe dm_mod
multipath_nodes 1
run_steps later queued_on_a_path queued_in_a_map accepted_write accepted_write_of_the_holder
