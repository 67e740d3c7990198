//! What the probe's records mean: how long no node answered, which answered when, and whether two did.
//!
//! Pure: records in, figures out.
//!
//! An **owner** is a node under an epoch. It owns from the first to the last request that it answered, by the time of *sending*, on
//! whichever stream: so a slow answer does not make a node an owner for longer. Programs that know no epoch (0) own until they have not
//! answered for [`SILENCE_NS`]. While two owners own, there is **dual** time.

use std::collections::BTreeMap;

/// An owner without an epoch that was silent for this long has ended; what it answers later is another ownership.
pub const SILENCE_NS: u64 = 100_000_000;
/// A pause between two answers that is longer than this is lost time: three requests in a row.
pub const LOST_NS: u64 = 20_000_000;
/// An answer that took longer than this was kept somewhere.
pub const LATE_NS: u64 = 20_000_000;

/// The client that asked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Stream {
    /// An ordinary client.
    Client,
    /// The client that reaches only the node of this number.
    Direct(u8),
}

/// One answered request. Times are of CLOCK_MONOTONIC.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProbeResponse {
    pub stream: Stream,
    /// Which of the probe's targets, from 0.
    pub target: usize,
    pub sequence: u64,
    pub sent_ns: u64,
    pub received_ns: u64,
    /// Empty when it is not known, which is so for an ordinary client's ping.
    pub node: String,
    pub epoch: u64,
}

/// From the first to the last request that this owner answered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Ownership {
    pub node: String,
    pub epoch: u64,
    pub from_ns: u64,
    pub to_ns: u64,
    /// When its first answer was received.
    pub first_received_ns: u64,
}

/// What happened to one target in a window.
#[derive(Clone, PartialEq, Debug)]
pub struct Outage {
    /// The longest time between two answers that the client received, the edges of the window included.
    pub longest_gap_ms: f64,
    /// Sum of the pauses longer than [`LOST_NS`].
    pub lost_ms: f64,
    /// No node answered the client in the last 200 ms of the window.
    pub down_at_end: bool,
    /// Time in the window in which two owned.
    pub dual_ms: f64,
    /// Answers received in the window from an owner, to requests that were sent when a later owner had begun to answer. 0 means
    /// that no two owned, not even for an instant.
    pub dual_responses: usize,
    /// Answers of an owner that arrived in the window, after [`LATE_NS`] or more, when a later owner had been heard: such as those that were
    /// stuck in a frozen program.
    pub late_responses: usize,
    /// The nodes that answered in the window or just before it, in the order of their beginning.
    pub owners: Vec<Ownership>,
}

impl Outage {
    /// `n1>n2`: the nodes that answered.
    pub fn path(&self) -> String {
        let mut names: Vec<&str> = self.owners.iter().map(|owner| owner.node.as_str()).collect();
        names.dedup();
        if names.is_empty() { "-".to_owned() } else { names.join(">") }
    }
}

/// When a node that is accepted first answered the client's request for this target, sent at `from_ns` or later (ns, the time of
/// receipt): for many addresses that come back one after the other.
pub fn first_response_ns(
    responses: &[ProbeResponse],
    target: usize,
    from_ns: u64,
    accept: impl Fn(&str) -> bool,
) -> Option<u64> {
    let is_match = |response: &&ProbeResponse| {
        response.stream == Stream::Client
            && response.target == target
            && response.sent_ns >= from_ns
            && accept(&response.node)
    };
    responses.iter().filter(is_match).map(|response| response.received_ns).min()
}

/// The last request that this node answered before or at `to_ns`, on any stream (ns, the time of sending): for a gate, which has to
/// end the traffic by an instant.
pub fn last_answered_request_ns(responses: &[ProbeResponse], target: usize, node: &str, to_ns: u64) -> Option<u64> {
    let is_match =
        |response: &&ProbeResponse| response.target == target && response.node == node && response.sent_ns <= to_ns;
    responses.iter().filter(is_match).map(|response| response.sent_ns).max()
}

/// The window begins at a fault and ends when its consequences are over. `target` counts from 0.
pub fn outage(responses: &[ProbeResponse], target: usize, from_ns: u64, to_ns: u64) -> Outage {
    let of_target = || responses.iter().filter(move |response| response.target == target);
    let mut received: Vec<u64> =
        of_target().filter(|response| response.stream == Stream::Client).map(|response| response.received_ns).collect();
    received.sort_unstable();
    // The last answer before the fault is where the gap begins.
    let before = received.iter().copied().filter(|at| *at < from_ns && at + SILENCE_NS > from_ns).max();
    let inside = received.iter().copied().filter(|at| (from_ns..=to_ns).contains(at));
    let points: Vec<u64> = [before.unwrap_or(from_ns)].into_iter().chain(inside).chain([to_ns]).collect();
    let gaps = || points.windows(2).map(|pair| pair[1] - pair[0]);
    let last = points[points.len() - 2];

    // All answers that were ever received decide which node owned: else an old one that was stuck would look like a first one.
    let all: Vec<&ProbeResponse> = of_target().filter(|response| response.received_ns <= to_ns).collect();
    let mut owners = ownerships(&all);
    let inside = || all.iter().filter(|response| response.received_ns >= from_ns);
    let dual_responses = inside().filter(|response| is_dual(response, &owners)).count();
    let late_responses = inside().filter(|response| is_late(response, &owners)).count();
    let dual_ms = ms(dual_ns(&owners, from_ns, to_ns));
    owners.retain(|owner| owner.to_ns + SILENCE_NS >= from_ns);
    Outage {
        longest_gap_ms: ms(gaps().max().unwrap_or(0)),
        lost_ms: ms(gaps().filter(|gap| *gap > LOST_NS).sum()),
        down_at_end: last + 2 * SILENCE_NS < to_ns,
        dual_ms,
        dual_responses,
        late_responses,
        owners,
    }
}

fn ms(ns: u64) -> f64 {
    ns as f64 / 1e6
}

fn ownerships(responses: &[&ProbeResponse]) -> Vec<Ownership> {
    let mut by_owner: BTreeMap<(&str, u64), Vec<&ProbeResponse>> = BTreeMap::new();
    for response in responses.iter().filter(|response| !response.node.is_empty()) {
        by_owner.entry((&response.node, response.epoch)).or_default().push(response);
    }
    let mut owners: Vec<Ownership> = Vec::new();
    for ((node, epoch), mut responses) in by_owner {
        responses.sort_by_key(|response| response.sent_ns);
        let first_of_this = owners.len();
        for response in responses {
            match owners[first_of_this..].last_mut() {
                Some(owner) if epoch > 0 || response.sent_ns <= owner.to_ns + SILENCE_NS => {
                    owner.to_ns = response.sent_ns;
                    owner.first_received_ns = owner.first_received_ns.min(response.received_ns);
                }
                _ => owners.push(Ownership {
                    node: node.to_owned(),
                    epoch,
                    from_ns: response.sent_ns,
                    to_ns: response.sent_ns,
                    first_received_ns: response.received_ns,
                }),
            }
        }
    }
    owners.sort_by(|a, b| (a.from_ns, a.epoch, &a.node).cmp(&(b.from_ns, b.epoch, &b.node)));
    owners
}

/// Time in the window covered by owners of more than one node.
fn dual_ns(owners: &[Ownership], start_ns: u64, end_ns: u64) -> u64 {
    let mut overlaps: Vec<(u64, u64)> = Vec::new();
    for (index, owner) in owners.iter().enumerate() {
        overlaps.extend(later_owners(index, owners).map(|other| (other.from_ns, other.to_ns.min(owner.to_ns))));
    }
    overlaps.sort_unstable();
    let (mut counted_until, mut total) = (start_ns, 0);
    for (from, to) in overlaps {
        let to = to.min(end_ns);
        total += to.saturating_sub(from.max(counted_until));
        counted_until = counted_until.max(to);
    }
    total
}

/// The ownership that the answer belongs to, as a place in the list.
fn ownership_index(response: &ProbeResponse, owners: &[Ownership]) -> Option<usize> {
    owners.iter().position(|owner| {
        owner.node == response.node
            && owner.epoch == response.epoch
            && (owner.from_ns..=owner.to_ns).contains(&response.sent_ns)
    })
}

/// Another process of the same node is another owner only by its epoch, and needs no gate: it is the same machine.
fn later_owners(index: usize, owners: &[Ownership]) -> impl Iterator<Item = &Ownership> {
    owners[index + 1..].iter().filter(move |owner| owner.node != owners[index].node)
}

fn is_dual(response: &ProbeResponse, owners: &[Ownership]) -> bool {
    let supersedes =
        |owner: &Ownership| response.sent_ns >= owner.from_ns && supersedes_until(owner) >= response.sent_ns;
    ownership_index(response, owners).is_some_and(|index| later_owners(index, owners).any(supersedes))
}

fn is_late(response: &ProbeResponse, owners: &[Ownership]) -> bool {
    let supersedes = |owner: &Ownership| {
        response.received_ns > owner.first_received_ns && supersedes_until(owner) >= response.received_ns
    };
    response.received_ns - response.sent_ns >= LATE_NS
        && ownership_index(response, owners).is_some_and(|index| later_owners(index, owners).any(supersedes))
}

/// An epoch is never taken back: its owner has replaced the earlier ones for good. Without epochs the earlier one is the owner
/// again when the later one has ended.
fn supersedes_until(owner: &Ownership) -> u64 {
    if owner.epoch > 0 { u64::MAX } else { owner.to_ns }
}

/// How many of the ordinary client's requests since `from_ns` were never answered, although later ones were. Unlike a gap, it does not grow when the
/// machine is slow.
pub fn count_unanswered(responses: &[ProbeResponse], from_ns: u64) -> u64 {
    let of_client =
        responses.iter().filter(|response| response.stream == Stream::Client && response.sent_ns >= from_ns);
    let answered: std::collections::BTreeSet<u64> = of_client.map(|response| response.sequence).collect();
    answered.first().zip(answered.last()).map_or(0, |(first, last)| last - first + 1 - answered.len() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;
    /// Far from zero, so that nothing before it is out of range.
    const T0: u64 = 10_000 * MS;

    /// Answers to requests sent every 5 ms from `from` up to, not including, `to` (ms after T0), each after 0.2 ms.
    fn responses(stream: Stream, node: &str, epoch: u64, from: u64, to: u64) -> Vec<ProbeResponse> {
        (from..to)
            .step_by(5)
            .map(|at| ProbeResponse {
                stream,
                target: 0,
                sequence: at,
                sent_ns: T0 + at * MS,
                received_ns: T0 + at * MS + MS / 5,
                node: node.to_owned(),
                epoch,
            })
            .collect()
    }

    fn client(node: &str, epoch: u64, from: u64, to: u64) -> Vec<ProbeResponse> {
        responses(Stream::Client, node, epoch, from, to)
    }

    fn analyze(responses: Vec<Vec<ProbeResponse>>, from: u64, to: u64) -> Outage {
        outage(&responses.concat(), 0, T0 + from * MS, T0 + to * MS)
    }

    #[test]
    fn clean_failover_has_one_gap_and_no_overlap() {
        let result = analyze(vec![client("n1", 1, 0, 1000), client("n2", 2, 1400, 3000)], 1000, 3000);
        // From the answer to 995 to the answer to 1400.
        assert!((result.longest_gap_ms - 405.0).abs() < 0.01, "{result:?}");
        assert!((result.lost_ms - 405.0).abs() < 0.01);
        assert_eq!((result.dual_responses, result.late_responses, result.dual_ms), (0, 0, 0.0));
        assert_eq!(result.path(), "n1>n2");
        assert!(!result.down_at_end);
    }

    #[test]
    fn overlap_is_detected_even_if_client_sees_one_owner() {
        let old = responses(Stream::Direct(1), "n1", 1, 0, 1500);
        let new = responses(Stream::Direct(2), "n2", 2, 1202, 3000);
        let result = analyze(vec![client("n1", 1, 0, 1000), old, new, client("n2", 2, 1210, 3000)], 1000, 3000);
        // 1205, 1210, ... 1495 come from the old owner.
        assert_eq!(result.dual_responses, 59, "{result:?}");
        assert!((result.dual_ms - 293.0).abs() < 0.01, "{result:?}");
    }

    #[test]
    fn single_response_from_superseded_owner_is_dual() {
        let result = analyze(
            vec![client("n1", 1, 0, 1000), client("n2", 2, 1200, 3000), client("n1", 1, 2003, 2004)],
            1000,
            3000,
        );
        assert_eq!(result.dual_responses, 1);
        // Under one epoch it has owned all the time.
        assert!((result.dual_ms - 803.0).abs() < 0.01, "{result:?}");
        let result = analyze(
            vec![client("n1", 0, 0, 1000), client("n2", 0, 1200, 3000), client("n1", 0, 2003, 2013)],
            1000,
            3000,
        );
        // Without epochs it is a third owner, which began when the second one went on.
        assert!((result.dual_ms - 5.0).abs() < 0.01, "{result:?}");
        assert!(result.dual_responses > 0);
    }

    #[test]
    fn old_owner_becomes_valid_again_only_without_epochs() {
        let both = |a, b| vec![client("n1", a, 0, 3000), responses(Stream::Direct(2), "n2", b, 502, 1000)];
        let result = analyze(both(0, 0), 500, 1500);
        assert_eq!(result.dual_responses, 99, "{result:?}");
        assert_eq!(analyze(both(0, 0), 1500, 3000).dual_responses, 0);
        assert_eq!(analyze(both(1, 2), 1500, 3000).dual_responses, 300, "an old epoch still answers");
    }

    #[test]
    fn failback_is_not_dual() {
        let epochs = |a, b, c| vec![client("n1", a, 0, 500), client("n2", b, 700, 1200), client("n1", c, 1400, 2000)];
        for result in [analyze(epochs(1, 2, 3), 500, 2000), analyze(epochs(0, 0, 0), 500, 2000)] {
            assert_eq!((result.dual_responses, result.dual_ms), (0, 0.0), "{result:?}");
            assert_eq!(result.path(), "n1>n2>n1");
        }
    }

    #[test]
    fn responses_stuck_in_frozen_program_are_late() {
        let mut stuck = responses(Stream::Direct(1), "n1", 1, 1000, 1050);
        for response in &mut stuck {
            response.received_ns = T0 + 2500 * MS;
        }
        let result = analyze(vec![client("n1", 1, 0, 1000), client("n2", 2, 1200, 3000), stuck.clone()], 1000, 3000);
        assert_eq!((result.dual_responses, result.late_responses), (0, 10), "{result:?}");
        // No other node has answered when they arrive: the program was slow, that is all.
        let result = analyze(vec![client("n1", 1, 0, 1000), stuck], 1000, 3000);
        assert_eq!(result.late_responses, 0);
    }

    #[test]
    fn delayed_responses_count_in_the_window_of_their_arrival() {
        let mut stuck = responses(Stream::Direct(1), "n1", 0, 1000, 1700);
        for response in &mut stuck {
            response.received_ns = T0 + 5000 * MS;
        }
        let rest = vec![client("n1", 0, 0, 1000), client("n2", 0, 1300, 6000)];
        let all = [rest, vec![stuck]].concat();
        let result = analyze(all.clone(), 1000, 4000);
        assert_eq!((result.dual_responses, result.late_responses), (0, 0), "not received yet: {result:?}");
        let result = analyze(all, 4000, 6000);
        assert_eq!((result.dual_responses, result.late_responses), (80, 140), "{result:?}");
        assert_eq!(result.dual_ms, 0.0, "the requests were sent before the window");
        assert_eq!(result.path(), "n2");
    }

    #[test]
    fn gap_extends_to_end_of_window() {
        let result = analyze(vec![client("n1", 1, 0, 1000)], 1000, 3000);
        assert!(result.down_at_end);
        assert!((result.longest_gap_ms - 2004.8).abs() < 0.01, "{result:?}");
        let result = analyze(vec![], 1000, 3000);
        assert!((result.longest_gap_ms - 2000.0).abs() < 0.01);
        assert_eq!(result.path(), "-");
    }

    #[test]
    fn direct_streams_do_not_close_client_gaps() {
        let direct = responses(Stream::Direct(2), "n2", 2, 1000, 3000);
        let result = analyze(vec![client("n1", 1, 0, 1000), direct, client("n2", 2, 2000, 3000)], 1000, 3000);
        assert!((result.longest_gap_ms - 1005.0).abs() < 0.01, "{result:?}");
    }

    #[test]
    fn triple_overlap_counts_once_and_other_targets_are_ignored() {
        let mut other = client("n3", 9, 0, 3000);
        other.iter_mut().for_each(|response| response.target = 1);
        let result = analyze(
            vec![
                client("n1", 1, 0, 2000),
                responses(Stream::Direct(2), "n2", 2, 1000, 2000),
                responses(Stream::Direct(3), "n3", 3, 1500, 2000),
                other,
            ],
            0,
            3000,
        );
        assert!((result.dual_ms - 995.0).abs() < 0.01, "{result:?}");
    }

    #[test]
    fn overlap_outside_window_is_ignored() {
        let both = || vec![client("n1", 0, 0, 1000), responses(Stream::Direct(2), "n2", 0, 500, 3000)];
        assert!(analyze(both(), 400, 3000).dual_responses > 0);
        assert_eq!(analyze(both(), 1500, 3000).dual_responses, 0);
    }
}
