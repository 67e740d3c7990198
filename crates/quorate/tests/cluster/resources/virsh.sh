#!/bin/sh
# A fake virsh that has at most one domain and starts none. Its state is in files next to it.
cd "$(dirname "$0")" || exit 1
command=$3
for last; do :; done
flag() { if [ -e "$1" ]; then echo "$2"; else echo "$3"; fi; }
fail() {
    echo "error: $1" >&2
    exit 1
}
case $command in
define) cp "$last" defined.xml ;;
domcapabilities) echo "<c><machine>pc-q35-7.2</machine><cpu><mode name='host-model'><model>EPYC</model></mode></cpu></c>" ;;
domxml-to-native) ! grep -q nonsense "$last" || fail "unsupported configuration: nonsense" ;;
list) ;;
create) fail "Cannot get interface MTU on 'br0'" ;;
*) [ -e defined.xml ] || fail "failed to get domain '$last'" ;;
esac
case $command in
dominfo)
    printf '%s\n' "State: $(flag running running 'shut off')" "Persistent: yes" "Autostart: $(flag autostart enable disable)" \
        "Managed save: $(flag saved yes no)"
    ;;
snapshot-list) flag snapshot before "" ;;
checkpoint-list) flag checkpoint monday "" ;;
dumpxml) cat defined.xml ;;
autostart) touch autostart ;;
undefine) rm -f defined.xml autostart ;;
esac
