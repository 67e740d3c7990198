//! `Cloud Witness`: a bucket or container that every node can reach. The resource is only a placeholder: the service
//! writes the witness data (docs/decisions/0015-witness.md), and `quorate validate` checks that the storage responds.

use crate::config_error::ConfigError;
use crate::placeholder::Placeholder;
use crate::{Context, ResourceType};

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::new(Placeholder(check))
}

fn check(context: &Context) -> Result<(), ConfigError> {
    match context.start.text("AccountName") {
        "" => Err(ConfigError::invalid("AccountName is not set")),
        _ => Ok(()),
    }
}
