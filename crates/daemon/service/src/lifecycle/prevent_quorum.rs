//! An administrator's word that this node's log may be an older copy.

use super::log_loss;
use crate::restore_marker::RestoreMarker;
use crate::settings::Settings;
use model::{Refusal, Win32Code};
use std::path::Path;

/// Makes the node distrust its own log from its next start, like WSFC's PreventQuorum. Returns its name.
pub fn prevent_quorum(settings_file: &Path) -> Result<String, Refusal> {
    let failed = |error: &dyn std::error::Error| {
        let message = format!("Quorum cannot be prevented: {error}");
        Refusal::new(Win32Code::ERROR_CLUSTER_INVALID_REQUEST, message).next("quorate quorum prevent --help")
    };
    let settings = Settings::load(settings_file).map_err(|error| failed(&error))?;
    RestoreMarker::beside(&log_loss::mark_file(settings_file)).record_proof().map_err(|error| failed(&error))?;
    Ok(settings.node_name)
}
