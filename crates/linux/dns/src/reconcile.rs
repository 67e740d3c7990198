//! All that one owner has in the zone, made to be what it is to be.

use crate::client::Zone;
use crate::error::DnsError;
use crate::owner::Owner;
use std::net::IpAddr;

/// Names with their domains, and the addresses of all of them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DesiredRecords {
    /// The main one first.
    pub names: Vec<String>,
    pub addresses: Vec<IpAddr>,
    pub ttl_s: u32,
    /// The addresses are to have the main name too.
    pub reverse: bool,
}

/// What is there afterwards: names, and addresses that have the main one.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ReconcileOutcome {
    pub records: Vec<String>,
    /// The wanted names that do not have their addresses, as far as is known.
    pub missing: Vec<String>,
    /// What went wrong first. The rest was done as far as possible.
    pub error: Option<DnsError>,
}

impl ReconcileOutcome {
    /// Whether it is worth asking for more.
    fn record_result(&mut self, result: Result<(), DnsError>) -> bool {
        let Err(error) = result else { return true };
        let is_unreachable = error.is_unreachable();
        self.error.get_or_insert(error);
        !is_unreachable
    }

    fn add(&mut self, record: &str) {
        if !self.records.iter().any(|known| known.eq_ignore_ascii_case(record)) {
            self.records.push(record.to_owned());
        }
    }
}

impl Zone {
    /// `former`: what was there before, as [`ReconcileOutcome::records`] had it. What is not wanted any more is removed; nothing at all is wanted of an
    /// owner that is gone.
    pub async fn reconcile(&self, owner: Owner, desired: &DesiredRecords, previous: &[String]) -> ReconcileOutcome {
        let mut outcome = ReconcileOutcome { missing: desired.names.clone(), ..ReconcileOutcome::default() };
        let is_done = self.register_desired(owner, desired, &mut outcome).await
            && self.remove_stale(owner, desired, previous, &mut outcome).await;
        if !is_done {
            // It is not known what has become of it.
            previous.iter().for_each(|record| outcome.add(record));
        }
        outcome
    }

    /// Whether the server answers.
    async fn register_desired(&self, owner: Owner, desired: &DesiredRecords, outcome: &mut ReconcileOutcome) -> bool {
        for name in &desired.names {
            let result = self.register(name, owner, &desired.addresses, desired.ttl_s).await;
            if result.is_ok() {
                outcome.add(name);
                outcome.missing.retain(|missing| missing != name);
            }
            if !outcome.record_result(result) {
                return false;
            }
        }
        let Some(primary) = desired.names.first().filter(|_| desired.reverse) else { return true };
        for address in &desired.addresses {
            let result = self.register_reverse(*address, primary, desired.ttl_s).await;
            if result.is_ok() {
                outcome.add(&address.to_string());
            }
            if !outcome.record_result(result) {
                return false;
            }
        }
        true
    }

    async fn remove_stale(
        &self,
        owner: Owner,
        desired: &DesiredRecords,
        previous: &[String],
        outcome: &mut ReconcileOutcome,
    ) -> bool {
        let primary = previous.iter().find(|record| record.parse::<IpAddr>().is_err());
        for record in previous {
            let is_desired = desired.names.iter().any(|name| name.eq_ignore_ascii_case(record));
            let result = match record.parse::<IpAddr>() {
                Ok(address) if desired.reverse && desired.addresses.contains(&address) => continue,
                Ok(address) => match primary {
                    Some(primary) => self.remove_reverse(address, primary).await,
                    None => continue,
                },
                // What another zone has this server cannot remove.
                Err(_) if is_desired || !self.contains(record) => continue,
                Err(_) => self.remove(record, owner).await,
            };
            if result.is_err() {
                outcome.add(record);
            }
            if !outcome.record_result(result) {
                return false;
            }
        }
        true
    }
}
