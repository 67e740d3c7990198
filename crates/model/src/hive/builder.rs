//! Builds a hive from a snapshot or a backup.

use super::{Hive, Key, check_key_name, check_value};
use crate::code::Win32Code;
use crate::fold::Probe;
use crate::message::{Message, Refused};
use crate::name::shorten;
use crate::time::WallTime;
use crate::value::Value;
use bytes::Bytes;
use std::sync::Arc;

/// Builds a hive from keys in the order of [`Hive::walk`], each followed by its values, without any path lookup.
///
/// The input may come from a corrupt or foreign file. Anything that a hive could not have produced, or would refuse,
/// fails with ERROR_INVALID_DATA.
pub struct HiveBuilder {
    /// Stack of keys from the root down to the one being filled; never empty.
    open: Vec<Key>,
    /// Path of the key on top of the stack.
    path: String,
}

impl HiveBuilder {
    /// Starts with the root; the values that follow are the root's.
    pub fn new(last_write: WallTime, security: Option<Bytes>) -> HiveBuilder {
        HiveBuilder { open: vec![Key::new("", last_write, security)], path: String::new() }
    }

    /// Opens a key. The values that follow belong to it.
    pub fn key(&mut self, path: &str, last_write: WallTime, security: Option<Bytes>) -> Result<(), Refused> {
        let (parent, name) = path.rsplit_once('\\').unwrap_or(("", path));
        check_key_name(path, name).map_err(invalid_data)?;
        while self.path != parent {
            if !self.close() {
                return Err(out_of_order("key", path));
            }
        }
        if self.open.len() > super::DEPTH_MAX || self.last().subkeys.contains_key(&Probe::new(name)) {
            return Err(out_of_order("key", path));
        }
        self.open.push(Key::new(name, last_write, security));
        path.clone_into(&mut self.path);
        Ok(())
    }

    /// Adds a value to the most recently opened key.
    pub fn value(&mut self, name: &str, value: Value) -> Result<(), Refused> {
        check_value(name, &value).map_err(invalid_data)?;
        match self.last().set_value(name, value) {
            None => Ok(()),
            Some(_) => Err(out_of_order("value", name)),
        }
    }

    pub fn finish(mut self) -> Hive {
        while self.close() {}
        let root = self.open.pop().expect("the root is never closed");
        Hive { root: Arc::new(root) }
    }

    /// Moves the top key into its parent. Returns `false` if only the root is open.
    fn close(&mut self) -> bool {
        if self.open.len() == 1 {
            return false;
        }
        let key = self.open.pop().expect("two keys are open");
        self.path.truncate(self.path.rfind('\\').unwrap_or(0));
        self.last().add_subkey(key);
        true
    }

    fn last(&mut self) -> &mut Key {
        self.open.last_mut().expect("the root is never closed")
    }
}

fn invalid_data(refused: Refused) -> Refused {
    Refused { code: Win32Code::ERROR_INVALID_DATA, ..refused }
}

fn out_of_order(what: &str, name: &str) -> Refused {
    let message = format!("The snapshot has the {what} \"{}\" twice or in the wrong place", shorten(name));
    Refused::new(Win32Code::ERROR_INVALID_DATA, Message::from_text(message))
}
