//! Derives the parameters of an operation from the arguments of its command.

use super::operation::Operation;
use super::table::OPERATIONS;
use crate::args::Cli;
use crate::args::properties::Assignment;
use clap::{Arg, ArgAction, Command, CommandFactory};
use serde_json::{Map, Value as Json, json};
use std::any::TypeId;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::LazyLock;

/// A property that is null replaces the first. The second has no effect on JSON.
const NEVER_OFFERED: [&str; 2] = ["reset", "utc"];
const GLOBAL_OPTIONS_OF_CHANGES: &[&str] = &["plan", "if_unchanged", "reason", "no_wait", "timeout"];
/// Up to three weeks, because the migration of large machines can take hours.
const TIMEOUT_S: RangeInclusive<u64> = 1..=1_814_400;

/// What the definition of a command says about its operation.
pub(super) struct Signature {
    pub summary: String,
    pub description: String,
    pub parameters: Vec<Parameter>,
    /// Every field of the command's arguments, as it is without a parameter.
    pub defaults: Map<String, Json>,
}

pub(super) struct Parameter {
    pub name: String,
    /// The field of the command's arguments.
    pub field: String,
    /// The parameters that cannot be used with this one.
    pub conflicts: Vec<String>,
    /// Separates several values in one item of a list.
    pub delimiter: Option<char>,
    pub location: Location,
    pub target: Target,
    pub kind: Kind,
    pub is_list: bool,
    pub is_required: bool,
    pub is_global: bool,
    pub help: String,
    /// The placeholder in the command's help, such as NODE.
    pub value_name: String,
    pub default: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Location {
    Path,
    Query,
    Body,
}

pub(super) enum Target {
    Positional,
    Option { flag: String, needs_equals: bool },
    Variable(&'static str),
}

#[derive(PartialEq)]
pub(super) enum Kind {
    Flag,
    Integer(RangeInclusive<u64>),
    Text,
    Choice(Vec<String>),
    /// An object, whose members become PROPERTY=VALUE.
    Properties,
}

impl Operation {
    pub fn signature(&self) -> &'static Signature {
        static ALL: LazyLock<BTreeMap<&str, Signature>> = LazyLock::new(|| {
            let program = Cli::command();
            OPERATIONS.iter().map(|operation| (operation.route, Signature::of(operation, &program))).collect()
        });
        &ALL[self.route]
    }

    /// No request may name a file, which the service would then read or write.
    fn offers(&self, arg: &Arg) -> bool {
        let name = name_of(arg);
        let is_omitted = self.omitted.is_none_or(|omitted| omitted.contains(&name.as_str()))
            || NEVER_OFFERED.contains(&name.as_str());
        !is_omitted && !self.fixes(arg) && !arg.is_hide_set() && !has_type::<PathBuf>(arg)
    }

    fn default_of(&self, arg: &Arg) -> Json {
        let text = arg.get_default_values().first().map(|value| value.to_string_lossy());
        match (Kind::of(arg), text) {
            (Kind::Flag, _) if arg.is_require_equals_set() => Json::Null,
            (Kind::Flag, _) => self.fixes(arg).into(),
            (Kind::Properties, _) => Json::Null,
            _ if matches!(arg.get_action(), ArgAction::Append) => json!([]),
            // The body takes the place of standard input.
            _ if arg.is_positional() && has_type::<PathBuf>(arg) && self.input.is_some() => "-".into(),
            (Kind::Integer(_), Some(text)) => text.parse::<u64>().ok().into(),
            (_, text) => text.into(),
        }
    }

    fn fixes(&self, arg: &Arg) -> bool {
        arg.get_long().is_some_and(|long| self.fixed_flags().any(|flag| flag == long))
    }
}

impl Signature {
    fn of(operation: &Operation, program: &Command) -> Signature {
        let command = operation
            .subcommands()
            .fold(program, |parent, name| parent.find_subcommand(name).expect("the table names commands"));
        let mut in_path = operation.path().split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
        let location = if operation.has_json_body() { Location::Body } else { Location::Query };
        let mut parameters = Vec::new();
        for arg in command.get_arguments().filter(|arg| operation.offers(arg)) {
            let parameter = match arg.is_positional().then(|| in_path.next()).flatten() {
                Some(name) => Parameter {
                    name: name.into(),
                    is_list: false,
                    is_required: true,
                    ..Parameter::of(arg, Location::Path)
                },
                None => Parameter::of(arg, location),
            };
            parameters.push(Parameter { conflicts: conflicts_of(command, arg), ..parameter });
        }
        parameters.extend(operation.variables.iter().map(|variable| {
            let arg = Arg::new(variable.to_lowercase())
                .help(format!("On the command line, the environment variable {variable}"));
            Parameter { target: Target::Variable(variable), ..Parameter::of(&arg, location) }
        }));
        let globals = if operation.is_change() { GLOBAL_OPTIONS_OF_CHANGES } else { &["local"] };
        let globals =
            program.get_arguments().filter(|arg| globals.contains(&arg.get_id().as_str()) && !operation.fixes(arg));
        parameters.extend(
            globals.map(|arg| Parameter { conflicts: conflicts_of(program, arg), ..Parameter::of_global(arg) }),
        );
        let [about, long_about] = [command.get_about(), command.get_long_about()]
            .map(|text| text.map(ToString::to_string).unwrap_or_default());
        let description =
            long_about.strip_prefix(&about).filter(|_| operation.summary.is_none()).unwrap_or_default().trim().into();
        let defaults =
            command.get_arguments().map(|arg| (arg.get_id().to_string(), operation.default_of(arg))).collect();
        Signature { summary: operation.summary.map_or(about, Into::into), description, parameters, defaults }
    }
}

impl Parameter {
    fn of(arg: &Arg, location: Location) -> Parameter {
        let (kind, needs_equals) = (Kind::of(arg), arg.is_require_equals_set());
        Parameter {
            name: name_of(arg),
            field: arg.get_id().to_string(),
            conflicts: Vec::new(),
            delimiter: arg.get_value_delimiter(),
            location,
            target: arg
                .get_long()
                .map_or(Target::Positional, |long| Target::Option { flag: format!("--{long}"), needs_equals }),
            is_list: matches!(arg.get_action(), ArgAction::Append) && kind != Kind::Properties,
            kind,
            is_required: arg.is_required_set(),
            is_global: arg.is_global_set(),
            help: arg.get_help().map(ToString::to_string).unwrap_or_default(),
            value_name: arg.get_value_names().and_then(<[_]>::first).map(ToString::to_string).unwrap_or_default(),
            default: arg.get_default_values().first().map(|value| value.to_string_lossy().into_owned()),
        }
    }

    /// Returns whether this is a flag for which false differs from its absence.
    pub fn is_switch(&self) -> bool {
        self.kind == Kind::Flag && matches!(self.target, Target::Option { needs_equals: true, .. })
    }

    /// A request holds a thread while it waits, so its timeout has a limit.
    fn of_global(arg: &Arg) -> Parameter {
        let parameter = Parameter::of(arg, Location::Query);
        if parameter.name != "timeout" {
            return parameter;
        }
        let help = "Seconds to wait for a long operation to finish [default: 300]".into();
        Parameter { kind: Kind::Integer(TIMEOUT_S), help, default: None, ..parameter }
    }
}

impl Kind {
    fn of(arg: &Arg) -> Kind {
        let choices = Vec::from_iter(arg.get_possible_values().iter().map(|value| value.get_name().to_owned()));
        match arg.get_action() {
            ArgAction::SetTrue => Kind::Flag,
            _ if has_type::<bool>(arg) => Kind::Flag,
            _ if !choices.is_empty() => Kind::Choice(choices),
            _ if has_type::<Assignment>(arg) => Kind::Properties,
            _ if has_type::<u8>(arg) => Kind::Integer(0..=u8::MAX.into()),
            _ if has_type::<u32>(arg) => Kind::Integer(0..=u32::MAX.into()),
            // The largest integer that every JSON parser keeps exactly.
            _ if has_type::<u64>(arg) => Kind::Integer(0..=1 << f64::MANTISSA_DIGITS),
            _ => Kind::Text,
        }
    }
}

fn conflicts_of(command: &Command, arg: &Arg) -> Vec<String> {
    let groups = command.get_groups().filter(|group| !(*group).clone().is_multiple());
    let groups = Vec::from_iter(groups.filter(|group| group.get_args().any(|id| id == arg.get_id())));
    let is_alternative = |other: &&Arg| {
        other.get_id() != arg.get_id() && groups.iter().any(|group| group.get_args().any(|id| id == other.get_id()))
    };
    let alternatives = command.get_arguments().filter(is_alternative);
    command.get_arg_conflicts_with(arg).into_iter().chain(alternatives).map(name_of).collect()
}

fn has_type<T: 'static>(arg: &Arg) -> bool {
    arg.get_value_parser().type_id() == TypeId::of::<T>()
}

fn name_of(arg: &Arg) -> String {
    if has_type::<Assignment>(arg) {
        "properties".into()
    } else {
        arg.get_long().unwrap_or(arg.get_id().as_str()).replace('-', "_")
    }
}
