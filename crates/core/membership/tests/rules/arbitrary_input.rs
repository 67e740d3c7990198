//! Property test: no input, in any order and with any numbers, causes a panic, a busy loop, or a lease that this node
//! did not request.

use membership::input::{ConsensusView, ExtraVoter, ExtraVoterAck, Input, Member, MembersView, OwnLease};
use membership::message::{Grant, Heartbeat, LeaseLeft, Message, Round, RoundAck};
use membership::output::Output;
use membership::timing::MAX_LEASE_MS;
use membership::{Config, Machine};
use model::{BootTime, Epoch, GroupId, Guid, Incarnation, NodeId, ReleaseCause, Released, VoterId};
use proptest::prelude::*;

const ME: NodeId = NodeId(1);
const INCARNATION: Incarnation = Incarnation(11);

/// Generates mostly plausible numbers, and sometimes extreme ones.
fn number() -> impl Strategy<Value = u64> {
    prop_oneof![6 => 0..6u64, 1 => Just(u64::MAX), 1 => Just(u64::MAX - 1), 1 => any::<u64>()]
}

fn node() -> impl Strategy<Value = NodeId> {
    prop_oneof![8 => (0..6u32).prop_map(NodeId), 1 => any::<u32>().prop_map(NodeId)]
}

fn incarnation() -> impl Strategy<Value = Incarnation> {
    prop_oneof![4 => (10..16u64).prop_map(Incarnation), 1 => any::<u64>().prop_map(Incarnation)]
}

fn instant() -> impl Strategy<Value = BootTime> {
    prop_oneof![number().prop_map(BootTime), (0..3_000u64).prop_map(|ms| BootTime(0).plus_ms(ms))]
}

fn heartbeat() -> impl Strategy<Value = Heartbeat> {
    (incarnation(), number(), instant(), number()).prop_map(|(incarnation, number, sent, term)| Heartbeat {
        incarnation,
        number,
        sent,
        term,
        left: number.is_multiple_of(2).then_some(LeaseLeft { hand_over: 1, ms: term }),
    })
}

fn grant() -> impl Strategy<Value = Grant> {
    (number(), incarnation(), number(), instant(), number(), number()).prop_map(
        |(term, incarnation, number, sent, lease_ms, commit_index)| Grant {
            term,
            incarnation,
            number,
            sent,
            lease_ms,
            commit_index,
        },
    )
}

fn message() -> impl Strategy<Value = Message> {
    prop_oneof![
        heartbeat().prop_map(Message::Heartbeat),
        (number(), number()).prop_map(|(term, number)| Message::Round(Round { term, number })),
        (number(), number(), number()).prop_map(|(term, number, age)| Message::RoundAck(RoundAck {
            term,
            number,
            lower_ack_age_ns: age
        })),
        grant().prop_map(Message::Grant),
        prop::collection::vec((node(), heartbeat()), 0..4).prop_map(Message::Renewals),
        prop::collection::vec((node(), grant()), 0..4).prop_map(Message::Grants),
        (node(), incarnation(), 0..3usize).prop_map(|(node, incarnation, groups)| Message::Released(Released {
            node,
            incarnation,
            cause: ReleaseCause::LeaseEnded,
            groups: vec![(GroupId(Guid([7; 16])), Epoch(u64::MAX)); groups],
        })),
    ]
}

fn view() -> impl Strategy<Value = ConsensusView> {
    let nodes = |max| prop::collection::vec(node(), 0..max);
    let ack = prop_oneof![instant().prop_map(ExtraVoterAck::Witness), Just(ExtraVoterAck::SecondVote)];
    let extra = prop::option::of((any::<u64>(), prop::option::of(ack)).prop_map(|(raw, ack)| {
        let voter = VoterId::from_u64(raw);
        ExtraVoter { voter, ack }
    }));
    let leads = (any::<bool>(), prop::option::of(node()));
    (number(), leads, any::<bool>(), number(), nodes(6), extra, nodes(3)).prop_map(
        |(term, (leading, leader), own_term_applied, commit_index, voters, extra, behind)| ConsensusView {
            term,
            leading,
            leader,
            own_term_applied,
            commit_index,
            voters,
            extra,
            behind,
        },
    )
}

fn members() -> impl Strategy<Value = MembersView> {
    let member = (node(), prop::option::of(incarnation())).prop_map(|(node, active)| Member { node, active });
    let me = Just(Member { node: ME, active: Some(INCARNATION) });
    let lengths = prop_oneof![3 => Just((250, 1_000, 1_000)), 1 => (number(), number(), number())];
    let own = (node(), number(), number()).prop_map(|(node, lease_ms, longest_lease_ms)| OwnLease {
        node,
        hand_over: 1,
        lease_ms,
        longest_lease_ms,
    });
    let own = prop::collection::vec(own, 0..3);
    let distant = prop::collection::vec((node(), number()), 0..3);
    let members = prop::collection::vec(prop_oneof![4 => member, 1 => me], 0..6);
    (members, lengths, distant, own, any::<bool>(), prop_oneof![Just(0), number()]).prop_map(
        |(members, (delay_ms, lease_ms, longest_lease_ms), distant, own_leases, uses_relays, freeze_timeout_ms)| {
            MembersView {
                members,
                delay_ms,
                lease_ms,
                distant,
                longest_lease_ms,
                own_leases,
                uses_relays,
                freeze_timeout_ms,
                ..MembersView::default()
            }
        },
    )
}

#[derive(Clone, Debug)]
enum TestStep {
    Input(Input),
    /// A valid grant for the newest heartbeat, so that leases are actually held.
    ValidGrant {
        lease_ms: u64,
        index: u64,
    },
    /// Valid acknowledgements of the leader's newest round, from all nodes.
    ValidAcks {
        age: u64,
    },
    Advance {
        ms: u64,
    },
    NextWake,
}

fn step() -> impl Strategy<Value = TestStep> {
    prop_oneof![
        4 => (node(), message()).prop_map(|(from, message)| TestStep::Input(Input::Received { from, message })),
        1 => view().prop_map(|view| TestStep::Input(Input::Consensus(view))),
        1 => members().prop_map(|view| TestStep::Input(Input::Members(view))),
        2 => (prop_oneof![4 => Just(1_000), 1 => number()], number())
            .prop_map(|(lease_ms, index)| TestStep::ValidGrant { lease_ms, index }),
        2 => number().prop_map(|age| TestStep::ValidAcks { age }),
        2 => prop_oneof![8 => 0..400u64, 1 => 0..10_000_000_000u64].prop_map(|ms| TestStep::Advance { ms }),
        2 => Just(TestStep::NextWake),
    ]
}

/// The machine's observed behaviour so far.
#[derive(Default)]
struct Observed {
    sent: Vec<Heartbeat>,
    round: Option<Round>,
    ended: bool,
    /// Set once the machine has been the leader, and so may have granted itself a lease in memory.
    was_leader: bool,
    /// The latest lease end that any grant for this incarnation could justify.
    granted: BootTime,
}

impl Observed {
    fn record_input(&mut self, input: &Input) {
        match input {
            Input::Consensus(view) => self.was_leader |= view.leading,
            Input::Received { message: Message::Grant(grant), .. } if grant.incarnation == INCARNATION => {
                let end = grant.sent.plus_ms(grant.lease_ms.min(MAX_LEASE_MS));
                self.granted = self.granted.max(end);
            }
            Input::Received { message: Message::Grants(grants), .. } => {
                let own = grants.iter().filter(|(node, grant)| *node == ME && grant.incarnation == INCARNATION);
                let ends = own.map(|(_, grant)| grant.sent.plus_ms(grant.lease_ms.min(MAX_LEASE_MS)));
                self.granted = ends.fold(self.granted, BootTime::max);
            }
            _ => {}
        }
    }
}

fn inputs_of(step: TestStep, seen: &Observed, now: &mut BootTime, machine: &Machine) -> Vec<Input> {
    let received = |from: u32, message| Input::Received { from: NodeId(from), message };
    match step {
        TestStep::Input(input) => vec![input],
        TestStep::ValidGrant { lease_ms, index } => {
            let grant = seen.sent.last().map(|heartbeat| Grant {
                term: 1,
                incarnation: INCARNATION,
                number: heartbeat.number,
                sent: heartbeat.sent,
                lease_ms,
                commit_index: index,
            });
            grant.map(|grant| received(2, Message::Grant(grant))).into_iter().collect()
        }
        TestStep::ValidAcks { age } => {
            let Some(Round { term, number }) = seen.round else { return Vec::new() };
            let ack = RoundAck { term, number, lower_ack_age_ns: age };
            (0..6).map(|from| received(from, Message::RoundAck(ack))).collect()
        }
        TestStep::Advance { ms } => {
            *now = now.plus_ms(ms);
            vec![Input::Wake]
        }
        TestStep::NextWake => {
            let wake = machine.next_wake();
            if wake == BootTime(u64::MAX) {
                return Vec::new();
            }
            *now = wake.max(*now);
            vec![Input::Wake]
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn arbitrary_input_preserves_invariants(steps in prop::collection::vec(step(), 1..150)) {
        let mut machine = Machine::new(Config::new(ME, INCARNATION, BootTime(0)));
        let mut now = BootTime(0);
        let mut seen = Observed::default();
        for step in steps {
            for input in inputs_of(step, &seen, &mut now, &machine) {
                seen.record_input(&input);
                let mut outputs = Vec::new();
                machine.handle(now, input, &mut outputs);
                prop_assert!(outputs.len() < 500, "a flood of {} outputs", outputs.len());
                prop_assert!(machine.next_wake() > now, "a busy loop");
                for output in outputs {
                    check(&output, &mut seen, now)?;
                }
            }
        }
    }
}

fn check(output: &Output, seen: &mut Observed, now: BootTime) -> Result<(), TestCaseError> {
    match output {
        Output::Send { message: Message::Heartbeat(heartbeat), .. } => {
            if seen.sent.last() != Some(heartbeat) {
                seen.sent.push(*heartbeat);
            }
            prop_assert_eq!(heartbeat.sent, now);
            prop_assert!(!seen.ended, "an ended incarnation asks for a lease");
        }
        Output::Send { message: Message::Renewals(renewals), .. } => {
            let newest = seen.sent.last().map_or(0, |sent| sent.number);
            let own = renewals.iter().filter(|(node, renewal)| *node == ME && renewal.number > newest);
            seen.sent.extend(own.map(|(_, renewal)| *renewal));
        }
        Output::Send { message: Message::Round(round), .. } => seen.round = Some(*round),
        Output::Lease { until, .. } => {
            prop_assert!(!seen.ended, "an ended incarnation got a lease");
            let latest = if seen.was_leader { now.plus_ms(MAX_LEASE_MS) } else { seen.granted };
            prop_assert!(*until <= latest, "longer than anything granted");
            prop_assert!(*until > now);
        }
        Output::LeaseEnded => {
            prop_assert!(!seen.ended, "an end is told once");
            seen.ended = true;
        }
        _ => {}
    }
    Ok(())
}
