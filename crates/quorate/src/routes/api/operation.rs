//! One row of the table of operations.

use axum::http::Method;
use client::Rights;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use std::any::TypeId;

/// A constraint on parameters that clap knows too, but does not reveal. A test compares the two.
pub(super) enum Rule {
    OneOf(&'static [&'static str]),
    /// The first needs the second.
    Needs(&'static str, &'static str),
}

#[derive(Clone, Copy)]
pub(super) struct Operation {
    /// Method and path. The path's parameters are the first positional arguments of the command.
    pub route: &'static str,
    /// The command without `quorate`, and any arguments that are fixed.
    pub command: &'static str,
    /// Checked before the command starts, because that runs with the privileges of the service.
    pub rights: Rights,
    pub result: fn(&mut SchemaGenerator) -> Schema,
    pub result_type: fn() -> TypeId,
    pub rules: &'static [Rule],
    /// For a route that edits an object: the value that `null` stands for in each parameter that has a default, as JSON.
    pub resets: Option<&'static [(&'static str, &'static str)]>,
    /// Replaces the first line of the command's help.
    pub summary: Option<&'static str>,
    /// Arguments of the command that the route does not offer; `None` for all of them.
    pub omitted: Option<&'static [&'static str]>,
    /// Environment variables of the command. Each is a parameter, in lower case.
    pub variables: &'static [&'static str],
    /// The media type of the request's body, if that is the command's input file.
    pub input: Option<&'static str>,
    /// The response has one line of JSON for each item.
    pub is_stream: bool,
}

pub(super) const fn read<T: JsonSchema + 'static>(route: &'static str, command: &'static str) -> Operation {
    let result = SchemaGenerator::subschema_for::<T>;
    Operation {
        route,
        command,
        rights: Rights::READ,
        result,
        result_type: TypeId::of::<T>,
        rules: &[],
        resets: None,
        summary: None,
        omitted: Some(&[]),
        variables: &[],
        input: None,
        is_stream: false,
    }
}

pub(super) const fn operate<T: JsonSchema + 'static>(route: &'static str, command: &'static str) -> Operation {
    Operation { rights: Rights::OPERATE, ..read::<T>(route, command) }
}

pub(super) const fn full<T: JsonSchema + 'static>(route: &'static str, command: &'static str) -> Operation {
    Operation { rights: Rights::ALL, ..read::<T>(route, command) }
}

impl Operation {
    pub const fn summary(self, text: &'static str) -> Operation {
        Operation { summary: Some(text), ..self }
    }

    pub const fn without(self, arguments: &'static [&'static str]) -> Operation {
        Operation { omitted: Some(arguments), ..self }
    }

    pub const fn rules(self, rules: &'static [Rule]) -> Operation {
        Operation { rules, ..self }
    }

    pub const fn resets(self, defaults: &'static [(&'static str, &'static str)]) -> Operation {
        Operation { resets: Some(defaults), ..self }
    }

    pub fn reset_value(&self, parameter: &str) -> Option<serde_json::Value> {
        let (_, json) = self.resets?.iter().find(|(name, _)| *name == parameter)?;
        Some(json.parse().expect("the table has JSON"))
    }

    pub const fn without_arguments(self) -> Operation {
        Operation { omitted: None, ..self }
    }

    pub const fn variables(self, variables: &'static [&'static str]) -> Operation {
        Operation { variables, ..self }
    }

    pub const fn input(self, media_type: &'static str) -> Operation {
        Operation { input: Some(media_type), ..self }
    }

    pub const fn stream(self) -> Operation {
        Operation { is_stream: true, ..self }
    }

    pub fn method(&self) -> Method {
        self.route.split(' ').next().and_then(|method| method.parse().ok()).expect("a route begins with a method")
    }

    pub fn path(&self) -> &'static str {
        self.route.split_once(' ').expect("a route has a path").1
    }

    pub fn is_change(&self) -> bool {
        self.method() != Method::GET
    }

    pub fn has_json_body(&self) -> bool {
        self.is_change() && self.method() != Method::DELETE && self.input.is_none()
    }

    /// Returns the words of the command without its fixed arguments.
    pub fn subcommands(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.command.split(' ').take_while(|word| !word.starts_with('-'))
    }

    /// Returns the options that the route always sets, without their hyphens.
    pub fn fixed_flags(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.command.split(' ').filter_map(|word| word.strip_prefix("--"))
    }

    /// Returns the operationId, such as `group-move` or `events-follow`.
    pub fn id(&self) -> String {
        let words = self.command.split(' ').filter(|word| !["-", "--no-wait"].contains(word));
        Vec::from_iter(words.map(|word| word.trim_start_matches('-'))).join("-")
    }
}
