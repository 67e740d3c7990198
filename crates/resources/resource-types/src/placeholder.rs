//! Placeholder resources, which only represent work that the services do themselves, such as a Cloud Witness. They are
//! Online as soon as their properties are valid.

use crate::config_error::ConfigError;
use crate::{Call, Context, Failure, ResourceType};

/// A resource that does nothing except validate its properties with the given function.
pub(crate) struct Placeholder(pub(crate) fn(&Context) -> Result<(), ConfigError>);

fn succeed<'a>() -> Call<'a, Result<(), Failure>> {
    Box::pin(async { Ok(()) })
}

impl ResourceType for Placeholder {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { (self.0)(context).map_err(Failure::from) })
    }

    fn online<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        succeed()
    }

    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        succeed()
    }

    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        succeed()
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        succeed()
    }
}
