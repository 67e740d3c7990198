//! The keeper: the host's second thread, which prolongs what the kernel holds for the lease, gates and the lifetimes of addresses,
//! and is the only one that changes them.
//!
//! It takes renewals from the pipe itself and never waits for the main thread, the disk or an application, so that nothing of
//! theirs costs a client its address while the lease is held. It never starts a process: the kernel ends an application with the
//! thread that made it.

use crate::clock::boot_now;
use crate::guard::Line;
use crate::guard_link::write_line;
use crate::lease::{Reader, Renewals};
use crate::urgent;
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
const LIFETIME_RENEWED_MS: u64 = 500;

type Answer<T> = oneshot::Sender<io::Result<T>>;

enum Order {
    /// Answers whether it has neither gates nor the programs to make them.
    NeedsPrograms(Answer<bool>),
    Programs(Box<Prepared>, Answer<()>),
    /// Answers with what shuts its gate.
    PutOn(ClientAddress, Answer<gate::Form>),
    /// Another program took it off: not prolonged before it is put back.
    Miss(ClientAddress, Answer<()>),
    PutBack(ClientAddress, Answer<()>),
    TakeOff(ClientAddress, Answer<()>),
    /// Shuts every gate before anything else is done, then takes everything off.
    TakeOffAll(Answer<()>),
    /// The lease was cut short: answers when nothing that the kernel holds goes on for longer.
    Follow(Answer<()>),
    /// The pipe to the guard, which watches the lease too, for a host that is frozen.
    Guard(OwnedFd),
}

/// The main thread's handle. The thread ends when it is dropped; what it has put on stays behind shut gates.
pub(crate) struct Keeper {
    orders: Sender<Order>,
    renewals: Arc<Renewals>,
    name: GateName,
    /// Held while the programs of the gates are loaded.
    loading: Mutex<()>,
}

impl Keeper {
    /// Starts the thread.
    pub(crate) fn start(renewals: Arc<Renewals>, name: GateName) -> io::Result<Keeper> {
        let (orders, received) = channel();
        let work = Work {
            prepared: None,
            name: name.clone(),
            renewals: Arc::clone(&renewals),
            guard: None,
            gate: None,
            kernel: None,
            served: BTreeMap::new(),
            opened: None,
            lifetimes: None,
        };
        thread::Builder::new().name("keeper".to_owned()).spawn(move || {
            let _dies = DiesWithHost;
            urgent::make_this_thread_urgent();
            work.run(&received);
        })?;
        Ok(Keeper { orders, renewals, name, loading: Mutex::new(()) })
    }

    /// Renewals are told to this guard from now on.
    pub(crate) fn tell_guard(&self, pipe: OwnedFd) {
        // A keeper that has ended does not take it.
        let _ = self.orders.send(Order::Guard(pipe));
        self.wake();
    }

    /// Loads the programs of the gates, unless that is done. Another thread does the work: on a busy machine it can take longer than a lease, and the
    /// keeper would take no renewal meanwhile.
    pub(crate) async fn load_gates(&self) -> io::Result<()> {
        let _loading = self.loading.lock().await;
        if !self.ask(Order::NeedsPrograms).await? {
            return Ok(());
        }
        let name = self.name.clone();
        let prepared = tokio::task::spawn_blocking(move || gate::prepare(&name)).await?;
        self.ask(|answer| Order::Programs(Box::new(prepared), answer)).await
    }

    /// Guards the address, puts it on and opens its gate until the end of the lease.
    pub(crate) async fn put_on(&self, address: ClientAddress) -> io::Result<gate::Form> {
        self.ask(|answer| Order::PutOn(address, answer)).await
    }

    /// Another program took it off. A renewal would put it on again before the neighbours were asked who has it now.
    pub(crate) async fn miss(&self, address: ClientAddress) -> io::Result<()> {
        self.ask(|answer| Order::Miss(address, answer)).await
    }

    /// Puts on again what is missed; its gate is as it was.
    pub(crate) async fn put_back(&self, address: ClientAddress) -> io::Result<()> {
        self.ask(|answer| Order::PutBack(address, answer)).await
    }

    /// Shuts its gate and takes it off. One that is not there is taken off already.
    pub(crate) async fn take_off(&self, address: ClientAddress) -> io::Result<()> {
        self.ask(|answer| Order::TakeOff(address, answer)).await
    }

    pub(crate) async fn take_off_all(&self) -> io::Result<()> {
        self.ask(Order::TakeOffAll).await
    }

    /// The lease was cut short (leases 17).
    pub(crate) async fn follow(&self) -> io::Result<()> {
        self.ask(Order::Follow).await
    }

    async fn ask<T>(&self, order: impl FnOnce(Answer<T>) -> Order) -> io::Result<T> {
        let (answer, answered) = oneshot::channel();
        let gone = || io::Error::other("the keeper thread has ended");
        self.orders.send(order(answer)).map_err(|_| gone())?;
        self.wake();
        answered.await.map_err(|_| gone())?
    }

    fn wake(&self) {
        // Full: then it is awake already.
        let _ = rustix::io::write(self.renewals.news(Reader::Keeper), &1u64.to_ne_bytes());
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let (orders, _) = channel();
        self.orders = orders;
        self.wake();
    }
}

/// What has become of an address that was put on.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    On,
    /// Another program took it off; its gate is as before.
    Missing,
    /// Its gate was shut, and taking it off has failed.
    Shut,
}

struct Work {
    name: GateName,
    /// From [`Keeper::load_gates`].
    prepared: Option<Prepared>,
    renewals: Arc<Renewals>,
    guard: Option<OwnedFd>,
    /// Made with the first address: a node that serves none needs no right to make gates.
    gate: Option<Box<dyn Gate>>,
    kernel: Option<Addresses>,
    served: BTreeMap<ClientAddress, Place>,
    /// Until when the gates were opened last.
    opened: Option<BootTime>,
    /// The end of the lease for which lifetimes were renewed last.
    lifetimes: Option<BootTime>,
}

impl Work {
    fn run(mut self, orders: &Receiver<Order>) {
        let mut pipe_open = true;
        loop {
            let lease = self.renewals.until();
            if lease != self.opened {
                // Gates stay open until the end that was told before; the next renewal tries again.
                let _ = self.prolong(lease);
            }
            loop {
                match orders.try_recv() {
                    Ok(order) => self.handle(order),
                    Err(std::sync::mpsc::TryRecvError::Empty) => break,
                    Err(std::sync::mpsc::TryRecvError::Disconnected) => return,
                }
            }
            pipe_open = self.wait(pipe_open);
        }
    }

    /// Ends when there is something to do; whether more renewals may come.
    fn wait(&self, pipe_open: bool) -> bool {
        let (news, pipe) = (self.renewals.news(Reader::Keeper), self.renewals.pipe());
        let mut waiting = vec![PollFd::new(news, PollFlags::IN)];
        if pipe_open {
            waiting.push(PollFd::new(pipe, PollFlags::IN));
        }
        match poll(&mut waiting, None) {
            Ok(_) | Err(Errno::INTR) => {}
            // A broken invariant: the host dies, and its guard ends what it ran.
            Err(error) => panic!("poll: {error}"),
        }
        let _ = rustix::io::read(news, &mut [0; 8]);
        // A pipe that cannot be read brings no renewals any more.
        pipe_open && self.renewals.take().unwrap_or(false)
    }

    /// The gates first: they decide, lifetimes only clean up.
    fn prolong(&mut self, lease: Option<BootTime>) -> io::Result<()> {
        self.opened = lease;
        let Some(until) = lease else { return Ok(()) };
        let told = self.tell_lease(until);
        let mut opened = Ok(());
        if let Some(gate) = &mut self.gate
            && !self.served.is_empty()
        {
            opened = match gate.open_until(until) {
                // Another program has removed the gates: what they guarded must not be served without them.
                Err(error) if error.kind() == io::ErrorKind::NotFound => self.take_off_all(),
                other => other,
            };
        }
        if self.lifetimes.is_none_or(|last| until < last || until >= last.plus_ms(LIFETIME_RENEWED_MS)) {
            self.lifetimes = lease;
            let lifetime_s = lifetime_s(until);
            for address in self.served.iter().filter(|(_, place)| **place == Place::On).map(|(address, _)| address) {
                if let (Some(kernel), Some(lifetime_s)) = (&mut self.kernel, lifetime_s) {
                    // One that another program took off is seen by the watch.
                    let _ = kernel.renew(address, lifetime_s);
                }
            }
        }
        told.and(opened)
    }

    /// The next renewal replaces one that had no room.
    fn tell_lease(&self, until: BootTime) -> io::Result<()> {
        self.guard.as_ref().map_or(Ok(()), |guard| write_line(guard, &Line::Lease(until)))
    }

    fn handle(&mut self, order: Order) {
        // The attempt that asked may be gone; then the address is taken off with it.
        match order {
            Order::NeedsPrograms(answer) => drop(answer.send(Ok(self.gate.is_none() && self.prepared.is_none()))),
            Order::Programs(prepared, answer) => {
                self.prepared = Some(*prepared);
                drop(answer.send(Ok(())));
            }
            Order::PutOn(address, answer) => drop(answer.send(self.put_on(address))),
            Order::Miss(address, answer) => drop(answer.send(self.miss(address))),
            Order::PutBack(address, answer) => drop(answer.send(self.put_back(address))),
            Order::TakeOff(address, answer) => drop(answer.send(self.take_off(address))),
            Order::TakeOffAll(answer) => {
                let taken = self.take_all_off();
                let is_done = taken.is_ok();
                // The kernel needs a while for the gates, and the answer does not wait for that.
                drop(answer.send(taken));
                if is_done {
                    self.end_gates();
                }
            }
            Order::Follow(answer) => drop(answer.send(self.prolong(self.renewals.until()))),
            Order::Guard(pipe) => {
                self.guard = Some(pipe);
                if let Some(until) = self.opened {
                    let _ = self.tell_lease(until);
                }
            }
        }
    }

    fn miss(&mut self, address: ClientAddress) -> io::Result<()> {
        if let Some(place @ Place::On) = self.served.get_mut(&address) {
            *place = Place::Missing;
        }
        Ok(())
    }

    fn put_back(&mut self, address: ClientAddress) -> io::Result<()> {
        let lifetime_s = self.renewals.until().and_then(lifetime_s).ok_or_else(no_lease)?;
        let (Some(place @ Place::Missing), Some(kernel)) = (self.served.get_mut(&address), &mut self.kernel) else {
            return Err(io::Error::other("it was taken off meanwhile"));
        };
        match kernel.add(&address, lifetime_s) {
            // By a renewal that was faster than the news of the loss, or by the program that took it off.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => kernel.renew(&address, lifetime_s)?,
            other => other?,
        }
        *place = Place::On;
        Ok(())
    }

    fn put_on(&mut self, address: ClientAddress) -> io::Result<gate::Form> {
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
        self.served.insert(address, Place::On);
        let put_on = kernel.add(&address, lifetime_s).and_then(|()| gate.open_until(until));
        let form = gate.form();
        match put_on {
            Ok(()) => Ok(form),
            Err(error) => {
                // What is left is taken off with the attempt.
                let _ = self.take_off(address);
                Err(error)
            }
        }
    }

    /// An address that is not on the machine is not served, whatever has become of its gate.
    fn take_off(&mut self, address: ClientAddress) -> io::Result<()> {
        let (Some(place), Some(gate), Some(kernel)) = (self.served.get_mut(&address), &mut self.gate, &mut self.kernel)
        else {
            return Ok(());
        };
        let shut = match std::mem::replace(place, Place::Shut) {
            Place::Shut => Ok(()),
            Place::On | Place::Missing => gate.shut(address.ip()),
        };
        kernel.remove(&address)?;
        let forgotten = gate.forget(address.ip());
        self.served.remove(&address);
        if self.served.is_empty() && shut.and(forgotten).is_err() {
            self.end_gates();
        }
        Ok(())
    }

    fn take_off_all(&mut self) -> io::Result<()> {
        self.take_all_off()?;
        self.end_gates();
        Ok(())
    }

    fn take_all_off(&mut self) -> io::Result<()> {
        if let Some(gate) = &mut self.gate
            && gate.shut_all().is_ok()
        {
            self.served.values_mut().for_each(|place| *place = Place::Shut);
        }
        let all: Vec<ClientAddress> = self.served.keys().copied().collect();
        all.into_iter().try_for_each(|address| self.take_off(address))
    }

    /// Nothing is served: the next address gets new gates. What cannot be removed is removed by the next life.
    fn end_gates(&mut self) {
        if self.gate.take().is_some() {
            let _ = gate::remove_remains(&self.name);
        }
    }
}

/// A host without its keeper would lose every address at the lease's end and not know it: it dies instead, and its guard ends what it
/// ran.
struct DiesWithHost;

impl Drop for DiesWithHost {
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
