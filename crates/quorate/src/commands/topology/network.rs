//! Implements `quorate network`.

use super::super::Session;
use super::dns;
use crate::args::topology::network::{NetworkCommand as Arguments, NetworkInterfaceCommand};
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use client::{Object, Reply};

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => Ok(Outcome::list(client.networks().await?, render::network_list)),
        Arguments::Show { network } => Ok(Outcome::page(client.network(&network).await?, render::network_page)),
        Arguments::Rename { network, name } => {
            client.rename_network(&network, &name).await?;
            Ok(Outcome::done(Reply::Done, format!("Renamed network {network} to {name}")))
        }
        Arguments::Set { network, properties } => {
            properties::set(session, Object::Network(&network), &properties, &format!("network {network}")).await
        }
        Arguments::Properties { network, which } => properties::list(session, Object::Network(&network), which).await,
        Arguments::Interface(command) => interface(session, command).await,
        Arguments::Dns(command) => dns::run(session, command).await,
    }
}

async fn interface(session: &Session<'_>, command: NetworkInterfaceCommand) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        NetworkInterfaceCommand::List => {
            Ok(Outcome::list(client.network_interfaces().await?, render::network_interface_list))
        }
        NetworkInterfaceCommand::Show { interface } => {
            Ok(Outcome::page(client.network_interface(&interface).await?, render::network_interface_page))
        }
        NetworkInterfaceCommand::Set { interface, properties } => {
            let label = format!("network interface {interface}");
            properties::set(session, Object::NetworkInterface(&interface), &properties, &label).await
        }
        NetworkInterfaceCommand::Properties { interface, which } => {
            properties::list(session, Object::NetworkInterface(&interface), which).await
        }
    }
}
