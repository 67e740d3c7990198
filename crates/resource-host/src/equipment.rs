//! What an attempt works with.

use crate::addresses::AttemptAddresses;
use crate::disks::HostDisks;
use crate::host::Host;
use crate::probes::NetworkProbes;
use crate::process::AttemptProcesses;
use crate::reporter::AttemptReporter;
use crate::services::AttemptServices;
use resource_types::{Context, Means, Start};
use std::cell::Cell;
use std::rc::Rc;

pub(crate) struct Equipment {
    pub(crate) context: Context,
    pub(crate) processes: Rc<AttemptProcesses>,
    pub(crate) addresses: Rc<AttemptAddresses>,
    pub(crate) services: Rc<AttemptServices>,
}

impl Host {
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
