//! Encryption of resource secrets: key containers, encrypt and decrypt requests, and key rotation.

use crate::Client;
use crate::connection::rpc;
use crate::query::unexpected;
use api::keys::KEY_CONTAINERS;
use model::hive::join;
use model::{Refusal, Value, Win32Code};
use proto::client::crypt_reply::Reply as Crypted;
use proto::client::rotate_key_reply::Reply as WireRotated;
use proto::client::{CryptReply, CryptRequest, RotateKeyRequest, RotatedKey};
use proto::command::types::BatchStep;

const SALT_BYTES: usize = 32;

/// A key container. It belongs to a resource and is deleted with it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CryptContainer {
    /// Id of the resource.
    resource: String,
    name: String,
}

impl Client {
    /// Opens, or with `create` creates, a key container of a resource given by name or id. `provider` and
    /// `provider_type` are only recorded: all containers use the cluster's own cipher.
    ///
    /// Fails with ERROR_RESOURCE_NOT_FOUND if the resource does not exist, and with ERROR_FILE_NOT_FOUND if the
    /// container does not exist and `create` is false.
    pub async fn crypt_container(
        &self,
        resource: &str,
        name: &str,
        provider: &str,
        provider_type: u32,
        create: bool,
    ) -> Result<CryptContainer, Refusal> {
        if name.is_empty() || name.contains('\\') {
            let message = "The name of a key container must not be empty or contain a backslash";
            return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        let resource = self.resource(resource).await?.id;
        let root = join("Resources", &resource);
        let path = join(KEY_CONTAINERS, name);
        let found = self.key(&join(&root, &path)).await;
        match found {
            Ok(_) => {}
            Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND && create => {
                let mut salt = [0; SALT_BYTES];
                getrandom::fill(&mut salt).expect("the kernel gives random bytes");
                let set = |name: &str, value| BatchStep::SetValue { name: name.into(), value };
                let steps = vec![
                    BatchStep::KeyNotExists { path: path.clone() },
                    BatchStep::CreateKey { path },
                    set("Salt", Value::Binary(salt.to_vec().into())),
                    set("Provider", Value::Sz(provider.into())),
                    set("Type", Value::Dword(provider_type)),
                ];
                match self.batch(&root, steps).await {
                    // Another client created it first.
                    Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {}
                    done => done?,
                }
            }
            Err(refusal) => return Err(refusal),
        }
        Ok(CryptContainer { resource, name: name.into() })
    }

    /// Encrypts `data` so that only this container can decrypt it, on any node. Requires a connection over the
    /// service's socket or with a token, so that the plaintext never crosses the network unencrypted.
    pub async fn encrypt(&self, container: &CryptContainer, data: &[u8]) -> Result<Vec<u8>, Refusal> {
        if self.is_planning() {
            // In a dry run the result is never decrypted, so a placeholder suffices.
            return Ok(vec![0; data.len()]);
        }
        let request = crypt_request(container, data)?;
        let reply = self.call(request, async |mut rpc, request| rpc.encrypt(request).await).await?;
        crypt_result(reply)
    }

    /// Decrypts `data`. Fails with ERROR_INVALID_DATA if it was modified or was encrypted for another container.
    pub async fn decrypt(&self, container: &CryptContainer, data: &[u8]) -> Result<Vec<u8>, Refusal> {
        let request = crypt_request(container, data)?;
        let reply = self.call(request, async |mut rpc, request| rpc.decrypt(request).await).await?;
        crypt_result(reply)
    }

    /// Switches the cluster to a new generation of its encryption key. Previously encrypted data can still be
    /// decrypted.
    pub async fn rotate_key(&self) -> Result<RotatedKey, Refusal> {
        let rotate = |channel| async move { rpc(channel).rotate_key(RotateKeyRequest {}).await };
        let reply = self.change("quorate events", rotate).await?;
        match reply.reply {
            Some(WireRotated::Rotated(rotated)) => Ok(rotated),
            Some(WireRotated::Refusal(refusal)) => Err(refusal.into()),
            None => Err(unexpected()),
        }
    }
}

fn crypt_request(container: &CryptContainer, data: &[u8]) -> Result<CryptRequest, Refusal> {
    let CryptContainer { resource, name } = container.clone();
    let request = CryptRequest { resource, container: name, data: data.to_vec().into() };
    // The response is slightly larger than the request.
    if !proto::fits(&request) || data.len() + 1024 > proto::MESSAGE_BYTES_MAX {
        let message = format!("At most {} bytes can be encrypted at once", proto::MESSAGE_BYTES_MAX - 1024);
        return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message));
    }
    Ok(request)
}

fn crypt_result(reply: CryptReply) -> Result<Vec<u8>, Refusal> {
    match reply.reply {
        Some(Crypted::Data(data)) => Ok(data.to_vec()),
        Some(Crypted::Refusal(refusal)) => Err(refusal.into()),
        None => Err(unexpected()),
    }
}
