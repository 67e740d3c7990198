//! Makes the service's log follow the cluster property ClusterLogLevel.

use crate::runtime::published_state::StateReader;
use crate::system::logging;
use model::Value;
use std::time::Duration;
use tracing::Level;

/// Minimum time between two looks at a changing state.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub async fn watch(mut latest: StateReader) {
    let mut applied = Level::INFO;
    loop {
        let level = match latest.get().state.hive().value("", "ClusterLogLevel") {
            // A service that stops has to be able to say why.
            Some(Value::Dword(0 | 1)) => Level::ERROR,
            Some(Value::Dword(2)) => Level::WARN,
            Some(Value::Dword(4..)) => Level::DEBUG,
            _ => Level::INFO,
        };
        if std::mem::replace(&mut applied, level) != level {
            logging::set_level(level);
            tracing::debug!("details are logged from now on");
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        if !latest.changed().await {
            return;
        }
    }
}
