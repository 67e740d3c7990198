//! Replaces the key that signs logins over HTTPS along with the cluster's key. With the old one, an evicted machine could
//! log in as root.

use super::{ContainerRef, Vault};
use crate::secrets::{crypto, random};
use api::https::{KEY, SESSION_KEY};
use api::sealed;
use cluster_state::State;
use model::{Refusal, Value};

impl Vault {
    pub(super) async fn renew_session_key(&self, state: &State) -> Result<(), Refusal> {
        let stored = state.hive().value(KEY, SESSION_KEY);
        let sealed_with = stored.and_then(|value| crypto::generation_of(&sealed::from_text(value.texts().first()?)?));
        let (Some(generation), Some(owner)) = (sealed_with, state.config().cluster.cluster_name_resource) else {
            return Ok(());
        };
        if generation == state.key_generation() && !state.needs_new_key() {
            return Ok(());
        }
        let container = ContainerRef { resource: &owner.to_string(), container: sealed::CONTAINER };
        let new = self.encrypt(container, hex::encode(random::<32>()).as_bytes()).await?;
        self.router.replace_value(KEY, SESSION_KEY, stored.cloned(), Value::Sz(sealed::to_text(&new))).await
    }
}
