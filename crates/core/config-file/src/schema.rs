//! The form of a file as a JSON schema, from the tables that the reader has too, so that editors complete and check it.

use crate::form::{API_VERSION, FILE, Field, Shape, VERSION_FIELD};
use crate::settings::Known;
use model::ObjectKind;
use model::property::{self, Property, Range, Syntax};
use resource_types::{BUILT_IN_TYPES, BuiltInType};
use serde_json::{Map, Value as Json, json};

pub fn schema() -> Json {
    let mut schema = object(FILE, ObjectKind::Cluster);
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!(format!("Configuration of a Quorate cluster ({API_VERSION})"));
    schema["required"] = json!([VERSION_FIELD]);
    schema
}

/// A mapping with these keys; `kind` is what it describes.
fn object(fields: &[Field], kind: ObjectKind) -> Json {
    let properties: Map<String, Json> =
        fields.iter().map(|field| (field.name.to_owned(), of_field(field, kind))).collect();
    let mut schema = json!({ "type": ["object", "null"], "properties": properties, "additionalProperties": false });
    if kind == ObjectKind::Resource {
        schema["allOf"] = BUILT_IN_TYPES.iter().map(of_resources).collect();
    }
    schema
}

fn of_field(field: &Field, kind: ObjectKind) -> Json {
    let mut schema = match field.shape {
        Shape::Text if field.name == "type" && kind == ObjectKind::Resource => {
            let names: Vec<&str> = BUILT_IN_TYPES.iter().map(|of_type| of_type.name).collect();
            // Also agents, and types of the cluster's own.
            json!({ "anyOf": [{ "enum": names }, { "type": "string" }] })
        }
        Shape::Text => json!({ "type": ["string", "number", "null"] }),
        Shape::OneOf(texts) => json!({ "enum": texts }),
        Shape::Switch => json!({ "type": "boolean" }),
        Shape::Names => names(),
        Shape::Dependencies => json!({ "type": ["array", "string", "null"], "items": names() }),
        Shape::Objects(of, fields) => json!({ "type": ["object", "null"], "additionalProperties": object(fields, of) }),
        Shape::Properties => {
            let rows: Map<String, Json> = Known::of(kind).common().map(of_property).collect();
            // The properties of a resource depend on its type.
            json!({ "type": ["object", "null"], "properties": rows, "additionalProperties": kind == ObjectKind::Resource })
        }
        Shape::PrivateProperties => json!({ "type": ["object", "null"] }),
    };
    schema["description"] = json!(field.meaning);
    schema
}

fn names() -> Json {
    json!({ "type": ["array", "string", "null"], "items": { "type": ["string", "number"] } })
}

/// What resources of a type can have beside the common properties.
fn of_resources(of_type: &BuiltInType) -> Json {
    let writable = of_type.properties().filter(|row| row.access == property::Access::ReadWrite);
    let rows: Map<String, Json> = writable.map(of_property).collect();
    json!({
        "if": { "properties": { "type": { "const": of_type.name } }, "required": ["type"] },
        "then": { "properties": { "properties": { "properties": rows } } },
    })
}

fn of_property(row: &'static Property) -> (String, Json) {
    let mut schema = match (row.syntax, row.range) {
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, Range::Listed(values)) => {
            let numbers = values.iter().map(|(number, _)| json!(number));
            let words = values.iter().map(|(_, meaning)| json!(meaning.split(':').next()));
            json!({ "enum": numbers.chain(words).chain([Json::Null]).collect::<Vec<_>>() })
        }
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, Range::Within(0, 1)) => {
            json!({ "enum": [0, 1, false, true, null] })
        }
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, Range::Within(least, most)) => {
            json!({ "type": ["integer", "null"], "minimum": least, "maximum": most })
        }
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, _) => json!({ "type": ["integer", "string", "null"] }),
        (Syntax::MultiSz, _) => names(),
        _ => json!({ "type": ["string", "number", "boolean", "null"] }),
    };
    let unit = if row.unit.is_empty() { String::new() } else { format!(" ({})", row.unit) };
    schema["description"] = json!(format!("{}{unit}", row.meaning));
    (row.name.to_owned(), schema)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schema_has_every_key_and_the_properties_of_each_type() {
        let schema = schema();
        let groups = &schema["properties"]["groups"]["additionalProperties"]["properties"];
        assert_eq!(groups["properties"]["properties"]["Priority"]["maximum"], 4999);
        let resource = &groups["resources"]["additionalProperties"];
        assert!(resource["properties"]["dependsOn"].is_object());
        assert!(resource["properties"]["properties"]["properties"]["RestartDelay"].is_object());
        let of_type = resource["allOf"].as_array().expect("a list").iter();
        let application = of_type.filter(|case| case["if"]["properties"]["type"]["const"] == "Generic Application");
        let rows: Vec<&Json> =
            application.map(|case| &case["then"]["properties"]["properties"]["properties"]).collect();
        assert!(rows[0]["CommandLine"].is_object());
    }
}
