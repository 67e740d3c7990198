//! The keeper: the host's second thread. On each lease renewal it extends the gates and the address lifetimes in the
//! kernel, and no other thread changes them.
//!
//! It reads renewals from the pipe itself and never waits for the main thread, the disk or an application, so none of
//! them can cost clients an address while the lease is held. It never starts a process, because the kernel kills an
//! application when the thread that created it exits.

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
use std::time::Duration;
use tokio::sync::{Mutex, oneshot};

/// Time by which an address's lifetime exceeds the lease. The kernel counts lifetimes in whole seconds, and the gate
/// has closed by then.
const LIFETIME_AFTER_LEASE_S: u32 = 1;
/// Address lifetimes are renewed once the lease has been extended by this much.
const LIFETIME_RENEWAL_STEP_MS: u64 = 500;

type ReplySender<T> = oneshot::Sender<io::Result<T>>;

enum KeeperRequest {
    /// Replies `true` if the keeper has neither gates nor the programs to create them.
    NeedsPrograms(ReplySender<bool>),
    Programs(Box<Prepared>, ReplySender<()>),
    /// Adds an address. Replies with the mechanism that implements its gate.
    Add(ClientAddress, ReplySender<gate::Form>),
    /// Marks an address that another program removed. It is not renewed until it is restored.
    MarkMissing(ClientAddress, ReplySender<()>),
    Restore(ClientAddress, ReplySender<()>),
    Remove(ClientAddress, ReplySender<()>),
    /// Closes the gate, and keeps the address for this long after the lease.
    Retain(ClientAddress, Duration, ReplySender<()>),
    /// Closes all gates first, then removes all addresses except these.
    RemoveAll(Vec<ClientAddress>, ReplySender<()>),
    /// Like `RemoveAll`, and then removes the gates from the kernel, which is slow.
    TearDown(ReplySender<()>),
    /// Applies a shortened lease. Replies once the kernel state reflects the new expiry.
    SyncLease(ReplySender<()>),
    /// Sets the pipe to the guard, which also tracks the lease in case the host freezes.
    SetGuard(OwnedFd),
}

/// The main thread's handle to the keeper. Dropping it stops the thread; the addresses stay configured, behind gates
/// that close with the lease.
pub(crate) struct Keeper {
    requests: Sender<KeeperRequest>,
    renewals: Arc<Renewals>,
    name: GateName,
    /// Held while the gate programs are being loaded.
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

    /// Forwards renewals to this guard from now on.
    pub(crate) fn set_guard(&self, pipe: OwnedFd) {
        // Sending fails only if the keeper has exited.
        let _ = self.requests.send(KeeperRequest::SetGuard(pipe));
        self.wake();
    }

    /// Loads the gate programs unless they are loaded already. A separate thread does the work: on a busy machine it
    /// can take longer than a lease, and the keeper would process no renewals in that time.
    pub(crate) async fn load_gates(&self) -> io::Result<()> {
        let _loading = self.loading.lock().await;
        if !self.call(KeeperRequest::NeedsPrograms).await? {
            return Ok(());
        }
        let name = self.name.clone();
        let prepared = tokio::task::spawn_blocking(move || gate::prepare(&name)).await?;
        self.call(|reply| KeeperRequest::Programs(Box::new(prepared), reply)).await
    }

    /// Puts a gate on the address, adds it to its interface and opens the gate until the lease expires.
    pub(crate) async fn add_address(&self, address: ClientAddress) -> io::Result<gate::Form> {
        self.call(|reply| KeeperRequest::Add(address, reply)).await
    }

    /// Marks an address as removed by another program. Otherwise a renewal would add it again before the duplicate
    /// address check.
    pub(crate) async fn mark_missing(&self, address: ClientAddress) -> io::Result<()> {
        self.call(|reply| KeeperRequest::MarkMissing(address, reply)).await
    }

    /// Adds a missing address again. Its gate is unchanged.
    pub(crate) async fn restore_address(&self, address: ClientAddress) -> io::Result<()> {
        self.call(|reply| KeeperRequest::Restore(address, reply)).await
    }

    /// Closes the address's gate and removes the address. Succeeds if it is already gone.
    pub(crate) async fn remove_address(&self, address: ClientAddress) -> io::Result<()> {
        self.call(|reply| KeeperRequest::Remove(address, reply)).await
    }

    /// Closes the address's gate for good, but keeps the address on its interface for `time` after the lease.
    pub(crate) async fn retain_address(&self, address: ClientAddress, time: Duration) -> io::Result<()> {
        self.call(|reply| KeeperRequest::Retain(address, time, reply)).await
    }

    pub(crate) async fn remove_addresses_except(&self, retained: &[ClientAddress]) -> io::Result<()> {
        self.call(|reply| KeeperRequest::RemoveAll(retained.to_vec(), reply)).await
    }

    pub(crate) async fn tear_down(&self) -> io::Result<()> {
        self.call(KeeperRequest::TearDown).await
    }

    /// Applies a shortened lease to the guard, the gates and the address lifetimes (leases 17).
    pub(crate) async fn sync_lease(&self) -> io::Result<()> {
        self.call(KeeperRequest::SyncLease).await
    }

    async fn call<T>(&self, request: impl FnOnce(ReplySender<T>) -> KeeperRequest) -> io::Result<T> {
        let (reply, response) = oneshot::channel();
        let gone = || io::Error::other("the keeper thread has exited");
        self.requests.send(request(reply)).map_err(|_| gone())?;
        self.wake();
        response.await.map_err(|_| gone())?
    }

    fn wake(&self) {
        // If the eventfd is full, the keeper is already awake.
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

/// State of an address that the keeper has added.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AddressState {
    Active,
    /// Another program removed the address. Its gate is unchanged.
    Missing,
    /// The gate is closed, but the address is retained, or removing it failed.
    Closed,
}

struct KeeperThread {
    name: GateName,
    /// The programs loaded by [`Keeper::load_gates`].
    prepared: Option<Prepared>,
    renewals: Arc<Renewals>,
    guard: Option<OwnedFd>,
    /// Created for the first address, so that a node that serves none needs no privilege to create gates.
    gate: Option<Box<dyn Gate>>,
    kernel: Option<Addresses>,
    served: BTreeMap<ClientAddress, AddressState>,
    /// The lease expiry that the gates were last extended to.
    gates_until: Option<BootTime>,
    /// The lease expiry that the address lifetimes were last renewed for.
    lifetimes_until: Option<BootTime>,
}

impl KeeperThread {
    fn run(mut self, requests: &Receiver<KeeperRequest>) {
        let mut pipe_open = true;
        loop {
            let lease = self.renewals.until();
            if lease != self.gates_until {
                // On failure the gates stay open until the previous expiry, and the next renewal retries.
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

    /// Blocks until there is work. Returns whether more renewals may arrive.
    fn wait(&self, pipe_open: bool) -> bool {
        let (wakeup, pipe) = (self.renewals.wakeup_fd(LeaseThread::Keeper), self.renewals.pipe());
        let mut waiting = vec![PollFd::new(wakeup, PollFlags::IN)];
        if pipe_open {
            waiting.push(PollFd::new(pipe, PollFlags::IN));
        }
        match poll(&mut waiting, None) {
            Ok(_) | Err(Errno::INTR) => {}
            // This is a broken invariant: the host dies, and its guard kills everything that it ran.
            Err(error) => panic!("poll: {error}"),
        }
        let _ = rustix::io::read(wakeup, &mut [0; 8]);
        // A pipe that cannot be read delivers no more renewals.
        pipe_open && self.renewals.drain().unwrap_or(false)
    }

    /// Applies a new lease expiry. Gates come before address lifetimes, because gates enforce the lease and lifetimes
    /// only clean up.
    fn extend(&mut self, lease: Option<BootTime>) -> io::Result<()> {
        self.gates_until = lease;
        let Some(until) = lease else { return Ok(()) };
        let sent = self.notify_guard(until);
        let mut opened = Ok(());
        if let Some(gate) = &mut self.gate
            && !self.served.is_empty()
        {
            opened = match gate.open_until(until) {
                // Another program has removed the gates. The addresses must not be served without them.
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
                    // The interface watch detects an address that another program removed.
                    let _ = kernel.renew(address, lifetime_s);
                }
            }
        }
        sent.and(opened)
    }

    /// Forwards the expiry to the guard. If the pipe is full, the next renewal makes up for it.
    fn notify_guard(&self, until: BootTime) -> io::Result<()> {
        self.guard.as_ref().map_or(Ok(()), |guard| write_line(guard, &GuardMessage::Lease(until)))
    }

    fn handle(&mut self, request: KeeperRequest) {
        // The requesting attempt may be gone. Its cleanup then removes the address.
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
            KeeperRequest::Retain(address, time, reply) => drop(reply.send(self.retain_address(address, time))),
            KeeperRequest::RemoveAll(retained, reply) => drop(reply.send(self.remove_addresses_except(&retained))),
            KeeperRequest::TearDown(reply) => drop(reply.send(self.tear_down())),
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
            return Err(io::Error::other("it was removed in the meantime"));
        };
        match kernel.add(&address, lifetime_s) {
            // Added again by a renewal that ran before the loss was noticed, or by the program that removed it.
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
            // The programs are missing only if the gates were removed, or could not be created, after this address
            // loaded them.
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
                // If this fails, the attempt's cleanup removes what is left.
                let _ = self.remove_address(address);
                Err(error)
            }
        }
    }

    /// Closes the gate and removes the address. Once the address is gone it is no longer served, whatever the state of
    /// its gate.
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
        self.remove_addresses_except(&[])?;
        self.destroy_gates();
        Ok(())
    }

    fn retain_address(&mut self, address: ClientAddress, time: Duration) -> io::Result<()> {
        let until = self.lifetimes_until.map(|lease| lease + time);
        let lifetime_s = until.and_then(lifetime_s).ok_or_else(no_lease)?;
        let (Some(state @ AddressState::Active), Some(gate), Some(kernel)) =
            (self.served.get_mut(&address), &mut self.gate, &mut self.kernel)
        else {
            return Err(io::Error::other("it is not served"));
        };
        gate.shut(address.ip())?;
        *state = AddressState::Closed;
        kernel.renew(&address, lifetime_s)
    }

    fn remove_addresses_except(&mut self, retained: &[ClientAddress]) -> io::Result<()> {
        if let Some(gate) = &mut self.gate
            && gate.shut_all().is_ok()
        {
            self.served.values_mut().for_each(|state| *state = AddressState::Closed);
        }
        let all: Vec<ClientAddress> = self.served.keys().copied().filter(|it| !retained.contains(it)).collect();
        all.into_iter().try_for_each(|address| self.remove_address(address))
    }

    /// Destroys the gates when no address is served; the next address creates new ones. The next incarnation removes
    /// whatever cannot be removed now.
    fn destroy_gates(&mut self) {
        if self.gate.take().is_some() {
            let _ = gate::remove_leftovers(&self.name);
        }
    }
}

/// Aborts the process if the keeper panics. Without its keeper, a host would silently lose every address when the lease
/// expires. After the abort, the guard kills everything that the host ran.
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

/// Returns the address lifetime in seconds from now, or `None` if the lease has expired.
fn lifetime_s(until: BootTime) -> Option<u32> {
    let left_ns = until.0.checked_sub(boot_now().0).filter(|left| *left > 0)?;
    Some(u32::try_from(left_ns.div_ceil(1_000_000_000)).ok()? + LIFETIME_AFTER_LEASE_S)
}
