# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/libvirt-nodes.sh
# Domains that were defined with virsh are taken over, migrated, frozen and failed over, on a shared volume, on a LUN
# and on a disk with a file system. Also runs every quorate command of docs/libvirt.md.
# Runs in the guest. A successful run ends with "ALL PASSED". To run only some steps, set STEPS=take_over,migrate in the
# environment of `run`. Those from `migrate` to `release` need `take_over`.
. /libvirt-nodes.sh

VOLUME=/ClusterStorage/Volume1

# types NODE PREFIX: runs the command of the page that starts with PREFIX.
types() {
    line=$(awk -v prefix="$2" 'index($0, prefix) == 1 {print; exit}' /q/page)
    [ -n "$line" ] || fail "docs/libvirt.md has no such command: $2"
    grep -vxF -e "$line" /q/page >/q/left
    mv /q/left /q/page
    say "n$1# $line"
    line=$(echo "$line" | sed "s/60014051b2c9d3e4/$(id_of_lun 2 | cut -d. -f2)/")
    on "$1" env QUORATE_CLUSTER="/q/n$1/quorate.sock" sh -c "cd /q && $line" || fail "$line"
}
has_status() { ask resource show "$1" | tr -s ' \n' ' ' | grep -q "$2"; }
has_event() { ask events "$1" | tr -s ' \n' ' ' | grep -q "$2"; }

# refused DOMAIN TEXT [ARGUMENT...]: the takeover fails with that text, and changes nothing.
refused() {
    domain=$1 text=$2
    shift 2
    snapshot() { on 1 virsh dumpxml --inactive "$domain" && on 1 virsh dominfo "$domain" | grep -v CPU && ask export; }
    snapshot >/q/before
    at 1 role create virtual-machine --domain "$domain" "$@" >/q/refusal 2>&1 && fail "$domain was taken over"
    cat /q/refusal
    tr -s ' \n' ' ' </q/refusal | grep -q "$text" || fail "the refusal does not say: $text"
    snapshot | diff /q/before - || fail "the refusal has changed something"
}
redefine() {
    on 1 virsh -q undefine --keep-nvram bad
    define 1 bad "$@"
}

refusals() {
    begin "domains whose storage is not fenced are refused"
    on 1 truncate -s 1M /tmp/local.raw $VOLUME/bad.raw
    on 1 qemu-img create -q -f qcow2 -b /tmp/local.raw -F raw $VOLUME/bad.qcow2
    define 1 bad /tmp/local.raw
    refused bad "the disk /tmp/local.raw is not on storage that the cluster can fence"
    redefine $VOLUME/bad.raw "$(qcow2_disk $VOLUME/bad.qcow2)"
    refused bad "the backing file /tmp/local.raw is not on"
    redefine $VOLUME/bad.raw "" "$(uefi /tmp/variables)"
    refused bad "UEFI variables /tmp/variables is not on"
    redefine $VOLUME/bad.raw "<tpm><backend type='emulator' version='2.0'/></tpm>"
    refused bad "create a directory on a shared volume"
    on 1 sh -c 'mkdir -p "/var/lib/libvirt/swtpm/$(virsh -q domuuid bad)/tpm2"'
    refused bad "the TPM state /var/lib/libvirt/swtpm/[-0-9a-f]* is not on"
    redefine "/dev/$(path_to 1 1 1)"
    # With this link, the takeover would use it instead of the kernel's name.
    on 1 rm "$lun"
    refused bad "/dev/disk/by-id"
    on 1 ln -s "/dev/$(path_to 1 1 1)" "$lun"

    begin "domains that run, have saved memory or snapshots, or are defined twice are refused"
    redefine $VOLUME/bad.raw
    on 1 virsh -q start bad
    refused bad "it is running"
    on 1 virsh -q managedsave bad
    refused bad "it has saved memory"
    on 1 virsh -q managedsave-remove bad
    on 1 virsh -q snapshot-create-as bad before --disk-only --diskspec hda,file=$VOLUME/bad.top
    refused bad "it has snapshots"
    on 1 virsh -q snapshot-delete bad before --metadata
    redefine $VOLUME/bad.raw
    on 1 virsh -q autostart bad
    define 2 bad $VOLUME/bad.raw
    refused bad "on n2, the domain bad is defined"
    on 2 virsh -q start bad
    on 2 virsh -q undefine bad
    refused bad "on n2, the domain bad runs"
    on 2 virsh -q destroy bad
    at 1 role create virtual-machine --domain Bad 2>&1 | grep "has no domain Bad" || fail "a mistyped name is not refused as such"

    begin "a domain that does not start is given back, with its autostart, and its disk too"
    must disk add "$(id_of_lun 1)" --name spare
    redefine "$lun" "<interface type='bridge'><source bridge='missing'/></interface>"
    on 1 virsh -q autostart bad
    refused bad "is defined as before"
    must resource offline spare
    must resource delete spare
    on 1 virsh -q undefine bad
}

take_over() {
    begin "a domain on a shared volume is taken over"
    disk=$VOLUME/mail.raw
    on 1 sh -ec "truncate -s 1M $disk $VOLUME/base.raw; qemu-img create -q -f qcow2 -b base.raw -F raw $VOLUME/mail.qcow2; chmod 600 $VOLUME/*.*"
    cdrom="<disk type='file' device='cdrom'><source file='/variables.bin'/><target dev='hdc' bus='ide'/></disk>"
    define 1 mail $disk "$(qcow2_disk $VOLUME/mail.qcow2)$cdrom" "$(uefi $VOLUME/mail.fd)"
    on 1 virsh -q autostart mail
    types 1 "quorate role create virtual-machine --domain mail --dry-run"
    shows 1 mail "Autostart: enable" || fail "the dry run has changed the domain"
    types 1 "quorate role create virtual-machine --domain mail"
    counts 1
    shows 1 mail "Persistent: no" || fail "the domain is not transient"
    must domain show mail >/q/stored
    grep -q "machine='pc-i440fx-" /q/stored && grep -q "<cpu mode='custom'" /q/stored || fail "not fixed: $(cat /q/stored)"
    must resource set mail TerminateDelay=1000 RestartThreshold=100 IsAlivePollInterval=10000
    must group set mail FailoverThreshold=100
}

migrate() {
    begin "it is migrated live, and back"
    moves mail 2 types 1 "quorate group move mail n2"
    moves mail 1 must group move mail n1

    begin "a migration is cancelled while the target starts its QEMU"
    touch /q/stall2
    rm -f /q/stalled
    start=$(starts)
    must group move mail n2 --no-wait
    await 120 "n2 prepares" test -e /q/stalled
    must group cancel mail
    rm /q/stall2
    await 120 "n2 has discarded it" lacks 2 mail
    counts "$start"
    moves mail 2 must group move mail n2
    moves mail 1 must group move mail n1
}

pause() {
    begin "the network pauses while libvirtd hangs: the domain is frozen, and continues"
    qemu=$(qemu_of 1 mail) start=$(starts)
    kill -STOP "$(libvirtd_of 1)"
    ip link set br0 down
    await 60 "QEMU is frozen" is_frozen "$qemu"
    ip link set br0 up
    await 120 "the status names libvirt" has_status mail "without libvirt"
    counts "$start"

    begin "libvirtd is killed and started again"
    kill -KILL "$(libvirtd_of 1)"
    await 30 "libvirtd has ended" has_ended "$(libvirtd_of 1)"
    start_libvirtd 1
    await 60 "the status is good again" has_status mail "the machine runs"
    counts "$start"
    [ "$(qemu_of 1 mail)" = "$qemu" ] || fail "QEMU was restarted"
}

administrator() {
    begin "an administrator suspends, resumes, defines and destroys it with virsh"
    start=$(starts)
    on 1 virsh -q suspend mail
    await 60 "the status says why it stands still" has_status mail "it is suspended"
    on 1 virsh -q resume mail
    counts "$start"
    on 1 sh -c "virsh dumpxml mail >/q/live.xml && virsh -q define /q/live.xml"
    await 120 "it is transient again" shows 1 mail "Persistent: no"
    on 1 virsh -q destroy mail
    counts $((start + 1))

    begin "a snapshot changes its disks, and the XML of the running domain is stored"
    on 1 virsh -q snapshot-create-as mail --no-metadata --disk-only --diskspec hda,snapshot=no --diskspec hdb,file=$VOLUME/top.qcow2
    ask domain show mail | grep -q top.qcow2 || fail "the cluster does not know the overlay"
    types 1 "virsh dumpxml --migratable"
    types 1 "quorate domain show mail"
    sed -i "s|<memory unit='KiB'>16384|<memory unit='KiB'>20480|" /q/mail.xml
    sed "s|<target dev='hda' bus='ide'|<target dev='hda' bus='idea'|" /q/mail.xml | at 1 domain set mail - && fail "libvirt has not checked the XML"
    sed "s|$disk|/counter.bin|" /q/mail.xml | at 1 domain set mail - && fail "a disk of the node was accepted"
    types 1 "quorate domain set mail mail.xml"
    types 1 "quorate resource restart mail"
    counts $((start + 2))
    shows 1 mail "Max memory: 20480" && on 1 virsh domblklist mail | grep -q top.qcow2 || fail "it has the old XML"
}

cut_off() {
    begin "its node is cut off: the domain is frozen there, starts elsewhere, and the node returns"
    qemu=$(qemu_of 1 mail) start=$(starts)
    cut_off_node n1
    await 60 "QEMU is frozen" is_frozen "$qemu"
    fails_over 1 mail "$start"
    ip link set v1 up
    returns 1 mail "$start"
    await 120 "every node has the volume" has_everywhere
    has_ended "$qemu" || fail "the old QEMU is still there"
    [ "$(on 3 stat -c %u $VOLUME/mail.fd)" = 64055 ] || fail "the old node has taken the variables from QEMU"
    # The libvirt of the old node may do this at any time.
    on 1 chown 0:0 "$disk"
    counts $((start + 1))
    moves mail 1 must group move mail n1
}

host_dies() {
    begin "the service and the resource host are killed while libvirtd hangs: the guard kills the domain"
    qemu=$(qemu_of 1 mail) start=$(starts)
    kill -STOP "$(libvirtd_of 1)"
    # Stop the service, so that no new incarnation cleans up instead.
    service=$(program_of n1 serve)
    ask_another_than n1
    kill -STOP "$service"
    kill -KILL "$(program_of n1 resource-host)"
    await 30 "QEMU is killed" is_exiting "$qemu"
    fails_over 1 mail "$start"
    kill -KILL "$service"
    kill -CONT "$(libvirtd_of 1)"
    returns 1 mail "$start"
    await 120 "every node has the volume" has_everywhere
    has_ended "$qemu" || fail "the old QEMU is still there"
}
# Without its resource host, a killed process waits in the kernel to close its files on the volume. 4 is PF_EXITING.
is_exiting() { has_ended "$1" || [ $(($(sed 's/.*) //' "/proc/$1/stat" | cut -d' ' -f7) & 4)) != 0 ]; }
program_of() { for process in $(processes_of "$1"); do grep -lzx -e "$2" "/proc/$process/cmdline"; done 2>/dev/null | cut -d/ -f3 | head -1; }

broken_moves() {
    begin "its node dies during a migration, whose target has started a QEMU"
    [ "$(owner mail)" = n1 ] || moves mail 1 must group move mail n1
    start=$(starts)
    touch /q/stall2
    rm -f /q/stalled
    must group move mail n2 --no-wait
    await 120 "n2 prepares" test -e /q/stalled
    signal -KILL n1
    rm /q/stall2
    fails_over 1 mail "$start"
    returns 1 mail "$start"
    await 120 "every node has the volume" has_everywhere

    begin "it is moved while libvirtd hangs: only on request is it killed, and started on the target"
    [ "$(owner mail)" = n1 ] || moves mail 1 must group move mail n1
    qemu=$(qemu_of 1 mail) start=$(starts)
    kill -STOP "$(libvirtd_of 1)"
    rejects "cannot be live-migrated" group move mail n2
    counts "$start"
    must group move mail n2 --parameter "Virtual Machine=2"
    has_ended "$qemu" || fail "the old QEMU is still there"
    fails_over 1 mail "$start"
    kill -CONT "$(libvirtd_of 1)"
    returns 1 mail "$start"
}

late_create() {
    begin "libvirtd finishes a create after the lease has ended"
    must group offline mail
    start=$(starts) last=$(sector "$start")
    touch /q/stall1
    rm -f /q/stalled
    must group online mail --node n1 --no-wait
    await 120 "libvirtd of n1 is creating it" test -e /q/stalled
    signal -KILL n1
    await 180 "n1 has joined again" is_up n1
    await 120 "every node has the volume" has_everywhere
    rm /q/stall1
    await 180 "it runs" is_online mail != none
    counts $((start + 1))
    for number in 1 2 3; do
        [ "n$number" = "$(owner mail)" ] || await 60 "n$number has no domain" lacks $number mail
    done
    counts $((start + 1))
}

release() {
    begin "the domain is given back to libvirt"
    at 1 domain release mail && fail "a running domain was released"
    types 1 "quorate group offline mail"
    types 1 "quorate domain release mail"
    ask group show mail && fail "its group is still there"
    start=$(starts)
    on 1 virsh -q start mail || fail "libvirt cannot start it"
    counts $((start + 1))
    on 1 virsh -q destroy mail
}

full() {
    begin "a domain whose volume is full stands still, and resumes when there is room"
    disk=$VOLUME/thin.raw
    # Create the last filler first, because XFS refuses new files while it still has blocks for existing ones.
    on 1 touch $VOLUME/filler
    on 1 sh -c "truncate -s 1M $disk; for size in 256 128 64 32 16 8 4 2 1; do fallocate -l \${size}M $VOLUME/filler\$size; done
        dd if=/dev/zero of=$VOLUME/filler bs=4k oflag=direct" 2>&1 | grep 'error writing.*No space' || fail "the volume is not full"
    define 1 thin $disk
    at 1 role create virtual-machine --domain thin TerminateDelay=1000 || fail "thin is not taken over"
    await 60 "the status says why it stands still" has_status thin "its storage is full"
    on 1 sh -c "rm $VOLUME/filler*"
    counts 1
    must group offline thin
}

installed() {
    begin "a domain of virt-install is refused until its UEFI variables and its TPM are dealt with"
    modprobe tun
    for number in 1 2; do ip -n n$number link add guests type bridge; done
    on 1 sh -ec "cp /variables.bin /var/lib/libvirt/debian.iso
        virsh -q 'pool-create-as images dir --target $VOLUME; vol-create-as images web.qcow2 1M --format qcow2; define /web.xml'"
    refused web "UEFI variables"
    on 1 sh -ec "virsh dumpxml web | sed '/<nvram/d; s|</os>|<nvram>$VOLUME/web.fd</nvram>&|' >/q/web.xml; virsh -q define /q/web.xml"
    refused web "the TPM state"
    on 1 sh -ec "sed -i '/<tpm/,/<.tpm>/d' /q/web.xml; virsh -q define /q/web.xml"

    begin "it is taken over with the path of its pool volume, and warnings of what other nodes lack"
    at 1 role create virtual-machine --domain web TerminateDelay=1000 >/q/output 2>&1 || fail "$(cat /q/output)"
    cat /q/output
    grep -q "on n2, resource web cannot start without the file /var/lib/libvirt/debian.iso" /q/output || fail "no warning of the CD-ROM"
    grep -q "on n3, resource web cannot start without the bridge guests" /q/output || fail "no warning of the bridge"
    rejects "lacks the bridge\|lacks the file" group move web n3 --plan
    rejects "lacks the file" group move web n2
    on 2 cp /variables.bin /var/lib/libvirt/debian.iso
    must group move web n2
    on 2 grep -q -e -incoming /var/log/libvirt/qemu/web.log && shows 2 web "State: running" || fail "it has not arrived"
    [ "$(on 2 grep -c 'starting up' /var/log/libvirt/qemu/web.log)" = 1 ] || fail "it was started again: $(ask events web)"
    on 2 virsh dumpxml --migratable --security-info web | at 2 domain set web - || fail "its live XML is not accepted"
    on 2 virsh dumpxml web | sed "s/type='bridge'/type='brigde'/" | at 2 domain set web - && fail "a mistyped XML was accepted"
    must group offline web
    must group online web --node n2
    must group offline web
}

tpm_on_volume() {
    begin "a domain with a TPM on a shared volume moves by a restart, and an event says why"
    disk=$VOLUME/safe.raw
    define 1 safe $disk "<tpm><backend type='emulator' version='2.0'/></tpm>"
    on 1 sh -ec "truncate -s 1M $disk; mkdir -p $VOLUME/tpm/tpm2 /var/lib/libvirt/swtpm
        ln -s $VOLUME/tpm /var/lib/libvirt/swtpm/\$(virsh -q domuuid safe)"
    at 1 role create virtual-machine --domain safe TerminateDelay=1000 || fail "safe is not taken over"
    counts 1
    must group move safe n2
    counts 2
    has_event safe "cannot be live-migrated.*TPM" || fail "no event says why it was restarted"
    must group offline safe
    on 3 test -s $VOLUME/tpm/tpm2/tpm2-00.permall || fail "libvirt has deleted the state of the TPM"
}

with_tpm() {
    begin "a domain with a TPM, on a disk with a file system, is taken over and moves by a restart"
    device=/dev/$(path_to 1 1 2)
    mkfs.xfs -q "$device"
    define 1 win /srv/win/win.raw "<tpm><backend type='emulator' version='2.0'/></tpm>"
    on 1 sh -ec "mkdir -p /srv/win /var/lib/libvirt/swtpm; mount $device /srv/win; truncate -s 1M /srv/win/win.raw
        mkdir -p /srv/win/tpm/tpm2; umount /srv/win; ln -s /srv/win/tpm /var/lib/libvirt/swtpm/\$(virsh -q domuuid win)"
    types 1 "quorate role create virtual-machine --domain win --disk"
    must resource set win TerminateDelay=1000
    must group online win
    state_file=/srv/win/tpm/tpm2/tpm2-00.permall
    await 60 "the TPM has a state" on 1 test -s $state_file
    on 1 touch /srv/win/tpm/tpm2/marker
    disk=/srv/win/win.raw
    must group move win n3
    counts 2
    on 3 test -s $state_file -a -e /srv/win/tpm/tpm2/marker || fail "libvirt has deleted the state of the TPM"
    must resource offline win

    begin "without its dependency on the disk, it does not start"
    must resource depend win --remove win-disk
    at 3 resource online win >/q/refusal 2>&1 && fail "it has started"
    tr -s ' \n' ' ' </q/refusal | grep -q "is not on storage that the cluster can fence" || fail "$(cat /q/refusal)"
    must group offline win
}

page() {
    [ -z "${STEPS:-}" ] && [ -s /q/page ] && fail "these commands of docs/libvirt.md were not run: $(cat /q/page)"
}

array 1 3
modprobe -a nfsd nfs nfsv4
# Each node has its own /run, and reaches systemd through this mount.
has_systemd && mkdir /host && mount --bind /run /host
nodes
awk '/^```/ {typed = !typed; next} typed && /quorate/' /libvirt.md >/q/page
begin "libvirt starts"
install_libvirt
lun=$(show_lun 1)
show_lun 2 >/dev/null
form 2000
must cluster set QuarantineThreshold=0
mkfs.xfs -q /dev/sda
must volume add "$id"
must volume move Volume1 n3
await 120 "every node has the volume" has_everywhere
run_steps refusals take_over migrate pause administrator cut_off host_dies broken_moves late_create release full installed on_lun tpm_on_volume with_tpm page
