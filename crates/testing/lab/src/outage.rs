//! Analyzes the probe's records: how long no node responded, which node responded when, and whether two did at once.
//! Performs no I/O.
//!
//! An **owner** is a node together with an epoch. Its ownership lasts from the first to the last request that it
//! answered, on any stream. Requests count by the time they were *sent*, so a slow response does not extend an
//! ownership. For programs without epochs (epoch 0), an ownership ends after [`SILENCE_NS`] without a response, unless
//! no request was sent in that time. Time in which two ownerships overlap is **dual** time.

use std::collections::BTreeMap;

/// Silence that ends an ownership without an epoch. Later responses from that node start a new ownership.
pub const SILENCE_NS: u64 = 100_000_000;
/// A gap between two responses counts as lost time if it is longer than this: three missed requests in a row.
pub const LOST_NS: u64 = 20_000_000;
/// A response that took at least this long was held up somewhere.
pub const LATE_NS: u64 = 20_000_000;

/// The client that sent a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Stream {
    /// An ordinary client.
    Client,
    /// The client that reaches only the node with this number.
    Direct(u8),
}

/// A response recorded by the probe. Times are CLOCK_MONOTONIC.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProbeResponse {
    pub stream: Stream,
    /// Index into the probe's targets.
    pub target: usize,
    pub sequence: u64,
    pub sent_ns: u64,
    pub received_ns: u64,
    /// The responding node. Empty if unknown, as for a ping from the ordinary client.
    pub node: String,
    pub epoch: u64,
}

/// The period from the first to the last request that one owner answered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Ownership {
    pub node: String,
    pub epoch: u64,
    pub from_ns: u64,
    pub to_ns: u64,
    /// Time at which its first response was received.
    pub first_received_ns: u64,
}

/// Availability and ownership of one target during a time window.
#[derive(Clone, PartialEq, Debug)]
pub struct Outage {
    /// Longest time between two responses to the client. The edges of the window count as responses.
    pub longest_gap_ms: f64,
    /// Sum of the gaps longer than [`LOST_NS`].
    pub lost_ms: f64,
    /// No node answered the client in the last 200 ms of the window.
    pub down_at_end: bool,
    /// Time in the window during which two nodes were owners.
    pub dual_ms: f64,
    /// Responses received in the window from an old owner, to requests sent after a later owner had started to respond.
    /// Zero means that there were never two owners, not even for an instant.
    pub dual_responses: usize,
    /// Responses from an old owner that took at least [`LATE_NS`] and arrived in the window after a later owner had
    /// responded; for example, those stuck in a frozen program.
    pub late_responses: usize,
    /// The owners that responded in the window or just before it, ordered by start.
    pub owners: Vec<Ownership>,
}

impl Outage {
    /// Returns the sequence of responding nodes, such as `n1>n2`.
    pub fn path(&self) -> String {
        let mut names: Vec<&str> = self.owners.iter().map(|owner| owner.node.as_str()).collect();
        names.dedup();
        if names.is_empty() { "-".to_owned() } else { names.join(">") }
    }
}

/// Returns when the client first received a response for `target` from a node that passes `accept`, counting only
/// requests sent at or after `from_ns`. Used to time many addresses that come back one by one.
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

/// Returns the send time of the last request, sent at or before `to_ns` on any stream, that `node` answered. Used to
/// check that a gate stopped the traffic by its deadline.
pub fn last_answered_request_ns(responses: &[ProbeResponse], target: usize, node: &str, to_ns: u64) -> Option<u64> {
    let is_match =
        |response: &&ProbeResponse| response.target == target && response.node == node && response.sent_ns <= to_ns;
    responses.iter().filter(is_match).map(|response| response.sent_ns).max()
}

/// Analyzes one target, given by its index, in a window that starts at a fault and ends after the recovery.
pub fn outage(responses: &[ProbeResponse], target: usize, from_ns: u64, to_ns: u64) -> Outage {
    let of_target = || responses.iter().filter(move |response| response.target == target);
    let mut received: Vec<u64> =
        of_target().filter(|response| response.stream == Stream::Client).map(|response| response.received_ns).collect();
    received.sort_unstable();
    // The gap starts at the last response before the fault.
    let before = received.iter().copied().filter(|at| *at < from_ns && at + SILENCE_NS > from_ns).max();
    let inside = received.iter().copied().filter(|at| (from_ns..=to_ns).contains(at));
    let points: Vec<u64> = [before.unwrap_or(from_ns)].into_iter().chain(inside).chain([to_ns]).collect();
    let gaps = || points.windows(2).map(|pair| pair[1] - pair[0]);
    let last = points[points.len() - 2];

    // Derive ownerships from all responses, including those before the window. Otherwise a delayed response from an old
    // owner would look like a new ownership.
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
        let mut last_sequences = BTreeMap::new();
        for response in responses {
            // If the previous request was answered too, it was the probe that paused, not the owner.
            let previous = last_sequences.insert(response.stream, response.sequence);
            let is_consecutive = previous.is_some_and(|previous| previous + 1 == response.sequence);
            match owners[first_of_this..].last_mut() {
                Some(owner) if epoch > 0 || is_consecutive || response.sent_ns <= owner.to_ns + SILENCE_NS => {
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

/// Returns the time in the window during which the ownerships of different nodes overlap.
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

/// Returns the index of the ownership that a response belongs to.
fn ownership_index(response: &ProbeResponse, owners: &[Ownership]) -> Option<usize> {
    owners.iter().position(|owner| {
        owner.node == response.node
            && owner.epoch == response.epoch
            && (owner.from_ns..=owner.to_ns).contains(&response.sent_ns)
    })
}

/// Returns the later ownerships of other nodes. A new process on the same node differs only by its epoch and needs no
/// gate, since it is the same machine.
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

/// Returns the time until which `owner` supersedes earlier owners. With epochs that is forever. Without them, the
/// earlier owner is valid again once the later one has stopped.
fn supersedes_until(owner: &Ownership) -> u64 {
    if owner.epoch > 0 { u64::MAX } else { owner.to_ns }
}

/// Counts the ordinary client's requests since `from_ns` that got no response although later ones did. Unlike a gap,
/// this count does not grow on a slow machine.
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
    /// Start time, far enough from zero that earlier times do not underflow.
    const T0: u64 = 10_000 * MS;

    /// Returns responses to requests sent every 5 ms in `from..to` (ms after `T0`), each with a latency of 0.2 ms.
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

    #[test]
    fn paused_probe_does_not_hide_two_owners() {
        let with_pause = |number, node| {
            let stream = Stream::Direct(number);
            let all = [responses(stream, node, 0, 0, 100), responses(stream, node, 0, 400, 505)].concat();
            all.into_iter().zip(0..).map(|(response, sequence)| ProbeResponse { sequence, ..response })
        };
        let all: Vec<_> = with_pause(1, "n1").chain(with_pause(2, "n2")).collect();
        let result = outage(&all, 0, T0, T0 + 600 * MS);
        assert_eq!((result.dual_ms, result.path().as_str()), (500.0, "n1>n2"));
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
        // From the response to request 995 until the response to request 1400.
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
        // With an epoch, n1 counts as an owner for the whole time.
        assert!((result.dual_ms - 803.0).abs() < 0.01, "{result:?}");
        let result = analyze(
            vec![client("n1", 0, 0, 1000), client("n2", 0, 1200, 3000), client("n1", 0, 2003, 2013)],
            1000,
            3000,
        );
        // Without epochs it is a third ownership, which started during the second.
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
        // No other node has responded when they arrive, so the program was merely slow.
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
