//! Debian's promotable agents, unchanged.

use super::Fixture;

fn create_role(it: &Fixture, agent: &str, parameters: &str) {
    it.sh(
        "n1",
        &format!(
            "quorate group create DB-replica; quorate group set DB-replica Copies=all
         quorate resource create DB-replica --group DB-replica --type {agent} PromotedMax=1 {parameters}
         quorate resource set DB-replica LooksAlivePollInterval=3s
         quorate group create DB; quorate group depend DB --add DB-replica
         quorate resource create primary --group DB --type 'Primary Role'
         quorate resource create address --group DB --type 'IP Address' Address=10.77.0.100
         quorate resource depend address --add primary
         quorate group online DB-replica; quorate group online DB"
        ),
    );
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn redis_switches_over_and_fails_over() {
    let Some(it) = lab::program_or_skip("redis-server").and_then(|_| Fixture::start(3)) else { return };
    for node in lab::NODES {
        it.sh(
            node,
            r"printf 'protected-mode no\ndir /var/lib/redis\nrepl-diskless-sync-delay 0\n' >/etc/redis/redis.conf",
        );
    }
    create_role(&it, "ocf:heartbeat:redis", "config=/etc/redis/redis.conf Leftover=none");
    let redis = "timeout 3 redis-cli -h 10.77.0.100";
    let write = |key: &str| it.eventually("n3", &format!(r"printf 'set {key} 1\nwait 2 1000\n' | {redis} | grep 2"));
    write("first");
    let target = if it.healthy() == "n2" { "n1" } else { "n2" };
    it.sh("n1", &format!("quorate group move DB {target}"));
    write("second");
    it.db.lab.power_off(target);
    assert_eq!(it.eventually("n3", &format!("{redis} incr second; {redis} get first")), "2\n1");
    it.ok(it.db.boot(target, ""));
    write("third");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn pgsqlms_switches_over_recovers_a_standby_and_fails_over() {
    if !std::path::Path::new("/usr/lib/ocf/resource.d/heartbeat/pgsqlms").exists() {
        return lab::skip("apt-get install resource-agents-paf");
    }
    let Some(it) = Fixture::start(3) else { return };
    let (bin, data) = (it.bin_directory(), "/var/lib/postgresql/paf");
    let run = format!("runuser -u postgres -- {bin}");
    it.sh("n1", &format!(
        "{run}/initdb --no-sync {data}; echo 'host all,replication all all trust' >>{data}/pg_hba.conf
         printf '%s\\n' \"listen_addresses='*'\" unix_socket_directories=\\'/dev/shm\\' wal_keep_size=128MB >>{data}/postgresql.conf
         {run}/pg_ctl start -D {data} -l /dev/null"
    ));
    ["n2", "n3"].iter().for_each(|node| drop(it.sh(node, &format!("{run}/pg_basebackup -h n1 -c fast -D {data}"))));
    it.sh("n1", &format!("{run}/pg_ctl stop -D {data}"));
    for node in lab::NODES {
        let upstream = format!("host=n1,n2,n3 target_session_attrs=primary connect_timeout=2 application_name={node}");
        it.sh(
            node,
            &format!("echo \"primary_conninfo='{upstream}'\nwal_receiver_timeout=5s\" >>{data}/postgresql.conf"),
        );
    }
    create_role(&it, "ocf:heartbeat:pgsqlms", &format!("bindir={bin} pgdata={data} pghost=/dev/shm"));
    let all_stream = || {
        it.eventually(
            "n1",
            "sql 'select count(*) from pg_stat_replication' | grep 2
        test $(quorate replica list | grep -c 'Standby.*score [0-9][0-9][0-9]') = 2",
        )
    };
    it.sh("n1", "sql 'create table t as select 7'");
    all_stream();
    it.sh("n1", "quorate group move DB n2");
    all_stream();
    it.db.lab.node("n3").kill_at_once(|process| process.name == "postgres");
    it.eventually("n1", "sql 'table t' n3");
    all_stream();
    it.db.lab.power_off("n2");
    assert_eq!(it.eventually("n1", "sql 'create table u (); table t'"), "7");
}

/// The agent refuses `stop` while it is promoted, and its state file outlives the node's processes.
#[test]
#[ignore = "slow: ./check full ignored"]
fn node_rejoins_after_it_was_lost_with_a_promoted_copy() {
    let Some(it) = Fixture::start(3) else { return };
    let state = "/var/lib/postgresql/stateful";
    create_role(&it, "ocf:heartbeat:Stateful", &format!("state={state}"));
    let is_promoted = |node: &&str| it.sh(node, &format!("cat {state}")) == "master";
    let primary = lab::NODES.into_iter().find(is_promoted).unwrap();
    it.db.lab.power_off(primary);
    it.ok(it.db.boot(primary, ""));
    it.eventually(primary, &format!("grep slave {state}"));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn commands_wait_for_slow_notifications() {
    if !std::path::Path::new("/usr/lib/ocf/resource.d/pacemaker/Stateful").exists() {
        return lab::skip("apt-get install pacemaker-resource-agents");
    }
    let Some(it) = Fixture::start(3) else { return };
    let state = "/var/lib/postgresql/stateful";
    create_role(&it, "ocf:pacemaker:Stateful", &format!("state={state} notify_delay=3"));
    for kind in ["group", "resource"] {
        let is_promoted = |node: &&str| it.sh(node, &format!("cat {state}")) == "Promoted";
        let node = lab::NODES.into_iter().find(is_promoted).unwrap();
        it.sh(node, &format!("quorate {kind} offline DB-replica@{node} && test ! -e {state}"));
        it.sh(node, &format!("quorate {kind} online DB-replica@{node} && test -e {state}"));
        it.sh(node, "quorate group online DB");
    }
}
