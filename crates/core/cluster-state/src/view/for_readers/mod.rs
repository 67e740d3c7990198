//! What an account without the right to change the cluster gets to see (docs/security.md#what-readers-see).
//!
//! The service answers such an account from a state that has no password, file or output of a program. So no query,
//! search or dry run can give one away, not even by whether a condition holds.

mod values;

use crate::command::PropertyScope;
use crate::committed_batch::CommittedBatch;
use crate::history::History;
use crate::notifications::notified_properties;
use crate::outcome::{Event, Notification};
use crate::runtime::{NodeRuntime, ResourceRuntime};
use crate::state::State;
use api::history::Change;
use api::keys::{self, Object};
use imbl::ordmap::DiffItem;
use imbl::{OrdMap, Vector};
use model::hive::{Earlier, ValueFilter};
use model::message::HIDDEN;
use model::property::Syntax;
use model::property_list::{PropertyValue, decode_property_list, encode_property_list};
use model::{ObjectKind, ResourceId, ResourceState};
use std::sync::Arc;
use values::Place;

impl State {
    /// Returns this state for readers. With an `earlier` result, it costs only as much as the changes since.
    #[must_use]
    pub fn for_readers(&self, earlier: Option<Earlier<'_, State>>) -> State {
        let earlier = earlier.filter(|earlier| earlier.original.index <= self.index);
        let mut state = self.clone();
        state.hive = self.hive.filtered(&Place::ROOT, earlier.as_ref().map(|earlier| earlier.map(State::hive)));
        state.runtime.resources =
            resources(&self.runtime.resources, earlier.as_ref().map(|it| it.map(|state| &state.runtime.resources)));
        state.runtime.nodes = self.runtime.nodes.iter().map(|(id, runtime)| (*id, node(runtime))).collect();
        let known = earlier.map(|earlier| earlier.filtered);
        state.events = appended(&self.events, known.map(|it| &it.events), |it| it.sequence, |it| self.event(it));
        // A trimmed archive has lost events from its middle.
        let last = |state: &State, len: usize| state.archive.get(len.wrapping_sub(1)).map(|event| event.sequence);
        let is_prefix = |known: &&State| last(known, known.archive.len()) == last(self, known.archive.len());
        let archived = known.filter(is_prefix).map(|it| &it.archive);
        state.archive = appended(&self.archive, archived, |it| it.sequence, |it| self.event(it));
        let known = known.map(|state| state.history.changes());
        state.history = History::new(appended(self.history.changes(), known, |it| it.number, |it| self.change(it)));
        (state.replies, state.reply_order) = Default::default();
        state
    }

    #[must_use]
    pub fn batch_for_readers(&self, batch: &CommittedBatch) -> CommittedBatch {
        batch.map_values(|path, name, value| Place::of_path(&self.hive, path).filter(name, value))
    }

    fn event(&self, event: &Event) -> Event {
        let resource = event.subject.id.parse().ok().filter(|_| event.subject.kind == ObjectKind::Resource);
        let place = match resource {
            Some(id) => Place::of_path(&self.hive, &Object::Resource(id).path()),
            None => Place::object(event.subject.kind, &event.subject.name),
        };
        // An event does not tell a private property from a common one of the same name.
        let shows = |name: &str| place.shows(name) || place.private().shows(name);
        let refused = event.refused.iter().map(|(node, why)| (*node, why.for_readers(&shows))).collect();
        Event { text: event.text.for_readers(&shows), refused, ..event.clone() }
    }

    fn change(&self, change: &Change) -> Arc<Change> {
        let mut change = change.clone();
        for object in &mut change.objects {
            let of_type = object.values.iter().find(|it| it.scope == PropertyScope::Common && it.name == keys::TYPE);
            let place = match (Place::of_path(&self.hive, &object.path), of_type) {
                (Place::Object(ObjectKind::Resource, _), Some(changed)) => {
                    let type_name = changed.after.as_ref().or(changed.before.as_ref());
                    Place::object(ObjectKind::Resource, &type_name.map(|it| it.texts().concat()).unwrap_or_default())
                }
                (place, _) => place,
            };
            for changed in &mut object.values {
                let place = if changed.scope == PropertyScope::Private { place.private() } else { place };
                changed.before.iter_mut().chain(&mut changed.after).for_each(|it| place.filter(&changed.name, it));
            }
        }
        Arc::new(change)
    }
}

/// Masks the values in a notification about properties.
#[must_use]
pub fn notification_for_readers(notification: &Notification) -> Notification {
    let Some((kind, scope)) = notified_properties(notification).filter(|_| !notification.buffer.is_empty()) else {
        return notification.clone();
    };
    let place = Place::object(kind, "");
    let place = if scope == PropertyScope::Private { place.private() } else { place };
    let mut properties = decode_property_list(&notification.buffer).unwrap_or_default();
    for property in &mut properties {
        for listed in &mut property.values {
            if let Some(masked) = listed.to_value().and_then(|value| place.replacement(&property.name, &value)) {
                *listed = PropertyValue::from_value(&masked, Syntax::Sz);
            }
        }
    }
    Notification { buffer: encode_property_list(&properties).to_vec(), ..notification.clone() }
}

/// Converts the entries of a log that `known` lacks.
fn appended<T: Clone>(
    log: &Vector<T>,
    known: Option<&Vector<T>>,
    number: impl Fn(&T) -> u64,
    convert: impl Fn(&T) -> T,
) -> Vector<T> {
    let mut result = known.cloned().unwrap_or_default();
    while result.front().is_some_and(|oldest| log.front().is_none_or(|first| number(oldest) < number(first))) {
        result.pop_front();
    }
    let missing = Vector::from_iter(log.iter().skip(result.len()).map(convert));
    result.append(missing);
    result
}

type Resources = OrdMap<ResourceId, Arc<ResourceRuntime>>;

fn resources(now: &Resources, earlier: Option<Earlier<'_, Resources>>) -> Resources {
    let none = Resources::new();
    let Earlier { original, filtered } = earlier.unwrap_or(Earlier { original: &none, filtered: &none });
    let mut result = filtered.clone();
    for change in original.diff(now) {
        match change {
            DiffItem::Remove(id, _) => result.remove(id),
            DiffItem::Add(id, new) | DiffItem::Update { new: (id, new), .. } => result.insert(*id, resource(new)),
        };
    }
    result
}

fn resource(runtime: &ResourceRuntime) -> Arc<ResourceRuntime> {
    let mut runtime = runtime.clone();
    // Of a resource that is well, a reader misses nothing that is worth a hint.
    let is_well = runtime.state == ResourceState::Online && runtime.status_code == 0;
    runtime.status_text = runtime
        .status_text
        .and_then(|text| Some(text.for_readers(&|_| false)).filter(|filtered| !is_well || *filtered == text));
    runtime.stop_failure = runtime.stop_failure.map(|_| HIDDEN.into());
    if let Some(replication::Record::Streaming(record)) = runtime.replication.as_mut().map(Arc::make_mut) {
        let problems = record.replicas.values_mut().filter_map(|replica| replica.report.problem.as_mut());
        problems.for_each(|problem| *problem = HIDDEN.into());
    }
    Arc::new(runtime)
}

fn node(runtime: &NodeRuntime) -> Arc<NodeRuntime> {
    let mut runtime = runtime.clone();
    for (name, mut result) in runtime.check_results.clone() {
        result.failure = result.failure.map(|_| HIDDEN.into());
        runtime.check_results.insert(name, result);
    }
    Arc::new(runtime)
}
