//! JSON output of `apply`, `diff`, `revert` and `history`.

use client::{AccountNames, Change, Fate};
use config_file::{DisplayedValue, ObjectDiff, ValueDiff};
use jiff::Timestamp;
use model::Win32Code;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value as Json;

/// The changed objects and the outcome of the change.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct ConfigurationView {
    /// 0, or an informational success code: 997 or 5024.
    pub(crate) code: u32,
    pub(crate) name: &'static str,
    pub(crate) message: String,
    /// Number of the change that was made.
    pub(crate) change: Option<u64>,
    pub(crate) objects: Vec<ChangedObjectView>,
    /// Running resources that must be restarted for the change to take effect.
    pub(crate) to_restart: Vec<String>,
    /// Number of settings and objects that the file omits and that were kept.
    pub(crate) left: usize,
    /// New groups that have yet to be started.
    #[serde(skip)]
    pub(crate) offline_groups: Vec<String>,
}

impl ConfigurationView {
    pub(crate) fn new(message: impl Into<String>, changed_objects: &[ObjectDiff], left: usize) -> ConfigurationView {
        let (code, objects) = (Win32Code::ERROR_SUCCESS, changed_objects.iter().map(ChangedObjectView::from).collect());
        let (message, change, to_restart) = (message.into(), None, Vec::new());
        ConfigurationView {
            code: code.number(),
            name: code.name(),
            message,
            change,
            objects,
            to_restart,
            left,
            offline_groups: Vec::new(),
        }
    }

    pub(crate) fn with_code(mut self, code: Win32Code) -> ConfigurationView {
        (self.code, self.name) = (code.number(), code.name());
        self
    }
}

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct ChangedObjectView {
    /// Same values as `subject_kind` of events.
    pub(crate) kind: String,
    pub(crate) name: String,
    /// Group of a resource, if known.
    pub(crate) group: Option<String>,
    /// `changed`, `made` (created) or `deleted`.
    pub(crate) fate: &'static str,
    pub(crate) values: Vec<ChangedValueView>,
}

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct ChangedValueView {
    pub(crate) name: String,
    /// Null if there was no value.
    pub(crate) before: Option<Json>,
    pub(crate) after: Option<Json>,
    /// Human-readable form: `2000 -> 3000`.
    pub(crate) text: String,
}

impl From<&ObjectDiff> for ChangedObjectView {
    fn from(object: &ObjectDiff) -> ChangedObjectView {
        ChangedObjectView {
            kind: object.kind.replace(' ', "_"),
            name: object.name.clone(),
            group: (!object.group.is_empty()).then(|| object.group.clone()),
            fate: match object.fate {
                Fate::Changed => "changed",
                Fate::Made => "made",
                Fate::Deleted => "deleted",
            },
            values: object.values.iter().map(|value| ChangedValueView::new(value, object.fate)).collect(),
        }
    }
}

impl ChangedValueView {
    fn new(value: &ValueDiff, fate: Fate) -> ChangedValueView {
        let text =
            |shown: &Option<DisplayedValue>| shown.as_ref().map_or("none".to_owned(), |shown| shown.text.clone());
        let json = |shown: &Option<DisplayedValue>| shown.as_ref().map(|shown| shown.json.clone());
        ChangedValueView {
            name: value.name.clone(),
            before: json(&value.before),
            after: json(&value.after),
            text: match fate {
                Fate::Made => text(&value.after),
                _ => format!("{} -> {}", text(&value.before), text(&value.after)),
            },
        }
    }
}

/// A recorded change.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct ChangeView {
    pub(crate) number: u64,
    /// RFC 3339, UTC.
    pub(crate) time: String,
    /// Requester's account: its name on this machine, or its SID if it is unknown here.
    pub(crate) account: Option<String>,
    /// Node or remote address from which the change was requested.
    pub(crate) machine: Option<String>,
    pub(crate) reason: Option<String>,
    /// True if the change was too large to record with its values, so it cannot be reverted.
    pub(crate) cut: bool,
    pub(crate) objects: Vec<ChangedObjectView>,
}

impl ChangeView {
    pub(crate) fn new(change: &Change, changed_objects: &[ObjectDiff], names: &AccountNames) -> ChangeView {
        let time = i64::try_from(change.wall.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let non_empty = |text: &String| (!text.is_empty()).then(|| text.clone());
        let requester = change.requester.as_ref();
        let account = requester.and_then(|requester| non_empty(&requester.account));
        let mut objects = Vec::from_iter(changed_objects.iter().map(ChangedObjectView::from));
        for value in objects.iter_mut().filter(|object| object.kind == "cluster").flat_map(|object| &mut object.values)
        {
            value.text = with_account_names(&value.text, names);
        }
        ChangeView {
            number: change.number,
            time: time.map(|time| format!("{time:.3}")).unwrap_or_default(),
            account: account.map(|sid| sid.parse().map_or(sid, |sid| names.of(&sid))),
            machine: requester.and_then(|requester| non_empty(&requester.machine)),
            reason: change.reason.as_ref().map(ToString::to_string),
            cut: change.is_cut,
            objects,
        }
    }
}

/// Replaces the SIDs in an access list by the names of their accounts.
fn with_account_names(text: &str, names: &AccountNames) -> String {
    let is_separator = |it: char| !it.is_ascii_alphanumeric() && it != '-';
    let name = |piece: &str| {
        let word = piece.trim_end_matches(is_separator);
        match word.parse() {
            Ok(sid) if word.starts_with("S-1-") => names.of(&sid) + &piece[word.len()..],
            _ => piece.to_owned(),
        }
    };
    text.split_inclusive(is_separator).map(name).collect()
}

/// A property in which `search` has found its text.
#[derive(Serialize, JsonSchema)]
pub(crate) struct MatchView {
    /// group, resource, node, network, network_interface, group_set, fault_domain or node_check.
    pub(crate) kind: String,
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) property: String,
    pub(crate) value: String,
}
