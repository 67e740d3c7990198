//! Generates the reference page and the console's types from the OpenAPI description, and the members of PowerShell's
//! objects. `UPDATE_DOCS=1` rewrites them.

use super::operation::Operation;
use super::table::OPERATIONS;
use serde_json::Value as Json;
use std::fmt::Write;

fn type_of(schema: &Json) -> String {
    let alternatives = schema["anyOf"].as_array().map(|all| Vec::from_iter(all.iter().map(type_of)).join(" or "));
    let types = match &schema["type"] {
        Json::Array(types) => Vec::from_iter(types.iter().filter_map(Json::as_str)),
        single => Vec::from_iter(single.as_str()),
    };
    let describe =
        |name: &str| if name == "array" { format!("array of {}", type_of(&schema["items"])) } else { name.into() };
    match schema["$ref"].as_str().and_then(|path| path.rsplit('/').next()) {
        Some(name) => format!("[{name}](#{})", name.to_lowercase()),
        None if types.is_empty() => alternatives.unwrap_or("any".into()),
        None => Vec::from_iter(types.into_iter().map(describe)).join(" or "),
    }
}

fn page() -> String {
    let document = super::openapi::document();
    let mut page = String::from(
        "# HTTP API reference\n\nMade from the OpenAPI description by `./fix`. [http-api.md](http-api.md) explains how to use the API, and\n\
         `--help` of each command describes its parameters. A change may also return a DoneView, or with `plan` a PlanView.\n\n\
         ## Routes\n\n| route | command | rights | parameters | result |\n| --- | --- | --- | --- | --- |\n",
    );
    for operation in OPERATIONS {
        let result = type_of(result_of(&document, operation));
        let own = operation
            .signature()
            .parameters
            .iter()
            .filter(|it| !it.is_global && it.location != super::parameter::Location::Path);
        let parameters = Vec::from_iter(own.map(|it| it.name.as_str())).join(", ");
        let command = Vec::from_iter(operation.subcommands()).join(" ");
        writeln!(page, "| `{}` | {command} | {} | {parameters} | {result} |", operation.route, operation.rights)
            .unwrap();
    }
    page.push_str("\n## Results\n");
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        writeln!(page, "\n### {name}\n\n| member | type | |\n| --- | --- | --- |").unwrap();
        for (member, schema) in schema["properties"].as_object().into_iter().flatten() {
            let description = schema["description"].as_str().unwrap_or_default().replace('\n', " ").replace('|', "\\|");
            writeln!(page, "| `{member}` | {} | {description} |", type_of(schema)).unwrap();
        }
    }
    page
}

fn result_of<'a>(document: &'a Json, operation: &Operation) -> &'a Json {
    let described = &document["paths"][operation.path()][operation.method().as_str().to_lowercase()];
    let content = described["responses"]["200"]["content"].as_object().and_then(|all| all.values().next()).unwrap();
    let schema = content.get("schema").unwrap_or(&content["x-itemSchema"]);
    schema["anyOf"].get(0).unwrap_or(schema)
}

fn typescript(schema: &Json) -> String {
    if let Some(name) = schema["$ref"].as_str().and_then(|path| path.rsplit('/').next()) {
        return name.into();
    }
    let of_type = |name: &Json| match name.as_str().unwrap_or_default() {
        "integer" => "number".into(),
        "array" if schema["prefixItems"].is_array() => {
            format!(
                "[{}]",
                Vec::from_iter(schema["prefixItems"].as_array().into_iter().flatten().map(typescript)).join(", ")
            )
        }
        "array" => format!("Array<{}>", typescript(&schema["items"])),
        "object" => format!("Record<string, {}>", typescript(&schema["additionalProperties"])),
        other => other.into(),
    };
    let alternatives: Vec<String> = match (&schema["anyOf"], &schema["type"]) {
        (Json::Array(schemas), _) => schemas.iter().map(typescript).collect(),
        (_, Json::Array(names)) => names.iter().map(of_type).collect(),
        (_, Json::Null) => vec!["any".into()],
        (_, name) => vec![of_type(name)],
    };
    alternatives.join(" | ")
}

fn types() -> String {
    let document = super::openapi::document();
    let mut text = String::from("// Made from the OpenAPI description by ./fix.\n");
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        let Some(members) = schema["properties"].as_object() else {
            writeln!(text, "\ntype {name} = {};", typescript(schema)).unwrap();
            continue;
        };
        writeln!(text, "\ninterface {name} {{").unwrap();
        for (member, of_member) in members {
            let is_required = schema["required"].as_array().is_some_and(|all| all.contains(&member.as_str().into()));
            writeln!(text, "    {member}{}: {};", if is_required { "" } else { "?" }, typescript(of_member)).unwrap();
        }
        text.push_str("}\n");
    }
    text.push_str("\n/** The result of each operation, by its ID. */\ninterface Results {\n");
    for operation in OPERATIONS {
        writeln!(text, "    '{}': {};", operation.id(), typescript(result_of(&document, operation))).unwrap();
    }
    text + "}\n"
}

/// The common properties of the objects that the PowerShell module has types for.
fn powershell_properties() -> String {
    use model::ObjectKind::{Cluster, Group, Network, NetworkInterface, Node, Resource, ResourceType};
    let mut text = String::from("Kind,Name,Syntax,Access\n");
    for kind in [Cluster, Node, Group, Resource, ResourceType, Network, NetworkInterface] {
        for it in model::property::table(kind) {
            writeln!(text, "{kind:?},{},{},{:?}", it.name, it.syntax.name(), it.access).unwrap();
        }
    }
    text
}

#[test]
fn generated_files_are_up_to_date() {
    for (file, text) in [
        ("../../docs/http-reference.md", page()),
        ("web/api.d.ts", types()),
        ("../../powershell/FailoverClusters/Properties.csv", powershell_properties()),
    ] {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(&path, &text).unwrap();
        }
        assert!(std::fs::read_to_string(path).unwrap() == text, "{file} is stale; run ./fix");
    }
}
