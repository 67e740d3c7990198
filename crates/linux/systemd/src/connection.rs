//! The manager of services of this machine, as far as it is needed here.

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
/// As long as `systemctl` waits for an answer. A start or a stop is answered at once; its end is a signal.
const CALL_TIMEOUT: Duration = Duration::from_secs(25);

/// A connection to systemd. Clones share it.
#[derive(Clone, Debug)]
pub struct Systemd {
    bus: Connection,
    pub(crate) directories: Arc<Directories>,
}

impl Systemd {
    /// That of this machine, unless DBUS_SYSTEM_BUS_ADDRESS names another bus. Must be called within a Tokio runtime, which then carries the
    /// connection.
    pub async fn connect() -> Result<Systemd, UnitError> {
        Systemd::connect_with(Builder::system()).await
    }

    /// That on the bus with this address.
    pub async fn connect_to(address: &str) -> Result<Systemd, UnitError> {
        Systemd::connect_with(Builder::address(address)).await
    }

    async fn connect_with(bus: Builder<'_>) -> Result<Systemd, UnitError> {
        let connected = timeout(CALL_TIMEOUT, bus.method_timeout(CALL_TIMEOUT).build()).await;
        let connected = connected.map_err(|_| UnitError::TimedOut("the system bus".into()))?;
        let bus = connected.map_err(|error| UnitError::NoSystemd(error.to_string()))?;
        // Without it no signals are sent.
        call(&bus, PATH, MANAGER, "Subscribe", &()).await.map_err(|error| UnitError::from_call("systemd", error))?;
        let paths: Vec<String> = property(&bus, PATH, MANAGER, "UnitPath").await?;
        let directories = Directories::from_unit_path(paths.into_iter().map(PathBuf::from))
            .ok_or_else(|| UnitError::Refused("systemd names no directories for drop-ins".into()))?;
        Ok(Systemd { bus, directories: Arc::new(directories) })
    }

    /// Whether the bus is gone, and with it the use of this connection.
    pub fn is_closed(&self) -> bool {
        self.bus.is_closed()
    }

    /// A service by its name, with or without `.service`, or by an alias.
    pub async fn service(&self, name: &str) -> Result<Service, UnitError> {
        let name = unit_name(name)?;
        let path: OwnedObjectPath = self.call_manager(&name, "LoadUnit", &name.as_str()).await?;
        Service::new(self.clone(), path, name).await
    }

    /// The service that a process belongs to; `None` for one that belongs to none.
    pub async fn service_of(&self, process: u32) -> Result<Option<Service>, UnitError> {
        let what = format!("process {process}");
        let path: OwnedObjectPath = match self.call_manager(&what, "GetUnitByPID", &process).await {
            Err(UnitError::Unknown(_)) => return Ok(None),
            other => other?,
        };
        let name: String = self.property(path.as_str(), crate::service::UNIT, "Id").await?;
        match unit_name(&name) {
            Ok(known) if known == name => Service::new(self.clone(), path, name).await.map(Some),
            // A scope or a slice.
            _ => Ok(None),
        }
    }

    /// Has systemd read all files of units again. What runs goes on.
    pub async fn reload(&self) -> Result<(), UnitError> {
        self.call(PATH, MANAGER, "Reload", &()).await.map(drop).map_err(|error| UnitError::from_call("systemd", error))
    }

    /// The present value of a property.
    pub(crate) async fn property<T>(&self, path: &str, interface: &str, name: &str) -> Result<T, UnitError>
    where
        T: TryFrom<OwnedVariant>,
    {
        property(&self.bus, path, interface, name).await
    }

    /// Calls the manager about `what`.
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

    /// The signals of this name that an object sends from now on.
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
    value.try_into().map_err(|_| UnitError::Refused(format!("systemd's property {name} is of another type")))
}
