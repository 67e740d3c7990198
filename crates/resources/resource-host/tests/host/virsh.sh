#!/bin/sh
# A fake virsh. It logs its commands next to itself, and has the test's own process, whose ID is in the file `qemu`,
# play QEMU: `create` moves that into the domain's partition, unless the file `astray` exists.
cd "$(dirname "$0")" || exit 1
shift 2
echo "$*" >>calls
while [ -e hangs ]; do sleep 0.1; done
case $1 in
create)
    partition=$(sed -n 's|.*<partition>\(.*\)</partition>.*|\1|p' "$3")
    [ -e astray ] || cat qemu >"$(awk '$3 == "cgroup2" {print $2; exit}' /proc/mounts)$partition.partition/cgroup.procs"
    ;;
shutdown) kill "$(cat qemu)" ;;
esac
