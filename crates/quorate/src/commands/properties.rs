//! Implements the `set` and `properties` subcommands for all kinds of object.

use super::Session;
use crate::args::properties::{Assignment, Properties, Set, ValueType};
use crate::args::property_help;
use crate::exit_status::Failure;
use crate::input::property_value;
use crate::render;
use crate::view::{DecodedProperty, PropertyView};
use client::{Object, Reply};
use model::fold;
use model::property::{self, Property, Syntax};
use model::{Win32Code, near_name};
use proto::command::types::{PropertyChange, PropertyScope};

fn scope_of(private: bool) -> PropertyScope {
    if private { PropertyScope::Private } else { PropertyScope::Common }
}

pub(super) async fn list(session: &Session<'_>, object: Object<'_>, which: Properties) -> Result<(), Failure> {
    let listed = session.client.properties(object, scope_of(which.private)).await?;
    let views: Vec<PropertyView> = listed.into_iter().map(|property| DecodedProperty::new(property).into()).collect();
    session.output.print_result(&views, |page| render::property_list(page, &views));
    Ok(())
}

/// Applies the assignments in `set`. `label` names the object in the confirmation message.
pub(super) async fn set(session: &Session<'_>, object: Object<'_>, set: &Set, label: &str) -> Result<(), Failure> {
    let parts = scoped_changes(session, object, set).await?;
    apply_changes(session, object, parts, confirmation(set, label)).await
}

/// Applies the changes. If there are both common and private ones, first checks that both will be accepted.
pub(super) async fn apply_changes(
    session: &Session<'_>,
    object: Object<'_>,
    parts: ScopedChanges,
    message: String,
) -> Result<(), Failure> {
    if parts.len() > 1 {
        for (scope, changes) in &parts {
            session.client.check_properties(object, *scope, changes.clone()).await?;
        }
    }
    let mut reply = Reply::Done;
    for (scope, changes) in parts {
        if session.client.set_properties(object, scope, changes).await? == Reply::Stored {
            reply = Reply::Stored;
        }
    }
    session.report_done(reply, message);
    Ok(())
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
    let common = property::table(object.kind());
    // A resource's common `Name` is read-only, but a Network Name's private `Name` is writable.
    let is_common = |name: &str| {
        let can_be_set = |row: &Property| row.access != property::Access::ReadOnly;
        !set.private && property::find(common, name).is_some_and(can_be_set)
    };
    let needs_private = set.assignments.iter().any(|assignment| !is_common(&assignment.name));
    let private = if needs_private { private_properties(session, object).await? } else { PrivateProperties::default() };
    let similar_common = |name: &str| near_name(name, common.iter().map(|row| row.name));
    let is_private = |name: &str| {
        set.private || private.syntax_of(name).is_some() || (private.accepts_any && similar_common(name).is_none())
    };
    let mut parts: ScopedChanges = Vec::new();
    let mut seen: Vec<&str> = Vec::new();
    for assignment in &set.assignments {
        let name = assignment.name.as_str();
        if seen.iter().any(|other| fold::equals(other, name)) {
            continue;
        }
        seen.push(name);
        if !is_common(name)
            && !is_private(name)
            && let Some(near) = private.similar_name(name)
        {
            return Err(unknown_property_error(object, name, near));
        }
        // An unknown property is sent as a common one, and the cluster refuses it.
        let scope = scope_of(is_private(name) && !is_common(name));
        let row = match scope {
            PropertyScope::Common => property::find(common, name),
            PropertyScope::Private => private.row_of(name),
        };
        let syntax = match scope {
            PropertyScope::Common => row.map(|row| row.syntax),
            PropertyScope::Private => {
                let syntax = private.syntax_of(name).or(set.syntax.map(ValueType::syntax));
                let syntax =
                    syntax.or_else(|| (private.accepts_any && assignment.is_number()).then_some(Syntax::Dword));
                if syntax.is_none() && private.is_exhaustive && !set.reset {
                    warn_unknown(session, name, private.similar_name(name));
                }
                syntax
            }
        };
        if let Some(expected) = private.expected_instead(assignment) {
            session.output.warn(&format!("{name} is usually {expected}; the agent gets the value as it is"));
        }
        let change = change(assignment, set, syntax.unwrap_or(Syntax::Sz), row)?;
        match parts.iter_mut().find(|(other, _)| *other == scope) {
            Some((_, scoped_changes)) => scoped_changes.push(change),
            None => parts.push((scope, vec![change])),
        }
    }
    Ok(parts)
}

fn unknown_property_error(object: Object<'_>, name: &str, near: &str) -> Failure {
    let kind = object.kind();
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
    assignment: &Assignment,
    set: &Set,
    syntax: Syntax,
    row: Option<&'static Property>,
) -> Result<PropertyChange, Failure> {
    let name = &assignment.name;
    let mut texts = Vec::new();
    for same in set.assignments.iter().filter(|other| fold::equals(&other.name, name)) {
        match (&same.text, set.reset) {
            (None, true) => {}
            (Some(text), true) if text.is_empty() => {}
            (Some(_), true) => {
                return Err(Failure::usage(format!("--reset restores the default of {name}, so it takes no value")));
            }
            (Some(text), false) => texts.push(text.as_str()),
            (None, false) => {
                let message = format!("{name} needs a value: {name}=VALUE, or --reset for its default");
                return Err(Failure::usage(message));
            }
        }
    }
    let value = match row.filter(|row| row.syntax == syntax) {
        _ if set.reset => None,
        Some(row) => Some(property_value::parse_known(row, &texts)?),
        None => Some(property_value::parse(name, syntax, &texts)?),
    };
    Ok(PropertyChange { name: name.clone(), value })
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
    fn expected_instead(&self, assignment: &Assignment) -> Option<&'static str> {
        let (_, range) = self.ranges.iter().find(|(name, _)| fold::equals(name, &assignment.name))?;
        resource_schema::ocf::value_types::expected_instead(range.split(',').next()?, assignment.text.as_ref()?)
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

async fn private_properties(session: &Session<'_>, object: Object<'_>) -> Result<PrivateProperties, Failure> {
    let listed = session.client.properties(object, PropertyScope::Private).await?.into_iter();
    let syntax_of =
        |property: client::PropertyView| Some((property.name, property_value::syntax_of(&property.syntax)?));
    let ranges = listed.clone().map(|property| (property.name, property.range)).collect();
    let mut private =
        PrivateProperties { known: listed.filter_map(syntax_of).collect(), ranges, ..PrivateProperties::default() };
    let Object::Resource(resource) = object else { return Ok(private) };
    let Some(built_in) = resource_schema::implementation(&session.client.resource(resource).await?.type_name) else {
        private.accepts_any = true;
        return Ok(private);
    };
    private.is_exhaustive = true;
    private.rows = built_in.properties().collect();
    for row in built_in.optional {
        if private.syntax_of(row.name).is_none() {
            private.known.push((row.name.to_owned(), row.syntax));
        }
    }
    Ok(private)
}

/// Returns the confirmation message, such as `Set Description, Priority of group Web`.
pub(super) fn confirmation(set: &Set, object: &str) -> String {
    let mut names: Vec<&str> = Vec::new();
    for assignment in &set.assignments {
        if !names.iter().any(|name| fold::equals(name, &assignment.name)) {
            names.push(&assignment.name);
        }
    }
    let verb = if set.reset { "Reset" } else { "Set" };
    format!("{verb} {} of {object}", names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{ObjectKind, Value};

    fn set(assignments: &[(&str, Option<&str>)], reset: bool) -> Set {
        let assignments = assignments
            .iter()
            .map(|(name, text)| Assignment { name: (*name).to_owned(), text: text.map(str::to_owned) })
            .collect();
        Set { assignments, private: false, reset, syntax: None }
    }

    fn value(set: &Set) -> Result<Option<Value>, Failure> {
        let row =
            property::find(property::table(ObjectKind::Group), &set.assignments[0].name).expect("it is in the table");
        change(&set.assignments[0], set, row.syntax, Some(row)).map(|change| change.value)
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
