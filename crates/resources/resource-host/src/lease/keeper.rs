//! The keeper: the host's second thread, which prolongs what the kernel holds for the lease, gates and the lifetimes of addresses,
//! and is the only one that changes them.
//!
//! It takes renewals from the pipe itself and never waits for the main thread, the disk or an application, so that nothing of
//! theirs costs a client its address while the lease is held. It never starts a process: the kernel ends an application with the
//! thread that made it.

use crate::lease::clock::boot_now;
use crate::lease::guard::GuardMessage;
use crate::lease::guard_link::write_line;
use crate::lease::{LeaseThread, Renewals};
use crate::realtime;
use gate::{Gate, GateName, Prepared};
use ip_address::ClientAddress;
use ip_address::kernel::Addresses;
use model::BootTime;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use tokio::sync::{Mutex, oneshot};

/// The kernel removes an address so long after the lease would have ended: it counts whole seconds, and its gate has shut by
/// then.
const LIFETIME_AFTER_LEASE_S: u32 = 1;
/// Lifetimes are renewed when so much of the lease was added since.
const LIFETIME_RENEWAL_STEP_MS: u64 = 500;

type ReplySender<T> = oneshot::Sender<io::Result<T>>;

enum KeeperRequest {
    /// Answers whether it has neither gates nor the programs to make them.
    NeedsPrograms(ReplySender<bool>),
    Programs(Box<Prepared>, ReplySender<()>),
    /// Answers with what shuts its gate.
    Add(ClientAddress, ReplySender<gate::Form>),
    /// Another program took it off: not prolonged before it is put back.
    MarkMissing(ClientAddress, ReplySender<()>),
    Restore(ClientAddress, ReplySender<()>),
    Remove(ClientAddress, ReplySender<()>),
    /// Shuts every gate before anything else is done, then takes everything off.
    RemoveAll(ReplySender<()>),
    /// The lease was cut short: answers when nothing that the kernel holds goes on for longer.
    SyncLease(ReplySender<()>),
    /// The pipe to the guard, which watches the lease too, for a host that is frozen.
    SetGuard(OwnedFd),
}

/// The main thread's handle. The thread ends when it is dropped; what it has put on stays behind shut gates.
pub(crate) struct Keeper {
    requests: Sender<KeeperRequest>,
    renewals: Arc<Renewals>,
    name: GateName,
    /// Held while the programs of the gates are loaded.
    loading: Mutex<()>,
}

impl Keeper {
    /// Starts the thread.
    pub(crate) fn start(renewals: Arc<Renewals>, name: GateName) -> io::Result<Keeper> {
        let (requests, received) = channel();
        let worker = KeeperThread {
            prepared: None,
            name: name.clone(),
            renewals: Arc::clone(&renewals),
            guard: None,
            gate: None,
            kernel: None,
            served: BTreeMap::new(),
            gates_until: None,
            lifetimes_until: None,
        };
        thread::Builder::new().name("keeper".to_owned()).spawn(move || {
            let _abort_on_panic = AbortOnPanic;
            realtime::set_thread_priority();
            worker.run(&received);
        })?;
        Ok(Keeper { requests, renewals, name, loading: Mutex::new(()) })
    }

    /// Renewals are told to this guard from now on.
    pub(crate) fn set_guard(&self, pipe: OwnedFd) {
        // A keeper that has ended does not take it.
        let _ = self.requests.send(KeeperRequest::SetGuard(pipe));
        self.wake();
    }

    /// Loads the programs of the gates, unless that is done. Another thread does the work: on a busy machine it can take longer than a lease, and the
    /// keeper would take no renewal meanwhile.
    pub(crate) async fn load_gates(&self) -> io::Result<()> {
        let _loading = self.loading.lock().await;
        if !self.call(KeeperRequest::NeedsPrograms).await? {
            return Ok(());
        }
        let name = self.name.clone();
        let prepared = tokio::task::spawn_blocking(move || gate::prepare(&name)).await?;
        self.call(|reply| KeeperRequest::Programs(Box::new(prepared), reply)).await
    }

    /// Guards the address, puts it on and opens its gate until the end of the lease.
    pub(crate) async fn add_address(&self, address: ClientAddress) -> io::Result<gate::Form> {
        self.call(|reply| KeeperRequest::Add(address, reply)).await
    }

    /// Another program took it off. A renewal would put it on again before the neighbours were asked who has it now.
    pub(crate) async fn mark_missing(&self, address: ClientAddress) -> io::Result<()> {
        self.call(|reply| KeeperRequest::MarkMissing(address, reply)).await
    }

    /// Puts on again what is missed; its gate is as it was.
    pub(crate) async fn restore_address(&self, address: ClientAddress) -> io::Result<()> {
        self.call(|reply| KeeperRequest::Restore(address, reply)).await
    }

    /// Shuts its gate and takes it off. One that is not there is taken off already.
    pub(crate) async fn remove_address(&self, address: ClientAddress) -> io::Result<()> {
        self.call(|reply| KeeperRequest::Remove(address, reply)).await
    }

    pub(crate) async fn tear_down(&self) -> io::Result<()> {
        self.call(KeeperRequest::RemoveAll).await
    }

    /// The lease was cut short (leases 17).
    pub(crate) async fn sync_lease(&self) -> io::Result<()> {
        self.call(KeeperRequest::SyncLease).await
    }

    async fn call<T>(&self, request: impl FnOnce(ReplySender<T>) -> KeeperRequest) -> io::Result<T> {
        let (reply, response) = oneshot::channel();
        let gone = || io::Error::other("the keeper thread has ended");
        self.requests.send(request(reply)).map_err(|_| gone())?;
        self.wake();
        response.await.map_err(|_| gone())?
    }

    fn wake(&self) {
        // Full: then it is awake already.
        let _ = rustix::io::write(self.renewals.wakeup_fd(LeaseThread::Keeper), &1u64.to_ne_bytes());
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let (requests, _) = channel();
        self.requests = requests;
        self.wake();
    }
}

/// What has become of an address that was put on.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AddressState {
    Active,
    /// Another program took it off; its gate is as before.
    Missing,
    /// Its gate was shut, and taking it off has failed.
    Closed,
}

struct KeeperThread {
    name: GateName,
    /// From [`Keeper::load_gates`].
    prepared: Option<Prepared>,
    renewals: Arc<Renewals>,
    guard: Option<OwnedFd>,
    /// Made with the first address: a node that serves none needs no right to make gates.
    gate: Option<Box<dyn Gate>>,
    kernel: Option<Addresses>,
    served: BTreeMap<ClientAddress, AddressState>,
    /// Until when the gates were opened last.
    gates_until: Option<BootTime>,
    /// The end of the lease for which lifetimes were renewed last.
    lifetimes_until: Option<BootTime>,
}

impl KeeperThread {
    fn run(mut self, requests: &Receiver<KeeperRequest>) {
        let mut pipe_open = true;
        loop {
            let lease = self.renewals.until();
            if lease != self.gates_until {
                // Gates stay open until the end that was told before; the next renewal tries again.
                let _ = self.extend(lease);
            }
            loop {
                match requests.try_recv() {
                    Ok(request) => self.handle(request),
                    Err(std::sync::mpsc::TryRecvError::Empty) => break,
                    Err(std::sync::mpsc::TryRecvError::Disconnected) => return,
                }
            }
            pipe_open = self.wait(pipe_open);
        }
    }

    /// Ends when there is something to do; whether more renewals may come.
    fn wait(&self, pipe_open: bool) -> bool {
        let (wakeup, pipe) = (self.renewals.wakeup_fd(LeaseThread::Keeper), self.renewals.pipe());
        let mut waiting = vec![PollFd::new(wakeup, PollFlags::IN)];
        if pipe_open {
            waiting.push(PollFd::new(pipe, PollFlags::IN));
        }
        match poll(&mut waiting, None) {
            Ok(_) | Err(Errno::INTR) => {}
            // A broken invariant: the host dies, and its guard ends what it ran.
            Err(error) => panic!("poll: {error}"),
        }
        let _ = rustix::io::read(wakeup, &mut [0; 8]);
        // A pipe that cannot be read brings no renewals any more.
        pipe_open && self.renewals.drain().unwrap_or(false)
    }

    /// The gates first: they decide, lifetimes only clean up.
    fn extend(&mut self, lease: Option<BootTime>) -> io::Result<()> {
        self.gates_until = lease;
        let Some(until) = lease else { return Ok(()) };
        let sent = self.notify_guard(until);
        let mut opened = Ok(());
        if let Some(gate) = &mut self.gate
            && !self.served.is_empty()
        {
            opened = match gate.open_until(until) {
                // Another program has removed the gates: what they guarded must not be served without them.
                Err(error) if error.kind() == io::ErrorKind::NotFound => self.tear_down(),
                other => other,
            };
        }
        if self.lifetimes_until.is_none_or(|last| until < last || until >= last.plus_ms(LIFETIME_RENEWAL_STEP_MS)) {
            self.lifetimes_until = lease;
            let lifetime_s = lifetime_s(until);
            for address in
                self.served.iter().filter(|(_, state)| **state == AddressState::Active).map(|(address, _)| address)
            {
                if let (Some(kernel), Some(lifetime_s)) = (&mut self.kernel, lifetime_s) {
                    // One that another program took off is seen by the watch.
                    let _ = kernel.renew(address, lifetime_s);
                }
            }
        }
        sent.and(opened)
    }

    /// The next renewal replaces one that had no room.
    fn notify_guard(&self, until: BootTime) -> io::Result<()> {
        self.guard.as_ref().map_or(Ok(()), |guard| write_line(guard, &GuardMessage::Lease(until)))
    }

    fn handle(&mut self, request: KeeperRequest) {
        // The attempt that asked may be gone; then the address is taken off with it.
        match request {
            KeeperRequest::NeedsPrograms(reply) => drop(reply.send(Ok(self.gate.is_none() && self.prepared.is_none()))),
            KeeperRequest::Programs(prepared, reply) => {
                self.prepared = Some(*prepared);
                drop(reply.send(Ok(())));
            }
            KeeperRequest::Add(address, reply) => drop(reply.send(self.add_address(address))),
            KeeperRequest::MarkMissing(address, reply) => drop(reply.send(self.mark_missing(address))),
            KeeperRequest::Restore(address, reply) => drop(reply.send(self.restore_address(address))),
            KeeperRequest::Remove(address, reply) => drop(reply.send(self.remove_address(address))),
            KeeperRequest::RemoveAll(reply) => {
                let removed = self.remove_all_addresses();
                let is_done = removed.is_ok();
                // The kernel needs a while for the gates, and the answer does not wait for that.
                drop(reply.send(removed));
                if is_done {
                    self.destroy_gates();
                }
            }
            KeeperRequest::SyncLease(reply) => drop(reply.send(self.extend(self.renewals.until()))),
            KeeperRequest::SetGuard(pipe) => {
                self.guard = Some(pipe);
                if let Some(until) = self.gates_until {
                    let _ = self.notify_guard(until);
                }
            }
        }
    }

    fn mark_missing(&mut self, address: ClientAddress) -> io::Result<()> {
        if let Some(state @ AddressState::Active) = self.served.get_mut(&address) {
            *state = AddressState::Missing;
        }
        Ok(())
    }

    fn restore_address(&mut self, address: ClientAddress) -> io::Result<()> {
        let lifetime_s = self.renewals.until().and_then(lifetime_s).ok_or_else(no_lease)?;
        let (Some(state @ AddressState::Missing), Some(kernel)) = (self.served.get_mut(&address), &mut self.kernel)
        else {
            return Err(io::Error::other("it was taken off meanwhile"));
        };
        match kernel.add(&address, lifetime_s) {
            // By a renewal that was faster than the news of the loss, or by the program that took it off.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => kernel.renew(&address, lifetime_s)?,
            other => other?,
        }
        *state = AddressState::Active;
        Ok(())
    }

    fn add_address(&mut self, address: ClientAddress) -> io::Result<gate::Form> {
        let until = self.renewals.until().ok_or_else(no_lease)?;
        let lifetime_s = lifetime_s(until).ok_or_else(no_lease)?;
        if self.gate.is_none() {
            // They are missing only if the gates were removed, or could not be made, since this address asked for them.
            let prepared = self.prepared.take().unwrap_or_else(|| gate::prepare(&self.name));
            self.gate = Some(prepared.create(None)?);
        }
        if self.kernel.is_none() {
            self.kernel = Some(Addresses::open()?);
        }
        let (Some(gate), Some(kernel)) = (&mut self.gate, &mut self.kernel) else { unreachable!("made above") };
        gate.guard(address.ip())?;
        self.served.insert(address, AddressState::Active);
        let added = kernel.add(&address, lifetime_s).and_then(|()| gate.open_until(until));
        let form = gate.form();
        match added {
            Ok(()) => Ok(form),
            Err(error) => {
                // What is left is taken off with the attempt.
                let _ = self.remove_address(address);
                Err(error)
            }
        }
    }

    /// An address that is not on the machine is not served, whatever has become of its gate.
    fn remove_address(&mut self, address: ClientAddress) -> io::Result<()> {
        let (Some(state), Some(gate), Some(kernel)) = (self.served.get_mut(&address), &mut self.gate, &mut self.kernel)
        else {
            return Ok(());
        };
        let closed = match std::mem::replace(state, AddressState::Closed) {
            AddressState::Closed => Ok(()),
            AddressState::Active | AddressState::Missing => gate.shut(address.ip()),
        };
        kernel.remove(&address)?;
        let forgotten = gate.forget(address.ip());
        self.served.remove(&address);
        if self.served.is_empty() && closed.and(forgotten).is_err() {
            self.destroy_gates();
        }
        Ok(())
    }

    fn tear_down(&mut self) -> io::Result<()> {
        self.remove_all_addresses()?;
        self.destroy_gates();
        Ok(())
    }

    fn remove_all_addresses(&mut self) -> io::Result<()> {
        if let Some(gate) = &mut self.gate
            && gate.shut_all().is_ok()
        {
            self.served.values_mut().for_each(|state| *state = AddressState::Closed);
        }
        let all: Vec<ClientAddress> = self.served.keys().copied().collect();
        all.into_iter().try_for_each(|address| self.remove_address(address))
    }

    /// Nothing is served: the next address gets new gates. What cannot be removed is removed by the next life.
    fn destroy_gates(&mut self) {
        if self.gate.take().is_some() {
            let _ = gate::remove_leftovers(&self.name);
        }
    }
}

/// A host without its keeper would lose every address at the lease's end and not know it: it dies instead, and its guard ends what it
/// ran.
struct AbortOnPanic;

impl Drop for AbortOnPanic {
    fn drop(&mut self) {
        if thread::panicking() {
            std::process::abort();
        }
    }
}

fn no_lease() -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, "the node holds no lease")
}

/// From now until the kernel is to remove an address by itself; `None` once the lease has ended.
fn lifetime_s(until: BootTime) -> Option<u32> {
    let left_ns = until.0.checked_sub(boot_now().0).filter(|left| *left > 0)?;
    Some(u32::try_from(left_ns.div_ceil(1_000_000_000)).ok()? + LIFETIME_AFTER_LEASE_S)
}
