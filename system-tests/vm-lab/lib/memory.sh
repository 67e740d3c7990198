# shellcheck shell=bash
# What the scenarios that run out of memory share.

# start_memory_hog NAME [PROPERTY...]: an application on n1, in a group of its own, that is not restarted.
start_memory_hog() {
    on n1 <<GUEST
        quorate group create $1-group
        quorate resource create $1 --group $1-group --type "Generic Application" CommandLine="/opt/lab/memory-hog /run/$1"
        quorate resource set $1 RestartAction=0 ${*:2}
        quorate group online $1-group --node n1
        touch /run/$1
GUEST
}

# Asks n2, because n1 may have no memory for a command.
has_failed() { matches "$(on n2 quorate -o json resource show "$1")" '.state == "Failed"'; }
