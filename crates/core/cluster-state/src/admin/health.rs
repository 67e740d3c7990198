//! Health faults of the cluster (policies 27.7): added, replaced and removed by their ids.

use super::Draft;
use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::config::shorten;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::health::{self, HealthFault};
use model::{Message, Refused, Value, Version, Win32Code, fold, say};

/// What events about faults cite. Programs of the first functional level have written another name into the state.
fn rule(state: &State) -> &'static str {
    if state.config.cluster.version >= Version::SECOND { "policies 27.7" } else { "functions/crypto-health-worker" }
}

impl Apply<'_> {
    /// One with the same id is replaced.
    pub(super) fn add_health_fault(&mut self, fault: &HealthFault) -> Result<Reply, Refused> {
        check(fault)?;
        let mut faults = self.state.health_faults();
        match faults.iter().position(|known| fold::equals(&known.id, &fault.id)) {
            Some(at) if faults[at] == *fault => return Ok(Reply::Done),
            Some(at) => faults[at].clone_from(fault),
            None if faults.len() == health::FAULTS => {
                let message = say!(TooManyHealthFaults { most: health::FAULTS });
                let refusal = Refused::new(Win32Code::ERROR_NOT_ENOUGH_MEMORY, message);
                return Err(refusal.next("quorate health list"));
            }
            None => faults.push(fault.clone()),
        }
        self.keep_faults(&faults)?;
        let by = if fault.provider.is_empty() { String::new() } else { format!(" by {}", shorten(&fault.provider)) };
        let text = say!(HealthFaultReported { fault: fault.id, by, description: shorten(&fault.description) });
        self.record(Level::Warning, self.state.subject(&Object::Cluster), rule(self.state), text, Vec::new());
        Ok(Reply::Done)
    }

    pub(super) fn remove_health_fault(&mut self, id: &str) -> Result<Reply, Refused> {
        let mut faults = self.state.health_faults();
        let Some(at) = faults.iter().position(|known| fold::equals(&known.id, id)) else {
            let message = say!(NoSuchHealthFault { fault: shorten(id) });
            return Err(Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate health list"));
        };
        let gone = faults.remove(at);
        self.keep_faults(&faults)?;
        let text = say!(HealthFaultRemoved { fault: gone.id });
        self.record(Level::Information, self.state.subject(&Object::Cluster), rule(self.state), text, Vec::new());
        Ok(Reply::Done)
    }

    fn keep_faults(&mut self, faults: &[HealthFault]) -> Result<(), Refused> {
        let value = (!faults.is_empty()).then(|| Value::Binary(health::encode(faults)));
        let mut draft = Draft::new(self.state);
        draft.change_property(&Object::Cluster, PropertyScope::Private, health::PROPERTY, value)?;
        self.commit(draft);
        Ok(())
    }
}

impl State {
    /// In the order in which they were added.
    pub fn health_faults(&self) -> Vec<HealthFault> {
        health::decode(self.hive.value(keys::PARAMETERS, health::PROPERTY))
    }
}

fn check(fault: &HealthFault) -> Result<(), Refused> {
    let invalid = |message: Message| Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
    let units = |text: &str| text.encode_utf16().count();
    if fault.id.is_empty() {
        return invalid(say!(HealthFaultNeedsId));
    }
    if [&fault.id, &fault.description, &fault.provider].iter().any(|text| text.contains('\0')) {
        return invalid(say!(HealthFaultHasNul));
    }
    if units(&fault.id) > health::NAME_UNITS || units(&fault.provider) > health::NAME_UNITS {
        let message = say!(HealthFaultNameTooLong { most: health::NAME_UNITS });
        return invalid(message);
    }
    if units(&fault.description) > health::DESCRIPTION_UNITS {
        let most = health::DESCRIPTION_UNITS;
        return invalid(say!(HealthFaultTextTooLong { most }));
    }
    Ok(())
}
