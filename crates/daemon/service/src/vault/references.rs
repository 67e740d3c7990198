//! Replaces references to secrets with their values, as the last step before properties go to the resource host.

use super::Vault;
use api::record::{SECRET_VALUE, SECRETS};
use cluster_state::State;
use model::hive::join;
use model::secret::{expand, password_variable, reference};
use model::{Refusal, Value, Win32Code};
use resource_schema::{Start, is_command_line, is_password};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// A shorter value of a property such as TokenCount would mask every occurrence of a digit or a word.
const GUESSED_PASSWORD_BYTES_MIN: usize = 6;
/// No message to the resource host can hold more.
const INSERTED_BYTES_MAX: usize = resource_host::wire::MESSAGE_BYTES_MAX;

impl Vault {
    /// Resolves the references, and lists what the host must keep out of its reports. If a secret is not available, the
    /// start fails with the reason.
    pub fn resolve_secrets(&self, state: &State, start: &mut Start) {
        let (secrets, mut reader) = (&mut start.secrets, SecretReader::new(self, state));
        let mut listed = BTreeSet::new();
        for (property, value) in &mut start.properties {
            let property: &String = property;
            for text in value.texts_mut() {
                let guessed = if is_password(&start.type_name, property, text) {
                    Some(&text[..])
                } else {
                    password_variable(text).map(|(_, value)| value)
                };
                secrets.values.extend(guessed.filter(|it| it.len() >= GUESSED_PASSWORD_BYTES_MIN).map(str::to_owned));
                let resolve = |name: &str| {
                    refuse_in_command_line(&start.type_name, property, name)?;
                    reader.value(name).map(|value| {
                        let inserted = resource_schema::escape_secret(&start.type_name, property, &value);
                        if listed.insert((name.to_owned(), property.as_str())) {
                            secrets.values.extend([value, inserted.clone()]);
                        }
                        inserted
                    })
                };
                match expand(text, resolve) {
                    Ok(expanded) => *text = expanded,
                    Err(refusal) => secrets.error = refusal.message,
                }
            }
        }
    }

    fn secret_value(&self, state: &State, name: &str) -> Result<String, Refusal> {
        match (state.hive().value(&join(SECRETS, name), SECRET_VALUE), state.config().cluster.cluster_name_resource) {
            (Some(Value::Sz(sealed)), Some(owner)) => self.unseal(state, owner, sealed),
            _ => Err(no_such_secret(name)),
        }
    }
}

/// Decrypts each secret once, and limits what references insert: a secret can grow after it was named many times.
pub(super) struct SecretReader<'a> {
    vault: &'a Vault,
    state: &'a State,
    values: BTreeMap<String, String>,
    inserted_bytes: usize,
}

impl<'a> SecretReader<'a> {
    pub(super) fn new(vault: &'a Vault, state: &'a State) -> SecretReader<'a> {
        SecretReader { vault, state, values: BTreeMap::new(), inserted_bytes: 0 }
    }

    pub(super) fn value(&mut self, name: &str) -> Result<String, Refusal> {
        if self.inserted_bytes > INSERTED_BYTES_MAX {
            let message = format!("its secrets have more than {} MiB together", INSERTED_BYTES_MAX >> 20);
            return Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("quorate secret list"));
        }
        let value = match self.values.entry(name.to_owned()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(self.vault.secret_value(self.state, name)?),
        };
        self.inserted_bytes += value.len();
        Ok(value.clone())
    }
}

pub fn no_such_secret(name: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, format!("There is no secret \"{name}\""))
        .next(format!("quorate secret set {name}"))
}

pub fn refuse_in_command_line(type_name: &str, property: &str, name: &str) -> Result<(), Refusal> {
    if !is_command_line(type_name, property) {
        return Ok(());
    }
    let message = format!(
        "{property} becomes a command line, which every user of the node can see; pass {} in Environment instead",
        reference(name)
    );
    Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate secret --help"))
}
