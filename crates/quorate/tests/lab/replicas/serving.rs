//! The roles against the faults that leave a server running and useless. Each ends with clients that are served again or,
//! where no node can serve, with no move and a `check` that is CRITICAL.

use super::Fixture;
use lab::replicated_database::{ADDRESS, DATA, DEADLINE};
use lab::sql_clients::SqlClients;
use lab::{DiskCondition, monotonic_ns};
use rustix::process::Signal;

const ALL: &[&str] = &["n1", "n2", "n3"];
const IS_CRITICAL: &str = "quorate check | grep CRITICAL";
const MOVES: &str = "quorate group show DB -o json | grep -E '\"(owner|epoch)\"'";

#[derive(Clone, Copy, PartialEq, Debug)]
enum Fault {
    Disk(DiskCondition),
    PortClosed,
    Frozen,
}

const HUNG: Fault = Fault::Disk(DiskCondition::Hung);
const FULL: Fault = Fault::Disk(DiskCondition::Full);
const READ_ONLY: Fault = Fault::Disk(DiskCondition::ReadOnly);

impl Fixture {
    fn with_disks(nodes: usize) -> Option<Fixture> {
        let it = Fixture::start(nodes)?;
        for node in it.db.lab.nodes() {
            lab::or_skip(node.add_disk("/var/lib/postgresql"))?;
            it.sh(node.name(), "chown postgres /var/lib/postgresql");
        }
        Some(it)
    }

    fn inject(&self, fault: Fault, nodes: &[&str]) {
        for (name, node) in nodes.iter().map(|name| (name, self.db.lab.node(name))) {
            match fault {
                Fault::Disk(condition) => self.ok(node.set_disk(condition)),
                Fault::PortClosed => {
                    let rule = "type filter hook input priority 0; iifname != lo tcp dport 5432 drop";
                    self.sh(name, &format!("nft 'table inet wall {{ chain input {{ {rule}; }}; }}'"));
                }
                Fault::Frozen => drop(node.signal(Signal::STOP, |process| process.name == "postgres")),
            }
        }
    }

    /// Nothing but a new mount makes a read-only disk writable.
    fn heal(&self, fault: Fault, nodes: &[&str]) {
        for node in nodes {
            match fault {
                Fault::Disk(_) => self.ok(self.db.lab.node(node).set_disk(DiskCondition::Healthy)),
                Fault::PortClosed => drop(self.sh(node, "nft delete table inet wall")),
                Fault::Frozen => {}
            }
        }
    }
}

fn replicas_on_disks(nodes: usize) -> Option<Fixture> {
    Fixture::with_disks(nodes)
        .inspect(|it| assert_eq!(it.ok(it.db.create("Settings=wal_keep_size=0,max_wal_size=48MB")), "n1"))
}

fn primary_is_replaced(nodes: usize, fault: Fault) {
    let Some(it) = replicas_on_disks(nodes) else { return };
    let clients = it.ok(SqlClients::start(&it.db.lab, &[ADDRESS]));
    // A standby has to have reached the address once.
    it.eventually("n1", "sql 'select count(*) > 150 from ledger' | grep t");
    it.inject(fault, &["n1"]);
    let began = monotonic_ns();
    it.eventually("n2", "quorate group list | grep -E 'DB +Online +n[23]'");
    let gap = it.ok(clients.gap_since(began, DEADLINE).ok_or(lab::Skip("no commit".into())));
    eprintln!("{fault:?} with {nodes} replicas: no commit for {gap:?}");
    assert_eq!(it.ok(clients.missing(&it.db.lab, ADDRESS)), [0, 0]);
    if fault == Fault::PortClosed {
        it.eventually("n2", "quorate replica list | grep -E 'n1 .*streaming.*port cannot be reached'");
        it.sh("n2", "! quorate group move DB n1");
    }
    if fault != READ_ONLY {
        it.heal(fault, &["n1"]);
        assert_ne!(it.healthy(), "n1");
    }
}

#[test]
fn primary_whose_disk_hangs_is_replaced() {
    primary_is_replaced(3, HUNG);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn primary_that_does_not_serve_is_replaced() {
    for (nodes, fault) in
        [(3, FULL), (3, READ_ONLY), (3, Fault::PortClosed), (3, Fault::Frozen), (2, HUNG), (2, Fault::PortClosed)]
    {
        primary_is_replaced(nodes, fault);
    }
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn fault_of_all_replicas_moves_nothing() {
    let Some(it) = replicas_on_disks(3) else { return };
    let before = it.sh("n1", &format!("sql 'create table t ()'; {MOVES}"));
    for fault in [HUNG, FULL, Fault::PortClosed] {
        it.eventually("n1", "quorate check | grep -v CRITICAL && sql 'insert into t default values'");
        it.inject(fault, ALL);
        it.eventually("n2", IS_CRITICAL);
        // The fault lasts a while, and its repair reaches the primary last.
        it.sh("n1", "sleep 3");
        it.heal(fault, &["n3", "n2"]);
        it.sh("n1", "sleep 1");
        it.heal(fault, &["n1"]);
        it.eventually("n2", "quorate check | grep OK && sql 'insert into t default values'");
        assert_eq!(it.sh("n1", MOVES), before, "{fault:?}");
    }
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn busy_primary_stays() {
    let Some(it) = replicas_on_disks(3) else { return };
    let before = it.sh("n1", MOVES);
    it.inject(Fault::Disk(DiskCondition::Slow), &["n1"]);
    it.sh("n1", "sql 'create table t as select generate_series(1, 100000)'; sql checkpoint");
    // Longer than HealthCheckTimeout, with more clients than there are connections.
    it.sh(
        "n2",
        "for i in $(seq 1000); do grep -qs 'too many' /run/refused && break
         sql 'select pg_sleep(25)' 2>>/run/refused & sleep 0.05; done; wait; grep 'too many' /run/refused",
    );
    assert_eq!(it.sh("n1", MOVES), before);
    assert!(it.run("n1", "quorate events | grep -E 'failed on|resigned'").is_err());
}

/// Its data cannot follow it, so no other node can serve.
#[test]
#[ignore = "slow: ./check full ignored"]
fn single_database_reports_its_disk_and_is_restarted_if_frozen() {
    let Some(it) = Fixture::with_disks(2) else { return };
    it.sh("n1", &format!("runuser -u postgres -- {}/initdb --no-sync {DATA}", it.bin_directory()));
    it.sh("n1", &format!("echo 'host all all all trust' >>{DATA}/pg_hba.conf; install -d -o postgres /run/postgresql"));
    it.sh("n1", &format!("quorate role create database DB --data {DATA} --address {ADDRESS}; sql 'create table t ()'"));
    let before = it.sh("n1", MOVES);
    for fault in [Fault::Frozen, FULL, HUNG, READ_ONLY] {
        it.eventually("n2", "quorate check | grep OK");
        it.inject(fault, &["n1"]);
        if fault != Fault::Frozen {
            it.eventually("n2", IS_CRITICAL);
        }
        if fault != READ_ONLY {
            it.heal(fault, &["n1"]);
            it.eventually("n2", "sql 'insert into t default values'");
            assert_eq!(it.sh("n1", MOVES), before, "{fault:?}");
        }
    }
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn probes_do_not_fill_the_archive_of_an_idle_server() {
    let settings = "Settings=archive_mode=on,archive_command=true,archive_timeout=1,autovacuum=off";
    let Some(it) = Fixture::with_database(3, settings) else { return };
    it.sh("n1", "sql 'create table t ()'");
    // Several rounds of every probe without a new segment.
    let segment = "sql 'select pg_walfile_name(pg_current_wal_insert_lsn())'";
    it.eventually("n1", &format!("before=$({segment}); sleep 15; test $({segment}) = $before"));
}
