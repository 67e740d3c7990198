//! The D-Bus connection to systemd, with the manager calls that this crate needs.

use crate::drop_in::Directories;
use crate::{Service, UnitError, unit_name};
use serde::Serialize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use zbus::connection::Builder;
use zbus::message::{Message, Type};
use zbus::{Connection, DynamicType, MatchRule, MessageStream, OwnedObjectPath, OwnedVariant};

pub(crate) const NAME: &str = "org.freedesktop.systemd1";
pub(crate) const PATH: &str = "/org/freedesktop/systemd1";
pub(crate) const MANAGER: &str = "org.freedesktop.systemd1.Manager";
pub(crate) const PROPERTIES: &str = "org.freedesktop.DBus.Properties";
/// Timeout for one call, the same as in `systemctl`. Start and stop calls return at once; their completion arrives as a
/// signal.
const CALL_TIMEOUT: Duration = Duration::from_secs(25);

/// A connection to systemd. Clones share it.
#[derive(Clone, Debug)]
pub struct Systemd {
    bus: Connection,
    pub(crate) directories: Arc<Directories>,
}

impl Systemd {
    /// Connects to the system bus, or to the bus in DBUS_SYSTEM_BUS_ADDRESS. Must be called within a Tokio runtime,
    /// which then drives the connection.
    pub async fn connect() -> Result<Systemd, UnitError> {
        Systemd::connect_with(Builder::system()).await
    }

    /// Connects to the bus at this address.
    pub async fn connect_to(address: &str) -> Result<Systemd, UnitError> {
        Systemd::connect_with(Builder::address(address)).await
    }

    async fn connect_with(bus: Builder<'_>) -> Result<Systemd, UnitError> {
        let connected = timeout(CALL_TIMEOUT, bus.method_timeout(CALL_TIMEOUT).build()).await;
        let connected = connected.map_err(|_| UnitError::TimedOut("the system bus".into()))?;
        let bus = connected.map_err(|error| UnitError::NoSystemd(error.to_string()))?;
        // systemd sends no signals until a client subscribes.
        call(&bus, PATH, MANAGER, "Subscribe", &()).await.map_err(|error| UnitError::from_call("systemd", error))?;
        let paths: Vec<String> = property(&bus, PATH, MANAGER, "UnitPath").await?;
        let directories = Directories::from_unit_path(paths.into_iter().map(PathBuf::from))
            .ok_or_else(|| UnitError::Refused("systemd reports no directories for drop-ins".into()))?;
        Ok(Systemd { bus, directories: Arc::new(directories) })
    }

    /// Returns true if the bus is gone, which makes this connection useless.
    pub fn is_closed(&self) -> bool {
        self.bus.is_closed()
    }

    /// Looks up a service by its name, with or without `.service`, or by an alias.
    pub async fn service(&self, name: &str) -> Result<Service, UnitError> {
        let name = unit_name(name)?;
        let path: OwnedObjectPath = self.call_manager(&name, "LoadUnit", &name.as_str()).await?;
        Service::new(self.clone(), path, name).await
    }

    /// Returns the service that a process belongs to, if any.
    pub async fn service_of(&self, process: u32) -> Result<Option<Service>, UnitError> {
        let what = format!("process {process}");
        let path: OwnedObjectPath = match self.call_manager(&what, "GetUnitByPID", &process).await {
            Err(UnitError::Unknown(_)) => return Ok(None),
            other => other?,
        };
        let name: String = self.property(path.as_str(), crate::service::UNIT, "Id").await?;
        match unit_name(&name) {
            Ok(known) if known == name => Service::new(self.clone(), path, name).await.map(Some),
            // The unit is a scope or a slice.
            _ => Ok(None),
        }
    }

    /// Makes systemd reload all unit files. Running services are not affected.
    pub async fn reload(&self) -> Result<(), UnitError> {
        self.call(PATH, MANAGER, "Reload", &()).await.map(drop).map_err(|error| UnitError::from_call("systemd", error))
    }

    /// Reads the current value of a property.
    pub(crate) async fn property<T>(&self, path: &str, interface: &str, name: &str) -> Result<T, UnitError>
    where
        T: TryFrom<OwnedVariant>,
    {
        property(&self.bus, path, interface, name).await
    }

    /// Calls a method of the manager. `what` names the subject for error messages.
    pub(crate) async fn call_manager<B, T>(&self, what: &str, method: &str, body: &B) -> Result<T, UnitError>
    where
        B: Serialize + DynamicType,
        T: for<'a> serde::Deserialize<'a> + zbus::Type,
    {
        let reply = self.call(PATH, MANAGER, method, body).await;
        let body = reply.map_err(|error| UnitError::from_call(what, error))?.body();
        body.deserialize().map_err(|error| UnitError::from_call(what, error))
    }

    pub(crate) async fn call<B>(&self, path: &str, interface: &str, method: &str, body: &B) -> zbus::Result<Message>
    where
        B: Serialize + DynamicType,
    {
        call(&self.bus, path, interface, method, body).await
    }

    /// Subscribes to the signals with this name from one object.
    pub(crate) async fn signals(&self, path: &str, interface: &str, name: &str) -> Result<MessageStream, UnitError> {
        let subscribed = match rule(path, interface, name) {
            Ok(rule) => MessageStream::for_match_rule(rule.into_owned(), &self.bus, None).await,
            Err(error) => Err(error),
        };
        subscribed.map_err(|error| UnitError::from_call(name, error))
    }
}

fn rule<'a>(path: &'a str, interface: &'a str, name: &'a str) -> zbus::Result<MatchRule<'a>> {
    MatchRule::builder().msg_type(Type::Signal).sender(NAME).path(path).interface(interface).member(name).build()
}

async fn call<B>(bus: &Connection, path: &str, interface: &str, method: &str, body: &B) -> zbus::Result<Message>
where
    B: Serialize + DynamicType,
{
    bus.call_method(Some(NAME), path, Some(interface), method, body).await
}

async fn property<T>(bus: &Connection, path: &str, interface: &str, name: &str) -> Result<T, UnitError>
where
    T: TryFrom<OwnedVariant>,
{
    let read = call(bus, path, PROPERTIES, "Get", &(interface, name)).await;
    let body = read.map_err(|error| UnitError::from_call(name, error))?.body();
    let value: OwnedVariant = body.deserialize().map_err(|error| UnitError::from_call(name, error))?;
    value.try_into().map_err(|_| UnitError::Refused(format!("systemd's property {name} has an unexpected type")))
}
