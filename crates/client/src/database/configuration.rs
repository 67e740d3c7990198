//! The configuration as a whole: read at one moment, changed in one step, and how it came to be.

use crate::Client;
use crate::query::unexpected;
use crate::request::{decode_failed, new_request_id};
use api::keys;
use model::hive::HiveBuilder;
use model::{Hive, Refusal, RequestId, WallTime, Win32Code};
use proto::answer::Reply;
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{ChangesQuery, KeyTreeQuery};
use proto::command::Command;
use proto::command::types::Transaction;
use proto::history::{Change, change_from_wire};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Levels of keys below the root that objects have: class, object, private properties.
const DEPTH: u32 = 3;
/// Where there was no leader.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// What became of changes that were done together.
#[derive(Clone, PartialEq, Debug)]
pub struct DoneTogether {
    pub reply: Reply,
    /// As it is kept. `None` when nothing differs from before, and when the cluster could not be asked afterwards.
    pub change: Option<Change>,
}

impl Client {
    /// The objects of the cluster as its database has them, all of one moment, without times and security descriptors. What applications keep
    /// there is not among it.
    pub async fn configuration(&self) -> Result<Hive, Refusal> {
        let only = keys::CLASSES.iter().chain([&keys::PARAMETERS]).map(ToString::to_string).collect();
        let keys = self.query_key_tree(KeyTreeQuery { path: String::new(), depth: DEPTH, only }).await?;
        let mut hive = HiveBuilder::new(WallTime::default(), None);
        for key in keys {
            if !key.path.is_empty() {
                hive.key(&key.path, WallTime::default(), None)?;
            }
            for (name, value) in key.values {
                hive.value(&name, value)?;
            }
        }
        Ok(hive.finish())
    }

    /// Changes of the configuration with a number above `after`, oldest first: the newest so many, 0 for all that are kept. None were recorded at
    /// functional level 1.
    pub async fn changes(&self, after: u64, limit: u32) -> Result<Vec<Change>, Refusal> {
        let mut changes = Vec::new();
        for chunk in self.query_in_pieces(Query::Changes(ChangesQuery { after, limit })).await? {
            let Wire::Changes(chunk) = chunk else { return Err(unexpected()) };
            for change in chunk.changes {
                changes.push(change_from_wire(change).map_err(|error| decode_failed(&error))?);
            }
        }
        Ok(changes)
    }

    /// Does all of this, as one change, or nothing. `seen`: the number of the latest change that was known when it was decided; when there is a
    /// later one it is refused with ERROR_REVISION_MISMATCH. Else as a step refuses, which [`Refusal::push_step`] numbers.
    pub async fn execute_together(&self, steps: Vec<Command>, seen: Option<u64>) -> Result<DoneTogether, Refusal> {
        let request = new_request_id();
        let reply = self.execute_as(request, &Command::Transaction(Transaction { steps, seen })).await?;
        Ok(DoneTogether { reply, change: self.change_of(request, seen.unwrap_or_default()).await })
    }

    /// What a request has changed. After a large change the nodes may be busy with it, and without a leader for a moment.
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
