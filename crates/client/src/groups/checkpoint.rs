//! Checkpoints: files and database keys that a resource needs on whichever node it runs. Files follow the resource from
//! node to node; keys are on every node anyway.

use crate::Client;
use crate::database::registry::{Key, if_exists};
use api::keys::{
    FILE_CHECKPOINTS, FILE_CONTENT, FILE_GROUP, FILE_MODE, FILE_OWNER, FILE_PROBLEM, REGISTRY_CHECKPOINTS, RESOURCES,
};
use model::checkpoint::path_error;
use model::hive::join;
use model::{Refusal, Value, Win32Code, fold, shell_word};

/// A file or database key that is checkpointed for a resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Checkpoint {
    /// Path of the file or key. A file's path starts with a slash.
    pub path: String,
    /// The last saved version. `None` for a key, and for a file that was never saved.
    pub saved: Option<SavedFile>,
    /// Reason why the current contents could not be saved, or empty.
    pub problem: String,
}

/// Metadata of the last saved version of a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SavedFile {
    /// 0 for an account that may not read the file.
    pub bytes: u64,
    /// The permission bits.
    pub mode: u32,
    pub owner: String,
    pub group: String,
    /// Time of the last save, in RFC 3339 format (UTC).
    pub at: String,
}

impl Checkpoint {
    /// Returns true if the checkpoint is of a file.
    pub fn is_file(&self) -> bool {
        is_file(&self.path)
    }

    /// Compares paths case-insensitively, because they are stored as names in the cluster database.
    fn has_path(&self, path: &str) -> bool {
        fold::equals(&self.path, path)
    }
}

impl Client {
    /// Returns a resource's checkpoints: files first, then keys, each sorted by path.
    pub async fn checkpoints(&self, resource: &str) -> Result<Vec<Checkpoint>, Refusal> {
        let key = self.resource_key(resource).await?;
        let files = self.key_tree_if_any(&join(&key, FILE_CHECKPOINTS)).await?;
        let keys = self.key_tree_if_any(&join(&key, REGISTRY_CHECKPOINTS)).await?;
        // The first key of the tree is the parent of the files.
        let files = files.iter().skip(1).map(file_checkpoint);
        let keys = keys.iter().take(1).flat_map(|list| &list.values);
        let keys = keys.map(|(path, _)| Checkpoint { path: path.clone(), saved: None, problem: String::new() });
        Ok(files.chain(keys).collect())
    }

    /// Adds checkpoints to a resource. A path that starts with a slash is a file, which is saved while the resource is
    /// online; any other path is a database key.
    ///
    /// All paths are validated before any is added. Fails with ERROR_ALREADY_EXISTS if a path is already a checkpoint
    /// of the resource, and with ERROR_FILE_NOT_FOUND if a key does not exist.
    pub async fn add_checkpoints(&self, resource: &str, paths: &[String]) -> Result<(), Refusal> {
        let existing = self.checkpoints(resource).await?;
        let refused = |code, message| Refusal::new(code, message).next(list_command(resource));
        for (index, path) in paths.iter().enumerate() {
            if contains_path(&existing, path) {
                return Err(refused(Win32Code::ERROR_ALREADY_EXISTS, format!("{path} already moves with {resource}")));
            }
            if paths[..index].iter().any(|before| fold::equals(before, path)) {
                return Err(refused(Win32Code::ERROR_ALREADY_EXISTS, format!("{path} is given twice")));
            }
            if let Some(why) = path_error(path) {
                let message = format!("{path:?} cannot be a checkpoint: {why}");
                return Err(refused(Win32Code::ERROR_INVALID_PARAMETER, message));
            }
            if !is_file(path) {
                self.key(path).await?;
            }
        }
        let key = self.resource_key(resource).await?;
        for path in paths {
            if is_file(path) {
                self.create_key(&join(&join(&key, FILE_CHECKPOINTS), path)).await?;
            } else {
                let list = join(&key, REGISTRY_CHECKPOINTS);
                self.create_key(&list).await?;
                self.set_value(&list, path, Value::Dword(0)).await?;
            }
        }
        Ok(())
    }

    /// Removes checkpoints from a resource, without deleting the files and keys themselves.
    ///
    /// All paths are validated before any is removed. Fails with ERROR_FILE_NOT_FOUND if a path is not a checkpoint of
    /// the resource.
    pub async fn remove_checkpoints(&self, resource: &str, paths: &[String]) -> Result<(), Refusal> {
        let existing = self.checkpoints(resource).await?;
        if let Some(path) = paths.iter().find(|path| !contains_path(&existing, path)) {
            let message = format!("{path} does not move with {resource}");
            return Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next(list_command(resource)));
        }
        let key = self.resource_key(resource).await?;
        for Checkpoint { path, .. } in
            existing.iter().filter(|existing| paths.iter().any(|path| existing.has_path(path)))
        {
            match is_file(path) {
                true => self.delete_key(&join(&join(&key, FILE_CHECKPOINTS), path), true).await?,
                false => self.delete_existing_value(&join(&key, REGISTRY_CHECKPOINTS), path).await?,
            }
        }
        Ok(())
    }

    async fn resource_key(&self, resource: &str) -> Result<String, Refusal> {
        Ok(join(RESOURCES, &self.resource(resource).await?.id))
    }

    pub(crate) async fn key_tree_if_any(&self, path: &str) -> Result<Vec<Key>, Refusal> {
        Ok(if_exists(self.key_tree(path, 1).await)?.unwrap_or_default())
    }
}

fn is_file(path: &str) -> bool {
    path.starts_with('/')
}

fn contains_path(existing: &[Checkpoint], path: &str) -> bool {
    existing.iter().any(|existing| existing.has_path(path))
}

fn list_command(resource: &str) -> String {
    format!("quorate resource checkpoint {} --list", shell_word(resource))
}

fn file_checkpoint(key: &Key) -> Checkpoint {
    let value = |name: &str| key.values.iter().find(|(existing, _)| existing == name).map(|(_, value)| value);
    let text = |name: &str| match value(name) {
        Some(Value::Sz(text)) => text.clone(),
        _ => String::new(),
    };
    let saved = value(FILE_CONTENT).map(|content| SavedFile {
        bytes: if let Value::Binary(content) = content { content.len() as u64 } else { 0 },
        mode: if let Some(Value::Dword(mode)) = value(FILE_MODE) { *mode } else { 0 },
        owner: text(FILE_OWNER),
        group: text(FILE_GROUP),
        at: key.last_write.clone(),
    });
    let path = key.path.rsplit('\\').next().unwrap_or_default().to_owned();
    Checkpoint { path, saved, problem: text(FILE_PROBLEM) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::hive::KEY_NAME_UNITS;

    #[test]
    fn file_path_must_be_absolute_and_normalized() {
        for good in ["/etc/web.conf", "/srv/Größe 2/x", r"Software\Web"] {
            assert_eq!(path_error(good), None, "{good}");
        }
        let long = format!("/{}", "x".repeat(KEY_NAME_UNITS));
        for bad in ["", "/", "/etc/", "/etc/../x", "/etc//x", "/a\\b", long.as_str()] {
            assert!(path_error(bad).is_some(), "{bad}");
        }
    }
}
