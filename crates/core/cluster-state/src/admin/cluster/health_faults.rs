//! Adds, replaces and removes the cluster's health faults by id (policies 27.7).

use super::super::Draft;
use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::config::shorten;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::health::{self, HealthFault};
use model::{Message, Refused, Value, Win32Code, fold, message};

pub(crate) const RULE: &str = "policies 27.7";

impl Apply<'_> {
    /// Adds a fault, replacing any with the same id.
    pub(crate) fn add_health_fault(&mut self, fault: &HealthFault) -> Result<Reply, Refused> {
        check_fault(fault)?;
        let mut faults = self.state.health_faults();
        match faults.iter().position(|existing| fold::equals(&existing.id, &fault.id)) {
            Some(index) if faults[index] == *fault => return Ok(Reply::Done),
            Some(index) => faults[index].clone_from(fault),
            None if faults.len() == health::FAULTS_MAX => {
                let message = message!(TooManyHealthFaults { most: health::FAULTS_MAX });
                let refusal = Refused::new(Win32Code::ERROR_NOT_ENOUGH_MEMORY, message);
                return Err(refusal.next("quorate health list"));
            }
            None => faults.push(fault.clone()),
        }
        self.store_faults(&faults)?;
        let by = if fault.provider.is_empty() { String::new() } else { format!(" by {}", shorten(&fault.provider)) };
        let text = message!(HealthFaultReported { fault: fault.id, by, description: shorten(&fault.description) });
        self.record(Level::Warning, self.state.subject(&Object::Cluster), RULE, text, Vec::new());
        Ok(Reply::Done)
    }

    pub(crate) fn remove_health_fault(&mut self, id: &str) -> Result<Reply, Refused> {
        let mut faults = self.state.health_faults();
        let Some(index) = faults.iter().position(|existing| fold::equals(&existing.id, id)) else {
            let message = message!(NoSuchHealthFault { fault: shorten(id) });
            return Err(Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate health list"));
        };
        let removed = faults.remove(index);
        self.store_faults(&faults)?;
        let text = message!(HealthFaultRemoved { fault: removed.id });
        self.record(Level::Information, self.state.subject(&Object::Cluster), RULE, text, Vec::new());
        Ok(Reply::Done)
    }

    fn store_faults(&mut self, faults: &[HealthFault]) -> Result<(), Refused> {
        let value = (!faults.is_empty()).then(|| Value::Binary(health::encode(faults)));
        let mut draft = Draft::new(self.state);
        draft.change_property(&Object::Cluster, PropertyScope::Private, health::PROPERTY, value)?;
        self.commit(draft);
        Ok(())
    }
}

impl State {
    /// Returns the faults in the order in which they were added.
    pub fn health_faults(&self) -> Vec<HealthFault> {
        health::decode(self.hive.value(keys::PARAMETERS, health::PROPERTY))
    }
}

fn check_fault(fault: &HealthFault) -> Result<(), Refused> {
    let invalid = |message: Message| Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
    let units = |text: &str| text.encode_utf16().count();
    if fault.id.is_empty() {
        return invalid(message!(HealthFaultNeedsId));
    }
    if [&fault.id, &fault.description, &fault.provider].iter().any(|text| text.contains('\0')) {
        return invalid(message!(HealthFaultHasNul));
    }
    if units(&fault.id) > health::NAME_UNITS_MAX || units(&fault.provider) > health::NAME_UNITS_MAX {
        let message = message!(HealthFaultNameTooLong { most: health::NAME_UNITS_MAX });
        return invalid(message);
    }
    if units(&fault.description) > health::DESCRIPTION_UNITS_MAX {
        let most = health::DESCRIPTION_UNITS_MAX;
        return invalid(message!(HealthFaultTextTooLong { most }));
    }
    Ok(())
}
