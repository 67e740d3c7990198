//! Checksums of a state, computed from its snapshot records, and the snapshot encoding of the comparison that uses
//! them.

use super::{Record, wire, write_records};
use api::keys::{self, Object, PathKind};
use cluster_state::StateImage;
use cluster_state::policy::cluster::comparison::{PARTS, part_of};
use cluster_state::runtime::{Comparison, Digest};
use model::{GroupId, GroupSetId, Guid, NodeId, ResourceId};
use prost::Message;
use proto::error::decode_guid;
use wire::answer::Answer;
use wire::fact::Fact;

/// Revision of the digest. Raise it whenever [`digest`] gives other checksums for the same state.
const DIGEST_REVISION: u32 = 2;

/// Number of the message that consists of plain text.
const PLAIN_TEXT_NUMBER: u32 = 0;

/// Returns the version that a program reports in its [`Digest`]. Only digests of equal versions are compared.
pub fn digest_version(program_version: &str) -> String {
    format!("{program_version}+digest.{DIGEST_REVISION}")
}

/// Decodes a GUID from a record that this program has just encoded.
fn guid(bytes: &[u8]) -> Guid {
    decode_guid(bytes, "id").unwrap_or(Guid([0; 16]))
}

/// Computes the checksums of a [`Digest`]. Equal states give equal checksums on every machine.
///
/// The wording of messages is left out. A message that is stored as plain text has the wording of the program that
/// applied its entry, so healthy nodes may hold different texts for the same event.
pub fn digest(image: &StateImage) -> Vec<u32> {
    let mut parts = vec![0_u32; PARTS];
    let mut key = 0;
    write_records(image, |record, bytes| {
        let part = match record {
            Record::Key(found) => {
                key = part_of_key(&found.path);
                key
            }
            // Values belong to the preceding key.
            Record::Values(_) => key,
            Record::Node(node) => part_of(&Object::Node(NodeId(node.id)).path()),
            Record::Group(group) => part_of(&Object::Group(GroupId(guid(&group.id))).path()),
            Record::Resource(resource) => part_of(&Object::Resource(ResourceId(guid(&resource.id))).path()),
            Record::GroupSet(set) => part_of(&Object::GroupSet(GroupSetId(guid(&set.id))).path()),
            _ => 0,
        };
        let checksum = match without_wording(record) {
            Some(record) => crc32fast::hash(&wire::Record { record: Some(record) }.encode_length_delimited_to_vec()),
            None => crc32fast::hash(bytes),
        };
        // With addition the order within a part does not matter, and two equal records do not cancel out.
        parts[part] = parts[part].wrapping_add(checksum);
    });
    parts
}

/// Returns a copy of the record without the wording of its messages, or `None` if it holds no message.
fn without_wording(record: &Record) -> Option<Record> {
    match record {
        Record::Event(event) => {
            let mut event = event.clone();
            clear_wording(&mut event.text, &mut event.said);
            event.refused.iter_mut().for_each(|node| clear_wording(&mut node.reason, &mut node.said));
            Some(Record::Event(event))
        }
        Record::Resource(resource) if !resource.status_text.is_empty() || resource.status_said.is_some() => {
            let mut resource = resource.clone();
            clear_wording(&mut resource.status_text, &mut resource.status_said);
            Some(Record::Resource(resource))
        }
        Record::Answer(wire::Answer { request_id, answer: Some(Answer::Refusal(refusal)) }) => {
            // Only the code counts, because the arguments of a refusal can be phrases .
            let refusal = wire::Refusal { code: refusal.code, ..wire::Refusal::default() };
            Some(Record::Answer(wire::Answer {
                request_id: request_id.clone(),
                answer: Some(Answer::Refusal(refusal)),
            }))
        }
        _ => None,
    }
}

fn clear_wording(text: &mut String, structured: &mut Option<wire::Sentence>) {
    text.clear();
    structured.iter_mut().for_each(clear_nested_text);
}

/// Clears the plain text within a structured message, which may quote a message that is stored as plain text.
fn clear_nested_text(message: &mut wire::Sentence) {
    if message.number == PLAIN_TEXT_NUMBER {
        message.facts.clear();
    }
    message.facts.iter_mut().for_each(clear_argument_text);
}

fn clear_argument_text(argument: &mut wire::Fact) {
    match &mut argument.fact {
        Some(Fact::Said(message)) => clear_nested_text(message),
        Some(Fact::List(list)) => list.facts.iter_mut().for_each(clear_argument_text),
        _ => {}
    }
}

fn part_of_key(path: &str) -> usize {
    match keys::classify_path(path) {
        PathKind::Object { class, key } | PathKind::Parameters { class, key } | PathKind::Below { class, key } => {
            part_of(&model::hive::join(class, key))
        }
        _ => 0,
    }
}

pub(super) fn to_wire(comparison: &Comparison) -> wire::Comparison {
    let digest = |(node, digest): (&NodeId, &Digest)| wire::Digest {
        node: node.0,
        version: digest.version.clone(),
        parts: digest.parts.clone(),
    };
    wire::Comparison {
        index: comparison.index,
        digests: comparison.digests.iter().map(digest).collect(),
        differing: comparison.differing.iter().map(|node| node.0).collect(),
    }
}

pub(super) fn from_wire(comparison: wire::Comparison) -> Comparison {
    let digest = |item: wire::Digest| (NodeId(item.node), Digest { version: item.version, parts: item.parts });
    Comparison {
        index: comparison.index,
        digests: comparison.digests.into_iter().map(digest).collect(),
        differing: comparison.differing.into_iter().map(NodeId).collect(),
    }
}
