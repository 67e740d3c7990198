//! What the cluster has said: words alone as a text, everything else as the number of a sentence and its facts.

use super::wire;
use model::ObjectKind;
use model::message::{Counted, Named, ObjectId, Sentence};
use model::{Fact, Guid, Message};
use proto::DecodeError;
use proto::error::required;
use wire::fact::Fact as WireFact;

/// Sentences inside of sentences; the state says none that is nearly as deep.
const DEPTH: usize = 16;

pub(super) fn message_to_wire(message: &Message) -> (String, Option<wire::Sentence>) {
    match message.sentence() {
        Sentence::Words { text: Fact::Text(text) } => (text.clone(), None),
        sentence => (String::new(), Some(sentence_to_wire(sentence))),
    }
}

pub(super) fn message_from_wire(text: String, said: Option<wire::Sentence>) -> Result<Message, DecodeError> {
    said.map_or_else(|| Ok(Message::words(text)), |said| sentence_from_wire(said, DEPTH))
}

fn sentence_to_wire(sentence: &Sentence) -> wire::Sentence {
    wire::Sentence { number: sentence.number(), facts: sentence.facts().into_iter().map(fact_to_wire).collect() }
}

fn sentence_from_wire(sentence: wire::Sentence, depth: usize) -> Result<Message, DecodeError> {
    let facts = facts_from_wire(sentence.facts, depth)?;
    Ok(Sentence::from_facts(sentence.number, facts).into())
}

fn fact_to_wire(fact: &Fact) -> wire::Fact {
    let fact = match fact {
        Fact::Nothing => None,
        Fact::Text(text) => Some(WireFact::Text(text.clone())),
        Fact::Number(number) => Some(WireFact::Number(*number)),
        Fact::Milliseconds(ms) => Some(WireFact::Milliseconds(*ms)),
        Fact::Count(number, of) => Some(WireFact::Count(wire::Count { number: *number, of: *of as u32 })),
        Fact::Object(object) => Some(WireFact::Object(named_to_wire(object))),
        Fact::Kind(kind) => Some(WireFact::Kind(*kind as u32)),
        Fact::Said(message) => Some(WireFact::Said(sentence_to_wire(message.sentence()))),
        Fact::List(facts) => Some(WireFact::List(wire::Facts { facts: facts.iter().map(fact_to_wire).collect() })),
    };
    wire::Fact { fact }
}

fn facts_from_wire(facts: Vec<wire::Fact>, depth: usize) -> Result<Vec<Fact>, DecodeError> {
    let depth = depth.checked_sub(1).ok_or(DecodeError::Invalid("a sentence that is too deep"))?;
    facts.into_iter().map(|fact| fact_from_wire(fact, depth)).collect()
}

fn fact_from_wire(fact: wire::Fact, depth: usize) -> Result<Fact, DecodeError> {
    let Some(fact) = fact.fact else { return Ok(Fact::Nothing) };
    Ok(match fact {
        WireFact::Text(text) => Fact::Text(text),
        WireFact::Number(number) => Fact::Number(number),
        WireFact::Milliseconds(ms) => Fact::Milliseconds(ms),
        WireFact::Count(count) => {
            let of = Counted::ALL.into_iter().find(|of| *of as u32 == count.of);
            Fact::Count(count.number, required(of, "count.of")?)
        }
        WireFact::Object(object) => Fact::Object(Box::new(named_from_wire(object)?)),
        WireFact::Kind(kind) => Fact::Kind(kind_from_wire(kind)?),
        WireFact::Said(sentence) => Fact::Said(sentence_from_wire(sentence, depth)?),
        WireFact::List(list) => Fact::List(facts_from_wire(list.facts, depth)?),
    })
}

fn named_to_wire(named: &Named) -> wire::Named {
    let (number, guid) = match named.id {
        ObjectId::Name => (None, Vec::new()),
        ObjectId::Number(number) => (Some(number), Vec::new()),
        ObjectId::Guid(guid) => (None, guid.0.to_vec()),
    };
    wire::Named { kind: named.kind as u32, name: named.name.clone(), number, guid: guid.into() }
}

fn named_from_wire(named: wire::Named) -> Result<Named, DecodeError> {
    let id = match (named.number, named.guid.len()) {
        (Some(number), _) => ObjectId::Number(number),
        (None, 0) => ObjectId::Name,
        _ => ObjectId::Guid(Guid(named.guid[..].try_into().map_err(|_| DecodeError::Invalid("named.guid"))?)),
    };
    Ok(Named { kind: kind_from_wire(named.kind)?, id, name: named.name })
}

fn kind_from_wire(number: u32) -> Result<ObjectKind, DecodeError> {
    ObjectKind::from_number(number).ok_or(DecodeError::Invalid("fact.kind"))
}
