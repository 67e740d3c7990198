//! Definitions of all metrics. Names and labels are a public interface: changing one breaks dashboards.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    Gauge,
    Counter,
    Histogram,
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Kind::Gauge => "gauge",
            Kind::Counter => "counter",
            Kind::Histogram => "histogram",
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Metric {
    pub name: &'static str,
    pub kind: Kind,
    pub labels: &'static [&'static str],
    pub help: &'static str,
}

macro_rules! metrics {
    ($($constant:ident $kind:ident $name:literal [$($label:literal)*] $help:literal;)*) => {
        $(pub const $constant: Metric =
            Metric { name: $name, kind: Kind::$kind, labels: &[$($label),*], help: $help };)*
        /// All metrics, in output order.
        #[cfg(test)]
        pub const TABLE: &[Metric] = &[$($constant),*];
    };
}

metrics! {
    // This node.
    INFO Gauge "quorate_info" ["cluster" "node" "version"] "Always 1; the labels give the cluster, the node and its software version";
    UPTIME Gauge "quorate_uptime_seconds" [] "Time since the service started";
    MEMBER Gauge "quorate_member" [] "1 while this node is a member of the cluster";
    QUORUM Gauge "quorate_quorum" [] "1 while this node's states are current: it knows a leader with a majority, has a lease, and keeps up with the log";
    FRESHNESS Gauge "quorate_freshness" ["state"]
        "1 for the present freshness of this node's states: current, no_quorum, no_leases, restarted, not_member, no_lease, behind";
    LEADER Gauge "quorate_leader" [] "1 on the leader";
    LEASE Gauge "quorate_lease_seconds" [] "Length of a lease";
    LEASE_REMAINING Gauge "quorate_lease_remaining_seconds" [] "Time left on this node's lease; at 0 the node stops its resources";
    LEASE_MARGIN Histogram "quorate_lease_margin_seconds" [] "Time left on the lease when it was renewed";
    PEER_CONNECTED Gauge "quorate_peer_connected" ["peer"] "1 while there is a connection to that node";
    PEER_SILENCE Gauge "quorate_peer_silence_seconds" ["peer"] "Time since the last message from that node";
    LOG_TERM Gauge "quorate_log_term" [] "Term of the replicated log; it grows with each election";
    LOG_LAST Gauge "quorate_log_last_index" [] "Last entry of the log on this node";
    LOG_COMMITTED Gauge "quorate_log_commit_index" [] "Last entry that this node knows to be on the disks of a majority";
    LOG_APPLIED Gauge "quorate_log_applied_index" [] "Last entry that this node has applied; a node with a lower number than others lags behind";
    LOG_SYNC Histogram "quorate_log_sync_seconds" [] "Time until a batch of entries is on this node's disk";
    COMMIT Histogram "quorate_commit_seconds" [] "On the leader: time from the arrival of a change until it is done";
    DATABASE_SIZE Gauge "quorate_database_bytes" [] "Size of the log and the snapshots on this node's disk";
    DISK_FREE Gauge "quorate_disk_free_bytes" [] "Free space on the filesystem that holds the log and the snapshots";
    // The cluster, as seen from this node.
    LEVEL Gauge "quorate_functional_level" [] "Functional level of the cluster";
    VOTES Gauge "quorate_votes" ["voter"] "Votes of each node that has any, and of the witness";
    VOTES_PRESENT Gauge "quorate_votes_present" [] "Votes of nodes that are up, and of the witness";
    VOTES_NEEDED Gauge "quorate_votes_needed" [] "Votes needed for quorum";
    NODE_STATE Gauge "quorate_node_state" ["node" "state"] "1 for the present state of each node: Up, Down, Paused, Joining";
    PAUSES Counter "quorate_pauses_survived_total" ["node"] "Times that a node's lease expired and it continued with its frozen resources";
    NODE_CHECK Gauge "quorate_node_check_passing" ["check" "node"] "1 if a node check passes on a node, 0 if it fails; absent without a result";
    NETWORK_STATE Gauge "quorate_network_state" ["network" "state"] "1 for the present state of each network: Up, Down, Partitioned, Unavailable";
    GROUP_STATE Gauge "quorate_group_state" ["group" "owner" "state" "wanted"]
        "1 for the present state of each group: Online, Offline, Failed, PartialOnline, Pending; wanted is online or offline";
    RESOURCE_STATE Gauge "quorate_resource_state" ["resource" "group" "type" "owner" "state"]
        "1 for the present state of each resource: Online, Offline, Failed, OnlinePending, OfflinePending";
    REPLICA_ROLE Gauge "quorate_replica_role" ["resource" "node" "role"] "1 for the present role of each replica: Primary, Standby, Joining, Stopped";
    REPLICA_TIMELINE Gauge "quorate_replica_timeline" ["resource" "node"] "Timeline of a PostgreSQL replica";
    REPLICA_LAG Gauge "quorate_replica_lag_bytes" ["resource" "node"] "Log that a streaming standby has yet to replay; up to 2 s old";
    HEALTH_FAULTS Gauge "quorate_health_faults" [] "Health faults that are reported";
    // Counted since this node's service started.
    EVENTS Counter "quorate_events_total" ["level"] "Events: information, warning, error";
    FAILOVERS Counter "quorate_failovers_total" ["group"] "Changes of a group's owner after a failure";
    FAILURES Counter "quorate_resource_failures_total" ["resource"] "Failures of a resource";
    RESTARTS Counter "quorate_resource_restarts_total" ["resource"] "Restarts of a resource on the same node after a failure";
    GAP Histogram "quorate_gap_seconds" ["cause" "phase"]
        "Downtime of groups while they moved to another node, by phase; cause: node (a node was lost) or move (requested, or a resource failed)";
    ALERTS Counter "quorate_alerts_total" ["outcome"] "On the leader: deliveries of alerts that succeeded (told), or that the cluster has given up (given_up)";
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fmt::Write;
    use std::path::Path;

    const BEGIN: &str = "| metric | labels | |\n| --- | --- | --- |\n";

    fn rows() -> String {
        let mut rows = String::new();
        for metric in TABLE {
            let kind = if metric.kind == Kind::Gauge { String::new() } else { format!(" ({})", metric.kind.name()) };
            let _ = writeln!(rows, "| `{}`{kind} | {} | {} |", metric.name, metric.labels.join(", "), metric.help);
        }
        rows
    }

    /// The table in docs/monitoring.md is generated from this one; `UPDATE_DOCS=1` rewrites it.
    #[test]
    fn manual_lists_every_metric() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/monitoring.md");
        let page = std::fs::read_to_string(&path).unwrap();
        let (before, rest) = page.split_once(BEGIN).expect("the page has the table");
        let after = rest.find("\n\n").map_or("", |end| &rest[end + 1..]);
        let expected = [before, BEGIN, &rows(), after].concat();
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(&path, &expected).unwrap();
        }
        assert!(std::fs::read_to_string(&path).unwrap() == expected, "docs/monitoring.md is outdated; ./fix writes it");
    }

    #[test]
    fn names_follow_prometheus_conventions() {
        for metric in TABLE {
            let Metric { name, kind, help, .. } = *metric;
            assert!(name.starts_with("quorate_") && name.bytes().all(|byte| byte == b'_' || byte.is_ascii_lowercase()));
            assert_eq!(name.ends_with("_total"), kind == Kind::Counter, "{name}");
            assert!(!help.ends_with('.') && !help.contains(['\n', '\\', '|']), "{name}");
        }
    }

    /// The alert rules and the dashboard in packaging/monitoring use only metrics that exist.
    #[test]
    fn rules_and_dashboard_use_known_metrics() {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../packaging/monitoring");
        let mut used = 0;
        for file in ["prometheus-rules.yml", "grafana-board.json"] {
            let text = std::fs::read_to_string(directory.join(file)).unwrap();
            let words = text
                .split(|c: char| !c.is_ascii_alphanumeric() && c != '_')
                .filter(|word| word.starts_with("quorate_"));
            for word in words {
                let is_of = |metric: &Metric| {
                    let suffix = word.strip_prefix(metric.name);
                    let is_part = suffix.is_some_and(|suffix| ["_bucket", "_sum", "_count"].contains(&suffix));
                    word == metric.name || is_part && metric.kind == Kind::Histogram
                };
                assert!(TABLE.iter().any(is_of), "{file} uses {word}, which is no metric");
                used += 1;
            }
        }
        assert!(used > 20, "{used}");
    }
}
