//! The configuration as a whole: consistent snapshots, transactions and the change history.

use crate::Client;
use crate::query::unexpected;
use crate::request::decode_failed;
use api::keys;
use model::hive::HiveBuilder;
use model::{Hive, Refusal, RequestId, WallTime, Win32Code};
use proto::answer::Reply;
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{ChangesQuery, KeyTreeQuery, ObjectNames, SearchReply, SearchRequest};
use proto::command::Command;
use proto::command::types::Transaction;
use proto::history::{Change, change_from_wire};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Depth of object keys below the root: class, object, private properties or checkpoints, checkpointed file.
const DEPTH: u32 = 4;
/// With more names, reading everything is as quick.
const NAMES_MAX: usize = 5_000;
/// Delay before retrying while there is no leader.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Result of a transaction, returned by [`Client::commit_if_unchanged`].
#[derive(Clone, PartialEq, Debug)]
pub struct DoneTogether {
    pub reply: Reply,
    /// The change as recorded in the history. `None` if nothing changed, or if the cluster could not be queried
    /// afterwards.
    pub change: Option<Change>,
}

impl Client {
    /// Returns a consistent snapshot of the cluster's objects as the database stores them, without timestamps, security
    /// descriptors, application data, or the copies that the cluster derives from templates.
    pub async fn configuration(&self) -> Result<Hive, Refusal> {
        self.read_configuration(None).await
    }

    /// Like [`Client::configuration`], but it may lack groups with their resources. It has those of the groups, resources,
    /// sets and rules with these names or ids, and the groups that start directly before or after them.
    pub async fn configuration_around(&self, names: impl IntoIterator<Item = String>) -> Result<Hive, Refusal> {
        let names = Vec::from_iter(names);
        self.read_configuration((names.len() <= NAMES_MAX).then_some(ObjectNames { names })).await
    }

    async fn read_configuration(&self, around: Option<ObjectNames>) -> Result<Hive, Refusal> {
        let only = keys::CLASSES
            .iter()
            .chain(&[keys::PARAMETERS])
            .chain(api::classification::RECORD_KEYS)
            .map(ToString::to_string)
            .collect();
        let keys = self.query_key_tree(KeyTreeQuery { path: String::new(), depth: DEPTH, only, around }).await?;
        let mut hive = HiveBuilder::new(WallTime::default(), None);
        for key in keys {
            if !key.path.is_empty() {
                hive.key(&key.path, WallTime::default(), None)?;
            }
            for (name, value) in key.values {
                hive.value(&name, value)?;
            }
        }
        Ok(api::copies::without_copies(&hive.finish()))
    }

    /// Finds a text in the names and property values of objects, regardless of case. Passwords never match.
    pub async fn search(&self, text: &str, limit: u32) -> Result<SearchReply, Refusal> {
        let request = SearchRequest { text: text.into(), limit };
        self.call(request, async |mut rpc, request| rpc.search(request).await).await
    }

    /// Returns the newest `limit` configuration changes with a number above `after`, oldest first. A `limit` of 0
    /// returns all that are retained.
    pub async fn changes(&self, after: u64, limit: u32) -> Result<Vec<Change>, Refusal> {
        self.read_changes(ChangesQuery { after, limit, name: None }).await
    }

    pub(crate) async fn read_changes(&self, query: ChangesQuery) -> Result<Vec<Change>, Refusal> {
        let mut changes = Vec::new();
        for chunk in self.query_in_pieces(Query::Changes(query)).await? {
            let Wire::Changes(chunk) = chunk else { return Err(unexpected()) };
            for change in chunk.changes {
                changes.push(change_from_wire(change).map_err(|error| decode_failed(&error))?);
            }
        }
        Ok(changes)
    }

    /// Like [`Client::commit`], unless the configuration has changed meanwhile.
    ///
    /// `seen` is the number of the latest change that the caller knew when it built the steps; if there is a later one,
    /// the call fails with ERROR_REVISION_MISMATCH. If a step is refused, [`Refusal::step`] tells which.
    pub async fn commit_if_unchanged(
        &self,
        transaction: crate::Transaction,
        seen: u64,
    ) -> Result<DoneTogether, Refusal> {
        self.execute_together(transaction.steps, Some(seen)).await
    }

    pub(crate) async fn execute_together(
        &self,
        steps: Vec<Command>,
        seen: Option<u64>,
    ) -> Result<DoneTogether, Refusal> {
        let request = self.next_request_id();
        let reply = self.execute_as(request, &Command::Transaction(Transaction { steps, seen })).await?;
        Ok(DoneTogether { reply, change: self.change_of(request, seen.unwrap_or_default()).await })
    }

    /// Looks up the change that a request made. Retries without quorum, because a large change can keep the nodes busy
    /// enough to lose the leader briefly.
    async fn change_of(&self, request: RequestId, after: u64) -> Option<Change> {
        let deadline = Instant::now() + self.request_timeout();
        loop {
            match self.changes(after, 0).await {
                Ok(changes) => return changes.into_iter().find(|change| change.request == Some(request)),
                Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NO_QUORUM && Instant::now() < deadline => {
                    sleep(RETRY_INTERVAL).await;
                }
                Err(_) => return None,
            }
        }
    }
}
