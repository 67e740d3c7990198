//! How far an alert is, in the cluster database: the next leader goes on there.

use crate::api::{ClientApi, Router};
use crate::peers::fresh_request_id;
use api::alert::{
    ALERTS, Alert, DELIVERIES, DELIVERIES_KEPT, Delivery, FAULT_PROVIDER, LOG, TELLER, TEST, TOLD, deliveries_path,
    fault_id, path,
};
use cluster_state::State;
use cluster_state::command::{BatchStep, ClusterCommand, Command, RegistryCommand};
use model::health::HealthFault;
use model::{Refusal, Value, WallTime, fold};

/// All that can be read. What is wrong with another one is said once for each change of it.
pub fn configured(state: &State, said: &mut String) -> Vec<Alert> {
    let mut problems = String::new();
    let mut alerts = Vec::new();
    for key in state.hive().key(ALERTS).iter().flat_map(|key| key.subkeys()) {
        match Alert::read(key.name(), |name| key.value(name).cloned()) {
            Ok(alert) => alerts.push(alert),
            Err(why) => problems.push_str(&format!("; {}: {why}", key.name())),
        }
    }
    if problems != *said {
        if !problems.is_empty() {
            tracing::warn!("there are alerts in the database that cannot be read{problems}");
        }
        *said = problems;
    }
    alerts
}

/// What was told so far.
pub struct Progress {
    pub told: Option<u64>,
    pub test: Option<Value>,
    deliveries: Vec<Delivery>,
}

impl Progress {
    pub fn of(state: &State, name: &str) -> Progress {
        let value = |wanted: &str| state.hive().value(&deliveries_path(name), wanted);
        Progress {
            told: if let Some(Value::Qword(told)) = value(TOLD) { Some(*told) } else { None },
            test: value(TEST).cloned(),
            deliveries: log_lines(state, name).iter().filter_map(|line| Delivery::from_line(line)).collect(),
        }
    }

    /// When events were told. Tests do not count.
    pub fn recent(&self) -> Vec<WallTime> {
        let of_events = self.deliveries.iter().filter(|delivery| delivery.event > 0 && delivery.failure.is_empty());
        of_events.map(|delivery| delivery.wall).collect()
    }
}

fn log_lines(state: &State, name: &str) -> Vec<String> {
    match state.hive().value(&deliveries_path(name), LOG) {
        Some(Value::MultiSz(lines)) => lines.clone(),
        _ => Vec::new(),
    }
}

/// One for each: a change of the database costs every node something.
pub async fn record(router: &Router, name: &str, delivery: &Delivery) -> Result<(), Refusal> {
    let published = router.latest.get();
    let mut lines = log_lines(&published.state, name);
    lines.push(delivery.to_line());
    lines.drain(..lines.len().saturating_sub(DELIVERIES_KEPT));
    let progress = match delivery.event {
        0 => BatchStep::DeleteValue { name: TEST.into() },
        event => BatchStep::SetValue { name: TOLD.into(), value: Value::Qword(event) },
    };
    let steps = vec![
        // One that was deleted meanwhile leaves nothing.
        BatchStep::KeyExists { path: path(name) },
        BatchStep::CreateKey { path: deliveries_path(name) },
        BatchStep::SetValue { name: LOG.into(), value: Value::MultiSz(lines) },
        progress,
    ];
    batch(router, steps).await?;
    if delivery.event > 0 {
        follow_fault(router, &published.state, name, delivery).await?;
    }
    Ok(())
}

/// A delivery that failed is shown in `quorate status` until one succeeds.
async fn follow_fault(router: &Router, state: &State, name: &str, delivery: &Delivery) -> Result<(), Refusal> {
    let id = fault_id(name);
    let is_known = state.health_faults().iter().any(|fault| fold::equals(&fault.id, &id));
    let command = match delivery.failure.as_str() {
        "" if is_known => ClusterCommand::RemoveHealthFault { id },
        "" => return Ok(()),
        failure => {
            let description = format!("The alert {name} was given up after {} tries: {failure}", delivery.tries);
            let provider = FAULT_PROVIDER.into();
            ClusterCommand::AddHealthFault(HealthFault { id, description, provider, ..HealthFault::default() })
        }
    };
    execute(router, Command::Cluster(command)).await
}

/// One service tells at a time: an earlier leader may have a delivery under way, and gives its turn back after that. If it died it does not, and
/// then a recipient may be told twice.
pub async fn take_turn(api: &ClientApi, state: &State) -> bool {
    let (me, present) = (api.incarnation.to_string(), state.hive().value(DELIVERIES, TELLER));
    let lives = |teller: &str| {
        let lives = state.config().nodes.keys().filter_map(|node| state.active_incarnation(*node));
        lives.into_iter().any(|life| life.to_string() == teller)
    };
    match present {
        Some(Value::Sz(teller)) if *teller == me => return true,
        Some(Value::Sz(teller)) if lives(teller) => return false,
        _ => {}
    }
    let name = TELLER.to_owned();
    let unchanged = match present.cloned() {
        Some(value) => BatchStep::ValueEquals { name: name.clone(), value },
        None => BatchStep::ValueNotExists { name: name.clone() },
    };
    let set = BatchStep::SetValue { name, value: Value::Sz(me) };
    batch(&api.router, vec![BatchStep::CreateKey { path: DELIVERIES.into() }, unchanged, set]).await.is_ok()
}

pub async fn give_turn_back(api: &ClientApi, state: &State) {
    let (name, value) = (TELLER.to_owned(), Value::Sz(api.incarnation.to_string()));
    if state.hive().value(DELIVERIES, TELLER) != Some(&value) {
        return;
    }
    let is_mine = BatchStep::ValueEquals { name: name.clone(), value };
    let steps = vec![BatchStep::CreateKey { path: DELIVERIES.into() }, is_mine, BatchStep::DeleteValue { name }];
    if let Err(refusal) = batch(&api.router, steps).await {
        tracing::debug!(%refusal, "the turn to tell alerts could not be given back; it is tried again");
    }
}

async fn batch(router: &Router, steps: Vec<BatchStep>) -> Result<(), Refusal> {
    execute(router, Command::Registry(RegistryCommand::Batch { root: String::new(), steps })).await
}

async fn execute(router: &Router, command: Command) -> Result<(), Refusal> {
    router.execute(fresh_request_id().into(), command.into()).await.map(drop)
}
