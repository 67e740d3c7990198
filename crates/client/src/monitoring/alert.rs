//! Alert management. Alerts are stored as keys in the cluster database ([`api::alert`]), and the leader's service
//! delivers them.

use crate::database::registry::{Key, if_exists};
use crate::query::unexpected;
use crate::request::new_guid;
use crate::{Client, EventsQuery};
use api::alert::{ALERTS, Alert, Delivery, LOG, TEST, TOLD, Way, deliveries_path, fault_id, host_of, path};
use api::alert::{SILENCED_FROM, SILENCED_UNTIL};
use api::{keys, sealed};
use model::name::check_key_name;
use model::{Refusal, Value, Win32Code, fold, shell_word};
use proto::command::types::BatchStep;
use std::time::Duration;
use std::time::SystemTime;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Client {
    /// Returns all alerts, sorted by name. Fails with ERROR_INVALID_DATA if a stored alert cannot be parsed.
    pub async fn alerts(&self) -> Result<Vec<Alert>, Refusal> {
        let keys = self.key_tree_if_any(ALERTS).await?;
        keys.iter()
            .filter_map(|key| Some((key.path.rsplit_once('\\')?.1, key)))
            .map(|(name, key)| parse_alert(name, key))
            .collect()
    }

    /// Returns the alert with this name. Fails with ERROR_FILE_NOT_FOUND if it does not exist.
    pub async fn alert(&self, name: &str) -> Result<Alert, Refusal> {
        let alerts = self.alerts().await?;
        let names: Vec<String> = alerts.iter().map(|alert| alert.name.clone()).collect();
        let found = alerts.into_iter().find(|alert| fold::equals(&alert.name, name));
        found.ok_or_else(|| no_such_alert(name, &names))
    }

    /// Creates an alert that reports events from now on. A webhook's URL and secret are encrypted before they are
    /// stored, which requires a connection over the service's socket or with a token.
    ///
    /// Fails with ERROR_ALREADY_EXISTS if the name is taken, and with ERROR_INVALID_PARAMETER if the delivery settings
    /// are invalid.
    pub async fn create_alert(&self, alert: Alert) -> Result<(), Refusal> {
        check_key_name("alert", &alert.name)?;
        let alert = self.seal_secrets(alert).await?;
        let newest = self.events(&EventsQuery { limit: 1, ..EventsQuery::default() }).await?;
        let last_event = Value::Qword(newest.last().map_or(0, |event| event.sequence));
        let mut steps = vec![
            BatchStep::KeyNotExists { path: path(&alert.name) },
            // Discard the delivery state of any earlier alert with this name.
            BatchStep::DeleteKey { path: deliveries_path(&alert.name) },
            BatchStep::CreateKey { path: deliveries_path(&alert.name) },
            BatchStep::SetValue { name: TOLD.into(), value: last_event },
            BatchStep::CreateKey { path: path(&alert.name) },
        ];
        steps.extend(alert.steps());
        self.batch("", steps).await.map_err(|refusal| match refusal.code {
            Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {
                let message = format!("The alert \"{}\" already exists", model::name::shorten(&alert.name));
                let next = format!("quorate alert show {}", shell_word(&alert.name));
                Refusal::new(Win32Code::ERROR_ALREADY_EXISTS, message).next(next)
            }
            _ => refusal,
        })
    }

    /// Replaces the alert that has the same name. Fails with ERROR_FILE_NOT_FOUND if it does not exist.
    pub async fn change_alert(&self, alert: Alert) -> Result<(), Refusal> {
        let alert = self.seal_secrets(alert).await?;
        let path = path(&alert.name);
        let mut steps = vec![BatchStep::KeyExists { path: path.clone() }, BatchStep::CreateKey { path }];
        steps.extend(alert.steps());
        self.batch("", steps).await.map_err(|refusal| match refusal.code {
            Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => no_such_alert(&alert.name, &[]),
            _ => refusal,
        })
    }

    /// Deletes an alert, its delivery log, and the health fault that reports its failed deliveries.
    pub async fn delete_alert(&self, name: &str) -> Result<(), Refusal> {
        check_key_name("alert", name)?;
        if_exists(self.delete_key(&path(name), true).await)?.ok_or_else(|| no_such_alert(name, &[]))?;
        // Either may be missing.
        drop(self.delete_key(&deliveries_path(name), true).await);
        drop(self.remove_health_fault(&fault_id(name)).await);
        Ok(())
    }

    /// Drops the alert's messages about what happens from now until `time` has passed. Zero ends a silence.
    pub async fn silence_alert(&self, name: &str, time: Duration) -> Result<(), Refusal> {
        let (name, now) = (self.alert(name).await?.name, SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default());
        let set = |name: &str, time: Duration| BatchStep::SetValue {
            name: name.into(),
            value: Value::Qword(time.as_millis().try_into().unwrap_or(u64::MAX)),
        };
        let mut steps = vec![BatchStep::CreateKey { path: deliveries_path(&name) }];
        // A silence keeps its start, or the next leader would deliver what it has dropped.
        if self.alert_silence(&name).await?.is_none() {
            if time.is_zero() {
                return Ok(());
            }
            steps.push(set(SILENCED_FROM, now));
        }
        steps.push(set(SILENCED_UNTIL, now.saturating_add(time)));
        self.batch("", steps).await
    }

    /// Returns when the alert's silence ends, if it is silenced.
    pub async fn alert_silence(&self, name: &str) -> Result<Option<SystemTime>, Refusal> {
        let keys = self.key_tree_if_any(&deliveries_path(name)).await?;
        let Some(Value::Qword(ms)) = keys.first().and_then(|key| value(key, SILENCED_UNTIL)) else { return Ok(None) };
        Ok(Some(SystemTime::UNIX_EPOCH + Duration::from_millis(ms)).filter(|until| *until > SystemTime::now()))
    }

    /// Returns the alert's delivery log, oldest entry first.
    pub async fn alert_log(&self, name: &str) -> Result<Vec<Delivery>, Refusal> {
        Ok(if_exists(self.key(&deliveries_path(name)).await)?.as_ref().map(delivery_log).unwrap_or_default())
    }

    /// Has the leader send one test message, even if the alert is disabled, and returns the result of the delivery.
    ///
    /// Fails with ERROR_TIMEOUT if no node attempts the delivery within `timeout`.
    pub async fn test_alert(&self, name: &str, timeout: Duration) -> Result<Delivery, Refusal> {
        let name = self.alert(name).await?.name;
        let (path, id) = (deliveries_path(&name), Value::Sz(new_guid().to_string()));
        let request_test = BatchStep::SetValue { name: TEST.into(), value: id.clone() };
        self.batch("", vec![BatchStep::CreateKey { path: path.clone() }, request_test]).await?;
        let deadline = Instant::now() + timeout;
        loop {
            let key = self.key(&path).await?;
            if value(&key, TEST) != Some(id.clone()) {
                let tested = delivery_log(&key).into_iter().rfind(|delivery| delivery.event == 0);
                return tested.ok_or_else(unexpected);
            }
            if Instant::now() >= deadline {
                drop(self.delete_value(&path, TEST).await);
                let message = format!("No service attempted to deliver the alert within {} s", timeout.as_secs_f64());
                return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate status"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn seal_secrets(&self, mut alert: Alert) -> Result<Alert, Refusal> {
        alert.way.check().map_err(|why| invalid_delivery(&why))?;
        if let Way::Webhook { url, host, secret, .. } = &mut alert.way {
            if sealed::from_text(url).is_none() {
                *host = host_of(url).map_err(|why| invalid_delivery(&why))?;
                *url = self.seal_for_cluster(url).await?;
            }
            if !secret.is_empty() && sealed::from_text(secret).is_none() {
                *secret = self.seal_for_cluster(secret).await?;
            }
        }
        Ok(alert)
    }

    /// Encrypts `text` so that only the services can read it. Alerts and secrets have no resource, so this uses a key
    /// container of the cluster name resource, which every cluster has.
    pub(crate) async fn seal_for_cluster(&self, text: &str) -> Result<String, Refusal> {
        let Value::Sz(resource) = self.value("", keys::CLUSTER_NAME_RESOURCE).await? else { return Err(unexpected()) };
        self.seal(&resource, text).await
    }
}

fn parse_alert(name: &str, key: &Key) -> Result<Alert, Refusal> {
    Alert::read(name, |wanted| value(key, wanted)).map_err(|why| {
        let message = format!("The alert \"{}\" in the database cannot be read: {why}", model::name::shorten(name));
        let next = format!("quorate alert delete {}", shell_word(name));
        Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next(next)
    })
}

fn value(key: &Key, wanted: &str) -> Option<Value> {
    key.values.iter().find(|(name, _)| fold::equals(name, wanted)).map(|(_, value)| value.clone())
}

fn delivery_log(key: &Key) -> Vec<Delivery> {
    match value(key, LOG) {
        Some(Value::MultiSz(lines)) => lines.iter().filter_map(|line| Delivery::from_line(line)).collect(),
        _ => Vec::new(),
    }
}

fn invalid_delivery(why: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, why).next("quorate alert create --help")
}

fn no_such_alert(name: &str, known: &[String]) -> Refusal {
    let near = model::near_name(name, known.iter().map(String::as_str));
    let suggestion = near.map_or(String::new(), |near| format!("; did you mean \"{near}\"?"));
    let message = format!("There is no alert \"{}\"{suggestion}", model::name::shorten(name));
    Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate alert list")
}
