//! Keys of the database that are looked at with every tick, where nearly always nothing has changed.

use cluster_state::State;
use model::Version;
use model::hive::Key;
use std::sync::Arc;

/// What was seen last.
pub struct Followed<const N: usize> {
    names: [&'static str; N],
    seen: Option<(Version, [Option<Arc<Key>>; N])>,
}

impl<const N: usize> Followed<N> {
    pub fn new(names: [&'static str; N]) -> Followed<N> {
        Followed { names, seen: None }
    }

    /// Whether they, or the functional level, have changed since the last call.
    pub fn has_changed(&mut self, state: &State) -> bool {
        let now = (state.version(), self.names.map(|name| state.hive().shared_key(name)));
        let at = |key: &Option<Arc<Key>>| key.as_ref().map(Arc::as_ptr);
        let same =
            |seen: &(Version, [Option<Arc<Key>>; N])| seen.0 == now.0 && seen.1.iter().map(at).eq(now.1.iter().map(at));
        let changed = !self.seen.as_ref().is_some_and(same);
        self.seen = Some(now);
        changed
    }
}
