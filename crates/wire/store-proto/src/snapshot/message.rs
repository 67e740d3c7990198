//! Snapshot encoding of messages: plain text as a string, any other message as its number and arguments.

use super::wire;
use model::ObjectKind;
use model::message::{CountUnit, MessageKind, NamedObject, ObjectId};
use model::{Guid, Message, MessageArg};
use proto::DecodeError;
use proto::error::required;
use wire::fact::Fact as WireFact;

/// Maximum nesting depth of messages, far above any that the state machine produces.
const DEPTH_MAX: usize = 16;

pub(super) fn message_to_wire(message: &Message) -> (String, Option<wire::Sentence>) {
    match message.id() {
        MessageKind::Words { text: MessageArg::Text(text) } => (text.clone(), None),
        id => (String::new(), Some(structured_to_wire(id))),
    }
}

pub(super) fn message_from_wire(text: String, structured: Option<wire::Sentence>) -> Result<Message, DecodeError> {
    structured.map_or_else(|| Ok(Message::from_text(text)), |structured| structured_from_wire(structured, DEPTH_MAX))
}

fn structured_to_wire(id: &MessageKind) -> wire::Sentence {
    wire::Sentence { number: id.number(), facts: id.args().into_iter().map(argument_to_wire).collect() }
}

fn structured_from_wire(structured: wire::Sentence, depth: usize) -> Result<Message, DecodeError> {
    let facts = arguments_from_wire(structured.facts, depth)?;
    Ok(MessageKind::from_args(structured.number, facts).into())
}

fn argument_to_wire(fact: &MessageArg) -> wire::Fact {
    let fact = match fact {
        MessageArg::Nothing => None,
        MessageArg::Text(text) => Some(WireFact::Text(text.clone())),
        MessageArg::Number(number) => Some(WireFact::Number(*number)),
        MessageArg::Milliseconds(ms) => Some(WireFact::Milliseconds(*ms)),
        MessageArg::Count(number, of) => Some(WireFact::Count(wire::Count { number: *number, of: *of as u32 })),
        MessageArg::Object(object) => Some(WireFact::Object(named_to_wire(object))),
        MessageArg::Kind(kind) => Some(WireFact::Kind(*kind as u32)),
        MessageArg::Nested(message) => Some(WireFact::Said(structured_to_wire(message.id()))),
        MessageArg::List(facts) => {
            Some(WireFact::List(wire::Facts { facts: facts.iter().map(argument_to_wire).collect() }))
        }
    };
    wire::Fact { fact }
}

fn arguments_from_wire(facts: Vec<wire::Fact>, depth: usize) -> Result<Vec<MessageArg>, DecodeError> {
    let depth = depth.checked_sub(1).ok_or(DecodeError::Invalid("a message that is nested too deeply"))?;
    facts.into_iter().map(|fact| argument_from_wire(fact, depth)).collect()
}

fn argument_from_wire(fact: wire::Fact, depth: usize) -> Result<MessageArg, DecodeError> {
    let Some(fact) = fact.fact else { return Ok(MessageArg::Nothing) };
    Ok(match fact {
        WireFact::Text(text) => MessageArg::Text(text),
        WireFact::Number(number) => MessageArg::Number(number),
        WireFact::Milliseconds(ms) => MessageArg::Milliseconds(ms),
        WireFact::Count(count) => {
            let of = CountUnit::ALL.into_iter().find(|of| *of as u32 == count.of);
            MessageArg::Count(count.number, required(of, "count.of")?)
        }
        WireFact::Object(object) => MessageArg::Object(Box::new(named_from_wire(object)?)),
        WireFact::Kind(kind) => MessageArg::Kind(kind_from_wire(kind)?),
        WireFact::Said(id) => MessageArg::Nested(structured_from_wire(id, depth)?),
        WireFact::List(list) => MessageArg::List(arguments_from_wire(list.facts, depth)?),
    })
}

fn named_to_wire(named: &NamedObject) -> wire::Named {
    let (number, guid) = match named.id {
        ObjectId::Name => (None, Vec::new()),
        ObjectId::Number(number) => (Some(number), Vec::new()),
        ObjectId::Guid(guid) => (None, guid.0.to_vec()),
    };
    wire::Named { kind: named.kind as u32, name: named.name.clone(), number, guid: guid.into() }
}

fn named_from_wire(named: wire::Named) -> Result<NamedObject, DecodeError> {
    let id = match (named.number, named.guid.len()) {
        (Some(number), _) => ObjectId::Number(number),
        (None, 0) => ObjectId::Name,
        _ => ObjectId::Guid(Guid(named.guid[..].try_into().map_err(|_| DecodeError::Invalid("named.guid"))?)),
    };
    Ok(NamedObject { kind: kind_from_wire(named.kind)?, id, name: named.name })
}

fn kind_from_wire(number: u32) -> Result<ObjectKind, DecodeError> {
    ObjectKind::from_number(number).ok_or(DecodeError::Invalid("fact.kind"))
}
