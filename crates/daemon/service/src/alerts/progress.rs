//! Stores the delivery progress of each alert in the cluster database, so that the next leader resumes where this one
//! stopped.

use crate::api_handle::ClientApi;
use crate::router::Router;
use api::alert::{
    ALERTS, Alert, DELIVERIES, DELIVERY_LOG_MAX, Delivery, FAULT_PROVIDER, LOG, SENDER, TEST, TOLD, deliveries_path,
    fault_id, path,
};
use cluster_state::State;
use cluster_state::command::{BatchStep, ClusterCommand, Command};
use model::health::HealthFault;
use model::{Refusal, Value, WallTime, fold};

/// Returns all readable alerts. Errors for the others are logged only when they differ from `logged_errors`.
pub fn configured_alerts(state: &State, logged_errors: &mut String) -> Vec<Alert> {
    let mut errors = String::new();
    let mut alerts = Vec::new();
    for key in state.hive().key(ALERTS).iter().flat_map(|key| key.subkeys()) {
        match Alert::read(key.name(), |name| key.value(name).cloned()) {
            Ok(alert) => alerts.push(alert),
            Err(why) => errors.push_str(&format!("; {}: {why}", key.name())),
        }
    }
    if errors != *logged_errors {
        if !errors.is_empty() {
            tracing::warn!("there are alerts in the database that cannot be read{errors}");
        }
        *logged_errors = errors;
    }
    alerts
}

/// The stored delivery progress of one alert.
pub struct Progress {
    pub last_delivered: Option<u64>,
    pub test: Option<Value>,
    deliveries: Vec<Delivery>,
}

impl Progress {
    pub fn load(state: &State, name: &str) -> Progress {
        let value = |value_name: &str| state.hive().value(&deliveries_path(name), value_name);
        Progress {
            last_delivered: if let Some(Value::Qword(sequence)) = value(TOLD) { Some(*sequence) } else { None },
            test: value(TEST).cloned(),
            deliveries: log_lines(state, name).iter().filter_map(|line| Delivery::from_line(line)).collect(),
        }
    }

    /// Returns the times of recent successful deliveries, excluding test messages.
    pub fn recent(&self) -> Vec<WallTime> {
        let of_events = self.deliveries.iter().filter(|delivery| delivery.event > 0 && delivery.failure.is_empty());
        of_events.map(|delivery| delivery.wall).collect()
    }
}

pub fn is_silenced(state: &State, name: &str, at: WallTime) -> bool {
    let times = [api::alert::SILENCED_FROM, api::alert::SILENCED_UNTIL]
        .map(|time| state.hive().value(&deliveries_path(name), time));
    matches!(times, [Some(Value::Qword(from)), Some(Value::Qword(until))] if (from..until).contains(&&at.0))
}

fn log_lines(state: &State, name: &str) -> Vec<String> {
    match state.hive().value(&deliveries_path(name), LOG) {
        Some(Value::MultiSz(lines)) => lines.clone(),
        _ => Vec::new(),
    }
}

/// Records a delivery in a single batch, because every change of the database costs every node some work.
pub async fn record_delivery(router: &Router, name: &str, delivery: &Delivery) -> Result<(), Refusal> {
    let published = router.latest.get();
    let mut lines = log_lines(&published.state, name);
    lines.push(delivery.to_line());
    lines.drain(..lines.len().saturating_sub(DELIVERY_LOG_MAX));
    let progress = match delivery.event {
        0 => BatchStep::DeleteValue { name: TEST.into() },
        event => BatchStep::SetValue { name: TOLD.into(), value: Value::Qword(event) },
    };
    let steps = vec![
        // Write nothing if the alert was deleted in the meantime.
        BatchStep::KeyExists { path: path(name) },
        BatchStep::CreateKey { path: deliveries_path(name) },
        BatchStep::SetValue { name: LOG.into(), value: Value::MultiSz(lines) },
        progress,
    ];
    router.batch(steps).await?;
    if delivery.event > 0 {
        update_health_fault(router, &published.state, name, delivery).await?;
    }
    Ok(())
}

/// Raises a health fault for a failed delivery, which `quorate status` shows until a delivery succeeds.
async fn update_health_fault(router: &Router, state: &State, name: &str, delivery: &Delivery) -> Result<(), Refusal> {
    let id = fault_id(name);
    let is_known = state.health_faults().iter().any(|fault| fold::equals(&fault.id, &id));
    let command = match delivery.failure.as_str() {
        "" if is_known => ClusterCommand::RemoveHealthFault { id },
        "" => return Ok(()),
        failure => {
            let description =
                format!("Delivery of alert {name} was given up after {} tries: {failure}", delivery.tries);
            let provider = FAULT_PROVIDER.into();
            ClusterCommand::AddHealthFault(HealthFault { id, description, provider, ..HealthFault::default() })
        }
    };
    router.submit(Command::Cluster(command)).await
}

/// Tries to become the only service that sends alerts. A former leader may still have a delivery in flight, and
/// releases the lock afterwards. If it dies first, a recipient may be notified twice.
pub async fn acquire_sender_lock(api: &ClientApi, state: &State) -> bool {
    let (me, current) = (api.incarnation.to_string(), state.hive().value(DELIVERIES, SENDER));
    let active = |holder: &str| {
        let active = state.config().nodes.keys().filter_map(|node| state.active_incarnation(*node));
        active.into_iter().any(|incarnation| incarnation.to_string() == holder)
    };
    match current {
        Some(Value::Sz(holder)) if *holder == me => return true,
        Some(Value::Sz(holder)) if active(holder) => return false,
        _ => {}
    }
    api.router.replace_value(DELIVERIES, SENDER, current.cloned(), Value::Sz(me)).await.is_ok()
}

pub async fn release_sender_lock(api: &ClientApi, state: &State) {
    let (name, value) = (SENDER.to_owned(), Value::Sz(api.incarnation.to_string()));
    if state.hive().value(DELIVERIES, SENDER) != Some(&value) {
        return;
    }
    let is_mine = BatchStep::ValueEquals { name: name.clone(), value };
    let steps = vec![BatchStep::CreateKey { path: DELIVERIES.into() }, is_mine, BatchStep::DeleteValue { name }];
    if let Err(refusal) = api.router.batch(steps).await {
        tracing::debug!(%refusal, "could not release the lock for sending alerts; retrying");
    }
}
