//! The hive: the cluster database as one tree of keys with typed values.
//!
//! Names of keys and values are case-insensitive and case-preserving. A path is the names from the root down, separated
//! by `\`; the root's path is empty. Clones are cheap and share every key that neither side changes, so a snapshot, a
//! dry run of `apply` and the rollback of a batch are each just a `clone`.

mod builder;
mod diff;
mod filter;
mod size;
#[cfg(test)]
mod tests;

pub use builder::HiveBuilder;
pub use diff::{ValueDiff, diff_subkeys, diff_values};
pub use filter::{Earlier, ValueFilter};
pub use size::stored_bytes;

use crate::code::Win32Code;
use crate::fold::{Folded, Probe, fold};
use crate::message;
use crate::message::{Message, Refused};
use crate::name::shorten;
use crate::refusal::shell_word;
use crate::time::WallTime;
use crate::value::Value;
use bytes::Bytes;
use imbl::OrdMap;
use size::Size;
use std::sync::Arc;

/// Maximum length of a key name, in UTF-16 units as in WSFC.
pub const KEY_NAME_UNITS: usize = 255;

/// Maximum length of a value name, in UTF-16 units.
pub const VALUE_NAME_UNITS_MAX: usize = 16_383;

/// Maximum depth of a key below the root, as in the Windows registry. It also bounds the recursion when a tree is
/// dropped.
pub const DEPTH_MAX: usize = 512;

/// Maximum size of a value's data in bytes. WSFC documents no limit.
pub const VALUE_BYTES: usize = 1 << 20;

/// One version of the whole tree.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hive {
    root: Arc<Key>,
}

/// One key: its name, values and subkeys.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Key {
    /// Kept up to date by every change, so that a budget costs no walk.
    size: Size,
    name: Arc<str>,
    subkeys: OrdMap<Folded, Arc<Key>>,
    values: OrdMap<Folded, Arc<NamedValue>>,
    last_write: WallTime,
    security: Option<Bytes>,
}

/// A value with its name in the original case. Shared, because changing one entry of a shared map copies its
/// neighbours.
#[derive(PartialEq, Eq, Debug)]
struct NamedValue {
    name: Arc<str>,
    value: Value,
}

impl Hive {
    /// Creates a hive that has only the root key.
    pub fn new(now: WallTime) -> Hive {
        Hive { root: Arc::new(Key::new("", now, None)) }
    }

    pub fn root(&self) -> &Key {
        &self.root
    }

    pub fn key(&self, path: &str) -> Option<&Key> {
        let mut key = &*self.root;
        for name in names(path) {
            key = key.subkey(name)?;
        }
        Some(key)
    }

    /// Returns a shared pointer to a top-level key. Later versions of the hive return the same pointer until something
    /// in the key changes.
    pub fn shared_key(&self, name: &str) -> Option<Arc<Key>> {
        self.root.subkeys.get(&Probe::new(name)).cloned()
    }

    pub fn value(&self, path: &str, name: &str) -> Option<&Value> {
        self.key(path)?.value(name)
    }

    /// Creates every missing key of the path. Returns whether the last one was missing.
    ///
    /// Fails with ERROR_INVALID_PARAMETER if a name is empty or too long, or the path is too deep.
    pub fn create_key(&mut self, path: &str, now: WallTime) -> Result<bool, Refused> {
        check_path(path)?;
        if self.key(path).is_some() {
            return Ok(false);
        }
        Arc::make_mut(&mut self.root).create_below(names(path), now);
        Ok(true)
    }

    /// Removes a key and, if `tree` is set, everything below it.
    ///
    /// Fails with ERROR_FILE_NOT_FOUND for a missing key, and with ERROR_ACCESS_DENIED for the root or for a key with
    /// subkeys unless `tree` is set.
    pub fn delete_key(&mut self, path: &str, tree: bool, now: WallTime) -> Result<(), Refused> {
        let key = self.key(path).ok_or_else(|| missing_key(path))?;
        if path.is_empty() {
            return Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, message!(RootKeyStays)));
        }
        if !tree && key.subkey_count() > 0 {
            let message = match key.subkey_count() {
                1 => message!(KeyHasKeyBelow { key: shorten(path) }),
                keys => message!(KeyHasKeysBelow { key: shorten(path), keys }),
            };
            let next = format!("quorate db delete {} --tree", shell_word(path));
            return Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, message).next(next));
        }
        let (parent, name) = path.rsplit_once('\\').unwrap_or(("", path));
        self.change_key(parent, now, |parent| parent.remove_subkey(name))
    }

    /// Gives a subkey of the existing key `parent` a name that is valid and free.
    pub fn rename_key(&mut self, parent: &str, name: &str, new_name: &str, now: WallTime) {
        let Some(mut key) = self.key(parent).and_then(|parent| parent.subkey(name)).cloned() else { return };
        key.name = Arc::from(new_name);
        drop(self.change_key(parent, now, |parent| {
            parent.remove_subkey(name);
            parent.add_subkey(key);
        }));
    }

    /// Like [`Hive::rename_key`], for a value.
    pub fn rename_value(&mut self, path: &str, name: &str, new_name: &str, now: WallTime) {
        let Ok(Some(value)) = self.delete_value(path, name, now) else { return };
        drop(self.change_key(path, now, |key| key.set_value(new_name, value)));
    }

    /// Dry run of [`Hive::set_value`] or, with `None`, of [`Hive::delete_value`]. Returns the value that would be
    /// replaced, or the same error.
    pub fn check_change_value(&self, path: &str, name: &str, value: Option<&Value>) -> Result<Option<&Value>, Refused> {
        if let Some(value) = value {
            check_value(name, value)?;
        }
        let key = self.key(path).ok_or_else(|| missing_key(path))?;
        Ok(key.value(name))
    }

    /// Sets a value and returns the previous one. An existing value keeps the case of its name.
    ///
    /// Fails with ERROR_FILE_NOT_FOUND for a missing key, and with ERROR_INVALID_PARAMETER for more than 1 MiB of data
    /// or a name that is too long.
    pub fn set_value(&mut self, path: &str, name: &str, value: Value, now: WallTime) -> Result<Option<Value>, Refused> {
        check_value(name, &value)?;
        self.change_key(path, now, |key| key.set_value(name, value))
    }

    /// Removes a value and returns it. A missing value is not an error and changes nothing.
    ///
    /// Fails with ERROR_FILE_NOT_FOUND for a missing key.
    pub fn delete_value(&mut self, path: &str, name: &str, now: WallTime) -> Result<Option<Value>, Refused> {
        let key = self.key(path).ok_or_else(|| missing_key(path))?;
        if key.value(name).is_none() {
            return Ok(None);
        }
        self.change_key(path, now, |key| key.remove_value(name))
    }

    /// Sets the key's own security descriptor. With `None` the key inherits its parent's.
    ///
    /// Fails with ERROR_FILE_NOT_FOUND for a missing key.
    pub fn set_security(&mut self, path: &str, security: Option<Bytes>, now: WallTime) -> Result<(), Refused> {
        self.change_key(path, now, |key| key.security = security)
    }

    /// Returns the descriptor that applies to a key: its own, or that of the nearest ancestor that has one.
    pub fn effective_security(&self, path: &str) -> Option<&Bytes> {
        let mut key = &*self.root;
        let mut security = key.security();
        for name in names(path) {
            key = key.subkey(name)?;
            security = key.security().or(security);
        }
        security
    }

    /// Iterates over every key with its path, parents before their subkeys and siblings in folded order. The root comes
    /// first, with the path "".
    pub fn walk(&self) -> Walk<'_> {
        Walk { next: Some((String::new(), &self.root)), stack: Vec::new() }
    }

    fn change_key<R>(&mut self, path: &str, now: WallTime, change: impl FnOnce(&mut Key) -> R) -> Result<R, Refused> {
        let stamped = |key: &mut Key| {
            key.last_write = now;
            change(key)
        };
        Arc::make_mut(&mut self.root).change_below(names(path), stamped).ok_or_else(|| missing_key(path))
    }
}

impl Key {
    fn new(name: &str, last_write: WallTime, security: Option<Bytes>) -> Key {
        let (size, subkeys, values) = Default::default();
        Key { size, name: Arc::from(name), subkeys, values, last_write, security }
    }

    /// Returns the name in its original case; empty for the root.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Iterates over the subkeys in folded order.
    pub fn subkeys(&self) -> impl Iterator<Item = &Key> {
        self.subkeys.values().map(|key| &**key)
    }

    pub fn subkey(&self, name: &str) -> Option<&Key> {
        self.subkeys.get(&Probe::new(name)).map(|key| &**key)
    }

    pub fn subkey_count(&self) -> usize {
        self.subkeys.len()
    }

    /// Iterates over the values in the folded order of their names.
    pub fn values(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.values.values().map(|entry| (&*entry.name, &entry.value))
    }

    pub fn value(&self, name: &str) -> Option<&Value> {
        self.values.get(&Probe::new(name)).map(|entry| &entry.value)
    }

    pub fn value_count(&self) -> usize {
        self.values.len()
    }

    /// Returns the time at which a value, a subkey or the descriptor of this key was last added, changed or removed.
    pub fn last_write(&self) -> WallTime {
        self.last_write
    }

    /// Returns the key's own descriptor, or `None` if it inherits one.
    pub fn security(&self) -> Option<&Bytes> {
        self.security.as_ref()
    }

    fn create_below<'a>(&mut self, mut names: impl Iterator<Item = &'a str>, now: WallTime) {
        let Some(name) = names.next() else { return };
        if self.subkey(name).is_none() {
            self.last_write = now;
            self.add_subkey(Key::new(name, now, None));
        }
        self.change_subkey(name, |subkey| subkey.create_below(names, now));
    }

    /// Returns `None` if there is no such key.
    fn change_below<'a, R>(
        &mut self,
        mut names: impl Iterator<Item = &'a str>,
        change: impl FnOnce(&mut Key) -> R,
    ) -> Option<R> {
        match names.next() {
            None => Some(change(self)),
            Some(name) => self.change_subkey(name, |subkey| subkey.change_below(names, change))?,
        }
    }
}

impl NamedValue {
    fn into_value(entry: Arc<NamedValue>) -> Value {
        match Arc::try_unwrap(entry) {
            Ok(entry) => entry.value,
            Err(shared) => shared.value.clone(),
        }
    }
}

/// See [`Hive::walk`].
pub struct Walk<'a> {
    next: Option<(String, &'a Key)>,
    /// For each ancestor: its path, and the subkeys that are still to be visited.
    stack: Vec<(String, Box<dyn Iterator<Item = &'a Key> + 'a>)>,
}

impl<'a> Iterator for Walk<'a> {
    type Item = (String, &'a Key);

    fn next(&mut self) -> Option<(String, &'a Key)> {
        let (path, key) = self.next.take()?;
        if key.subkey_count() > 0 {
            self.stack.push((path.clone(), Box::new(key.subkeys())));
        }
        while let Some((parent, subkeys)) = self.stack.last_mut() {
            if let Some(subkey) = subkeys.next() {
                self.next = Some((join(parent, subkey.name()), subkey));
                break;
            }
            self.stack.pop();
        }
        Some((path, key))
    }
}

/// Returns the path of a subkey.
pub fn join(parent: &str, name: &str) -> String {
    match parent.is_empty() {
        true => name.to_owned(),
        false => [parent, name].join("\\"),
    }
}

/// Returns `path` relative to `root`: empty for `root` itself, and `None` if it is not below `root`.
pub fn below<'a>(path: &'a str, root: &str) -> Option<&'a str> {
    let (start, rest) = path.split_at_checked(root.len())?;
    let same = fold(start) == fold(root);
    match same {
        true if rest.is_empty() || root.is_empty() => Some(rest),
        true => rest.strip_prefix('\\'),
        false => None,
    }
}

fn names(path: &str) -> impl Iterator<Item = &str> {
    // The root's empty path has no names, but `split` yields one.
    let mut names = path.split('\\');
    if path.is_empty() {
        names.next();
    }
    names
}

fn check_path(path: &str) -> Result<(), Refused> {
    for (depth, name) in names(path).enumerate() {
        check_key_name(path, name)?;
        if depth == DEPTH_MAX {
            return Err(invalid(message!(PathHasTooManyNames { path: shorten(path), limit: DEPTH_MAX })));
        }
    }
    Ok(())
}

fn check_key_name(path: &str, name: &str) -> Result<(), Refused> {
    if name.is_empty() {
        return Err(invalid(message!(PathHasEmptyName { path: shorten(path) })));
    }
    if name.contains('\0') {
        return Err(invalid(message!(PathHasNul { path: shorten(path) })));
    }
    if is_longer(name, KEY_NAME_UNITS) {
        return Err(invalid(message!(KeyNameIsTooLong { limit: KEY_NAME_UNITS, name: shorten(name) })));
    }
    Ok(())
}

/// Validates the name and size of a value. Fails with ERROR_INVALID_PARAMETER.
pub fn check_value(name: &str, value: &Value) -> Result<(), Refused> {
    if is_longer(name, VALUE_NAME_UNITS_MAX) {
        return Err(invalid(message!(ValueNameIsTooLong { limit: VALUE_NAME_UNITS_MAX, name: shorten(name) })));
    }
    if name.contains('\0') {
        return Err(invalid(message!(ValueNameHasNul { name: shorten(name) })));
    }
    let bytes = value.size();
    if bytes > VALUE_BYTES {
        return Err(invalid(message!(ValueIsTooLarge { limit: VALUE_BYTES, name: shorten(name), bytes })));
    }
    Ok(())
}

fn is_longer(name: &str, units: usize) -> bool {
    // UTF-16 never has more units than UTF-8 has bytes.
    name.len() > units && name.encode_utf16().nth(units).is_some()
}

fn invalid(message: Message) -> Refused {
    Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
}

fn missing_key(path: &str) -> Refused {
    Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message!(NoSuchKey { key: shorten(path) }))
}
