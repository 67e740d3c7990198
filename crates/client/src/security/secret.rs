//! Secrets: values that the cluster stores encrypted, and that properties refer to as `${secret:NAME}`.

use crate::{BatchStep, Client};
use api::record::{SECRET_VALUE, SECRETS};
use api::{keys, sealed};
use model::hive::join;
use model::secret::{NAME_BYTES_MAX, VALUE_BYTES_MAX, is_valid_name};
use model::{Refusal, Value, Win32Code};

/// What can be shown of a secret.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct SecretInfo {
    pub name: String,
    /// Time of the last change, in RFC 3339 format (UTC).
    pub changed: String,
}

impl Client {
    /// Creates or replaces a secret. Running resources keep the old value. Requires a connection over the service's
    /// socket or with a token.
    pub async fn set_secret(&self, name: &str, value: &str) -> Result<(), Refusal> {
        let path = path_of(name)?;
        if value.is_empty() || value.len() > VALUE_BYTES_MAX || value.contains('\0') {
            return Err(invalid(format!("A secret is a text of 1 to {VALUE_BYTES_MAX} bytes without NUL")));
        }
        let value = Value::Sz(self.seal_for_cluster(value).await?);
        self.batch("", vec![BatchStep::CreateKey { path }, BatchStep::SetValue { name: SECRET_VALUE.into(), value }])
            .await
    }

    /// Returns the value of a secret. Requires full access, and a connection as for [`Client::set_secret`].
    pub async fn secret_value(&self, name: &str) -> Result<String, Refusal> {
        let damaged = || Refusal::new(Win32Code::ERROR_INVALID_DATA, format!("The secret \"{name}\" is damaged"));
        let stored = self.value(&path_of(name)?, SECRET_VALUE).await?.texts().concat();
        let container = self.property_container(&self.core_object(keys::CLUSTER_NAME_RESOURCE).await?).await?;
        let plain = self.decrypt(&container, &sealed::from_text(&stored).ok_or_else(damaged)?).await?;
        String::from_utf8(plain).map_err(|_| damaged())
    }

    /// Returns all secrets, sorted by name.
    pub async fn secrets(&self) -> Result<Vec<SecretInfo>, Refusal> {
        let keys = self.key_tree_if_any(SECRETS).await?.into_iter();
        Ok(keys
            .filter_map(|key| Some(SecretInfo { name: key.path.split_once('\\')?.1.into(), changed: key.last_write }))
            .collect())
    }

    /// Deletes a secret. Fails with ERROR_DEPENDENT_RESOURCE_EXISTS while a resource refers to it.
    pub async fn delete_secret(&self, name: &str) -> Result<(), Refusal> {
        self.delete_key(&path_of(name)?, true).await.map_err(|refusal| match refusal.code {
            Win32Code::ERROR_FILE_NOT_FOUND => {
                Refusal::new(refusal.code, format!("There is no secret \"{name}\"")).next("quorate secret list")
            }
            _ => refusal,
        })
    }
}

fn path_of(name: &str) -> Result<String, Refusal> {
    // The name is not repeated, because somebody may have typed NAME=VALUE.
    let rule = format!(
        "The name of a secret begins with a letter, and has up to {NAME_BYTES_MAX} letters, digits, dots, hyphens and underscores"
    );
    if is_valid_name(name) { Ok(join(SECRETS, name)) } else { Err(invalid(rule)) }
}

fn invalid(message: String) -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate secret set --help")
}
