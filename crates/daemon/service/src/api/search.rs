//! The Search RPC: finds a text in the names and property values of objects.

use api::keys;
use model::hive::Key;
use model::name::truncate;
use model::secret::{MASK, masked, password_variable};
use model::{Hive, Refusal, Value, Win32Code};
use proto::client::{SearchMatch, SearchReply, SearchRequest};

const MATCHES_MAX: u32 = 1_000;
const VALUE_CHARS_MAX: usize = 300;
const KINDS: [(&str, &str); 8] = [
    (keys::NODES, "node"),
    (keys::GROUPS, "group"),
    (keys::RESOURCES, "resource"),
    (keys::NETWORKS, "network"),
    (keys::NETWORK_INTERFACES, "network_interface"),
    (keys::GROUP_SETS, "group_set"),
    (keys::FAULT_DOMAINS, "fault_domain"),
    (api::node_check::NODE_CHECKS, "node_check"),
];
/// Values that hold the ids of other objects, in which any few digits would match.
const REFERENCES: [&str; 10] = [
    keys::CONTAINS,
    keys::DEPENDS_ON,
    keys::DEPENDS_ON_SET,
    keys::POSSIBLE_OWNERS,
    keys::PREFERRED_OWNERS,
    keys::ID,
    keys::PARENT_ID,
    keys::FAULT_DOMAIN_ID,
    keys::NODE,
    keys::NETWORK,
];

pub(super) fn find(hive: &Hive, request: &SearchRequest) -> Result<SearchReply, Refusal> {
    let text = &request.text.trim().to_lowercase();
    if text.is_empty() || !(1..=MATCHES_MAX).contains(&request.limit) {
        let message = format!("A search needs a text, and a limit from 1 to {MATCHES_MAX}");
        return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate search --help"));
    }
    let mut matches = KINDS.into_iter().flat_map(|(class, kind)| {
        hive.key(class).into_iter().flat_map(Key::subkeys).flat_map(move |object| matches_in(kind, object, text))
    });
    let mut reply = SearchReply::default();
    reply.matches.extend(matches.by_ref().take(request.limit as usize));
    reply.truncated = matches.next().is_some();
    Ok(reply)
}

fn matches_in(kind: &str, object: &Key, text: &str) -> impl Iterator<Item = SearchMatch> {
    let common = object.values().filter(|(name, _)| !REFERENCES.contains(name));
    let private = object.subkey(keys::PARAMETERS).into_iter().flat_map(Key::values);
    common.chain(private).filter(|(_, value)| matching_line(value, text).is_some()).filter_map(
        move |(property, value)| {
            let mut found = SearchMatch::default();
            found.value = matching_line(&masked(property, value), text)?;
            let name = object.value(keys::NAME).or(object.value(keys::NODE_NAME));
            found.name = name.map_or_else(|| object.name().into(), |name| name.texts().concat());
            (found.kind, found.id, found.property) = (kind.into(), object.name().into(), property.into());
            Some(found)
        },
    )
}

/// A number matches only as a whole.
fn matching_line(value: &Value, text: &str) -> Option<String> {
    if let Value::Dword(number) = value {
        return (text.parse() == Ok(*number)).then(|| number.to_string());
    }
    let visible = value
        .texts()
        .iter()
        .filter(|item| *item != MASK && password_variable(item).is_none() && api::sealed::from_text(item).is_none());
    let line = visible.flat_map(|item| item.lines()).find(|line| line.to_lowercase().contains(text))?;
    Some(truncate(line.trim(), VALUE_CHARS_MAX))
}
