//! JSON output of `domain show`.

use serde::Serialize;

#[derive(Serialize, Debug)]
pub(crate) struct DomainView {
    pub(crate) resource: String,
    pub(crate) xml: String,
}
