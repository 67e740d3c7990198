//! Simulated applications: how long they take to start and stop, and how they fail.

use crate::event::{Event, HostEvent, HostNumber, ProcessStep};
use crate::fact::Fact;
use crate::machine::clock::MS;
use crate::machine::resource_host::{AttemptRecord, Phase, Process, ProcessStage};
use crate::world::World;
use cluster_state::command::ReportStatus;
use model::{Attempt, NodeId, ReleaseCause, ResourceId};
use resource_schema::Start;

const CHILDREN_PERCENT: u64 = 30;

impl World {
    pub(crate) fn record_start(&mut self, node: NodeId, number: HostNumber, spec: &Start) {
        let Start { resource, group, epoch, attempt, .. } = *spec;
        let (group_name, name) = (&spec.group_name, &spec.resource_name);
        self.counts.starts += 1;
        self.log(format!(
            "node {node}: host {number} starts \"{name}\" of \"{group_name}\", attempt {}, epoch {}",
            attempt.0, epoch.0
        ));
        self.observe(&Fact::Started { node, resource, group, epoch, attempt });
    }

    fn should_misbehave(&mut self, divisor: u64) -> bool {
        self.chaos && self.random.chance(self.profile.resource_fault_percent / divisor)
    }

    pub(crate) fn schedule_process_start(&mut self, node: NodeId, number: HostNumber, resource: ResourceId) {
        let quick = self.random.between(2 * MS, 60 * MS);
        if !self.should_misbehave(1) {
            let slow = self.chaos && self.random.chance(3);
            let duration = if slow { self.random.between(300 * MS, 2_500 * MS) } else { quick };
            if slow {
                self.schedule_process_step(
                    node,
                    number,
                    resource,
                    duration / 2,
                    ProcessStep::Progressed { checkpoint: 1 },
                );
            }
            return self.schedule_process_step(node, number, resource, duration, ProcessStep::CameOnline);
        }
        let end = self.random.pick(&[Some(ProcessStep::Crashed), Some(ProcessStep::Failed), None]);
        match end {
            Some(step) => self.schedule_process_step(node, number, resource, quick, step),
            None => self.hang(node, number, resource),
        }
    }

    pub(crate) fn schedule_process_exit(&mut self, node: NodeId, number: HostNumber, resource: ResourceId) {
        let Some(process) = self.process(node, number, resource) else { return };
        process.generation += 1;
        process.hangs = false;
        if process.stage == ProcessStage::Killed {
            let duration = self.kill_time();
            return self.schedule_process_step(node, number, resource, duration, ProcessStep::Killed);
        }
        if self.should_misbehave(2) {
            return self.hang(node, number, resource);
        }
        let is_slow = self.profile.orderly_stops && self.chaos && self.random.chance(15);
        let duration = self.random.between(2 * MS, if is_slow { 4_000 } else { 80 } * MS);
        self.schedule_process_step(node, number, resource, duration, ProcessStep::Stopped);
    }

    fn hang(&mut self, node: NodeId, number: HostNumber, resource: ResourceId) {
        if let Some(process) = self.process(node, number, resource) {
            process.hangs = true;
            self.log(format!("node {node}: an attempt of {resource:?} hangs"));
        }
    }

    fn schedule_process_step(
        &mut self,
        node: NodeId,
        host: HostNumber,
        resource: ResourceId,
        duration: u64,
        step: ProcessStep,
    ) {
        let at = self.now + duration;
        let Some(record) = self.host(node, host).and_then(|host| host.records.get(&resource)) else { return };
        let Some(process) = &record.process else { return };
        let (attempt, generation) = (record.attempt, process.generation);
        self.schedule(at, Event::Host { node, host, what: HostEvent::Process { resource, attempt, generation, step } });
    }

    fn process(&mut self, node: NodeId, host: HostNumber, resource: ResourceId) -> Option<&mut Process> {
        self.host(node, host)?.records.get_mut(&resource)?.process.as_mut()
    }

    pub(crate) fn handle_process(
        &mut self,
        node: NodeId,
        number: HostNumber,
        resource: ResourceId,
        attempt: Attempt,
        generation: u64,
        step: ProcessStep,
    ) {
        let Some(host) = self.host(node, number) else { return };
        let Some(record) = host.records.get_mut(&resource).filter(|record| record.attempt == attempt) else { return };
        let Some(process) = record.process.as_mut().filter(|process| process.generation == generation) else { return };
        if !matches!(host.phase, Phase::Serving | Phase::Finishing) {
            return; // The host is already killing all of its processes.
        }
        match step {
            ProcessStep::Progressed { checkpoint } => {
                self.report(node, number, resource, ReportStatus::Progress { checkpoint });
            }
            ProcessStep::CameOnline => {
                process.stage = ProcessStage::Online;
                self.report(node, number, resource, ReportStatus::Online);
                if self.should_misbehave(2) {
                    let lifetime = self.random.between(200 * MS, 8_000 * MS);
                    self.schedule_process_step(node, number, resource, lifetime, ProcessStep::Crashed);
                }
            }
            ProcessStep::Failed => {
                process.stage = ProcessStage::Failed;
                process.hangs = true;
                self.report(node, number, resource, ReportStatus::Failed { gone: false });
            }
            ProcessStep::Crashed | ProcessStep::Stopped | ProcessStep::Killed => {
                let status = match step {
                    ProcessStep::Crashed => ReportStatus::Failed { gone: true },
                    ProcessStep::Stopped => ReportStatus::Offline,
                    _ => process.ended.unwrap_or(ReportStatus::Gone),
                };
                if step != ProcessStep::Killed && self.kill_children(node, number, resource, status) {
                    return;
                }
                let Some(record) = self.host(node, number).and_then(|host| host.records.get_mut(&resource)) else {
                    return;
                };
                record.process = None;
                self.computer(node).external_services.remove(&resource);
                self.log(format!("node {node}: {resource:?} attempt {} is gone: {status:?}", attempt.0));
                self.report(node, number, resource, status);
                self.continue_finishing(node, number);
            }
        }
    }

    /// Kills the children of an application, whose exit is only reported once they are gone. Returns false if there are
    /// none.
    fn kill_children(&mut self, node: NodeId, number: HostNumber, resource: ResourceId, status: ReportStatus) -> bool {
        if !self.profile.children || !self.random.chance(CHILDREN_PERCENT) {
            return false;
        }
        self.log(format!("node {node}: {resource:?} leaves children behind"));
        let forget = self.canary.forgets_children();
        let Some(host) = self.host(node, number) else { return false };
        let Some(record) = host.records.get_mut(&resource) else { return false };
        if forget {
            let process = record.process.take();
            let mut forgotten = AttemptRecord::new(record.group, record.epoch, record.attempt, record.order);
            forgotten.process = process;
            host.forgotten.push((resource, forgotten));
            return false;
        }
        if let Some(process) = &mut record.process {
            (process.stage, process.ended) = (ProcessStage::Killed, Some(status));
        }
        self.schedule_process_exit(node, number, resource);
        true
    }

    pub(crate) fn finish_host(&mut self, node: NodeId, number: HostNumber) {
        let Some(host) = self.host(node, number) else { return };
        if host.phase == Phase::Serving {
            host.phase = Phase::Finishing;
            self.continue_finishing(node, number);
        }
    }

    /// Continues a graceful shutdown. Within each group, resources stop in reverse order of their start.
    fn continue_finishing(&mut self, node: NodeId, number: HostNumber) {
        let Some(host) = self.host(node, number) else { return };
        if host.phase != Phase::Finishing {
            return;
        }
        let mut last = std::collections::BTreeMap::new();
        for (resource, record) in host.running() {
            let latest = last.entry(record.group).or_insert((record.order, *resource));
            *latest = (*latest).max((record.order, *resource));
        }
        if last.is_empty() {
            return self.start_release(node, number, ReleaseCause::Stopped);
        }
        for (_, resource) in last.into_values() {
            let Some(process) = self.process(node, number, resource) else { continue };
            if !matches!(process.stage, ProcessStage::Stopping | ProcessStage::Killed) {
                process.stage = ProcessStage::Stopping;
                self.schedule_process_exit(node, number, resource);
            }
        }
    }

    /// Unblocks all hung processes, as if an administrator had intervened.
    pub(crate) fn unblock_hung_processes(&mut self) {
        let mut hanging = Vec::new();
        for computer in self.computers.values() {
            for (number, host) in &computer.hosts {
                let processes = host.running().filter_map(|(id, record)| Some((*id, record.process.as_ref()?)));
                hanging.extend(
                    processes
                        .filter(|(_, process)| process.hangs)
                        .map(|(id, process)| (computer.node, *number, id, process.stage)),
                );
            }
        }
        for (node, number, resource, stage) in hanging {
            let step = match stage {
                ProcessStage::Starting => ProcessStep::CameOnline,
                ProcessStage::Failed | ProcessStage::Online => ProcessStep::Crashed,
                ProcessStage::Stopping => ProcessStep::Stopped,
                ProcessStage::Killed => continue,
            };
            self.schedule_process_step(node, number, resource, 5 * MS, step);
        }
    }
}
