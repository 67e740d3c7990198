//! Records the clients of a group's NFS server in the cluster database, below the key of the group.
//!
//! A server whose node has lost the group may still run, and must not remove what its successor has recorded. So each
//! server claims the key with an id of its own, and changes it only while that id is there.

use client::{BatchStep, Client, Consistency, Endpoint, Refusal, Value, Win32Code};
use model::{from_hex, to_hex};
use resource_host::ClientRecords;
use std::io::{Error, Result};
use std::path::Path;

const KEY: &str = client::NFS_CLIENTS;
/// The value with the id of the server. Each other value is named by a client's id in hexadecimal.
const SERVER: &str = "Server";
const CONFLICT: Win32Code = Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED;

struct DatabaseRecords {
    endpoint: Endpoint,
    group: String,
    server: Value,
}

pub(crate) fn open(socket: &Path, group: &str) -> Result<Box<dyn ClientRecords>> {
    let server = Value::Sz(uuid::Uuid::new_v4().to_string());
    let records = DatabaseRecords { endpoint: Endpoint::unix(socket), group: group.to_owned(), server };
    records.connected(async |client| records.claim(client).await)?;
    Ok(Box::new(records))
}

impl DatabaseRecords {
    fn group_key(&self) -> String {
        format!("Groups\\{}", self.group)
    }

    fn key(&self) -> String {
        format!("{}\\{KEY}", self.group_key())
    }

    /// Connects for each request, because they are rare and the service may be replaced in between.
    fn connected<T>(&self, request: impl AsyncFnOnce(&Client) -> std::result::Result<T, Refusal>) -> Result<T> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let connect = async {
            request(&Client::connect(&self.endpoint).await?.with_consistency(Consistency::Linearizable)).await
        };
        let failed = |refusal: Refusal| format!("its clients cannot be recorded in the cluster: {}", refusal.message);
        runtime.block_on(connect).map_err(|refusal| Error::other(failed(refusal)))
    }

    /// The owner is checked between reading and replacing the id, so a later owner's claim is never replaced.
    async fn claim(&self, client: &Client) -> std::result::Result<(), Refusal> {
        loop {
            let unchanged = match client.value(&self.key(), SERVER).await {
                Ok(value) => BatchStep::ValueEquals { name: SERVER.into(), value },
                Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => {
                    BatchStep::ValueNotExists { name: SERVER.into() }
                }
                Err(refusal) => return Err(refusal),
            };
            let me = client.status().await?.node_name;
            if client.resources_of(&self.group).await?.first().is_none_or(|resource| resource.owner != me) {
                return Err(Refusal::new(Win32Code::ERROR_HOST_NODE_NOT_GROUP_OWNER, "another node owns the group"));
            }
            let set = BatchStep::SetValue { name: SERVER.into(), value: self.server.clone() };
            match client.batch(&self.group_key(), vec![BatchStep::CreateKey { path: KEY.into() }, unchanged, set]).await
            {
                Err(refusal) if refusal.code == CONFLICT => {}
                claimed => return claimed,
            }
        }
    }

    fn change(&self, steps: &[BatchStep]) -> Result<()> {
        let is_own = BatchStep::ValueEquals { name: SERVER.into(), value: self.server.clone() };
        let steps = [&[BatchStep::CreateKey { path: KEY.into() }, is_own], steps].concat();
        self.connected(async |client| match client.batch(&self.group_key(), steps.clone()).await {
            // Somebody may have deleted the key.
            Err(refusal) if refusal.code == CONFLICT => {
                self.claim(client).await?;
                client.batch(&self.group_key(), steps).await
            }
            changed => changed,
        })
    }
}

fn set(client: &[u8]) -> BatchStep {
    BatchStep::SetValue { name: to_hex(client), value: Value::Dword(1) }
}

impl ClientRecords for DatabaseRecords {
    fn list(&mut self) -> Result<Vec<Vec<u8>>> {
        let key = self.connected(async |client| client.key(&self.key()).await)?;
        Ok(key.values.iter().filter_map(|(name, _)| from_hex(name)).collect())
    }

    fn add(&mut self, client: &[u8]) -> Result<()> {
        self.change(&[set(client)])
    }

    /// Setting the value first makes this succeed if it is missing.
    fn remove(&mut self, client: &[u8]) -> Result<()> {
        self.change(&[set(client), BatchStep::DeleteValue { name: to_hex(client) }])
    }
}
