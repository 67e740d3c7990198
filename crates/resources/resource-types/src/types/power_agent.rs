//! `Power Agent`: a program from the package `fence-agents` that powers off one node (power fencing). The leader's
//! service runs it (leases 23); the resource is only a placeholder.

use crate::config_error::ConfigError;
use crate::placeholder::Placeholder;
use crate::{Context, ResourceType};
use resource_schema::types::power_agent::check_power_agent;

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::new(Placeholder(check))
}

fn check(context: &Context) -> Result<(), ConfigError> {
    Ok(check_power_agent(context.start.text("Agent"))?)
}
