//! `Generic Service`: a systemd service. It is online while systemd reports it as running, and fails when it exits by
//! itself. While the resource exists, only the cluster can start the service, on every node.

use crate::built_in::BuiltInType;
use crate::context::system_service::{RunningService, ServiceSpec};
use crate::leftover::{Leftover, LeftoverRule};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use model::property::row::{SWITCH, dword, text};

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(SERVICE_NAME, "the systemd service: nginx, postgresql@15-main").required(),
        text("StartupParameters", "value of the variable STARTUP_PARAMETERS in the environment of the service"),
        dword("UseNetworkName", 0, SWITCH, "the service sees the network name of its group as its host name"),
    ],
    level: 2,
    ..BuiltInType::new(GENERIC_SERVICE, "generic-service", LeftoverRule::Always(Leftover::Nothing), || {
        Box::<GenericService>::default()
    })
};

/// The name of the type.
pub const GENERIC_SERVICE: &str = "Generic Service";
/// The property that names the service.
pub const SERVICE_NAME: &str = "ServiceName";

/// Services that every node needs: the cluster itself, and the bus through which it talks to systemd.
const ESSENTIAL_SERVICES: &[&str] = &["dbus", "dbus-broker", "quorate"];
const SYSTEMD_PREFIX: &str = "systemd-";

/// Checks that a service is allowed to be a resource. Whether it exists is left to systemd.
pub fn check_service_name(name: &str) -> Result<(), String> {
    let stem = name.strip_suffix(".service").unwrap_or(name);
    match stem {
        "" => Err("ServiceName is not set".into()),
        stem if ESSENTIAL_SERVICES.contains(&stem) || stem.starts_with(SYSTEMD_PREFIX) => {
            Err(format!("{stem} has to run on every node, so it cannot be a resource"))
        }
        _ => Ok(()),
    }
}

#[derive(Default)]
struct GenericService {
    running: Option<Box<dyn RunningService>>,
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
            check_service_name(context.start.text(SERVICE_NAME))
                .map_err(|why| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why))
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.run(context))
    }

    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            match &self.running {
                Some(running) => running.stop().await,
                None => Ok(()),
            }
        })
    }

    /// The host kills whatever is left.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.running = None;
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check())
    }

    fn is_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check())
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { self.running = None })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(self.running.as_ref()?.exited())
    }
}

#[cfg(test)]
mod tests {
    use super::check_service_name;

    #[test]
    fn essential_services_cannot_be_resources() {
        for good in ["nginx", "postgresql@15-main.service", "dbus-x"] {
            assert_eq!(check_service_name(good), Ok(()));
        }
        for bad in ["", "quorate", "quorate.service", "dbus", "systemd-journald.service"] {
            assert!(check_service_name(bad).is_err(), "{bad}");
        }
    }
}
