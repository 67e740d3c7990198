//! One computer of the cluster: its clock, its disk, its service if that is running, and the resource hosts, which may
//! outlive the service.

use crate::event::{Event, HostNumber, ServiceId};
use crate::machine::clock::Clock;
use crate::machine::disk::Disk;
use crate::machine::resource_host::Host;
use crate::machine::terminate::ExternalService;
use crate::machine::watchdog::Watchdog;
use crate::service::Service;
use model::{BootTime, Guid, NodeId, ResourceId, VoterId};
use node::Now;
use std::collections::BTreeMap;

/// Number of datagrams that the kernel buffers for a process that does not read.
const SOCKET_DATAGRAMS: usize = 300;

pub(crate) struct Computer {
    pub node: NodeId,
    /// Number of the current disk, counted from 1.
    pub storage: u32,
    /// The node took part in forming the cluster, with this disk.
    pub founder: bool,
    /// The operator wants the service to run.
    pub enabled: bool,
    /// The machine has lost power, and its service has not started since.
    pub is_off: bool,
    pub clock: Clock,
    pub disk: Disk,
    pub service: Option<Service>,
    pub hosts: BTreeMap<HostNumber, Host>,
    pub external_services: BTreeMap<ResourceId, ExternalService>,
    pub watchdog: Option<Watchdog>,
    /// The service exited because it lost its lease, and has not restarted since.
    pub lost_lease: bool,
    /// A start of the service is scheduled.
    pub starting: bool,
    /// The service is stopped (SIGSTOP) until this time.
    pub service_stalled_until: u64,
    /// Only the event loop is stalled until this time.
    pub loop_stalled_until: u64,
    /// The whole machine, including applications, is frozen until this time.
    pub frozen_until: u64,
    /// Events that wait for the stalled service to resume.
    pub backlog: Vec<Event>,
    backlog_datagrams: usize,
}

impl Computer {
    pub(crate) fn new(node: NodeId, clock: Clock, cluster: Guid, founder: bool) -> Computer {
        Computer {
            node,
            storage: 1,
            founder,
            enabled: founder,
            is_off: false,
            clock,
            disk: Disk::new(cluster, VoterId { node, storage: 1 }),
            service: None,
            hosts: BTreeMap::new(),
            external_services: BTreeMap::new(),
            watchdog: None,
            lost_lease: false,
            starting: false,
            service_stalled_until: 0,
            loop_stalled_until: 0,
            frozen_until: 0,
            backlog: Vec::new(),
            backlog_datagrams: 0,
        }
    }

    pub(crate) fn voter(&self) -> VoterId {
        VoterId { node: self.node, storage: self.storage }
    }

    pub(crate) fn boot(&self, now: u64) -> BootTime {
        self.clock.boot(now)
    }

    pub(crate) fn now(&self, now: u64) -> Now {
        Now { boot: self.clock.boot(now), wall: self.clock.wall(now), zone_offset_s: 0 }
    }

    pub(crate) fn frozen(&self, now: u64) -> bool {
        now < self.frozen_until
    }

    pub(crate) fn service_stalled(&self, now: u64) -> bool {
        now < self.service_stalled_until || self.frozen(now)
    }

    pub(crate) fn loop_stalled(&self, now: u64) -> bool {
        now < self.loop_stalled_until || self.service_stalled(now)
    }

    pub(crate) fn host_stalled(&self, now: u64, host: HostNumber) -> bool {
        self.frozen(now) || self.hosts.get(&host).is_some_and(|host| now < host.stalled_until)
    }

    /// Returns the id of the running service, or 0 if there is none.
    pub(crate) fn service_id(&self) -> ServiceId {
        self.service.as_ref().map_or(0, |service| service.service_id)
    }

    pub(crate) fn add_to_backlog(&mut self, event: Event) {
        if matches!(event, Event::Datagram { .. }) {
            if self.backlog_datagrams == SOCKET_DATAGRAMS {
                return;
            }
            self.backlog_datagrams += 1;
        }
        self.backlog.push(event);
    }

    pub(crate) fn take_backlog(&mut self) -> Vec<Event> {
        self.backlog_datagrams = 0;
        std::mem::take(&mut self.backlog)
    }
}
