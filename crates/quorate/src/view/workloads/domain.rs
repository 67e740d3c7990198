//! JSON output of `domain show`.

use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct DomainView {
    pub(crate) resource: String,
    pub(crate) xml: String,
}
