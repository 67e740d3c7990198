# shellcheck shell=bash
# What the scenarios share in which n3 is the iSCSI target and the witness of n1 and n2.

has_two_paths() { [ "$(on "$1" multipathd show paths raw format %t | grep -c active)" = 2 ]; }
has_both_nodes() { matches "$(on n1 quorate -o json node list || echo [])" 'map(select(.state == "Up")) | length == 2'; }
# The node that has run alone keeps the witness's vote for one more lease, and cannot be lost until then.
is_vote_free() { on n3 <<<'grep --quiet free_after "$(ls -t /srv/witness/*/0* | sed -n 1p)"'; }

# The settings are those of docs/san.md.
connect_to_array() {
    on "$1" <<'GUEST'
        echo "InitiatorName=iqn.2026-01.invalid.lab:$HOSTNAME" >/etc/iscsi/initiatorname.iscsi
        printf 'defaults {\n reservation_key file\n find_multipaths no\n user_friendly_names yes\n}\n' >/etc/multipath.conf
        printf 'blacklist {\n devnode "^vd"\n}\n' >>/etc/multipath.conf
        printf '[Service]\nExecStart=\nExecStart=/sbin/iscsiadm -m node --loginall=automatic -W\n' |
            install -D -m 644 /dev/stdin /etc/systemd/system/open-iscsi.service.d/no-wait.conf
        systemctl --quiet enable --now multipathd iscsid
        iscsiadm -m discovery -t sendtargets -p 10.0.0.3
        iscsiadm -m node -o update -n node.startup -v automatic -n node.session.initial_login_retry_max -v 10000
        systemctl --quiet enable --now open-iscsi
GUEST
    eventually has_two_paths "$1"
}
