//! A node whose log is lost, or is an older copy: how it is noticed at start, and what an administrator is told. Such a node must not vote
//! under its old number, because it has forgotten what it acknowledged (docs/decisions/0004-journal.md).

use crate::lifecycle::setup::StartOptions;
use crate::settings::Settings;
use consensus::LogLoss;
use model::{Guid, VoterId};
use raft_log::{SecondMark, StorageError};
use std::fmt::Write;
use std::path::{Path, PathBuf};

/// Where `quorate node reset` looks when it is not told.
const DEFAULT_SETTINGS_PATH: &str = "/etc/quorate/node.toml";

/// Beside the settings, so that it does not get lost with the log.
pub(crate) fn mark_file(settings: &Path) -> PathBuf {
    settings.with_extension("mark")
}

pub(crate) fn second_mark(settings: &Path) -> Result<SecondMark, getrandom::Error> {
    let mut number = [0; 8];
    getrandom::fill(&mut number)?;
    // 0 stands for none.
    Ok(SecondMark { path: mark_file(settings), fresh_number: u64::from_be_bytes(number).max(1) })
}

/// To be called before settings are written that make this machine a new node: it has no log yet, and misses none.
pub fn announce_new_node(settings_file: &Path, settings: &Settings) -> std::io::Result<()> {
    let instance = settings.cluster.instance.parse::<Guid>();
    let instance = instance.map_err(|_| std::io::Error::other("cluster.instance is not a GUID"))?;
    let voter = VoterId { node: model::NodeId(settings.node_id), storage: settings.storage };
    raft_log::init_second_mark(&mark_file(settings_file), instance, voter).map_err(std::io::Error::other)
}

/// Others have proved that this log is not what it was. It stays refused; but one that is only older than the cluster is asked again at
/// each start, because any machine on the network could say that it is a member.
pub(crate) fn condemn_and_explain(start: &StartOptions, loss: LogLoss) -> String {
    if !matches!(loss, LogLoss::Outdated { .. }) {
        let log = Settings::load(&start.settings).map(|settings| log_dir(&settings));
        match log.map(|log| raft_log::mark_lost(&log, &loss.to_string())) {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::error!("{error}"),
            Err(error) => tracing::error!("{error}"),
        }
    }
    let reason = match loss {
        LogLoss::LeftBehind { .. } => format!("{loss}. What only this node has is kept when it is reset."),
        _ => format!("the log of this node is not what it was: {loss}. Put the latest copy back, if there is one."),
    };
    reason + &recovery_steps(start)
}

pub(crate) fn log_dir(settings: &Settings) -> PathBuf {
    settings.state_dir.join("log")
}

/// Why the service cannot run, and where its log is lost, everything that has to be done.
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

/// Every step from a lost log to a node that votes again, with the commands as they are to be typed.
pub(crate) fn recovery_steps(start: &StartOptions) -> String {
    let settings = Settings::load(&start.settings).ok();
    let (node, address) = settings
        .map_or(("NODE".into(), "ADDRESS".into()), |settings| (settings.node_name, settings.peer_listen.to_string()));
    let mut reset = "quorate node reset --force".to_owned();
    if start.settings != Path::new(DEFAULT_SETTINGS_PATH) {
        let _ = write!(reset, " --settings {}", start.settings.display());
    }
    format!(
        " Otherwise have the cluster take this machine in as a new node: 1. here: systemctl stop quorate; {reset}; 2. on another node: \
         quorate node evict {node}; 3. here: systemctl start quorate; quorate node join-code; 4. on the other node: quorate node add {node} \
         --address {address} --code CODE"
    )
}
