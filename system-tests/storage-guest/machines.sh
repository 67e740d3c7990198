# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/array.sh
# The type Virtual Machine with the real QEMU, whose guest counts and writes each count to its disk: live migration on a
# reserved LUN, a guest that stands still, and QEMU's user.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=own_lun,halts in the
# environment of `run`.
. /array.sh

# The guest is emulated twice, so it boots without the firmware of its graphics and network cards.
OPTIONS="-vga none -global virtio-net-pci.romfile= -machine accel=tcg,smm=off -cpu qemu64 -device pvpanic -action panic=pause"

machine_id() { ask -o json resource show VM | member id; }
monitor_on() { echo "/q/$1/state/resources/$(machine_id)/monitor"; }
qemu() { timeout 60 python3 /machine.py ask "$(monitor_on "$(owner VM)")" "$@"; }
count() { python3 /machine.py count "$image"; }
counts_beyond() { [ "$(count)" -gt "$1" ]; }
counts_on() { await 120 "the guest counts on" counts_beyond "$(count)"; }
says() { ask resource show VM | grep -q "$1"; }
# has_event PATTERN: ignores the events of earlier machines of the same name.
has_event() { ask events VM | sed -n 'H; /Group "VM" was created/h; ${x;p}' | grep -q "$1"; }
has_kept_its_memory() {
    has_event VM || fail "the events cannot be read"
    ! has_event "cannot be live-migrated\|cannot resume\|failed" || fail "the guest has booted again"
}
qemu_status() { grep "^$1:" "/proc/$(pidof qemu-system-x86_64)/status" | cut -f2; }
has_no_qemu() { ! pidof qemu-system-x86_64 | tr " " "\n" | grep -xF "$(processes_of "$1")"; }

create() { must role create virtual-machine VM --image "$1" --memory 16 --owner n1 --offline Options="$OPTIONS" TerminateDelay=1000 >/dev/null; }
delete() { must group delete VM --force >/dev/null; }
create_on_lun() {
    image=/dev/loop0
    dd if=/dev/zero of=$image bs=1M count=4 oflag=direct 2>/dev/null
    python3 /machine.py install $image
    create "$link"
}
start() {
    must group online VM --node n1 >/dev/null
    await 300 "the guest counts" counts_beyond 0
}

# migrates NODE
migrates() {
    python3 /machine.py pause "$(monitor_on "$(owner VM)")" "$(monitor_on "$1")" >/q/pause &
    sleep 1
    must group move VM "$1" >/dev/null
    await 20 "the machine resumes on $1" test -s /q/pause
    counts_on
    has_kept_its_memory
    say "the machine has stood still for $(cat /q/pause) s"
}

# moves_with_its_lun: the LUN follows the machine, with what was written on either node.
moves_with_its_lun() {
    start
    qemu 'qemu-io virtio0 "write -P 0xaa 1M 4k"'
    migrates n2
    qemu 'qemu-io virtio0 "write -P 0xbb 2M 4k"'
    dd if=/dev/zero of=/dev/sda bs=4k seek=256 count=1 oflag=direct 2>/dev/null && fail "n1 can still write"
    migrates n3
    dd if=/dev/zero of=/dev/sdb bs=4k seek=512 count=1 oflag=direct 2>/dev/null && fail "n2 can still write"
    found=$(for block in 256 512; do dd if=$image bs=4k skip=$block count=1 iflag=direct 2>/dev/null | od -An -tx1 -N1; done | tr -d ' \n')
    [ "$found" = aabb ] || fail "the blocks are $found"
}

own_lun() {
    begin "a machine migrates with the LUN that it has reserved"
    create_on_lun
    moves_with_its_lun
    delete
}

disk_of_group() {
    begin "a machine migrates with a Physical Disk of its group"
    create_on_lun
    must disk add "$id" --group VM --name lun >/dev/null
    must resource depend VM --add lun >/dev/null
    moves_with_its_lun
    begin "the target cannot take the disk, so the QEMU that waits there is ended"
    must resource set lun RestartThreshold=0 >/dev/null
    python3 -c 'import os, time; os.open("/dev/sda", os.O_RDONLY | os.O_EXCL); time.sleep(600)' &
    holder=$!
    sleep 2
    ask group move VM n1
    await 120 "an event says that the memory is lost" has_event "cannot resume there"
    await 60 "n1 has no QEMU" has_no_qemu n1
    kill $holder
    await 120 "the machine runs elsewhere" is_online VM != n1
    delete
}

halts() {
    begin "the storage of a machine with a health check fills up, and the machine moves"
    image=/srv/small/vm.raw
    (umask 077 && truncate -s 16M $image)
    python3 /machine.py install $image
    dd if=/dev/zero of=/srv/small/filler bs=4k 2>/dev/null
    create $image
    touch /q/healthy
    must resource set VM HealthCheck="test -e /q/healthy" >/dev/null
    must group online VM --node n1 >/dev/null
    await 300 "the status says why the machine stands still" says "storage is full"
    # A guest that stands still fails its health check.
    rm /q/healthy
    sleep 11
    touch /q/healthy
    must group move VM n2 >/dev/null
    await 60 "the status says so on n2 too" says "storage is full"
    has_kept_its_memory
    rm /srv/small/filler
    await 60 "the status is good again" says "runs again"
    await 300 "the guest counts" counts_beyond 0
    begin "somebody pauses the machine, and it moves"
    qemu stop
    await 60 "the status says so" says "was paused"
    before=$(count)
    sleep 11
    [ "$(count)" = "$before" ] || fail "the cluster has resumed it"
    must group move VM n3 >/dev/null
    counts_on
    has_kept_its_memory
    begin "the guest panics"
    qemu o /b 0x505 1
    await 60 "the failure names the cause" has_event "has panicked"
    await 120 "the machine is started again" is_online VM != none
    delete
}

confined() {
    begin "QEMU has no rights, also with an image that only root can open"
    image=/srv/small/root.raw
    (umask 077 && truncate -s 1M $image)
    python3 /machine.py install $image
    create $image
    start
    migrates n2
    [ "$(qemu_status Uid)" != 0 ] && [ "$(qemu_status CapEff)" = 0000000000000000 ] || fail "QEMU runs as root"
    [ "$(qemu_status Seccomp)" = 2 ] || fail "QEMU has no filter for system calls"
    begin "QEMU ends with the processes of Quorate, although it has changed its user"
    must group offline VM >/dev/null
    must group online VM --node n3 >/dev/null
    await 60 "QEMU has changed its user" qemu info status
    process=$(pidof qemu-system-x86_64)
    own=$(for other in $(processes_of n3); do [ "$(readlink "/proc/$other/exe")" = /usr/bin/quorate ] && echo "$other"; done)
    # The loop that starts the service again is stopped too, because the next incarnation would kill QEMU anyway.
    loop=$(cut -d' ' -f4 "/proc/$(for other in $own; do grep -qs serve "/proc/$other/cmdline" && echo "$other"; done)/stat")
    ask_another_than n3
    echo "$loop $own" | xargs kill -STOP
    echo "$own" | xargs kill -KILL
    await 10 "QEMU has ended" test ! -e "/proc/$process/exe"
    kill -CONT "$loop"
    await 180 "n3 is back" is_up n3
    await 120 "the machine runs" is_online VM != none
    begin "a further disk in Options keeps QEMU as root, and the status says so"
    must group offline VM >/dev/null
    truncate -s 1M /srv/small/second.raw
    must resource set VM Options="$OPTIONS -drive file=/srv/small/second.raw,format=raw,if=virtio" >/dev/null
    must group online VM --node n1 >/dev/null
    says "runs as root" && [ "$(qemu_status Seccomp)" = 2 ] || fail "$(ask resource show VM)"
    must group move VM n2 >/dev/null
    has_kept_its_memory
    delete
}

array 1
mkdir -p /srv/small
mount -t tmpfs -o size=1M,mode=755 t /srv/small
nodes
link=/dev/disk/by-id/wwn-0x${id#naa.}
for number in 1 2 3; do on $number sh -c "mount -t tmpfs -o mode=755 t /dev/disk/by-id && ln -s /dev/$(path_of $number) $link"; done
form 2000
must cluster set QuarantineThreshold=0
run_steps own_lun disk_of_group halts confined
