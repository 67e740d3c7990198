//! Renders networks and network interfaces.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::view::{NetworkInterfaceView, NetworkView};

fn role(number: u32) -> &'static str {
    match number {
        0 => "none",
        1 => "internal",
        2 => "clients",
        _ => "internal and clients",
    }
}

pub(crate) fn network_list(page: &Page, networks: &[NetworkView]) -> String {
    Table::of(networks)
        .name("NETWORK", |network| Cell::new(&network.name))
        .fixed("STATE", |network| Cell::state(&network.state))
        .fixed("ROLE", |network| Cell::new(role(network.role)))
        .fixed("METRIC", |network| Cell::number(network.metric))
        .text("SUBNETS", |network| Cell::new(names(&network.subnets)))
        .render(page)
}

pub(crate) fn network_page(page: &Page, network: &NetworkView) -> String {
    let metric = format!("{}{}", network.metric, if network.auto_metric { ", chosen by the cluster" } else { "" });
    let list = [
        ("Network", Cell::new(&network.name)),
        ("State", Cell::state(&network.state)),
        ("Role", Cell::new(role(network.role))),
        ("Metric", Cell::new(metric)),
        ("Subnets", Cell::new(names(&network.subnets))),
        ("Interfaces", Cell::new(names(&network.interfaces))),
        ("Description", Cell::new(or_dash(network.description.as_deref()))),
        ("Id", Cell::new(&network.id)),
    ];
    key_values(page, &list)
}

pub(crate) fn network_interface_list(page: &Page, interfaces: &[NetworkInterfaceView]) -> String {
    Table::of(interfaces)
        .name("INTERFACE", |interface| Cell::new(&interface.name))
        .fixed("STATE", |interface| Cell::state(&interface.state))
        .name("NETWORK", |interface| Cell::new(&interface.network))
        .text("ADDRESSES", |interface| Cell::new(names(&interface.addresses)))
        .render(page)
}

pub(crate) fn network_interface_page(page: &Page, interface: &NetworkInterfaceView) -> String {
    let list = [
        ("Network interface", Cell::new(&interface.name)),
        ("State", Cell::state(&interface.state)),
        ("Node", Cell::new(&interface.node)),
        ("Network", Cell::new(&interface.network)),
        ("Adapter", Cell::new(&interface.adapter)),
        ("Adapter id", Cell::new(or_dash(interface.adapter_id.as_deref()))),
        ("Addresses", Cell::new(names(&interface.addresses))),
        ("From DHCP", Cell::yes_or_no(interface.dhcp)),
        ("Description", Cell::new(or_dash(interface.description.as_deref()))),
        ("Id", Cell::new(&interface.id)),
    ];
    key_values(page, &list)
}
