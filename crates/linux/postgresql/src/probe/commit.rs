//! Commits a record that changes nothing, and waits until the standbys have confirmed it.
//!
//! It does so only while clients write. Otherwise `archive_timeout` would archive a segment for each of its periods.

use super::{Probes, TICK};
use crate::connection::{Connection, Endpoint};
use crate::error::{Error, Result};
use crate::processes;
use replication::streaming::Fault;
use std::convert::Infallible;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(2);
/// The next transaction ID, and whether a client is in the middle of a write.
const ACTIVITY: &str = "SELECT pg_snapshot_xmax(pg_current_snapshot()),
    EXISTS (SELECT FROM pg_stat_activity WHERE state = 'active' AND backend_xid IS NOT NULL)";
/// The session does not wait for standbys, so that the two halves of a commit can be told apart.
const WRITE: &str = "SELECT pg_logical_emit_message(true, 'quorate', ''), pg_current_xact_id()";
const CONFIRMED: &str =
    "SELECT flush_lsn FROM pg_stat_replication WHERE sync_state = 'quorum' AND flush_lsn IS NOT NULL
    ORDER BY flush_lsn DESC";

impl Probes {
    pub(super) async fn watch_commits(&self) -> Infallible {
        let (mut session, mut next_xid) = (None::<Connection>, None);
        loop {
            sleep(INTERVAL).await;
            session.take_if(|session| session.is_closed() || session.is_elsewhere || self.serving().is_none());
            if session.is_none() && self.serving().is_some() {
                session = self.connect().await;
            }
            let fault = match &session {
                Some(session) => self.probe_commit(session, &mut next_xid).await.unwrap_or_default(),
                None => None,
            };
            self.update(|findings| findings.commit = fault);
        }
    }

    /// Without a free connection there is no verdict.
    async fn connect(&self) -> Option<Connection> {
        // This thread has to go on while the disk hangs.
        let data = self.data.clone();
        let version = spawn_blocking(move || data.version()).await.ok()?.ok()?.parse().ok()?;
        Endpoint { version, ..self.endpoint.clone() }.connect().await.ok()
    }

    async fn probe_commit(&self, session: &Connection, next_xid: &mut Option<u64>) -> Result<Option<Fault>> {
        let activity = session.row(ACTIVITY).await?;
        let is_idle =
            next_xid.replace(activity.number(0)?).is_none_or(|xid| Some(xid) == *next_xid) && !activity.is_true(1);
        if is_idle && self.findings.borrow().commit.is_none() {
            return Ok(None);
        }
        let flushed = self.flushed_lsn();
        let written = match session.row(WRITE).await {
            Err(Error::Unresponsive(_)) => return Ok(self.is_stalled(flushed).await.then_some(Fault::Stalled)),
            written => written?,
        };
        *next_xid = Some(written.number::<u64>(1)? + 1);
        self.await_confirmation(session, written.lsn(0)?).await
    }

    async fn is_stalled(&self, flushed: u64) -> bool {
        for _ in 0..4 {
            if self.flushed_lsn() != flushed || processes::waits_for_disk() {
                return false;
            }
            sleep(TICK).await;
        }
        true
    }

    /// Standbys that are behind and still get further are only slow.
    async fn await_confirmation(&self, session: &Connection, lsn: u64) -> Result<Option<Fault>> {
        let (mut last, mut stalled_for) = (0, Duration::ZERO);
        while stalled_for < self.endpoint.timeout {
            sleep(TICK).await;
            let Some(spare) = self.serving().and_then(|(_, quorum)| quorum.required.checked_sub(1)) else {
                return Ok(None);
            };
            let confirmed = session.rows(CONFIRMED).await?.get(spare).map_or(Ok(0), |row| row.lsn(0))?;
            if confirmed >= lsn {
                return Ok(None);
            }
            stalled_for =
                if std::mem::replace(&mut last, confirmed) == confirmed { stalled_for + TICK } else { Duration::ZERO };
        }
        Ok(Some(Fault::Unconfirmed))
    }
}
