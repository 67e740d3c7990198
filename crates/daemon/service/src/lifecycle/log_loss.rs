//! Detects at startup that a node's log is lost or is an older copy, and explains the recovery to the administrator.
//! Such a node must not vote under its old voter id, because it has forgotten what it acknowledged
//! (docs/decisions/0004-journal.md).

use crate::lifecycle::setup::StartOptions;
use crate::restore_marker::RestoreMarker;
use crate::settings::Settings;
use consensus::LogLoss;
use model::{Guid, VoterId};
use raft_log::{SecondMark, StorageError};
use std::fmt::Write;
use std::path::{Path, PathBuf};

/// Default settings path of `quorate node reset`.
const DEFAULT_SETTINGS_PATH: &str = "/etc/quorate/node.toml";

/// Returns the path of the mark file, which is next to the settings so that it is not lost with the log.
pub(crate) fn mark_file(settings: &Path) -> PathBuf {
    settings.with_extension("mark")
}

pub(crate) fn second_mark(settings: &Path) -> Result<SecondMark, getrandom::Error> {
    // 0 means none.
    Ok(SecondMark { path: mark_file(settings), fresh_number: getrandom::u64()?.max(1) })
}

/// Records that this machine is a new node, so that its missing log is not taken for a lost one. Call it before writing
/// the settings.
pub fn announce_new_node(settings_file: &Path, settings: &Settings) -> std::io::Result<()> {
    let instance = settings.cluster.instance.parse::<Guid>();
    let instance = instance.map_err(|_| std::io::Error::other("cluster.instance is not a GUID"))?;
    let voter = VoterId { node: model::NodeId(settings.node_id), storage: settings.storage };
    let mark = mark_file(settings_file);
    RestoreMarker::beside(&mark).remove()?;
    raft_log::init_second_mark(&mark, instance, voter).map_err(std::io::Error::other)
}

/// Returns whether the node can catch up after a restart, because it will then know that it was restored.
pub(crate) fn prepare_to_catch_up(start: &StartOptions, loss: LogLoss) -> bool {
    let record = || RestoreMarker::beside(&mark_file(&start.settings)).record_proof();
    loss.leaves_older_copy() && record().inspect_err(|error| tracing::error!("{error}")).is_ok_and(|is_news| is_news)
}

/// Marks the log as unusable after other nodes have proved it stale, and returns the explanation. A log that is merely
/// older than the cluster is not marked but checked again at each start, because any machine on the network could claim
/// to be a member.
pub(crate) fn condemn_and_explain(start: &StartOptions, loss: LogLoss) -> String {
    if !matches!(loss, LogLoss::Outdated { .. }) {
        let log = Settings::load(&start.settings).map(|settings| settings.log_dir());
        match log.map(|log| raft_log::mark_lost(&log, &loss.to_string())) {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::error!("{error}"),
            Err(error) => tracing::error!("{error}"),
        }
    }
    let reason = match loss {
        LogLoss::LeftBehind { .. } | LogLoss::MajorityRuns { .. } => {
            format!("{loss}. Changes that only this node has are kept when it is reset.")
        }
        _ => format!("the log of this node is not what it was: {loss}. Restore the latest copy, if there is one."),
    };
    reason + &recovery_steps(start)
}

/// Explains why the service cannot run, including the recovery steps if its log is lost.
pub(crate) fn explain_error(start: &StartOptions, error: &(dyn std::error::Error + Send + Sync + 'static)) -> String {
    let mut text = error.to_string();
    if let Some(error) = error.downcast_ref::<StorageError>().filter(|error| error.is_loss()) {
        if matches!(error, StorageError::Lost { .. }) {
            text += " If its disk is not mounted, mount it, and the service starts by itself.";
        }
        text += &recovery_steps(start);
    }
    text
}

/// Returns the steps, with exact commands, that lead from a lost log back to a voting node.
pub(crate) fn recovery_steps(start: &StartOptions) -> String {
    let settings = Settings::load(&start.settings).ok();
    let (node, address) = settings
        .map_or(("NODE".into(), "ADDRESS".into()), |settings| (settings.node_name, settings.peer_listen.to_string()));
    let mut reset = "quorate node reset --force".to_owned();
    if start.settings != Path::new(DEFAULT_SETTINGS_PATH) {
        let _ = write!(reset, " --settings {}", start.settings.display());
    }
    format!(
        " Otherwise add this machine to the cluster as a new node: 1. here: systemctl stop quorate; {reset}; 2. on \
         another node: quorate node evict {node}; 3. here: systemctl start quorate; quorate node join-code; 4. on \
         the other node: quorate node add {node} --address {address} --code CODE"
    )
}
