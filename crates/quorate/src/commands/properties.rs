//! Implements the `set` and `properties` subcommands for all kinds of object.

use super::Session;
use crate::args::properties::{Properties, Set, ValueType};
use crate::args::property_help;
use crate::exit_status::Failure;
use crate::input::property_value;
use crate::outcome::Outcome;
use crate::render;
use crate::view::DecodedProperty;
use client::{Client, Object, Transaction};
use model::fold;
use model::property::input::{Assignment, Input};
use model::property::{self, Property, Syntax};
use model::{ObjectKind, Win32Code, near_name};
use proto::command::types::{PropertyChange, PropertyScope};
use resource_schema::BuiltInType;
use resource_schema::ocf::AgentName;

fn scope_of(private: bool) -> PropertyScope {
    if private { PropertyScope::Private } else { PropertyScope::Common }
}

pub(super) async fn list(session: &Session<'_>, object: Object<'_>, which: Properties) -> Result<Outcome, Failure> {
    let listed = session.client.properties(object, scope_of(which.private)).await?;
    Ok(Outcome::list(listed.into_iter().map(DecodedProperty::new).collect(), render::property_list))
}

/// Applies the assignments in `set`. `label` names the object in the confirmation message.
pub(super) async fn set(session: &Session<'_>, object: Object<'_>, set: &Set, label: &str) -> Result<Outcome, Failure> {
    let parts = scoped_changes(session, object, set).await?;
    apply_changes(session, object, parts, confirmation(set, label)).await
}

/// Applies the common and the private changes together.
pub(super) async fn apply_changes(
    session: &Session<'_>,
    object: Object<'_>,
    parts: ScopedChanges,
    message: String,
) -> Result<Outcome, Failure> {
    session.apply_change(session.client.commit(with_changes(Transaction::new(), object, parts)), message).await
}

pub(super) fn with_changes(mut transaction: Transaction, object: Object<'_>, parts: ScopedChanges) -> Transaction {
    for (scope, changes) in parts {
        transaction.set_properties(object, scope, changes);
    }
    transaction
}

/// Changes grouped by scope, since common and private properties are set by separate commands.
pub(super) type ScopedChanges = Vec<(PropertyScope, Vec<PropertyChange>)>;

/// Converts `set` to property changes. A name that exists only among the private properties is treated as private even
/// without `--private`.
pub(super) async fn scoped_changes(
    session: &Session<'_>,
    object: Object<'_>,
    set: &Set,
) -> Result<ScopedChanges, Failure> {
    let needs_private = set.assignments.iter().any(|assignment| !is_common(object.kind(), set, &assignment.name));
    let private =
        if needs_private { private_properties(&session.client, object).await? } else { PrivateProperties::default() };
    resolve(session, object.kind(), set, &private)
}

/// Like [`scoped_changes`], for the resource that `creation` will create.
pub(super) async fn initial_changes(
    session: &Session<'_>,
    creation: &Transaction,
    id: &str,
    type_name: &str,
    assignments: Vec<Assignment>,
) -> Result<ScopedChanges, Failure> {
    let private = match resource_schema::implementation(type_name) {
        _ if assignments.is_empty() => return Ok(Vec::new()),
        // The cluster learns the parameters of an agent with its first resource.
        _ if AgentName::is_agent_type(type_name) => {
            let trial = session.client.clone().planning();
            trial.commit(creation.clone()).await?;
            private_properties(&trial, Object::Resource(id)).await?
        }
        built_in => PrivateProperties::default().of_type(built_in),
    };
    resolve(session, ObjectKind::Resource, &Set::of(assignments), &private)
}

/// A resource's common `Name` is read-only, but a Network Name's private `Name` is writable.
fn is_common(kind: ObjectKind, set: &Set, name: &str) -> bool {
    !set.private
        && property::find(property::table(kind), name).is_some_and(|row| row.access != property::Access::ReadOnly)
}

fn resolve(
    session: &Session<'_>,
    kind: ObjectKind,
    set: &Set,
    private: &PrivateProperties,
) -> Result<ScopedChanges, Failure> {
    let common = property::table(kind);
    let similar_common = |name: &str| near_name(name, common.iter().map(|row| row.name));
    let is_private = |name: &str| {
        set.private || private.syntax_of(name).is_some() || (private.accepts_any && similar_common(name).is_none())
    };
    let mut parts: ScopedChanges = Vec::new();
    for (name, inputs) in Assignment::by_name(&set.assignments) {
        let is_common = is_common(kind, set, name);
        if let Some(near) = private.similar_name(name).filter(|_| !is_common && !is_private(name)) {
            return Err(unknown_property_error(kind, name, near));
        }
        // An unknown property is sent as a common one, and the cluster refuses it.
        let scope = scope_of(is_private(name) && !is_common);
        let row = match scope {
            PropertyScope::Common => property::find(common, name),
            PropertyScope::Private => private.row_of(name),
        };
        let syntax = match scope {
            PropertyScope::Common => row.map(|row| row.syntax),
            PropertyScope::Private => {
                let syntax = private.syntax_of(name).or(set.syntax.map(ValueType::syntax));
                let syntax = syntax.or_else(|| private.accepts_any.then(|| apparent_syntax(inputs[0])));
                if syntax.is_none() && private.is_exhaustive && !set.reset && *inputs[0] != Input::Default {
                    warn_unknown(session, name, private.similar_name(name));
                }
                syntax
            }
        };
        if let Some(expected) = private.expected_instead(name, inputs[0]) {
            session.output.warn(&format!("{name} is usually {expected}; the agent gets the value as it is"));
        }
        let change = change(name, &inputs, set, syntax.unwrap_or(Syntax::Sz), row)?;
        if let Some(warning) = row.zip(change.value.as_ref()).and_then(|(row, value)| row.lack_of_effect(value)) {
            session.output.warn(&warning);
        }
        match parts.iter_mut().find(|(other, _)| *other == scope) {
            Some((_, scoped_changes)) => scoped_changes.push(change),
            None => parts.push((scope, vec![change])),
        }
    }
    Ok(parts)
}

/// Only what is unambiguously a 32-bit number becomes one: `7000`, but not `007` or `7 Main Street`.
fn apparent_syntax(input: &Input) -> Syntax {
    match input {
        Input::Text(text) if text.parse::<u32>().is_ok_and(|number| number.to_string() == *text) => Syntax::Dword,
        Input::List(_) => Syntax::MultiSz,
        _ => Syntax::Sz,
    }
}

fn unknown_property_error(kind: ObjectKind, name: &str, near: &str) -> Failure {
    let message = format!("No {} has a property {name:?}; did you mean {near}?", kind.name());
    let next = format!("quorate {} set --help", property_help::noun(kind));
    Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next(next)
}

/// Warns about an unknown property. It is stored anyway, because the application may use it.
fn warn_unknown(session: &Session<'_>, name: &str, near: Option<&str>) {
    let near = near.map_or(String::new(), |near| format!("; did you mean {near}?"));
    session.output.warn(&format!(
        "{name} is not a known property; it is only passed to the application in its environment{near}"
    ));
}

/// Builds one change. `row` is the property's table entry, which is used only if it has the given syntax.
fn change(
    name: &str,
    inputs: &[&Input],
    set: &Set,
    syntax: Syntax,
    row: Option<&Property>,
) -> Result<PropertyChange, Failure> {
    let has_value = inputs.iter().any(|input| input.to_text().is_some_and(|text| !text.is_empty()));
    let value = match inputs.contains(&&Input::Default) {
        _ if set.reset && has_value => {
            return Err(Failure::usage(format!("--reset restores the default of {name}, so it takes no value")));
        }
        _ if set.reset => None,
        true if set.resets_without_value => None,
        true => return Err(Failure::usage(format!("{name} needs a value: {name}=VALUE, or --reset for its default"))),
        false => Some(property_value::parse_inputs(name, syntax, row, inputs)?),
    };
    Ok(PropertyChange { name: name.into(), value })
}

/// The private properties that are set on an object or defined by its type, with their value types.
#[derive(Default)]
struct PrivateProperties {
    known: Vec<(String, Syntax)>,
    /// The range of each property. That of an agent's parameter begins with its type.
    ranges: Vec<(String, String)>,
    /// Table entries, if the type is built in.
    rows: Vec<&'static Property>,
    /// The type is built in, so it ignores any other property.
    is_exhaustive: bool,
    /// The type is a library, and only the library knows its properties.
    accepts_any: bool,
}

impl PrivateProperties {
    /// Adds what the resource's type defines. `None` stands for a library.
    fn of_type(mut self, built_in: Option<&'static BuiltInType>) -> PrivateProperties {
        self.accepts_any = built_in.is_none();
        self.is_exhaustive = built_in.is_some();
        self.rows = built_in.into_iter().flat_map(BuiltInType::properties).collect();
        self.known.extend(self.rows.iter().map(|row| (row.name.to_owned(), row.syntax)));
        self
    }

    fn expected_instead(&self, name: &str, input: &Input) -> Option<&'static str> {
        let (_, range) = self.ranges.iter().find(|(known, _)| fold::equals(known, name))?;
        resource_schema::ocf::value_types::expected_instead(range.split(',').next()?, &input.to_text()?)
    }

    fn syntax_of(&self, name: &str) -> Option<Syntax> {
        self.known.iter().find(|(known, _)| fold::equals(known, name)).map(|(_, syntax)| *syntax)
    }

    fn row_of(&self, name: &str) -> Option<&'static Property> {
        self.rows.iter().find(|row| fold::equals(row.name, name)).copied()
    }

    fn similar_name(&self, name: &str) -> Option<&str> {
        near_name(name, self.known.iter().map(|(known, _)| known.as_str()))
    }
}

async fn private_properties(client: &Client, object: Object<'_>) -> Result<PrivateProperties, Failure> {
    let listed = client.properties(object, PropertyScope::Private).await?.into_iter();
    let syntax_of =
        |property: client::PropertyView| Some((property.name, property_value::syntax_of(&property.syntax)?));
    let ranges = listed.clone().map(|property| (property.name, property.range)).collect();
    let private =
        PrivateProperties { known: listed.filter_map(syntax_of).collect(), ranges, ..PrivateProperties::default() };
    let Object::Resource(resource) = object else { return Ok(private) };
    Ok(private.of_type(resource_schema::implementation(&client.resource(resource).await?.type_name)))
}

/// Returns the confirmation message, such as `Set Description, Priority of group Web`.
pub(super) fn confirmation(set: &Set, object: &str) -> String {
    let names = Vec::from_iter(Assignment::by_name(&set.assignments).into_iter().map(|(name, _)| name));
    let verb = if set.reset || set.assignments.iter().all(|it| it.input == Input::Default) { "Reset" } else { "Set" };
    format!("{verb} {} of {object}", names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Value;

    fn set(assignments: &[(&str, Option<&str>)], reset: bool) -> Set {
        let assignments = assignments
            .iter()
            .map(|(name, text)| Assignment::new(name, text.map_or(Input::Default, |text| Input::Text(text.into()))))
            .collect();
        Set { reset, ..Set::of(assignments) }
    }

    fn value(set: &Set) -> Result<Option<Value>, Failure> {
        let row =
            property::find(property::table(ObjectKind::Group), &set.assignments[0].name).expect("it is in the table");
        change(row.name, &Assignment::by_name(&set.assignments)[0].1, set, row.syntax, Some(row))
            .map(|change| change.value)
    }

    #[test]
    fn values_are_parsed_by_their_table_entry() {
        assert_eq!(value(&set(&[("priority", Some("3000"))], false)), Ok(Some(Value::Dword(3000))));
        assert_eq!(value(&set(&[("Description", Some("3000"))], false)), Ok(Some(Value::Sz("3000".into()))));
        let twice = set(&[("AntiAffinityClassNames", Some("a")), ("antiaffinityclassnames", Some("b"))], false);
        assert_eq!(value(&twice), Ok(Some(Value::MultiSz(vec!["a".into(), "b".into()]))));
    }

    #[test]
    fn empty_value_differs_from_reset() {
        assert_eq!(value(&set(&[("Description", Some(""))], false)), Ok(Some(Value::Sz(String::new()))));
        assert_eq!(value(&set(&[("Description", Some(""))], true)), Ok(None));
        assert_eq!(value(&set(&[("Description", None)], true)), Ok(None));
        assert!(value(&set(&[("Description", None)], false)).is_err());
        assert!(value(&set(&[("Description", Some("x"))], true)).is_err());
    }

    #[test]
    fn repeated_property_is_reported_once() {
        let twice = set(&[("A", Some("1")), ("a", Some("2")), ("B", Some("3"))], false);
        assert_eq!(confirmation(&twice, "group Web"), "Set A, B of group Web");
    }
}
