//! Implements `quorate network`.

use super::super::Session;
use super::dns;
use crate::args::topology::network::{NetworkCommand as Arguments, NetworkInterfaceCommand};
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::{NetworkInterfaceView, NetworkView};
use client::{Object, Reply};

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => {
            let views: Vec<_> = client.networks().await?.into_iter().map(NetworkView::from).collect();
            Ok(Outcome::new(views, |views, page| render::network_list(page, views)))
        }
        Arguments::Show { network } => {
            let view = NetworkView::from(client.network(&network).await?);
            Ok(Outcome::new(view, |view, page| render::network_page(page, view)))
        }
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
            let views: Vec<_> =
                client.network_interfaces().await?.into_iter().map(NetworkInterfaceView::from).collect();
            Ok(Outcome::new(views, |views, page| render::network_interface_list(page, views)))
        }
        NetworkInterfaceCommand::Show { interface } => {
            let view = NetworkInterfaceView::from(client.network_interface(&interface).await?);
            Ok(Outcome::new(view, |view, page| render::network_interface_page(page, view)))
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
