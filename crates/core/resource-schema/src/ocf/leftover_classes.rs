//! Classifies the agents of `resource-agents` by what they leave on a node after their processes are gone, based on the
//! source of version 4.12. Unsupported agents are listed in the crate `ocf`.

use super::name::AgentName;
use crate::leftover::{Leftover, ResourceSettings};

/// Agents that mount or export a disk, or add an address to an interface. This applies under any provider, since
/// another provider usually ships a modified copy.
const EXCLUSIVE: &str = "\
    AoEtarget Filesystem Lustre ZFS aliyun-vpc-move-ip aws-vpc-move-ip exportfs gcp-vpc-move-ip ocivip oraasm";
/// Agents for virtual machines and containers, which another daemon runs.
const GUESTS: &str = "\
    ManageVE VirtualDomain Xen docker docker-compose lxc podman rkt vmware";
/// Agents for machine settings that are harmless on two nodes at once.
const SETTINGS: &str = "\
    IPsrcaddr Route SendArp Xinetd iface-bridge iface-macvlan iface-vlan ipsec ldirectord nfsnotify portblock \
    smb-share symlink";
/// Agents for entries in a cloud or a name server, which the next start replaces.
const ASSIGNMENTS: &str = "\
    aws-vpc-route53 awseip awsvip dnsupdate gcp-vpc-move-route gcp-vpc-move-vip openstack-floating-ip \
    openstack-virtual-ip";
/// Agents for daemons. Depending on the machine, some start through `su` or systemd and are then not processes of the
/// host.
const DAEMONS: &str = "\
    AudibleAlarm CTDB Delay Dummy MailTo Pure-FTPd SAPDatabase SAPInstance SphinxSearchDaemon Squid WAS WAS6 \
    WinPopup anything apache asterisk azure-lb corosync-qnetd db2 dhcpd dovecot dummypy eDir88 fio garbd gcp-ilb ids \
    jboss jira kamailio minio mysql mysql-proxy nagios named nginx oracle oralsnr pgagent pgsql postfix pound \
    proftpd rabbitmq-cluster redis rsyncd rsyslog slapd sybaseASE syslog-ng tomcat varnish vsftpd zabbixserver \
    Stateful conntrackd mariadb rabbitmq-server-ha";

/// Settings that affect only the traffic of their own node, so the next owner need not wait until they are removed.
const LOCAL_SETTINGS: &str = "Route SendArp";

/// Agents whose server is always a descendant of their own process.
const FORKING: &str = "pgsqlms";

/// File systems that several nodes may mount at once, and mounts of purely local data.
const SHARED_FILE_SYSTEMS: &str =
    "nfs nfs4 cifs smb3 smbfs ceph fuse.ceph glusterfs fuse.glusterfs gfs2 ocfs2 lustre tmpfs overlay none";
/// Agents that give a container 10 s to stop, however short their own timeout, and only then kill it.
const SLOW_TO_KILL: &str = "docker docker-compose podman";
const SLOW_TO_KILL_TIMEOUT_MS: u32 = 20_000;

fn is_listed(names: &str, name: &str) -> bool {
    names.split(' ').any(|known| known == name)
}

impl AgentName {
    /// Returns true if the cluster knows this agent's leftover. For any other agent, the Leftover property should be
    /// set.
    pub fn is_classified(&self) -> bool {
        let is_service =
            [GUESTS, SETTINGS, ASSIGNMENTS, DAEMONS, FORKING].iter().any(|names| is_listed(names, &self.name));
        is_listed(EXCLUSIVE, &self.name) || self.provider == "heartbeat" && is_service
    }

    /// Returns the TerminateTimeout for this agent's type, if the default is too short.
    pub fn terminate_timeout_ms(&self) -> Option<u32> {
        is_listed(SLOW_TO_KILL, &self.name).then_some(SLOW_TO_KILL_TIMEOUT_MS)
    }
}

pub(super) fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    if let Some(declared) = resource.declared() {
        return declared;
    }
    let Ok(AgentName { provider, name }) = AgentName::parse(resource.type_name) else { return Leftover::Service };
    if provider == "heartbeat" && is_listed(FORKING, &name) {
        return Leftover::Nothing;
    }
    if provider == "heartbeat" && is_listed(LOCAL_SETTINGS, &name) {
        return Leftover::Fenced;
    }
    let is_exclusive = is_listed(EXCLUSIVE, &name);
    let file_system = resource.text("fstype");
    // A Lustre server mounts its disk with the same type that a client uses to mount `server:/name`.
    let is_lustre_target = file_system == "lustre" && !resource.text("device").contains(":/");
    let is_shared = name == "Filesystem" && is_listed(SHARED_FILE_SYSTEMS, file_system) && !is_lustre_target;
    if is_exclusive && !is_shared { Leftover::Exclusive } else { Leftover::Service }
}
