# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/cluster.sh
# Tests MemoryLimit and CpuLimit with the controllers of cgroup v2, in a cgroup like the one that systemd delegates.
# Runs in the guest, next to quorate.service. A successful run ends with "ALL PASSED".
NODES=1
. /cluster.sh

unit=/sys/fs/cgroup/system.slice/quorate.service
mount -t cgroup2 cgroup /sys/fs/cgroup
mkdir -p $unit
for parent in $unit/../.. $unit/..; do echo +cpu +memory >"$parent/cgroup.subtree_control"; done
sed -n 's|^ExecStopPost=-||p' /quorate.service | sed 's/%n/quorate.service/; s/\$\$/$/g' >/stop-post
echo "echo \$\$ >$unit/cgroup.procs && echo \$\$ >/q/pid && exec quorate serve --settings /q/n1/node.toml" >/start
switch_on() { on 1 sh -c "while :; do sh /start; sh /stop-post; sleep 0.5; done >>/q/n1/log 2>&1" & }
mv /quorate /usr/bin/quorate
disk
nodes
form 1000

is_throttled() { grep -q '^nr_throttled [1-9]' $unit/quorate-*/*/cpu.stat; }
limits_hold() {
    await 120 "the process that takes too much memory is killed" grep -qsx 137 /q/status
    await 60 "the busy loop is throttled" is_throttled
    rm /q/status
}

begin "an application with limits starts"
must group create G
must resource create app --group G --type "Generic Application" Shell=/bin/sh MemoryLimit=30 CpuLimit=20 \
    CommandLine='dd if=/dev/zero of=/dev/null bs=100M count=1; echo $? >/q/status; while :; do :; done'
must group online G
limits_hold

begin "the service is killed, and starts in the same cgroup again"
kill -KILL "$(cat /q/pid)"
limits_hold
say "ALL PASSED"
