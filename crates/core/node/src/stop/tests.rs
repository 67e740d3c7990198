//! How long n2, one of three nodes, waits in each phase while nothing around it changes.

use super::StopNotice::{DrainTimedOut, HostTimedOut, LeavesMinority, VoteIsNeeded};
use super::*;
use crate::host::released_command;
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command, GroupCommand, PropertyChange, PropertyScope, ResourceCommand};
use consensus::io::Status;
use model::{GroupId, Guid, Incarnation, ReleaseCause, Released, ResourceId, Value, VoterId};
use state_fixture::{apply_ok, joined};

const POLL_MS: u64 = 100;

fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

struct Fixture {
    stop: Stop,
    now: BootTime,
    state: State,
    status: Status,
    links: BTreeMap<NodeId, LinkState>,
    host_has_finished: bool,
    proposals: u64,
    extensions: u64,
}

impl Fixture {
    /// Starts from three connected voters that n3 leads. `story` has words such as `app:3`, see [`Fixture::change`].
    fn new(story: &str) -> Fixture {
        let mut fixture = Fixture {
            stop: Stop::new(BootTime(0)),
            now: BootTime(0),
            state: joined(3),
            status: Status { leader: Some(voter(3)), ..Status::default() },
            links: [1, 3].map(|node| (NodeId(node), LinkState::Connected)).into(),
            host_has_finished: false,
            proposals: 0,
            extensions: 0,
        };
        fixture.change(&format!("votes:1,2,3 {story}"));
        fixture
    }

    fn change(&mut self, story: &str) {
        for word in story.split_whitespace() {
            let (verb, argument) = word.split_once(':').unwrap_or((word, ""));
            let number = argument.parse::<u32>().unwrap_or_default();
            let (node, incarnation) = (NodeId(number), Incarnation(number.into()));
            match verb {
                "app" => self.start_application(node),
                "stops" => drop(apply_ok(&mut self.state, MemberCommand::Stopping { node, incarnation })),
                "released" => {
                    let released = Released { node, incarnation, cause: ReleaseCause::Stopped, groups: Vec::new() };
                    apply_ok(&mut self.state, released_command(released));
                    self.host_has_finished |= number == 2;
                }
                "finished" => self.host_has_finished = true,
                "refuses" => drop(self.links.insert(node, LinkState::Refused)),
                "silent" => drop(self.links.insert(node, LinkState::Silent)),
                "leaderless" => self.status.leader = None,
                "votes" => self.status.voters.voters = argument.split(',').map(parse_vote).collect(),
                "static" => {
                    let changes = vec![PropertyChange { name: "DynamicQuorum".into(), value: Some(Value::Dword(0)) }];
                    let set = ClusterCommand::SetProperties { scope: PropertyScope::Common, changes };
                    apply_ok(&mut self.state, Command::Cluster(set));
                }
                "immediate" => self.stop.drain = None,
                "shutdown" => self.stop.cause = StopCause::Shutdown,
                _ => panic!("{word}"),
            }
        }
    }

    fn start_application(&mut self, owner: NodeId) {
        let (id, group) = (Guid([7; 16]), || "g".to_owned());
        let create = GroupCommand::Create { id: GroupId(Guid([6; 16])), name: group(), group_type: 9_999, owner };
        let (name, type_name) = ("r".into(), "Generic Application".into());
        let add =
            ResourceCommand::Create { id: ResourceId(id), group: group(), name, type_name, separate_monitor: false };
        let online = GroupCommand::Online { group: group(), node: Some(owner.to_string()), flags: 0 };
        for command in [Command::Group(create), Command::Resource(add), Command::Group(online)] {
            apply_ok(&mut self.state, command);
        }
    }

    fn poll(&mut self) -> StopEffects {
        let seen = Situation {
            now: self.now,
            me: voter(2),
            state: &self.state,
            status: &self.status,
            links: &self.links,
            is_member: self.state.active_incarnation(NodeId(2)).is_some(),
            is_frozen: false,
            host_has_finished: self.host_has_finished,
            faults: crate::InjectedFaults::default(),
        };
        let mut effects = StopEffects::default();
        self.proposals += u64::from(self.stop.advance(&seen, &mut effects));
        self.extensions += u64::from(effects.extend_timeout);
        self.now = self.now.plus_ms(POLL_MS);
        effects
    }

    /// Returns the whole seconds until the effect, and the notices on the way.
    fn wait_for(&mut self, is_due: impl Fn(&StopEffects) -> bool) -> (u64, Vec<StopNotice>) {
        let mut notices: Vec<StopNotice> = Vec::new();
        for waited_ms in (0..3_600_000).step_by(POLL_MS as usize) {
            let effects = self.poll();
            notices.extend(&effects.notices);
            if is_due(&effects) {
                return (waited_ms / 1_000, notices);
            }
        }
        panic!("no end after an hour");
    }
}

/// `w` is the witness, and `+3` a second vote of n3.
fn parse_vote(vote: &str) -> VoterId {
    match vote.parse() {
        Err(_) => VoterId::witness(1, 1),
        Ok(node) if vote.starts_with('+') => VoterId::second(voter(node)),
        Ok(node) => voter(node),
    }
}

#[test]
fn drain_lasts_while_it_helps() {
    let cases: &[(&str, &str, u64, &[StopNotice])] = &[
        ("a majority stays", "app:3 stops:2", 0, &[]),
        ("the last node needs the vote", "app:3 stops:2 refuses:1", 30, &[VoteIsNeeded]),
        ("a silent node may be paused", "app:3 stops:2 silent:1 silent:3", 30, &[VoteIsNeeded]),
        ("the last node has a second vote", "app:3 stops:2 refuses:1 votes:2,3,+3", 0, &[]),
        ("the last node has the witness", "app:3 stops:2 refuses:1 votes:2,3,w", 0, &[]),
        ("this node has the second vote", "app:3 stops:2 refuses:1 votes:2,3,+2", 30, &[VoteIsNeeded]),
        ("this node has no vote", "app:3 stops:2 refuses:1 votes:1,3,+1", 0, &[]),
        ("votes do not move", "app:3 static stops:2 refuses:1", 0, &[]),
        ("no client would notice", "stops:2 refuses:1", 0, &[]),
        ("nobody is left", "app:3 stops:2 refuses:1 refuses:3", 0, &[]),
        ("the announcement is not recorded", "app:2", 10, &[DrainTimedOut(10_100)]),
        ("an election may be slow", "app:2 leaderless", 10, &[DrainTimedOut(10_100)]),
        ("no leader can be elected", "app:2 leaderless refuses:1 refuses:3", 1, &[]),
        ("its application does not stop", "app:2 stops:2", 1_200, &[DrainTimedOut(1_200_100)]),
        ("another node's application does not stop", "app:3 stops:3 stops:2", 1_200, &[DrainTimedOut(1_200_100)]),
        ("the host has lost its lease", "app:2 finished", 0, &[]),
    ];
    for (name, story, seconds, notices) in cases {
        assert_eq!(Fixture::new(story).wait_for(|effects| effects.finish_host), (*seconds, notices.to_vec()), "{name}");
    }
}

#[test]
fn exit_waits_for_the_release_and_for_nodes_in_need() {
    let cases: &[(&str, &str, u64, &[StopNotice])] = &[
        ("released", "app:3 released:2", 0, &[]),
        ("the host hangs", "app:3", 10, &[HostTimedOut]),
        ("the release is not recorded", "app:3 finished", 10, &[]),
        ("no leader can record it", "finished leaderless", 1, &[]),
        ("a busy node may stop too", "app:3 static released:2 refuses:1", 2, &[LeavesMinority]),
        ("but not after a second signal", "app:3 static released:2 refuses:1 immediate", 0, &[LeavesMinority]),
        ("a busy node has announced its stop late", "app:3 released:2 stops:3", 1_200, &[VoteIsNeeded]),
        ("and is cut off", "app:3 released:2 stops:3 silent:1 silent:3", 10, &[]),
        ("the tie is not broken", "released:2 refuses:1 votes:2,3", 30, &[VoteIsNeeded, LeavesMinority]),
        ("others have not left the shutdown", "shutdown released:2", 20, &[]),
        ("their leader has exited", "shutdown released:2 leaderless", 1, &[]),
        ("all have left", "shutdown released:1 released:2 released:3", 0, &[]),
    ];
    for (name, story, seconds, notices) in cases {
        let mut fixture = Fixture::new(story);
        fixture.stop.finishing_since = Some(fixture.now);
        assert_eq!(fixture.wait_for(|effects| effects.exit.is_some()), (*seconds, notices.to_vec()), "{name}");
    }
}

#[test]
fn last_node_gets_time_to_restart() {
    let mut fixture = Fixture::new("app:3 stops:2 refuses:1");
    assert!(!fixture.poll().finish_host);
    fixture.change("released:3 refuses:3");
    assert_eq!(fixture.wait_for(|effects| effects.finish_host).0, RESTART_MS / 1_000);
}

#[test]
fn own_stall_does_not_count_against_the_announcement() {
    let mut fixture = Fixture::new("app:2");
    fixture.poll();
    fixture.now = fixture.now.plus_ms(2 * STEP_TIMEOUT_MS);
    assert_eq!(fixture.wait_for(|effects| effects.finish_host).0, STEP_TIMEOUT_MS / 1_000);
}

#[test]
fn announcement_is_repeated_until_it_is_recorded_and_the_extension_until_the_end() {
    let mut fixture = Fixture::new("app:2");
    (0..3 * RETRY_MS / POLL_MS).for_each(|_| drop(fixture.poll()));
    fixture.change("stops:2");
    let (seconds, _) = fixture.wait_for(|effects| effects.finish_host);
    assert_eq!(fixture.proposals, 3);
    assert!(fixture.extensions > seconds * 1_000 / STEP_TIMEOUT_MS, "{} in {seconds} s", fixture.extensions);
}
