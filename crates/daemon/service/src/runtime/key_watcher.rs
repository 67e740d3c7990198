//! Cheap change detection for database keys that are checked on every tick but rarely change.

use cluster_state::State;
use model::Version;
use model::hive::Key;
use std::sync::Arc;

/// Remembers the last seen version of a fixed set of keys.
pub struct KeyWatcher<const N: usize> {
    names: [&'static str; N],
    last_seen: Option<(Version, [Option<Arc<Key>>; N])>,
}

impl<const N: usize> KeyWatcher<N> {
    pub fn new(names: [&'static str; N]) -> KeyWatcher<N> {
        KeyWatcher { names, last_seen: None }
    }

    /// Returns whether any of the keys, or the functional level, changed since the last call.
    pub fn has_changed(&mut self, state: &State) -> bool {
        let current = (state.version(), self.names.map(|name| state.hive().shared_key(name)));
        let pointer = |key: &Option<Arc<Key>>| key.as_ref().map(Arc::as_ptr);
        let same = |last_seen: &(Version, [Option<Arc<Key>>; N])| {
            last_seen.0 == current.0 && last_seen.1.iter().map(pointer).eq(current.1.iter().map(pointer))
        };
        let changed = !self.last_seen.as_ref().is_some_and(same);
        self.last_seen = Some(current);
        changed
    }
}
