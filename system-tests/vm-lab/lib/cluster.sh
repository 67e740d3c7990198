# shellcheck shell=bash
# Steps of an administrator, and questions to the cluster, that several scenarios share.

# Creates a cluster on n1. Its lease of 8 s outlasts the stalls of an emulator on a busy host.
create_cluster() {
    on n1 quorate cluster create lab --address 10.0.0.1
    on n1 quorate cluster set SameSubnetDelay=2000
}

add_node() {
    local code
    code=$(on "$1" quorate -o json node join-code | jq --raw-output --exit-status .code)
    on n1 quorate node add "$1" --address "10.0.0.${1#n}" --code "$code"
}

is_healthy() { on "$1" quorate status --check; }

# Restores the snapshot `formed`, in which the group Front runs on n1.
restore_cluster() {
    restore_snapshot formed
    await_report n1 tick
    eventually answers n1
}

# Installs and enables shop.service, as a package would.
install_shop() {
    on "$1" cp /opt/lab/shop.service /etc/systemd/system/
    on "$1" systemctl --quiet enable shop
    on "$1" sync
}

# Whether the node has the drop-in that keeps systemd from starting the shop at boot.
has_drop_in() { on "$1" grep --quiet --recursive --include '*.conf' . /etc/systemd/system/shop.service.d; }

# add_shop GROUP: makes shop.service a resource of a group that runs on n1.
add_shop() {
    on n1 quorate resource create shop --group "$1" --type "Generic Service" ServiceName=shop
    on n1 quorate group online "$1"
    await_report n1 shop
    eventually has_drop_in n2
}

# Freezes all processes of the cluster service and of its applications. The kernel keeps running.
hang_daemons() { on "$1" <<<"echo 1 >/sys/fs/cgroup/system.slice/quorate.service/cgroup.freeze"; }

# validate_reports NODE FILTER: whether `validate` has a warning or an error for which the jq filter is true.
validate_reports() {
    local findings
    findings=$(on "$1" quorate -o json validate) || broken "validate fails on $1"
    matches "$findings" "length > 0" || broken "validate has checked nothing"
    matches "$findings" "any(.severity != \"Passed\" and ($2))"
}
