//! The `quorate` command that a refusal suggests if it has no better one: one that shows the target of the request.
//!
//! Suggestions are cached with the reply and so are replicated: changing one needs a new functional level.

use super::PropertyScope;
use model::shell_word;
use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Suggestion<'a> {
    Line(CommandLine<'a>),
    /// List this key, or its nearest ancestor that exists, which only the state knows.
    Key(&'a str),
    History,
}

/// A command such as `quorate group properties Web --private`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CommandLine<'a> {
    noun: &'static str,
    verb: &'static str,
    object: Option<&'a str>,
    scope: PropertyScope,
}

impl fmt::Display for CommandLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "quorate {} {}", self.noun, self.verb)?;
        if let Some(object) = self.object {
            write!(f, " {}", shell_word(object))?;
        }
        f.write_str(if self.scope == PropertyScope::Private { " --private" } else { "" })
    }
}

/// The subcommand of `quorate` for a kind of object.
#[derive(Clone, Copy)]
pub(super) struct Noun(pub(super) &'static str);

impl Noun {
    pub(super) fn verb(self, verb: &'static str) -> Suggestion<'static> {
        self.line(verb, None, PropertyScope::Common)
    }

    pub(super) fn verb_on<'a>(self, verb: &'static str, object: &'a str) -> Suggestion<'a> {
        self.line(verb, Some(object), PropertyScope::Common)
    }

    pub(super) fn list(self) -> Suggestion<'static> {
        self.verb("list")
    }

    pub(super) fn show(self, object: &str) -> Suggestion<'_> {
        self.verb_on("show", object)
    }

    pub(super) fn properties(self, object: &str, scope: PropertyScope) -> Suggestion<'_> {
        self.line("properties", Some(object), scope)
    }

    /// For the cluster, which needs no name.
    pub(super) fn own_properties(self, scope: PropertyScope) -> Suggestion<'static> {
        self.line("properties", None, scope)
    }

    fn line<'a>(self, verb: &'static str, object: Option<&'a str>, scope: PropertyScope) -> Suggestion<'a> {
        Suggestion::Line(CommandLine { noun: self.0, verb, object, scope })
    }
}
