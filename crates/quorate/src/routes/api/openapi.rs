//! Generates the OpenAPI description. The console builds its forms from it, with the help of the `x-` members.

use super::BASE_PATH;
use super::handler::STREAM_MEDIA_TYPE;
use super::operation::Operation;
use super::parameter::{Kind, Location, Parameter, Target};
use super::request::ITEMS_MAX;
use super::table::OPERATIONS;
use crate::exit_status::FailureView;
use crate::view::{DoneView, PlanView};
use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value as Json, json};
use service::web_limits::{BODY_BYTES_MAX, BURST, OPEN_REQUESTS_PER_ACCOUNT, REQUESTS_PER_SECOND};

pub(super) fn document() -> Json {
    let settings =
        SchemaSettings::draft2020_12().for_serialize().with(|it| it.definitions_path = "/components/schemas".into());
    let (mut generator, mut paths) = (settings.into_generator(), json!({}));
    let mut shared = json!({ "Idempotency-Key": {
        "name": "Idempotency-Key",
        "in": "header",
        "description": "A repetition with the same key and token gets the first response, and changes nothing",
        "schema": { "type": "string", "minLength": 1, "maxLength": 255 },
    }});
    for operation in OPERATIONS {
        paths[operation.path()][operation.method().as_str().to_lowercase()] = describe(operation, &mut generator);
        for global in operation.signature().parameters.iter().filter(|parameter| parameter.is_global) {
            shared[&global.name] = parameter_object(global);
        }
    }
    let description = format!(
        "Each operation does what a command of `quorate` does, and returns what `-o json` prints. Later releases may add members. \
         A body has at most {BODY_BYTES_MAX} bytes. On each node, an account may send {BURST} requests at once and then \
         {REQUESTS_PER_SECOND} a second, and keep {OPEN_REQUESTS_PER_ACCOUNT} open."
    );
    let error = content(
        "`outcome` says whether anything was changed",
        "application/json",
        json!(generator.subschema_for::<FailureView>()),
    );
    let bearer = json!({ "type": "http", "scheme": "bearer", "description": "From `quorate access token NAME RIGHTS --bearer`" });
    let mut document = json!({
        "openapi": "3.1.0",
        "info": { "title": "Quorate", "version": model::PRODUCT_VERSION, "description": description },
        "servers": [{ "url": BASE_PATH }],
        "security": [{ "bearer": [] }],
        "components": { "securitySchemes": { "bearer": bearer }, "parameters": shared, "responses": { "Error": error } },
    });
    document["paths"] = paths;
    document["components"]["schemas"] = generator.take_definitions(true).into();
    replace_true_schemas(&mut document);
    document
}

/// `true` and `{}` both allow any value, but some client generators know only the second.
fn replace_true_schemas(value: &mut Json) {
    let replace = |schema: &mut Json| *schema = if *schema == true { json!({}) } else { schema.take() };
    match value {
        Json::Array(items) => items.iter_mut().for_each(replace_true_schemas),
        Json::Object(members) => {
            for (name, member) in members {
                match (name.as_str(), &mut *member) {
                    ("schema" | "items", _) => replace(member),
                    ("properties", Json::Object(schemas)) if !schemas.contains_key("x-positional") => {
                        schemas.values_mut().for_each(replace)
                    }
                    _ => {}
                }
                replace_true_schemas(member);
            }
        }
        _ => {}
    }
}

fn describe(operation: &Operation, generator: &mut SchemaGenerator) -> Json {
    let signature = operation.signature();
    let (in_body, others): (Vec<_>, Vec<_>) = signature.parameters.iter().partition(|it| it.location == Location::Body);
    let shared = |name: &str| json!({ "$ref": format!("#/components/parameters/{name}") });
    let mut parameters =
        Vec::from_iter(others.iter().map(|it| if it.is_global { shared(&it.name) } else { parameter_object(it) }));
    parameters.extend(operation.is_change().then(|| shared("Idempotency-Key")));
    let own = signature.parameters.iter().filter(|it| !it.is_global);
    let mut described = json!({
        "operationId": operation.id(),
        "tags": [operation.subcommands().next()],
        "summary": signature.summary,
        "description": signature.description,
        "x-command": operation.command,
        "x-rights": operation.rights.to_string(),
        "x-arguments": Vec::from_iter(own.map(|it| &it.name)),
    });
    described["parameters"] = parameters.into();
    described["responses"] = responses(operation, generator);
    if let Some(media_type) = operation.input {
        // The media type makes no difference, but some client generators cannot send text.
        let (text, file) = (json!({ "type": "string" }), json!({ "type": "string", "format": "binary" }));
        let content = json!({ media_type: { "schema": text }, "application/octet-stream": { "schema": file } });
        described["requestBody"] = json!({ "required": true, "content": content });
    } else if !in_body.is_empty() {
        let required = Vec::from_iter(in_body.iter().filter(|it| it.is_required).map(|it| &it.name));
        let mut members = Map::from_iter(in_body.iter().map(|it| (it.name.clone(), schema(it))));
        for (name, _) in operation.resets.unwrap_or_default() {
            members[*name]["type"] = json!([members[*name]["type"], "null"]);
        }
        let schema =
            json!({ "type": "object", "properties": members, "required": required, "additionalProperties": false });
        described["requestBody"] =
            json!({ "required": !required.is_empty(), "content": { "application/json": { "schema": schema } } });
    }
    described
}

fn responses(operation: &Operation, generator: &mut SchemaGenerator) -> Json {
    let error = json!({ "$ref": "#/components/responses/Error" });
    let (mut responses, result) = (json!({ "4XX": error, "503": error }), json!((operation.result)(generator)));
    // The HTTP library sends these itself, without a body.
    responses["414"] = json!({ "description": "The URL is too long" });
    responses["431"] = json!({ "description": "The headers are too long" });
    responses["200"] = if operation.is_stream {
        let description =
            "One item on each line. A line may also be empty, or have only the member `warning` or `error`";
        json!({ "description": description, "content": { STREAM_MEDIA_TYPE: { "x-itemSchema": result } } })
    } else if operation.is_change() {
        let done = json!(generator.subschema_for::<DoneView>());
        responses["202"] = content("The change has begun", "application/json", done.clone());
        let mut results = vec![result, done, json!(generator.subschema_for::<PlanView>())];
        results.dedup();
        content("The result of the change, or with `plan` its plan", "application/json", json!({ "anyOf": results }))
    } else {
        content("The result", "application/json", result)
    };
    responses
}

fn content(description: &str, media_type: &str, schema: Json) -> Json {
    json!({ "description": description, "content": { media_type: { "schema": schema } } })
}

fn parameter_object(parameter: &Parameter) -> Json {
    let location = if parameter.location == Location::Path { "path" } else { "query" };
    json!({ "name": parameter.name, "in": location, "required": parameter.is_required, "schema": schema(parameter) })
}

fn schema(parameter: &Parameter) -> Json {
    let mut schema = match &parameter.kind {
        Kind::Flag => json!({ "type": "boolean" }),
        Kind::Integer(range) => json!({ "type": "integer", "minimum": range.start(), "maximum": range.end() }),
        Kind::Text => json!({ "type": "string" }),
        Kind::Choice(choices) => json!({ "type": "string", "enum": choices }),
        Kind::Properties => {
            let value =
                json!({ "type": ["string", "number", "boolean", "array", "null"], "items": { "type": "string" } });
            json!({ "type": "object", "additionalProperties": value, "maxProperties": ITEMS_MAX })
        }
    };
    if parameter.is_list {
        schema = json!({ "type": "array", "items": schema, "minItems": 1, "maxItems": ITEMS_MAX });
    }
    if let Some(text) = &parameter.default {
        let number = text.parse::<u64>().ok().filter(|_| matches!(parameter.kind, Kind::Integer(_)));
        schema["default"] = number.map_or(json!(text), Json::from);
    }
    if let Target::Positional = parameter.target {
        schema["x-positional"] = true.into();
    }
    schema["description"] = parameter.help.as_str().into();
    schema["x-value-name"] = parameter.value_name.as_str().into();
    schema
}
