//! Input and output types of the replicated log.
//!
//! The types enforce the caller's contract: a message that must wait for the disk is not handed out until
//! `Consensus::persisted` has been called for its batch (Raft 5.2, 5.3: persist before responding).

pub use crate::witness::record::{LogEnd, Record, Vote as WitnessVote};

use bytes::Bytes;
use model::VoterId;

/// A log entry. Empty `data` marks a leader's first entry of its term or a voter change; there is nothing to apply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogEntry {
    pub index: u64,
    pub term: u64,
    pub kind: EntryKind,
    pub data: Bytes,
}

impl LogEntry {
    /// Returns the encoded command, or `None` if there is nothing to apply.
    pub fn command(&self) -> Option<&Bytes> {
        Some(&self.data).filter(|data| self.kind == EntryKind::Command && !data.is_empty())
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum EntryKind {
    #[default]
    Command,
    /// A voter change; `data` holds it in this crate's encoding.
    Voters,
}

/// Raft's hard state (Raft figure 2, "persistent state").
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Vote {
    pub term: u64,
    /// The voter that this node voted for in `term`, or 0 for none.
    pub voted_for: u64,
    pub commit: u64,
}

/// The Raft configuration. It changes one voter at a time; `outgoing` is non-empty only during a joint change.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Voters {
    pub voters: Vec<VoterId>,
    pub learners: Vec<VoterId>,
    pub outgoing: Vec<VoterId>,
}

impl Voters {
    /// Returns the voters that are nodes, leaving out a witness or second vote.
    pub fn nodes(&self) -> impl Iterator<Item = VoterId> + '_ {
        self.voters.iter().copied().filter(|voter| !voter.is_extra())
    }
}

/// The applied state at an index, encoded by the caller.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Snapshot {
    pub index: u64,
    pub term: u64,
    pub voters: Voters,
    pub data: Bytes,
}

/// A batch that must be on disk, completely and in order of `number`, before `persisted(number)` is called.
#[derive(Clone, PartialEq, Debug)]
pub struct Persist {
    /// Batch number, starting at 1 and without gaps.
    pub number: u64,
    pub vote: Option<Vote>,
    /// Snapshot that replaces the whole log. Written first.
    pub snapshot: Option<Snapshot>,
    /// Entries to append. Stored entries at or after the first one's index are removed (Raft 5.3).
    pub entries: Vec<LogEntry>,
}

/// The state read from disk at startup.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Stored {
    pub vote: Vote,
    /// `None` if the node has never had a snapshot; the `voters` of the configuration file then apply.
    pub snapshot: Option<Snapshot>,
    /// Contiguous entries that start directly after the snapshot or overlap it. Without a snapshot the first index is
    /// 2: index 1 represents the founding voters, is identical on all founding nodes, and is never stored or sent.
    pub entries: Vec<LogEntry>,
}

/// Work that the caller has to do now.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Ready {
    /// Messages that may be sent immediately, in this order per receiver.
    pub messages: Vec<Message>,
    pub persist: Option<Persist>,
    /// Snapshot that replaces the state machine, before `committed` is applied. It is already durable.
    pub install: Option<Snapshot>,
    /// Entries to apply, in order. Voter changes are included with empty `data`, so that no index is missing.
    pub committed: Vec<LogEntry>,
    /// Reads, as (ticket, index), that may be served once the index is applied (Raft 6.4).
    pub reads: Vec<(u64, u64)>,
    /// Reads that must be retried: there is no leader, the leader changed, or the request timed out.
    pub failed_reads: Vec<u64>,
    /// Set if a follower is so far behind that it needs a snapshot. Respond with `offer_snapshot`.
    pub snapshot_wanted: bool,
    /// Calls to execute on witness stores. Report each result to `handle_witness_response`. At most one call per
    /// witness is in flight.
    pub witness: Vec<WitnessCall>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WitnessCall {
    pub witness: VoterId,
    pub request: WitnessRequest,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WitnessRequest {
    /// Check that the store rejects a second write of the same version, read the record, and have all other live nodes
    /// read it too.
    Find,
    /// Write the first version of the record.
    Create(Record),
    /// Read the record. The result must not be older than this request.
    Read,
    /// Write this version of the record, provided that it does not exist yet and the previous version still equals
    /// `before`: an older copy of the store may have been restored in the meantime.
    Replace { version: u64, before: Record, record: Record },
    /// Record that the log is committed up to here. A free vote is then read as free after this entry (witness 8).
    Advance(LogEnd),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WitnessResponse {
    /// The latest version. As a response to `Replace`, it means that another node wrote first.
    Found {
        version: u64,
        record: Record,
    },
    Written,
    /// Response to `Find`: the store works but has no record of this witness.
    Missing,
    /// The call failed: either the outcome of a write is unknown, or there is no readable record.
    NoAnswer,
}

/// Status of the extra voter (a witness or second vote) as seen by this voter.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ExtraVoterStatus {
    pub vote: ExtraVote,
    /// Set if this node may hold the witness's vote, even as a follower, and no other node leads and could take it over.
    pub is_withheld: bool,
    /// Set if it has not responded for a long time, so that a majority cannot rely on it.
    pub is_unreachable: bool,
    /// Set if it responded to the latest request.
    pub has_responded: bool,
    /// A witness that does not vote yet, and the progress of its introduction.
    pub introduced: Option<(VoterId, IntroductionStatus)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IntroductionStatus {
    Pending,
    /// Its record was found or created.
    Found,
    /// It has not responded for a long time, or its record is lost.
    Unreachable,
}

/// A leader's hold on the extra voter's vote. `was_free` means that no node held the vote before, so no lease of an
/// earlier leader depends on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ExtraVote {
    /// The leader does not hold the vote.
    #[default]
    None,
    /// The leader holds the vote but does not use it, because enough other nodes follow.
    Spare { was_free: bool },
    /// The leader holds the vote and counts it.
    InUse { was_free: bool },
}

impl Ready {
    pub fn is_empty(&self) -> bool {
        *self == Ready::default()
    }
}

/// A Raft message between voters, in our own representation; `peer-proto` puts it on the wire.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Message {
    /// The message type; the numbers are defined in `convert`.
    pub kind: u32,
    pub to: u64,
    pub from: u64,
    pub term: u64,
    pub log_term: u64,
    pub index: u64,
    pub entries: Vec<LogEntry>,
    pub commit: u64,
    pub commit_term: u64,
    pub snapshot: Option<Snapshot>,
    pub request_snapshot: u64,
    pub reject: bool,
    pub reject_hint: u64,
    pub context: Bytes,
    pub priority: i64,
}

impl Message {
    /// Returns whether this is an append message, which carries entries or announces which exist. Appends must not
    /// overtake each other; any other message may.
    pub fn is_append(&self) -> bool {
        self.kind == 1
    }

    /// Returns whether the receiver has to write entries. Read index messages have an entry too, but only as context.
    pub fn appends_entries(&self) -> bool {
        self.is_append() && !self.entries.is_empty()
    }

    /// Returns whether this is a response to an append message.
    pub fn is_append_response(&self) -> bool {
        self.kind == 2
    }
}

/// A single configuration change. At most one is in progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum VoterChange {
    AddLearner(VoterId),
    /// Adds a voter or promotes a learner. The node must already have a log: a voter without one concludes that it has
    /// lost it.
    AddVoter(VoterId),
    Remove(VoterId),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Role {
    #[default]
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

/// Raft status of this node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    pub role: Role,
    /// Highest persisted term, and so the one that this node has promised.
    pub term: u64,
    pub leader: Option<VoterId>,
    pub last_index: u64,
    pub commit_index: u64,
    /// Set if this node is the leader and has committed an entry of its own term.
    pub own_term_committed: bool,
    pub voters: Voters,
    /// On a leader, the highest index that each other node is known to have.
    pub progress: Vec<(VoterId, u64)>,
    /// Set if this node has been waiting for a write for a long time.
    pub is_disk_stalled: bool,
    pub extra: ExtraVoterStatus,
}
