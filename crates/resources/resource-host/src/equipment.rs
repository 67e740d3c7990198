//! What an attempt works with.

use crate::addresses::{AttemptAddresses, HostAddresses};
use crate::disks::HostDisks;
use crate::probes::NetworkProbes;
use crate::process::{AttemptProcesses, Starter};
use crate::reporter::AttemptReporter;
use crate::services::{AttemptServices, HostServices};
use resource_types::{Context, Means, Start};
use std::cell::Cell;
use std::rc::Rc;

pub(crate) struct Equipment {
    pub(crate) context: Context,
    pub(crate) processes: Rc<AttemptProcesses>,
    pub(crate) addresses: Rc<AttemptAddresses>,
    pub(crate) services: Rc<AttemptServices>,
}

/// The parts of a host of which every attempt gets a share.
#[derive(Clone)]
pub(crate) struct Outfitter {
    pub(crate) starter: Rc<Starter>,
    pub(crate) addresses: Rc<HostAddresses>,
    pub(crate) services: Rc<HostServices>,
}

impl Outfitter {
    pub(crate) fn equip(
        &self,
        start: Start,
        processes: Rc<AttemptProcesses>,
        reporter: &Rc<AttemptReporter>,
        all_nodes_are_members: Rc<Cell<bool>>,
    ) -> Equipment {
        let addresses = Rc::new(AttemptAddresses::new(Rc::clone(&self.addresses), start.resource));
        let services = Rc::new(AttemptServices::new(Rc::clone(&self.services)));
        let means = Means {
            processes: Rc::clone(&processes) as _,
            addresses: Rc::clone(&addresses) as _,
            services: Rc::clone(&services) as _,
            probes: Rc::new(NetworkProbes),
            disks: Rc::new(HostDisks::new(Rc::clone(&self.starter.lease), all_nodes_are_members)),
            names: Rc::clone(&self.addresses.names) as _,
        };
        let context = Context::new(start, Rc::clone(&self.starter.node), means, Rc::clone(reporter) as _);
        Equipment { context, processes, addresses, services }
    }
}
