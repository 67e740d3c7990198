//! Puts random configurations through the same faults in Pacemaker's scheduler and, imported, in our state machine.
//!
//! A resource may end up elsewhere, or be restarted in only one of them, only if the report has a finding about it or
//! about something that constraints connect it with. The generator leaves out whatever is approximated for other reasons.

mod generator;
mod imported;
mod original;

use config_import::Verdict;
use generator::RandomCib;
use imported::Imported;
use original::Original;
use std::collections::BTreeSet;

/// A resource, and the number of a node.
type Instance = (String, u32);

#[derive(Clone, Debug)]
enum Fault {
    NodeLoss(u32),
    NodeReturn(u32),
    Crash(Instance),
    /// It crashes, and no longer starts on that node.
    Breakage(Instance),
}

#[derive(Clone, Default, PartialEq, Debug)]
struct Observation {
    running: BTreeSet<Instance>,
    /// What has been started since the last fault.
    started: BTreeSet<Instance>,
}

impl Observation {
    /// Attempts on a node that was then given up do not count.
    fn differences<'a>(&'a self, other: &'a Observation) -> impl Iterator<Item = &'a String> {
        let restarts = self.started.symmetric_difference(&other.started).filter(|it| self.running.contains(*it));
        self.running.symmetric_difference(&other.running).chain(restarts).map(|(resource, _)| resource)
    }
}

fn scenarios(cib: &RandomCib, running: &BTreeSet<Instance>) -> Vec<Vec<Fault>> {
    let mut all = Vec::from_iter((1..=cib.nodes).map(|node| vec![Fault::NodeLoss(node), Fault::NodeReturn(node)]));
    let mut instances = Vec::from_iter(running);
    instances.dedup_by_key(|it| &it.0);
    // Five crashes exceed the cluster's own default, but would take too long for every resource.
    all.extend(instances.last().map(|it| vec![Fault::Crash((*it).clone()); 5]));
    all.extend(instances.into_iter().map(|it| vec![Fault::Crash(it.clone()), Fault::Breakage(it.clone())]));
    all
}

/// Returns whether the report calls everything exact and whether both behave alike, or else an unreported difference.
fn compare(seed: u64) -> Result<[bool; 2], String> {
    let cib = RandomCib::new(seed);
    let import = crate::import_bytes(cib.to_xml()).unwrap();
    let findings = Vec::from_iter(import.report.findings().filter(|it| it.verdict != Verdict::Exact));
    let excused =
        BTreeSet::from_iter(findings.iter().flat_map(|it| cib.resources_related_to(it.construct.location.line)));
    let original = Original::start(cib.to_xml());
    let imported = Imported::start(cib.nodes, &import.configuration, &original.observed.running);
    let mut is_same = true;
    let mut check = |faults: &[Fault], theirs: &Observation, ours: &Observation| {
        is_same &= theirs.differences(ours).next().is_none();
        match theirs.differences(ours).find(|it| !excused.contains(it)) {
            Some(resource) => Err(format!(
                "seed {seed}: {resource} after {faults:?}\nPacemaker {theirs:?}\nQuorate   {ours:?}\n{cib}"
            )),
            None => Ok(()),
        }
    };
    check(&[], &original.observed, &imported.observed)?;
    for faults in scenarios(&cib, &original.observed.running) {
        let (mut original, mut imported) = (original.clone(), imported.clone());
        for (index, fault) in faults.iter().enumerate() {
            if matches!(fault, Fault::Crash(it) | Fault::Breakage(it) if !original.observed.running.contains(it)) {
                break;
            }
            original.inject(fault);
            imported.inject(fault);
            check(&faults[..=index], &original.observed, &imported.observed)?;
        }
    }
    Ok([excused.is_empty(), is_same])
}

/// `SEEDS=500..600` selects other configurations.
#[test]
#[ignore = "needs crm_simulate, and takes minutes"]
fn every_difference_from_crm_simulate_is_reported() {
    let seeds = std::env::var("SEEDS").unwrap_or("0..500".into());
    let (from, to) = seeds.split_once("..").expect("SEEDS is FROM..TO");
    let results = Vec::from_iter((from.parse().unwrap()..to.parse().unwrap()).map(compare));
    let [exact, same] = [0, 1].map(|index| results.iter().flatten().filter(|it| it[index]).count());
    let unreported = results.iter().filter_map(|it| it.as_ref().err()).inspect(|it| println!("{it}")).count();
    println!(
        "{} configurations: {exact} reported as exact, {same} behave alike, {unreported} have an unreported difference",
        results.len()
    );
    assert_eq!(unreported, 0);
    assert!(2 * exact >= same, "most of what behaves alike has to be called exact");
}
