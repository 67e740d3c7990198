# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/libvirt-nodes.sh
# Domains keep their data through snapshots, block jobs and device names that differ between nodes.
# Runs in the guest. A successful run ends with "ALL PASSED".
. /libvirt-nodes.sh
VOLUME=/ClusterStorage/Volume1

take_over() { at 1 role create virtual-machine --domain "$@" TerminateDelay=1000 || fail "$1 is not taken over"; }
on_volume() {
    disk=$VOLUME/$1.raw
    on 1 truncate -s 1M "$disk"
    define 1 "$1" "$disk"
    take_over "$@"
    counts 1
}
# virsh_of DOMAIN COMMAND ARGUMENT...: runs on the owner.
virsh_of() {
    domain=$1 command=$2
    shift 2
    on "$(number_of_owner "$domain")" virsh -q "$command" "$domain" "$@"
}
uses() { virsh_of "$1" domblklist | grep -q "$2\$" || fail "$1 does not use $2"; }
says() { ask events "$1" | tr -s ' \n' ' ' | grep -q "$2"; }
# then_power_loss DOMAIN VIRSH-ARGUMENT...: n1 stops the moment that virsh has returned.
then_power_loss() {
    victims="$(processes_of n1) $(qemu_of 1 "$1")"
    shift
    ask_another_than n1
    on 1 virsh -q "$@" || fail "virsh $* has failed"
    # shellcheck disable=SC2086 # a list
    kill -KILL $victims
}
recovers() {
    await 180 "n1 has joined again" is_up n1
    await 120 "every node has the volume" has_everywhere
}

snapshot() {
    begin "the owner is lost right after an external snapshot"
    on_volume mail
    must cluster backup /q/before
    then_power_loss mail snapshot-create-as mail --no-metadata --disk-only --diskspec "hda,file=$VOLUME/night.qcow2"
    await 180 "it runs elsewhere" is_online mail != n1
    recovers
    uses mail night.qcow2

    begin "a restore does not bring the old image back, but a commit does"
    must cluster restore /q/before
    must resource restart mail
    uses mail night.qcow2
    virsh_of mail blockcommit hda --active --wait --pivot || fail "the overlay cannot be committed"
    must resource restart mail
    uses mail mail.raw
    counts 4

    begin "a cluster that has forgotten a snapshot does not start the old image"
    ask domain show mail >/q/mail.xml
    virsh_of mail snapshot-create-as --no-metadata --disk-only --diskspec "hda,file=$VOLUME/later.qcow2" || fail "no snapshot"
    must group offline mail
    at 2 domain set mail /q/mail.xml --reset-images || fail "the record cannot be reset"
    rejects "has been replaced by" group online mail
    must group offline mail
    on 3 rm "$disk.replaced-by"
    must group online mail
    counts 5
    must group offline mail
}

listed() {
    begin "libvirt lists snapshots after a power loss, and reverts to them"
    on 1 qemu-img create -q -f qcow2 $VOLUME/crm.qcow2 1M
    define 1 crm $VOLUME/crm.qcow2
    on 1 sh -c "virsh dumpxml crm | sed s/raw/qcow2/ >/q/crm.xml && virsh -q define /q/crm.xml"
    take_over crm
    virsh_of crm snapshot-create-as old || fail "no snapshot"
    then_power_loss crm snapshot-create-as crm new
    await 180 "it runs elsewhere" is_online crm != n1
    recovers
    [ "$(virsh_of crm snapshot-current --name)" = new ] || fail "the snapshots are lost: $(ask resource log crm)"
    ask group move crm --plan 2>&1 | grep "lists snapshots" || fail "the plan expects a migration: $(ask group move crm --plan 2>&1)"
    must role create application idle --command "sleep 100000" --offline
    must group online idle --node "$(owner crm)"
    ask node drain "$(owner crm)" --plan 2>&1 | tee /q/plan
    grep -q '^idle ' /q/plan && grep -q "lists snapshots" /q/plan || fail "the plan of a drain hides why crm stays"
    must group offline idle
    virsh_of crm snapshot-revert old || fail "it cannot be reverted"
    qemu=$(qemu_of "$(number_of_owner crm)" crm)
    virsh_of crm snapshot-delete old --children || fail "the snapshots cannot be deleted"
    virsh_of crm checkpoint-create-as nightly || fail "no checkpoint"
    await 60 "the checkpoint is stored" sh -c "quorate --cluster /q/n2/quorate.sock -o json resource properties crm --private | grep nightly"
    has_ended "$qemu" && fail "the revert has counted as a failure"

    begin "a checkpoint outlasts a migration, and the release of the domain"
    must group move crm n1
    virsh_of crm checkpoint-list --name | grep nightly || fail "the checkpoint is lost: $(ask resource log crm)"
    must group offline crm
    at 2 domain release crm || fail "crm is not released"
    on 2 virsh checkpoint-list crm --name | grep nightly || fail "the released domain has no checkpoint"
}

block_copy() {
    begin "a disk is moved to another file"
    on_volume shop
    virsh_of shop blockcopy hda $VOLUME/second.raw --wait --pivot || fail "the disk cannot be copied"
    on 1 rm "$disk"
    disk=$VOLUME/second.raw
    moves shop 2 must group move shop n2
    must group move shop n1 --parameter "Virtual Machine=2"
    counts 2

    begin "a restart aborts a copy"
    virsh_of shop blockcopy hda $VOLUME/aborted.raw --wait || fail "the disk cannot be copied"
    must resource restart shop
    counts 3

    begin "a domain with an overlay on a local disk is not restarted"
    virsh_of shop snapshot-create-as --no-metadata --disk-only --diskspec hda,file=/var/lib/libvirt/top || fail "no snapshot"
    await 20 "the status warns" says shop "it cannot start again"
    rejects "could not start again" group move shop n2 --plan
    rejects "could not start again" resource restart shop
    virsh_of shop blockcommit hda --active --wait --pivot || fail "the overlay cannot be committed"
    await 20 "it may move again" ask group move shop n2 --plan

    begin "the owner is lost while a copy may be pivoted, so an administrator has to name the image"
    then_power_loss shop blockcopy shop hda $VOLUME/third.raw --wait
    await 180 "the start is refused" says shop "its current images are not known"
    recovers
    must group offline shop
    ask domain show shop | at 2 domain set shop - --reset-images || fail "the images cannot be confirmed"
    must group online shop
    counts 4
    must group offline shop
}

aliases() {
    begin "the alias of a LUN leads to another LUN on n2"
    mkdir -p /dev/disk/by-path
    for number in 1 2; do
        on $number sh -c "mount -t tmpfs -o mode=755 t /dev/disk/by-path; ln -s /dev/$(path_to 1 $number $number) /dev/disk/by-path/first"
    done
    disk=$(show_lun 1)
    define 1 erp /dev/disk/by-path/first
    take_over erp --offline
    # Earlier releases have stored the alias.
    must resource set erp DomainXml="$(ask domain show erp | sed "s|$disk|/dev/disk/by-path/first|")"
    must group online erp --node n1
    counts 1
    moves erp 2 must group move erp n2
    must resource restart erp
    counts 2

    begin "the LUN grows, and the domain moves to a node that knows its old size"
    grow_lun 1 640
    must disk grow erp-disk
    has_grown() { virsh_of erp domblkinfo hda | grep -q "Capacity: *$((640 << 20))"; }
    await 60 "QEMU has the new size" has_grown
    moves erp 1 must group move erp n1
    has_grown || fail "the disk has shrunk"
    must group offline erp
}

health() {
    begin "a guest may fail its health check for a while, but not for good"
    on_volume app HealthCheck="/bin/test ! -e /q/booting" HealthCheckGrace=15000
    touch /q/booting
    sleep 11
    counts 1
    await 60 "it has failed" says app "its health check failed"
    rm /q/booting
    counts 2
}

# Only n1 is left after this step.
forced() {
    begin "after a forced quorum, a domain on a block device waits until its images are confirmed"
    disk=$(show_lun 1)
    ask group show erp >/dev/null 2>&1 || { define 1 erp "$disk" && take_over erp --offline; }
    must group online erp --node n1
    must group offline erp
    # shellcheck disable=SC2046 # lists
    kill -KILL $(grep -l 'while :; do NODE[=]' /proc/[0-9]*/cmdline | cut -d/ -f3) $(processes_of 'n.')
    await 60 "the quorum is forced" on 1 quorate quorum force --others-are-off --settings /q/n1/node.toml
    switch_on 1
    echo 1 >/q/good
    await 180 "n1 is up" is_up n1
    rejects "its quorum was forced" group online erp
    must group offline erp
    ask domain show erp | at 1 domain set erp - --reset-images || fail "the images cannot be confirmed"
    must group online erp
}

array 1 3
modprobe -a nfsd nfs nfsv4
nodes
install_libvirt
form 2000
mkfs.xfs -q /dev/sda
must volume add "$id"
must volume move Volume1 n3
await 120 "every node has the volume" has_everywhere
run_steps snapshot listed block_copy aliases health forced
