//! Actions: several requests that the history shows, and reverts, as one change.
//!
//! Most actions are one transaction. Some have to wait for the outside world between two requests. The IDs of their
//! requests have a common prefix, by which readers of the history merge the changes. Each request is still checked and
//! recorded by itself.

use super::new_request_id;
use crate::Client;
use model::{Refusal, RequestId};
use proto::history::{Change, ChangedObject, Fate};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

/// The lowest 32 bits of an ID are this marker and a 16-bit counter. Without the marker, the IDs 1, 2 and 3 that a
/// program has chosen would look like one action.
const MARKER: u128 = 0xAC71_0000;
const COUNTER_MASK: u128 = 0xFFFF;

pub(crate) struct Action {
    prefix: u128,
    requests: AtomicU32,
}

impl Action {
    fn new() -> Action {
        Action { prefix: new_request_id().0 & !u128::from(u32::MAX) | MARKER, requests: AtomicU32::new(0) }
    }

    /// Returns `None` when the counter is used up.
    fn next_request_id(&self) -> Option<RequestId> {
        let is_left = |count: u32| (u128::from(count) <= COUNTER_MASK).then_some(count + 1);
        let count = self.requests.try_update(Ordering::Relaxed, Ordering::Relaxed, is_left).ok()?;
        Some(RequestId(self.prefix | u128::from(count)))
    }
}

fn action_of(change: &Change) -> Option<u128> {
    change.request.map(|id| id.0 & !COUNTER_MASK).filter(|prefix| prefix & u128::from(u32::MAX) == MARKER)
}

impl Client {
    /// Begins an action. [`Client::history`] has one entry for all that this client and its clones change from now on,
    /// unless somebody else makes a change in between.
    #[must_use]
    pub fn with_new_action(mut self) -> Client {
        self.action = Some(Arc::new(Action::new()));
        self
    }

    pub(crate) fn next_request_id(&self) -> RequestId {
        self.action.as_deref().and_then(Action::next_request_id).unwrap_or_else(new_request_id)
    }

    /// Returns the newest `limit` actions, oldest first, or with 0 all that are retained. Each has the number of its last
    /// change. An action that has undone itself is left out.
    pub async fn history(&self, limit: u32) -> Result<Vec<Change>, Refusal> {
        let mut requested = limit.saturating_mul(2);
        loop {
            let changes = self.changes(0, requested).await?;
            let has_all = requested == 0 || changes.len() < requested as usize;
            let mut actions = merge_actions(changes);
            // Unless these are all changes, the oldest action may be incomplete.
            if has_all || actions.len() > limit as usize {
                let excess = if limit == 0 { 0 } else { actions.len().saturating_sub(limit as usize) };
                return Ok(actions.split_off(excess));
            }
            requested = requested.saturating_mul(4);
        }
    }

    /// Like all of [`Client::history`], but it may lack the objects that have never had this name, nor been in a group of
    /// this name.
    pub async fn history_around(&self, name: &str) -> Result<Vec<Change>, Refusal> {
        let query = proto::client::ChangesQuery { name: Some(name.into()), ..Default::default() };
        Ok(merge_actions(self.read_changes(query).await?))
    }
}

/// What the cluster changes by itself meanwhile, such as a network that it has found, splits no action.
fn merge_actions(changes: Vec<Change>) -> Vec<Change> {
    let (mut merged, requested): (Vec<Change>, Vec<Change>) =
        changes.into_iter().partition(|change| change.requester.is_none() && action_of(change).is_none());
    let actions = requested.chunk_by(|first, next| action_of(first).is_some_and(|it| Some(it) == action_of(next)));
    merged.extend(actions.filter_map(merge_changes));
    merged.sort_by_key(|change| change.number);
    merged
}

/// Returns the net effect of consecutive changes, or `None` if they have none.
pub fn merge_changes(changes: &[Change]) -> Option<Change> {
    if let [only] = changes {
        return Some(only.clone());
    }
    let (mut objects, mut indexes) = (Vec::<Option<ChangedObject>>::new(), HashMap::new());
    for object in changes.iter().flat_map(|change| &change.objects) {
        let index = *indexes.entry(&object.path).or_insert(objects.len());
        objects.resize(objects.len().max(index + 1), None);
        objects[index] = match objects[index].take() {
            Some(earlier) => merge_objects(earlier, object),
            None => Some(object.clone()),
        };
    }
    let (last, is_cut) = (changes.last()?, changes.iter().any(|change| change.is_cut));
    let has_effect = |object: &ChangedObject| is_cut || object.fate != Fate::Changed || !object.values.is_empty();
    let objects = Vec::from_iter(objects.into_iter().flatten().filter(has_effect));
    let mut to_restart = Vec::new();
    for name in changes.iter().flat_map(|change| &change.to_restart) {
        if !to_restart.contains(name) {
            to_restart.push(name.clone());
        }
    }
    let (reason, requester) = (last.reason.clone(), last.requester.clone());
    (!objects.is_empty()).then_some(Change { objects, is_cut, to_restart, reason, requester, ..*last })
}

/// Returns `None` for an object that was created and deleted again.
fn merge_objects(mut object: ChangedObject, later: &ChangedObject) -> Option<ChangedObject> {
    object.fate = match (object.fate, later.fate) {
        (Fate::Made, Fate::Deleted) => return None,
        (Fate::Made, _) => Fate::Made,
        (_, Fate::Deleted) => Fate::Deleted,
        _ => Fate::Changed,
    };
    for value in &later.values {
        match object.values.iter_mut().find(|known| (known.scope, &known.name) == (value.scope, &value.name)) {
            Some(known) => known.after.clone_from(&value.after),
            None => object.values.push(value.clone()),
        }
    }
    object.values.retain(|value| value.before != value.after);
    object.name.clone_from(&later.name);
    if !later.group.is_empty() {
        object.group.clone_from(&later.group);
    }
    Some(object)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::PropertyScope;
    use model::{Requester, Value, WallTime};
    use proto::history::ChangedValue;

    /// A change of one value of one object. A value of 0 is not set.
    fn change(request: RequestId, (path, before, after): (&str, u32, u32)) -> Change {
        let fate = match (before, after) {
            (0, _) => Fate::Made,
            (_, 0) => Fate::Deleted,
            _ => Fate::Changed,
        };
        let [before, after] = [before, after].map(|number| (number > 0).then_some(Value::Dword(number)));
        let values = vec![ChangedValue { scope: PropertyScope::Common, name: "Priority".into(), before, after }];
        Change {
            number: 1,
            wall: WallTime(0),
            request: Some(request),
            reason: None,
            requester: Requester::from_parts("S-1-22-1-0".into(), "n1".into()),
            objects: vec![ChangedObject { path: path.into(), name: path.into(), group: String::new(), fate, values }],
            is_cut: false,
            to_restart: Vec::new(),
        }
    }

    #[test]
    fn action_has_the_net_effect_of_its_changes() {
        for (steps, effect) in [
            (vec![("a", 0, 1), ("b", 5, 6), ("a", 1, 2)], vec![("a", 0, 2), ("b", 5, 6)]),
            (vec![("a", 1, 2), ("a", 2, 0)], vec![("a", 1, 0)]),
            (vec![("a", 1, 0), ("a", 0, 2)], vec![("a", 1, 2)]),
            (vec![("a", 0, 1), ("a", 1, 0), ("a", 0, 3)], vec![("a", 0, 3)]),
            (vec![("a", 0, 1), ("b", 5, 6), ("b", 6, 5), ("a", 1, 0)], vec![]),
        ] {
            let action = Action::new();
            let merged =
                merge_actions(Vec::from_iter(steps.iter().map(|it| change(action.next_request_id().unwrap(), *it))));
            assert_eq!(merged.len(), usize::from(!effect.is_empty()), "{steps:?}");
            let expected = Vec::from_iter(effect.iter().flat_map(|it| change(RequestId(0), *it).objects));
            assert_eq!(Vec::from_iter(merged.into_iter().flat_map(|it| it.objects)), expected, "{steps:?}");
        }
    }

    #[test]
    fn changes_of_others_are_not_merged() {
        let (own, other) = (Action::new(), Action::new());
        let ids = [&own, &other, &own].map(|action| action.next_request_id().unwrap());
        let changes = Vec::from_iter(ids.into_iter().chain([1, 2].map(RequestId)).map(|id| change(id, ("a", 1, 2))));
        assert_eq!(merge_actions(changes.clone()), changes);
    }

    #[test]
    fn change_by_the_cluster_splits_no_action() {
        let action = Action::new();
        let step = |number, values| Change { number, ..change(action.next_request_id().unwrap(), values) };
        let own = Change { number: 2, requester: None, ..change(RequestId(7), ("b", 1, 2)) };
        let merged = merge_actions(vec![step(1, ("a", 1, 2)), own.clone(), step(3, ("a", 2, 3))]);
        assert_eq!((merged.len(), &merged[0], &merged[1].objects), (2, &own, &step(3, ("a", 1, 3)).objects));
    }

    #[test]
    fn request_ids_of_an_action_never_repeat() {
        let action = Action::new();
        let ids = std::collections::BTreeSet::from_iter((0..70_000).filter_map(|_| action.next_request_id()));
        assert_eq!((ids.len(), action.next_request_id()), (1 << 16, None));
    }
}
