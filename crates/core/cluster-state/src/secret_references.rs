//! Refuses a change that leaves a resource with a reference to a missing secret. The service checks that too, but cannot see
//! a request that is on its way through another node.

use crate::state::State;
use api::copies::COPY_OF;
use api::keys::{PARAMETERS, RESOURCE_TYPES, RESOURCES};
use api::record::{SECRET_VALUE, SECRETS};
use model::hive::{Key, diff_subkeys};
use model::{Refused, ResourceId, Win32Code, message, secret, shell_word};
use std::collections::BTreeSet;

impl State {
    /// Returns the refusal for deleting a secret that this state still uses.
    pub fn check_deleted_secrets(&self, before: &State) -> Result<(), Refused> {
        let changed = diff_subkeys(before.hive.key(SECRETS), self.hive.key(SECRETS));
        let names = changed.into_iter().filter_map(|(old, _)| Some(old?.name()));
        for name in names.filter(|name| before.has_secret(name) && !self.has_secret(name)) {
            if let Some(user) = self.users_of_secret(name).into_iter().find(|id| self.keeps_its_secrets(*id)) {
                let user = &self.config.resource(user).name;
                let message = message!(SecretIsInUse { resource: user, secret: name });
                let next = format!("quorate resource properties {} --private", shell_word(user));
                return Err(Refused::new(Win32Code::ERROR_DEPENDENT_RESOURCE_EXISTS, message).next(next));
            }
        }
        Ok(())
    }

    pub(crate) fn check_secret_references(&self, before: &State) -> Result<(), Refused> {
        self.check_deleted_secrets(before)?;
        let classes = [RESOURCES, RESOURCE_TYPES].into_iter();
        for (old, new) in classes.flat_map(|class| diff_subkeys(before.hive.key(class), self.hive.key(class))) {
            let (known, new) = (references(old), new.filter(|object| object.value(COPY_OF).is_none()));
            if let Some(name) = references(new).into_iter().find(|it| !known.contains(it) && !self.has_secret(it)) {
                let refused = Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message!(NoSuchSecret { secret: name }));
                return Err(refused.next(format!("quorate secret set {name}")));
            }
        }
        Ok(())
    }

    /// A stopped copy goes with its template, and a stopped group that is being deleted goes at the end of this entry.
    fn keeps_its_secrets(&self, id: ResourceId) -> bool {
        let config = self.config.resource(id);
        self.resource(id).may_be_running || config.copy_of.is_none() && !self.config.group(config.group).deleting
    }

    fn has_secret(&self, name: &str) -> bool {
        self.hive.key(SECRETS).and_then(|all| all.subkey(name)?.value(SECRET_VALUE)).is_some()
    }
}

fn references(object: Option<&Key>) -> BTreeSet<&str> {
    let values = object.and_then(|key| key.subkey(PARAMETERS)).into_iter().flat_map(Key::values);
    values.flat_map(|(_, value)| value.texts()).flat_map(|text| secret::references(text)).collect()
}
