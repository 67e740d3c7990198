//! `--postgres`: faults in a replicated PostgreSQL, with a client at its address and one on each node.

use lab::replicated_database::{ADDRESS, DATA, DEADLINE, ReplicatedDatabase};
use lab::sql_clients::SqlClients;
use lab::{Cut, Networks, Process, Skip, Traffic, monotonic_ns, wait};
use std::collections::BTreeMap;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Fault {
    PowerOff,
    Isolate,
    CutTcp,
    KillServer,
    KillSupervisor,
    KillService,
    FreezeMachine,
    FreezeDaemons,
    FreezeServer,
    Switchover,
    /// Never the second fault, because two restores may destroy both copies of a commit.
    Restore,
}

const FAULTS: [Fault; 11] = {
    use Fault::*;
    [
        Restore,
        PowerOff,
        Isolate,
        CutTcp,
        KillServer,
        KillSupervisor,
        KillService,
        FreezeMachine,
        FreezeDaemons,
        FreezeServer,
        Switchover,
    ]
};

struct Target {
    clients: SqlClients,
    database: ReplicatedDatabase,
}

/// Returns `Err` for a violation too.
pub fn run(quorate: &Path, nodes: usize, seed: u64, duration: Duration) -> Result<(), Skip> {
    let database = ReplicatedDatabase::bootstrap(quorate, nodes)?;
    database.create("--commit strict --read-address 10.77.0.101")?;
    let target = Target { clients: SqlClients::start(&database.lab, &[ADDRESS])?, database };
    let mut names = Vec::from_iter(target.database.lab.nodes().iter().map(lab::Node::name));
    let mut primary = String::new();
    for node in &names {
        target.reboot(node, &format!("cp -a {DATA} {DATA}.old"))?;
        primary = target.verify()?;
    }
    let (mut random, until) = (fastrand::Rng::with_seed(seed), Instant::now() + duration);
    let (mut counts, mut doubles, mut slowest) = (BTreeMap::<Fault, u32>::new(), 0, Duration::ZERO);
    while Instant::now() < until {
        random.shuffle(&mut names);
        if random.bool() {
            names.sort_by_key(|node| *node != primary);
        }
        let faults = [FAULTS[random.usize(..FAULTS.len())], FAULTS[random.usize(1..FAULTS.len())]];
        let count = random.usize(1..=2);
        for (index, fault) in faults.into_iter().enumerate().take(count) {
            eprint!("{fault:?} at {}{}, ", names[index], if names[index] == primary { " (primary)" } else { "" });
            target.inject(fault, names[index], names[1 - index])?;
            *counts.entry(fault).or_default() += 1;
            sleep(Duration::from_millis(random.u64(if index + 1 < count { 0..2_200 } else { 500..6_000 })));
        }
        names.iter().take(count).try_for_each(|node| target.heal(node))?;
        let healed = Instant::now();
        primary = target.verify()?;
        eprintln!("healthy after {:.1?}", healed.elapsed());
        (doubles, slowest) = (doubles + count - 1, slowest.max(healed.elapsed()));
    }
    let [committed, read] = ["committed", "read"].map(|kind| target.clients.rows(kind).len());
    println!("{counts:?}, {doubles} times two at once; slowest recovery {slowest:.1?}");
    println!(
        "{committed} commits and {read} reads, none lost\n{}",
        target.database.shell("n1", "quorate replica list")?
    );
    Ok(())
}

impl Target {
    fn inject(&self, fault: Fault, node: &str, other: &str) -> Result<(), Skip> {
        let ReplicatedDatabase { lab, cluster, .. } = &self.database;
        let is_server = |process: &Process| process.name == "postgres";
        let is_supervisor = |process: &Process| process.arguments.iter().any(|word| word == "resource-postgresql");
        match fault {
            Fault::PowerOff => lab.power_off(node),
            Fault::Isolate => lab.isolate(node, Networks::Both),
            Fault::CutTcp => lab.cut(&[Cut { from: node, to: other, traffic: Traffic::Tcp }])?,
            Fault::KillServer => lab.node(node).kill_at_once(is_server),
            Fault::KillSupervisor => lab.node(node).kill_at_once(is_supervisor),
            Fault::KillService => lab.node(node).kill_at_once(|it| cluster.is_service(it) || cluster.is_supervisor(it)),
            Fault::FreezeMachine => drop(lab.freeze(node, |_| true)),
            // Nothing is left to stop the server, so it keeps serving its local client after it was deposed.
            Fault::FreezeDaemons => drop(lab.freeze(node, |it| !is_server(it) && it.name != "lab")),
            Fault::FreezeServer => drop(lab.freeze(node, is_server)),
            // It may be refused during another fault.
            Fault::Switchover => drop(self.database.shell(node, "timeout 2 quorate --no-wait group move DB")),
            Fault::Restore => self.reboot(
                node,
                &format!("mv {DATA} {DATA}.new; cp -a {DATA}.old {DATA}; rm -r {DATA}.old; mv {DATA}.new {DATA}.old"),
            )?,
        }
        Ok(())
    }

    fn reboot(&self, node: &str, meanwhile: &str) -> Result<(), Skip> {
        if self.database.lab.node(node).is_on() {
            self.database.lab.power_off(node);
        }
        self.database.boot(node, meanwhile)?;
        self.clients.start_on(&self.database.lab, node)
    }

    fn heal(&self, node: &str) -> Result<(), Skip> {
        let ReplicatedDatabase { lab, cluster, .. } = &self.database;
        lab.cut(&[])?;
        if !lab.node(node).is_on() {
            return self.reboot(node, "");
        }
        lab.heal(node, Networks::Both);
        lab.thaw(node);
        if !lab.node(node).processes().iter().any(|process| cluster.is_supervisor(process)) {
            cluster.start(lab, node);
        }
        Ok(())
    }

    /// Waits until all nodes have returned by themselves, and checks the rows. Returns the primary.
    fn verify(&self) -> Result<String, Skip> {
        let failed = |problem: &str| self.database.with_diagnosis(problem);
        self.clients.gap_since(monotonic_ns(), DEADLINE).ok_or_else(|| failed("writes do not resume"))?;
        self.database.wait_until_healthy()?;
        match wait::within(DEADLINE, || self.clients.missing(&self.database.lab, ADDRESS).ok()) {
            Some([0, 0]) => self.database.wait_until_healthy(),
            Some([committed, read]) => {
                Err(failed(&format!("{committed} commits and {read} rows that were read are lost")))
            }
            None => Err(failed("the address does not answer")),
        }
    }
}
