//! Reads and writes the keys and typed values of the cluster database (the cluster registry).

use crate::Client;
use crate::request::decode_failed;
use bytes::Bytes;
use model::{Refusal, Value, Win32Code};
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{KeyQuery, KeyTreeQuery, KeyView, ReadBatchQuery, ReadStep, ValueQuery, ValueView};
use proto::command::types::{BatchStep, RegistryCommand};
use proto::command::{Command, value_from_wire};

use crate::query::{ReadResult, unexpected};

/// A database key with its values and the names of its subkeys.
#[derive(Clone, PartialEq, Debug)]
pub struct Key {
    pub path: String,
    /// Names of the subkeys, sorted.
    pub keys: Vec<String>,
    /// The values, sorted by name.
    pub values: Vec<(String, Value)>,
    /// Time of the last write, in RFC 3339 format (UTC).
    pub last_write: String,
    /// The key's own security descriptor. `None` if it inherits its parent's.
    pub security: Option<Bytes>,
    /// The security descriptor in effect, whether the key's own or inherited.
    pub effective_security: Bytes,
}

impl Client {
    /// Reads a key of the cluster database.
    pub async fn key(&self, path: &str) -> Result<Key, Refusal> {
        self.query_keys(Query::Key(KeyQuery { path: path.into() })).await?.pop().ok_or_else(unexpected)
    }

    /// Returns a consistent snapshot of a key and its subkeys, `depth` levels deep. Each key precedes its subkeys,
    /// which are sorted. Security descriptors are omitted.
    pub async fn key_tree(&self, path: &str, depth: u32) -> Result<Vec<Key>, Refusal> {
        self.query_key_tree(KeyTreeQuery { path: path.into(), depth, only: Vec::new(), around: None }).await
    }

    pub(crate) async fn query_key_tree(&self, query: KeyTreeQuery) -> Result<Vec<Key>, Refusal> {
        self.query_keys(Query::KeyTree(query)).await
    }

    async fn query_keys(&self, query: Query) -> Result<Vec<Key>, Refusal> {
        let mut pages = Vec::new();
        for chunk in self.query_in_pieces(query).await? {
            match chunk {
                Wire::Key(page) => pages.push(page),
                Wire::KeyTree(chunk) => pages.extend(chunk.keys),
                _ => return Err(unexpected()),
            }
        }
        proto::key_pages::join_pages(pages).into_iter().map(read_key).collect()
    }

    /// Returns a value. Fails with ERROR_FILE_NOT_FOUND if it does not exist.
    pub async fn value(&self, path: &str, name: &str) -> Result<Value, Refusal> {
        match self.query(Query::Value(ValueQuery { path: path.into(), name: name.into() })).await? {
            Wire::Value(view) => read_value(view).map(|(_, value)| value),
            _ => Err(unexpected()),
        }
    }

    /// Reads several values from the same state. Each step is a path below `root` and a value name.
    pub async fn read_batch(&self, root: &str, steps: &[(String, String)]) -> Result<Vec<ReadResult>, Refusal> {
        let steps = steps.iter().map(|(path, name)| ReadStep { path: path.clone(), name: name.clone() }).collect();
        match self.query(Query::ReadBatch(ReadBatchQuery { root: root.into(), steps })).await? {
            Wire::ReadBatch(batch) => batch.results.into_iter().map(ReadResult::from_wire).collect(),
            _ => Err(unexpected()),
        }
    }

    /// Creates a key and any missing ancestors.
    pub async fn create_key(&self, path: &str) -> Result<(), Refusal> {
        self.registry(RegistryCommand::CreateKey { path: path.into() }).await
    }

    /// Deletes a key. Fails with ERROR_ACCESS_DENIED if it has subkeys and `tree` is false.
    pub async fn delete_key(&self, path: &str, tree: bool) -> Result<(), Refusal> {
        self.registry(RegistryCommand::DeleteKey { path: path.into(), tree }).await
    }

    /// Creates or replaces a value of the key at `path`.
    pub async fn set_value(&self, path: &str, name: &str, value: Value) -> Result<(), Refusal> {
        self.registry(RegistryCommand::SetValue { path: path.into(), name: name.into(), value }).await
    }

    /// Deletes a value of the key at `path`. Succeeds if the value does not exist.
    pub async fn delete_value(&self, path: &str, name: &str) -> Result<(), Refusal> {
        self.registry(RegistryCommand::DeleteValue { path: path.into(), name: name.into(), must_exist: false }).await
    }

    /// Deletes a value. Fails with ERROR_FILE_NOT_FOUND if it does not exist.
    pub async fn delete_existing_value(&self, path: &str, name: &str) -> Result<(), Refusal> {
        self.registry(RegistryCommand::DeleteValue { path: path.into(), name: name.into(), must_exist: true }).await
    }

    /// Replaces the given parts ([`model::security::part`]) of the key's effective security descriptor. `None` makes
    /// the key inherit its parent's again.
    pub async fn set_key_security(&self, path: &str, descriptor: Option<Bytes>, parts: u32) -> Result<(), Refusal> {
        self.registry(RegistryCommand::SetSecurity { path: path.into(), descriptor, parts }).await
    }

    /// Executes `steps` atomically, with paths relative to `root`.
    pub async fn batch(&self, root: &str, steps: Vec<BatchStep>) -> Result<(), Refusal> {
        self.registry(RegistryCommand::Batch { root: root.into(), steps }).await
    }

    async fn registry(&self, command: RegistryCommand) -> Result<(), Refusal> {
        self.execute_done(Command::Registry(command)).await
    }
}

/// Turns the refusal for a key or value that does not exist into `None`.
pub(crate) fn if_exists<T>(read: Result<T, Refusal>) -> Result<Option<T>, Refusal> {
    match read {
        Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => Ok(None),
        read => read.map(Some),
    }
}

fn read_key(key: KeyView) -> Result<Key, Refusal> {
    Ok(Key {
        path: key.path,
        keys: key.keys,
        values: key.values.into_iter().map(read_value).collect::<Result<_, _>>()?,
        last_write: key.last_write,
        security: key.security,
        effective_security: key.effective_security,
    })
}

fn read_value(view: ValueView) -> Result<(String, Value), Refusal> {
    let value = view.value.ok_or_else(unexpected)?;
    let value = value_from_wire(value).map_err(|error| decode_failed(&error))?;
    Ok((view.name, value))
}
