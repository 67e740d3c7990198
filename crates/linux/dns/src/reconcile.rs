//! Brings all records of one owner in line with the desired set.

use crate::client::Zone;
use crate::error::DnsError;
use crate::owner::Owner;
use std::net::IpAddr;

/// The fully qualified names that an owner should have, and the addresses that they all resolve to.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DesiredRecords {
    /// The primary name comes first.
    pub names: Vec<String>,
    pub addresses: Vec<IpAddr>,
    pub ttl_s: u32,
    /// Also point the PTR records of the addresses to the primary name.
    pub reverse: bool,
}

/// Result of [`Zone::reconcile`]. `records` lists the registered names and the addresses that have a PTR record.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ReconcileOutcome {
    pub records: Vec<String>,
    /// Desired names that are not known to have their addresses.
    pub missing: Vec<String>,
    /// The first error. The remaining updates were still attempted where possible.
    pub error: Option<DnsError>,
}

impl ReconcileOutcome {
    /// Records the result of an update. Returns false if the server is unreachable, so that further updates are
    /// pointless.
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
    /// Registers the desired records and removes the rest of `previous`, which is [`ReconcileOutcome::records`] from
    /// the last call. For a deleted owner, pass an empty `desired`.
    pub async fn reconcile(&self, owner: Owner, desired: &DesiredRecords, previous: &[String]) -> ReconcileOutcome {
        let mut outcome = ReconcileOutcome { missing: desired.names.clone(), ..ReconcileOutcome::default() };
        let is_done = self.register_desired(owner, desired, &mut outcome).await
            && self.remove_stale(owner, desired, previous, &mut outcome).await;
        if !is_done {
            // The state of the previous records is unknown, so keep tracking them.
            previous.iter().for_each(|record| outcome.add(record));
        }
        outcome
    }

    /// Registers the desired records. Returns false if the server is unreachable.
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
                // This server cannot remove names from another zone.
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
