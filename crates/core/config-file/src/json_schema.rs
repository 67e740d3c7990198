//! Generates a JSON schema from the same tables that the reader uses, so that editors can complete and validate files.

use crate::file_format::{API_VERSION, FILE, Field, FieldType, VERSION_FIELD};
use crate::properties::PropertySchema;
use model::ObjectKind;
use model::property::{self, Property, Range, Syntax};
use resource_schema::{BUILT_IN_TYPES, BuiltInType};
use serde_json::{Map, Value as Json, json};

pub fn schema() -> Json {
    let mut schema = object_schema(FILE, ObjectKind::Cluster);
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!(format!("Configuration of a Quorate cluster ({API_VERSION})"));
    schema["required"] = json!([VERSION_FIELD]);
    schema
}

/// Returns the schema of a mapping with these keys that describes an object of this kind.
fn object_schema(fields: &[Field], kind: ObjectKind) -> Json {
    let properties: Map<String, Json> =
        fields.iter().map(|field| (field.name.to_owned(), field_schema(field, kind))).collect();
    let mut schema = json!({ "type": ["object", "null"], "properties": properties, "additionalProperties": false });
    if kind == ObjectKind::Resource {
        schema["allOf"] = BUILT_IN_TYPES.iter().map(resource_type_schema).collect();
    }
    schema
}

fn field_schema(field: &Field, kind: ObjectKind) -> Json {
    let mut schema = match field.field_type {
        FieldType::Text if field.name == "type" && kind == ObjectKind::Resource => {
            let type_names: Vec<&str> = BUILT_IN_TYPES.iter().map(|of_type| of_type.name).collect();
            // Any string is valid too, for OCF agents and custom types.
            json!({ "anyOf": [{ "enum": type_names }, { "type": "string" }] })
        }
        FieldType::Text => json!({ "type": ["string", "number", "null"] }),
        FieldType::OneOf(texts) => json!({ "enum": texts }),
        FieldType::Bool => json!({ "type": "boolean" }),
        FieldType::Number => json!({ "type": "integer" }),
        FieldType::Object(of, fields) => object_schema(fields, of),
        FieldType::Names => names_schema(),
        FieldType::Dependencies => json!({ "type": ["array", "string", "null"], "items": names_schema() }),
        FieldType::Objects(of, fields) => {
            json!({ "type": ["object", "null"], "additionalProperties": object_schema(fields, of) })
        }
        FieldType::Properties => {
            let rows: Map<String, Json> = PropertySchema::of(kind).common().map(property_schema).collect();
            // The properties of a resource depend on its type.
            json!({ "type": ["object", "null"], "properties": rows, "additionalProperties": kind == ObjectKind::Resource })
        }
        FieldType::Records(rows) => {
            let mut settings: Map<String, Json> = rows.iter().map(property_schema).collect();
            for duration in rows.iter().filter(|row| !row.unit.is_empty()) {
                settings[duration.name]["type"] = json!(["integer", "string", "null"]);
            }
            let record = json!({ "type": "object", "properties": settings, "additionalProperties": false });
            json!({ "type": ["object", "null"], "additionalProperties": record })
        }
        FieldType::PrivateProperties => json!({ "type": ["object", "null"] }),
    };
    schema["description"] = json!(field.description);
    schema
}

fn names_schema() -> Json {
    json!({ "type": ["array", "string", "null"], "items": { "type": ["string", "number"] } })
}

/// Returns the conditional schema for the private properties of one resource type.
fn resource_type_schema(of_type: &BuiltInType) -> Json {
    let writable = of_type.properties().filter(|row| row.access == property::Access::ReadWrite);
    let rows: Map<String, Json> = writable.map(property_schema).collect();
    json!({
        "if": { "properties": { "type": { "const": of_type.name } }, "required": ["type"] },
        "then": { "properties": { "properties": { "properties": rows } } },
    })
}

fn property_schema(row: &'static Property) -> (String, Json) {
    let mut schema = match (row.syntax, row.range) {
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, Range::Listed(values)) => {
            let numbers = values.iter().map(|(number, _)| json!(number));
            let labels = values.iter().map(|(_, description)| json!(description.split(':').next()));
            json!({ "enum": numbers.chain(labels).chain([Json::Null]).collect::<Vec<_>>() })
        }
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, Range::Within(0, 1)) => {
            json!({ "enum": [0, 1, false, true, null] })
        }
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, Range::Within(min, max)) => {
            json!({ "type": ["integer", "null"], "minimum": min, "maximum": max })
        }
        (Syntax::Dword | Syntax::Qword | Syntax::FileTime, _) => json!({ "type": ["integer", "string", "null"] }),
        (Syntax::MultiSz, _) => names_schema(),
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
    fn schema_covers_keys_and_type_properties() {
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
