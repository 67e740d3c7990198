//! The roles for MariaDB and Redis, under a client that writes numbered rows. `ROUNDS` repeats the disturbances.

use super::Fixture;

struct Server {
    kind: &'static str,
    program: &'static str,
    /// Shell lines for the first primary.
    prepare: &'static str,
    /// Succeeds if the server of this node answers.
    ping: &'static str,
    /// Defines `put NUMBER`, which succeeds if the write was acknowledged, and `rows`.
    client: &'static str,
}

const MARIADB: Server = Server {
    kind: "mariadb",
    program: "mariadbd",
    ping: "mariadb -S /run/mariadb-DB/server.sock -e 'select 1'",
    prepare:
        "mariadb -S /run/mariadb-DB/server.sock -e 'create database shop; create table shop.t (id int primary key);
        create user app; grant select, insert on shop.* to app'",
    client: r#"ask() { timeout -s KILL 3 mariadb --no-defaults --connect-timeout=1 -NB -h 10.77.0.100 -u app shop -e "$1"; }
        put() { ask "insert into t values ($1)"; }; rows() { ask 'select id from t'; }"#,
};
const REDIS: Server = Server {
    kind: "redis",
    program: "redis-server",
    ping: "redis-cli -s /run/redis-DB/redis.sock ping",
    prepare: "true",
    client: r#"ask() { REDISCLI_AUTH=$(cat password) timeout -s KILL 3 redis-cli -h 10.77.0.100 "$@"; }
        put() { [ "$(ask sadd t "$1")" = 1 ]; }; rows() { ask smembers t; }"#,
};

struct Role {
    it: Fixture,
    server: Server,
    writer: std::process::Child,
}

impl Drop for Role {
    fn drop(&mut self) {
        drop(self.writer.kill());
        drop(self.writer.wait());
    }
}

impl Role {
    fn create(server: Server) -> Option<Role> {
        let it = lab::program_or_skip(server.program).and_then(|_| Fixture::start(3))?;
        let create = format!("quorate -o json --timeout 120s role create {} DB --address 10.77.0.100", server.kind);
        let created: serde_json::Value = serde_json::from_str(&it.sh("n1", &create)).unwrap();
        let password = created["superuser_password"].as_str().unwrap_or_default();
        std::fs::write(it.db.lab.dir().join("password"), password).unwrap();
        it.sh(&it.healthy(), server.prepare);
        let writes =
            "n=0; while :; do n=$((n + 1)); put $n >/dev/null 2>&1 && echo $n >>acknowledged; sleep 0.01; done";
        let writer = client(&it, &server, writes).spawn().unwrap();
        Some(Role { it, server, writer })
    }

    fn acknowledged(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.it.db.lab.dir().join("acknowledged")).unwrap_or_default();
        text.lines().map(String::from).collect()
    }

    /// Waits for a new write, and returns the earlier ones that the database lacks.
    fn lost(&self) -> Vec<String> {
        let before = self.acknowledged();
        let rows = lab::wait::within(super::DEADLINE, || {
            (self.acknowledged().len() > before.len() + 1).then_some(())?;
            client(&self.it, &self.server, "rows").output().ok().filter(|output| output.status.success())
        });
        let rows = self.it.ok(rows.ok_or_else(|| lab::Skip("the database takes no writes".into())));
        let rows = String::from_utf8(rows.stdout).unwrap();
        let rows = std::collections::BTreeSet::from_iter(rows.lines());
        before.into_iter().filter(|row| !rows.contains(row.as_str())).collect()
    }

    /// Runs a planned step, in which `$primary` and `$standby` name two nodes.
    fn planned(&self, lines: &str) {
        let primary = self.it.healthy();
        let standby = lab::NODES.into_iter().find(|node| *node != primary).unwrap();
        let before = self.lost();
        self.it.sh(standby, &format!("primary={primary} standby={standby}; {lines}"));
        assert_eq!(self.lost(), before, "{lines}");
    }

    fn run_round(&self) {
        self.planned("quorate group move DB $standby");
        self.planned("quorate node drain $primary; quorate node resume $primary");
        self.planned("quorate resource restart DB-replica@$standby");
        let (lab, primary) = (&self.it.db.lab, self.it.healthy());
        self.it.sh(&primary, self.server.ping);
        lab.isolate(&primary, lab::Networks::Both);
        self.lost();
        self.it.sh(&primary, &format!("! timeout -s KILL 2 {}", self.server.ping));
        lab.heal(&primary, lab::Networks::Both);
        let primary = self.it.healthy();
        lab.power_off(&primary);
        self.lost();
        self.it.ok(self.it.db.boot(&primary, ""));
        self.it.healthy();
    }

    /// Returns the writes that were lost.
    fn run_rounds(&self) -> Vec<String> {
        let rounds = std::env::var("ROUNDS").map_or(1, |rounds| rounds.parse().unwrap());
        (0..rounds).for_each(|_| self.run_round());
        let lost = self.lost();
        println!("{rounds} rounds: {} writes, {} lost", self.acknowledged().len(), lost.len());
        lost
    }
}

fn client(it: &Fixture, server: &Server, lines: &str) -> std::process::Command {
    let mut command = it.db.lab.client("sh");
    command.arg("-c").arg(format!("cd {}; {}; {lines}", it.db.lab.dir().display(), server.client));
    command
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn mariadb_loses_no_commit() {
    let Some(role) = Role::create(MARIADB) else { return };
    assert_eq!(role.run_rounds(), [""; 0]);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn mariadb_confirms_no_commit_without_a_standby() {
    let Some(role) = Role::create(MARIADB) else { return };
    let it = &role.it;
    let block = "nft 'table ip block { chain out { type filter hook output priority 0; tcp dport 3306 reject with tcp reset; }; }'";
    lab::NODES.iter().for_each(|node| drop(it.sh(node, block)));
    let primary = it.healthy();
    it.db.lab.power_off(&primary);
    let survivor = lab::NODES.into_iter().find(|node| *node != primary).unwrap();
    it.eventually(survivor, "quorate replica list | grep 'no standby replicates'");
    assert!(!client(it, &role.server, "put -1").status().unwrap().success());
    assert!(client(it, &role.server, "rows >/dev/null").status().unwrap().success());
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn mariadb_survives_a_loss_of_all_power_and_replaces_an_emptied_standby() {
    let Some(role) = Role::create(MARIADB) else { return };
    let it = &role.it;
    role.lost();
    lab::NODES.iter().for_each(|node| it.db.lab.power_off(node));
    lab::NODES.iter().for_each(|node| it.ok(it.db.boot(node, "")));
    assert_eq!(role.lost(), [""; 0]);
    role.planned(
        "ls /run/mariadb-*.sql; quorate group offline DB-replica@$standby; test ! -e /run/mariadb-*.sql
        rm -r /var/lib/mariadb-DB; quorate group online DB-replica@$standby",
    );
    role.planned("quorate group move DB $standby");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn redis_loses_no_write_in_a_planned_step() {
    Role::create(REDIS).inspect(|role| drop(role.run_rounds()));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn role_does_not_start_without_its_data() {
    let Some(role) = Role::create(REDIS) else { return };
    role.it.sh("n1", "quorate group offline DB; quorate group offline DB-replica");
    lab::NODES.iter().for_each(|node| drop(role.it.sh(node, "rm -r /var/lib/redis-DB")));
    role.it.sh("n1", "! quorate group online DB-replica; quorate events | grep 'has no data, and no primary runs'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn mariadb_fails_over_beside_a_stopped_and_a_broken_standby() {
    let Some(role) = Role::create(MARIADB) else { return };
    let (it, primary) = (&role.it, role.it.healthy());
    let standbys = lab::NODES.into_iter().filter(|node| *node != primary);
    for (standby, sql) in standbys.zip(["stop slave sql_thread", "drop table shop.t"]) {
        it.sh(standby, &format!("mariadb -S /run/mariadb-DB/server.sock -e '{sql}'"));
    }
    role.lost();
    it.db.lab.power_off(&primary);
    let stopped = lab::NODES.into_iter().find(|node| *node != primary).unwrap();
    it.eventually(stopped, &format!("quorate replica list | grep '{stopped} *Primary'"));
    // Commits need a standby that works.
    it.ok(it.db.boot(&primary, ""));
    assert_eq!(role.lost(), [""; 0]);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn killed_standby_is_restarted_and_a_drain_can_follow_a_move() {
    let Some(role) = Role::create(REDIS) else { return };
    role.planned("quorate group move DB $standby; quorate node drain $standby; quorate node resume $standby");
    role.planned(
        "pkill -KILL redis-server; timeout 40 sh -c 'until redis-cli -s /run/redis-DB/redis.sock ping; do sleep 1; done'",
    );
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn move_of_redis_waits_for_a_running_script() {
    let Some(role) = Role::create(REDIS) else { return };
    let script = r#"ask() { REDISCLI_AUTH=$(cat password) redis-cli -h 10.77.0.100 "$@"; }
        ask eval "local t = redis.call('time')[1]; while redis.call('time')[1] - t < 12 do end" 0 >/dev/null 2>&1 &
        until ask ping 2>&1 | grep -q BUSY; do sleep 0.1; done"#;
    let (it, primary) = (&role.it, role.it.healthy());
    let standby = lab::NODES.into_iter().find(|node| *node != primary).unwrap();
    assert!(client(it, &role.server, script).status().unwrap().success());
    it.sh(standby, &format!("quorate group move DB {standby}"));
    assert_eq!((it.healthy().as_str(), role.lost()), (standby, vec![]));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn mariadb_moves_despite_a_lock_and_changes_its_password() {
    let Some(role) = Role::create(MARIADB) else { return };
    let (it, primary) = (&role.it, role.it.healthy());
    let sql = "mariadb -NB -S /run/mariadb-DB/server.sock";
    let lock = "create table shop.held (id int); lock tables shop.held write;";
    it.db.lab.node(&primary).spawn("lock", &["sh", "-c", &format!("{{ echo '{lock}'; sleep 1000; }} | {sql}")]);
    it.eventually(&primary, &format!("{sql} -e 'show open tables in shop where In_use' | grep held"));
    role.planned("quorate group move DB $standby");
    assert_eq!(it.sh(&primary, &format!("{sql} -e 'select @@read_only'")), "1");
    role.planned(
        "echo changed | quorate secret set mariadb-DB
        quorate group offline DB DB-replica; quorate group online DB-replica; quorate group online DB",
    );
    role.planned("quorate group move DB $standby");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn new_redis_role_does_not_guess_which_keys_are_the_latest() {
    let Some(role) = Role::create(REDIS) else { return };
    let it = &role.it;
    role.planned("quorate group move DB $standby");
    let primary = it.healthy();
    role.lost();
    it.sh("n1", "quorate role delete DB --force; quorate role create redis DB --address 10.77.0.100 --no-wait");
    it.eventually("n1", "quorate explain DB | grep force-promotion");
    it.sh("n1", &format!("quorate replica force-promotion DB --node {primary} --accept-data-loss"));
    assert_eq!((role.lost(), it.healthy()), (vec![], primary));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn mariadb_without_a_free_connection_stays_and_can_be_moved() {
    let Some(role) = Role::create(MARIADB) else { return };
    let (it, primary) = (&role.it, role.it.healthy());
    let sql = "mariadb -NB -S /run/mariadb-DB/server.sock";
    it.sh(&primary, &format!("{sql} -e 'set global max_connections = 10'"));
    let hold = format!("for n in $(seq 12); do tail -f /dev/null | {sql} & done; wait");
    it.db.lab.node(&primary).spawn("clients", &["sh", "-c", &hold]);
    it.eventually(&primary, &format!("{sql} -e 'do 0' 2>&1 | grep 'Too many connections'"));
    // Each `monitor` runs a SELECT.
    let selects = "$(mariadb -NB -h 127.0.0.1 -P 13306 -u replication -p$(sed -n \"s/.*BY '\\(.*\\)';/\\1/p\" /run/mariadb-*.sql | tail -1) \
        -e 'show global status like \"Com_select\"' | cut -f2)";
    it.sh(&primary, &format!("echo {selects} >/run/selects"));
    it.eventually(&primary, &format!("test {selects} -gt $(($(cat /run/selects) + 2))"));
    it.sh(&primary, "! quorate events | grep ' failed on '");
    let standby = lab::NODES.into_iter().find(|node| *node != primary).unwrap();
    it.sh(standby, &format!("quorate group move DB {standby}"));
    assert_eq!((role.lost(), it.healthy().as_str()), (vec![], standby));
}
