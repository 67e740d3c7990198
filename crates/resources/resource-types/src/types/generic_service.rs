//! `Generic Service`: a systemd service. It is online while systemd reports it as running and it passes its health
//! check, if it has one. While the resource exists, only the cluster can start the service, on every node.

use super::generic_application::run_check;
use crate::config_error::ConfigError;
use crate::context::system_service::{RunningService, ServiceSpec};
use crate::exec::health_check::Health;
use crate::exec::process_settings::ProcessSettings;
use crate::{Call, Context, Failure, ResourceType};
use model::{Value, Win32Code};
use resource_schema::types::generic_service::{ONESHOT, SERVICE_NAME, UNIT_TYPE, check_service_name};
use resource_schema::{LEFTOVER, Leftover};

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<GenericService>::default()
}

#[derive(Default)]
struct GenericService {
    running: Option<Box<dyn RunningService>>,
    /// Whether a kill would leave something behind. `None` outside an attempt, where nothing was opened.
    needs_stop: Option<bool>,
    health: Health,
    /// For the command of the health check.
    settings: ProcessSettings,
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
        let running = self.running.insert(running);
        let exited_within = async |pause| {
            context.processes().sleep(pause).await;
            running.check().await.err()
        };
        let check = async |line: &str, limit| run_check(context, &self.settings, line, limit).await;
        self.health.wait_until_healthy(context, exited_within, check).await.map(drop)
    }

    async fn stop(&self, context: &Context) -> Result<(), Failure> {
        let name = context.start.text(SERVICE_NAME);
        match &self.running {
            Some(running) => running.stop().await?,
            None if self.needs_stop.is_none() => context.services().stop_leftover(name).await?,
            None => {}
        }
        let needs_proof = matches!(context.start.leftover(), Leftover::Service | Leftover::Exclusive);
        if self.needs_stop == Some(false) || self.running.is_none() && !needs_proof {
            return Ok(());
        }
        match context.services().confirm_cleanup(name).await {
            Err(failure) if !needs_proof => context.report_forced_stop(&failure.message),
            result => result?,
        }
        Ok(())
    }

    async fn check(&self, context: &Context) -> Result<(), Failure> {
        let not_started = || Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the service was not started");
        self.running.as_ref().ok_or_else(not_started)?.check().await?;
        let check = async |line: &str, limit| run_check(context, &self.settings, line, limit).await;
        Ok(self.health.run_check(context, check).await?)
    }
}

/// Keeps an attempt from starting a oneshot unit of which the cluster believes that it leaves nothing. Once the cluster
/// has the record, it ends this attempt and starts another (policies 22.17).
async fn record_unit_type(context: &Context, is_oneshot: bool) {
    let found = if is_oneshot { ONESHOT } else { "" };
    // The previous functional level lacks the property.
    if context.start.property(UNIT_TYPE).is_none() || context.start.text(UNIT_TYPE) == found {
        return;
    }
    context.record_properties(vec![(UNIT_TYPE, Value::Sz(found.into()))]);
    if is_oneshot && context.start.text(LEFTOVER).trim().is_empty() {
        std::future::pending().await
    }
}

impl ResourceType for GenericService {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            let name = context.start.text(SERVICE_NAME);
            self.needs_stop = Some(false);
            check_service_name(name).map_err(ConfigError::Name)?;
            self.health = Health::read(&context.start)?;
            if self.health.has_check() {
                self.settings = ProcessSettings::read(context)?;
            }
            let is_oneshot = context.services().inspect(name).await?;
            record_unit_type(context, is_oneshot).await;
            self.needs_stop = Some(is_oneshot || context.start.may_outlive_host());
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

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn needs_looks_alive(&self) -> bool {
        self.health.has_check()
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { self.running = None })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(self.running.as_ref()?.exited())
    }
}
