//! `Generic Service`: a systemd service. It is online while systemd reports it as running, and fails when it exits by
//! itself. While the resource exists, only the cluster can start the service, on every node.

use crate::config_error::ConfigError;
use crate::context::system_service::{RunningService, ServiceSpec};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use resource_schema::Leftover;
use resource_schema::types::generic_service::{SERVICE_NAME, check_service_name};

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<GenericService>::default()
}

#[derive(Default)]
struct GenericService {
    running: Option<Box<dyn RunningService>>,
    /// Whether a kill would leave something behind. `None` outside an attempt, where nothing was opened.
    needs_stop: Option<bool>,
}

impl GenericService {
    async fn run(&mut self, context: &Context) -> Result<(), Failure> {
        let (name, parameters) = (context.start.text(SERVICE_NAME), context.start.text("StartupParameters"));
        let mut variables = context.network_variables();
        if !parameters.is_empty() {
            variables.push(("STARTUP_PARAMETERS".to_owned(), parameters.to_owned()));
        }
        let running = context.services().start(ServiceSpec { name: name.to_owned(), variables }).await?;
        context.set_status(running.name());
        self.running = Some(running);
        Ok(())
    }

    async fn stop(&self, context: &Context) -> Result<(), Failure> {
        let name = context.start.text(SERVICE_NAME);
        match &self.running {
            Some(running) => running.stop().await?,
            None if self.needs_stop.is_none() => context.services().stop_leftover(name).await?,
            None => {}
        }
        let is_exclusive = context.start.leftover() == Leftover::Exclusive;
        if self.needs_stop == Some(false) || self.running.is_none() && !is_exclusive {
            return Ok(());
        }
        match context.services().confirm_cleanup(name).await {
            Err(failure) if !is_exclusive => context.report_forced_stop(&failure.message),
            result => result?,
        }
        Ok(())
    }

    async fn check(&self) -> Result<(), Failure> {
        match &self.running {
            Some(running) => running.check().await,
            None => Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the service was not started")),
        }
    }
}

impl ResourceType for GenericService {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            let name = context.start.text(SERVICE_NAME);
            self.needs_stop = Some(false);
            check_service_name(name).map_err(ConfigError::Name)?;
            self.needs_stop = Some(context.services().inspect(name).await? || context.start.may_outlive_host());
            Ok(())
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.run(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    /// The host kills whatever is left.
    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if self.needs_stop != Some(false) {
                self.stop(context).await?;
            }
            self.running = None;
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check())
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { self.running = None })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(self.running.as_ref()?.exited())
    }
}
