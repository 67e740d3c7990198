//! The host's own copy of the lease, with its own expiry timer (leases 7, 8).
//!
//! `keeper` extends gates and addresses on each renewal. `guard` enforces the expiry if the host cannot.

pub(crate) mod clock;
pub mod guard;
pub(crate) mod guard_link;
pub(crate) mod keeper;
pub(crate) mod timeout;

use crate::async_fd::watch;
use clock::{boot_now, create_boot_timer, set_boot_timer};
use model::BootTime;
use rustix::event::{EventfdFlags, eventfd};
use rustix::io::Errno;
use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::os::fd::OwnedFd;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::Poll;
use std::time::Duration;
use tokio::io::unix::AsyncFd;
use tokio::sync::watch::{Receiver, Sender};

/// Mask for the low bits of an expiry, which count how often the lease was cut short. An expiry with an older count is
/// stale, however late it arrives from another thread. The counter moves the expiry by less than a microsecond.
const CUT_COUNT_MASK: u64 = 0xff;
/// Polling interval while the other thread finishes reading a renewal.
const READER_POLL_INTERVAL: Duration = Duration::from_micros(50);

/// Returns whether the expiry `until` replaces the expiry `known`.
pub(crate) fn supersedes(until: BootTime, known: BootTime) -> bool {
    let cuts = (until.0 as u8).wrapping_sub(known.0 as u8).cast_signed();
    cuts > 0 || cuts == 0 && until > known
}

/// The renewals that arrive on the lease pipe. Shared by the host's two threads: either one drains the pipe when it
/// needs the current expiry, and wakes the other.
pub(crate) struct Renewals {
    /// Each renewal is a new `until`, as 8 little-endian bytes.
    pipe: OwnedFd,
    /// The latest expiry received, or 0 before the first renewal.
    until: AtomicU64,
    /// Number of threads that may have read a renewal that is not stored in `until` yet.
    active_readers: AtomicUsize,
    /// Eventfds that become readable on each renewal: one for the main thread, one for the keeper.
    wakeup_fd: [OwnedFd; 2],
}

/// A thread that is notified of renewals.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LeaseThread {
    Main = 0,
    Keeper = 1,
}

impl Renewals {
    /// Takes ownership of the read end of the pipe.
    pub(crate) fn new(pipe: OwnedFd) -> io::Result<Renewals> {
        rustix::io::ioctl_fionbio(&pipe, true)?;
        let event = || eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK);
        Ok(Renewals {
            pipe,
            until: AtomicU64::new(0),
            active_readers: AtomicUsize::new(0),
            wakeup_fd: [event()?, event()?],
        })
    }

    pub(crate) fn until(&self) -> Option<BootTime> {
        Some(BootTime(self.until.load(Ordering::Acquire))).filter(|until| until.0 > 0)
    }

    pub(crate) fn pipe(&self) -> &OwnedFd {
        &self.pipe
    }

    pub(crate) fn wakeup_fd(&self, thread: LeaseThread) -> &OwnedFd {
        &self.wakeup_fd[thread as usize]
    }

    /// Applies all renewals that are waiting in the pipe. Returns `false` if the pipe has no writer left.
    pub(crate) fn drain(&self) -> io::Result<bool> {
        self.active_readers.fetch_add(1, Ordering::SeqCst);
        let is_open = self.read_pipe();
        self.active_readers.fetch_sub(1, Ordering::SeqCst);
        is_open
    }

    /// Waits until the other thread has stored what it has read. This is not a lock, because the keeper must never wait
    /// for the main thread.
    fn wait_for_readers(&self) {
        while self.active_readers.load(Ordering::SeqCst) > 0 {
            std::thread::sleep(READER_POLL_INTERVAL);
        }
    }

    fn read_pipe(&self) -> io::Result<bool> {
        let mut buffer = [0; 512];
        loop {
            // Load the counter before reading, because the other thread may cut the lease in between.
            let cuts = self.until.load(Ordering::Acquire) & CUT_COUNT_MASK;
            match rustix::io::read(&self.pipe, &mut buffer) {
                Ok(0) => return Ok(false),
                // Each renewal is written atomically, and the buffer size is a multiple of the renewal size.
                Ok(length) => buffer[..length].as_chunks().0.iter().for_each(|renewal| self.renew(*renewal, cuts)),
                Err(Errno::AGAIN) => return Ok(true),
                Err(Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Applies a renewal if it extends the lease. Only [`Renewals::revive`] extends an expired one.
    fn renew(&self, renewal: [u8; 8], cuts: u64) {
        let until = u64::from_le_bytes(renewal) & !CUT_COUNT_MASK | cuts;
        let extends = |known| {
            let is_new = until > known && known & CUT_COUNT_MASK == cuts;
            (is_new && (known == 0 || boot_now() < BootTime(known))).then_some(until)
        };
        if self.until.try_update(Ordering::AcqRel, Ordering::Acquire, extends).is_ok() {
            self.wake_threads();
        }
    }

    /// Shortens the lease to `until`, and invalidates all later expiries received so far.
    pub(crate) fn cut(&self, until: BootTime) -> io::Result<()> {
        self.drain()?;
        let shortens = |known: u64| {
            let cut = until.0 & !CUT_COUNT_MASK | u64::from((known as u8).wrapping_add(1));
            (until.0 < known && boot_now() < BootTime(known)).then_some(cut)
        };
        if self.until.try_update(Ordering::AcqRel, Ordering::Acquire, shortens).is_ok() {
            self.wake_threads();
        }
        Ok(())
    }

    /// Replaces an expired lease with one that the service has checked against the cluster's state (leases 29).
    fn revive(&self, until: BootTime) {
        let extends =
            |known: u64| Some(until.0 & !CUT_COUNT_MASK | known & CUT_COUNT_MASK).filter(|until| *until > known);
        if self.until.try_update(Ordering::AcqRel, Ordering::Acquire, extends).is_ok() {
            self.wake_threads();
        }
    }

    fn wake_threads(&self) {
        for wakeup in &self.wakeup_fd {
            // If the eventfd is full, it is already readable.
            let _ = rustix::io::write(wakeup, &1u64.to_ne_bytes());
        }
    }
}

/// The lease as seen by the main thread. Nothing may start unless the boot clock is before `until`. There is no lease
/// before the first renewal, from its expiry until the host thaws, and once it has been given up.
pub(crate) struct Lease {
    renewals: Arc<Renewals>,
    wakeup: AsyncFd<OwnedFd>,
    /// If set, nothing may start any more, regardless of the clock.
    given_up: Cell<bool>,
    /// True from the moment at which any task notices the expiry until [`Lease::resume`].
    expiry: Sender<bool>,
    timer: AsyncFd<OwnedFd>,
}

impl Lease {
    /// Must be called inside the runtime.
    pub(crate) fn new(renewals: Arc<Renewals>) -> io::Result<Lease> {
        let wakeup = watch(renewals.wakeup_fd(LeaseThread::Main).try_clone()?)?;
        Ok(Lease {
            renewals,
            wakeup,
            given_up: Cell::new(false),
            expiry: Sender::new(false),
            timer: watch(create_boot_timer()?)?,
        })
    }

    pub(crate) fn until(&self) -> Option<BootTime> {
        self.renewals.until()
    }

    /// Returns whether something may be started now. Drains the pipe first: a renewal sent before the start request
    /// must count, although it uses a different channel.
    pub(crate) fn is_held(&self) -> bool {
        // A read error simply does not extend the lease.
        let _ = self.renewals.drain();
        if self.until().is_none() {
            self.renewals.wait_for_readers();
        }
        !self.given_up.get() && !*self.expiry.borrow() && self.until().is_some_and(|until| boot_now() < until)
    }

    /// Like [`Lease::is_held`], for work that runs in [`Lease::suspend_while_expired`]. If a pause has begun within the
    /// current poll, the work is suspended here instead of failing.
    pub(crate) async fn is_held_after_pause(&self) -> bool {
        if !self.is_held() {
            tokio::task::yield_now().await;
            return self.is_held();
        }
        true
    }

    /// Shortens the lease to an earlier expiry (leases 17).
    pub(crate) fn cut(&self, until: BootTime) -> io::Result<()> {
        self.renewals.cut(until)
    }

    pub(crate) fn give_up(&self) {
        self.given_up.set(true);
    }

    /// Waits until a lease that was held has expired.
    pub(crate) async fn expired(&self) -> io::Result<()> {
        let mut expiry = self.watch_expiry();
        while !self.has_expired() {
            tokio::select! {
                // The timer is armed for `until`. If it fired for an earlier expiry, the renewal has rearmed it.
                ready = self.timer.readable() => ready?.clear_ready(),
                _ = expiry.changed() => {}
            }
        }
        Ok(())
    }

    pub(crate) fn has_expired(&self) -> bool {
        let is_known = *self.expiry.borrow();
        if !is_known && self.until().is_some_and(|until| boot_now() >= until) && !self.is_held() {
            self.expiry.send_replace(true);
        }
        *self.expiry.borrow()
    }

    /// Returns a receiver whose value is true while the lease is expired.
    pub(crate) fn watch_expiry(&self) -> Receiver<bool> {
        self.expiry.subscribe()
    }

    /// Gives gates and guard a new expiry. Tasks stay suspended until [`Lease::resume`].
    pub(crate) fn revive(&self, until: BootTime) {
        self.renewals.revive(until);
    }

    pub(crate) fn resume(&self) {
        self.expiry.send_replace(false);
    }

    /// Runs `work`, but does not poll it while the lease is expired. So it neither acts without a lease, nor takes
    /// frozen processes for failed ones.
    pub(crate) async fn suspend_while_expired<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            let step =
                poll_fn(
                    |context| {
                        if self.has_expired() { Poll::Ready(None) } else { work.as_mut().poll(context).map(Some) }
                    },
                );
            if let Some(output) = step.await {
                return output;
            }
            // This cannot fail: `self` owns the sender.
            drop(self.watch_expiry().wait_for(|has_expired| !has_expired).await);
        }
    }

    /// Rearms the timer on each renewal, for as long as this future is polled.
    pub(crate) async fn track_renewals(&self) -> io::Result<()> {
        let mut armed_for = None;
        loop {
            if self.until() != armed_for {
                armed_for = self.until();
                if let Some(until) = armed_for {
                    set_boot_timer(self.timer.get_ref(), until)?;
                }
            }
            let mut ready = self.wakeup.readable().await?;
            // Reset the eventfd before reading the expiry again, so that no renewal is missed.
            let _ = rustix::io::read(self.wakeup.get_ref(), &mut [0; 8]);
            ready.clear_ready();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::event::{PollFd, PollFlags, poll};
    use rustix::io::retry_on_intr;
    use rustix::pipe::{PipeFlags, pipe_with};

    fn lease() -> (Lease, OwnedFd) {
        let (receiver, sender) = pipe_with(PipeFlags::CLOEXEC).unwrap();
        (Lease::new(Arc::new(Renewals::new(receiver).unwrap())).unwrap(), sender)
    }

    fn renew(sender: &OwnedFd, until: BootTime) {
        assert_eq!(rustix::io::write(sender, &until.0.to_le_bytes()), Ok(8));
    }

    #[tokio::test(flavor = "current_thread")]
    async fn lease_starts_with_a_renewal_and_expiry_is_final() {
        let (lease, sender) = lease();
        assert!(!lease.is_held(), "no lease before the first renewal");
        let started_at = boot_now();
        renew(&sender, started_at.plus_ms(1_000));
        renew(&sender, started_at.plus_ms(10));
        assert!(lease.is_held(), "a renewal counts as soon as it was sent");
        tokio::select! {
            ended = lease.expired() => ended.unwrap(),
            followed = lease.track_renewals() => followed.unwrap(),
        }
        assert!(boot_now() >= started_at.plus_ms(1_000), "a renewal never shortens a lease");
        renew(&sender, boot_now().plus_ms(1_000));
        assert!(!lease.is_held(), "the end of a lease is final");
        drop(sender);
        // A child of another test holds a copy of the writer between its `fork` and its `exec`.
        let mut hangup = [PollFd::new(lease.renewals.pipe(), PollFlags::HUP)];
        retry_on_intr(|| poll(&mut hangup, None)).unwrap();
        assert!(!lease.renewals.drain().unwrap(), "the pipe has ended");
    }

    #[tokio::test(flavor = "current_thread")]
    async fn expiry_within_a_poll_suspends_the_work() {
        let (lease, sender) = lease();
        renew(&sender, boot_now().plus_ms(60_000));
        let work = lease.suspend_while_expired(async {
            lease.expiry.send_replace(true);
            lease.is_held_after_pause().await
        });
        let thaw = async { lease.expiry.send_replace(false) };
        assert_eq!(tokio::join!(biased; work, thaw), (true, true));
    }

    #[tokio::test(flavor = "current_thread")]
    async fn lease_is_not_held_after_give_up() {
        let (lease, sender) = lease();
        renew(&sender, boot_now().plus_ms(60_000));
        lease.give_up();
        assert!(!lease.is_held());
    }

    #[tokio::test(flavor = "current_thread")]
    async fn cut_lease_expires_early_unless_renewed() {
        let (lease, sender) = lease();
        let started_at = boot_now();
        renew(&sender, started_at.plus_ms(60_000));
        assert!(lease.is_held());
        let long = lease.until().unwrap();
        lease.cut(started_at.plus_ms(1_000)).unwrap();
        let short = lease.until().unwrap();
        assert!(short <= started_at.plus_ms(1_000) && supersedes(short, long) && !supersedes(long, short));
        // Simulate a renewal that the other thread read before the cut and applied after it.
        lease.renewals.renew(started_at.plus_ms(60_000).0.to_le_bytes(), 0);
        assert_eq!(lease.until(), Some(short));
        renew(&sender, started_at.plus_ms(1_050));
        assert!(lease.is_held());
        assert!(lease.until().unwrap().since_ns(short) > 49_000_000, "it is renewed as ever");
        tokio::select! {
            ended = lease.expired() => ended.unwrap(),
            followed = lease.track_renewals() => followed.unwrap(),
        }
        lease.cut(boot_now().plus_ms(1_000)).unwrap();
        assert!(!lease.is_held() && boot_now() < started_at.plus_ms(30_000));
    }

    #[tokio::test(flavor = "current_thread")]
    async fn draining_a_renewal_wakes_both_threads() {
        let (lease, sender) = lease();
        renew(&sender, boot_now().plus_ms(60_000));
        let renewals = Arc::clone(&lease.renewals);
        std::thread::spawn(move || renewals.drain().unwrap()).join().unwrap();
        for thread in [LeaseThread::Main, LeaseThread::Keeper] {
            assert_eq!(rustix::io::read(lease.renewals.wakeup_fd(thread), &mut [0; 8]), Ok(8), "{thread:?}");
        }
    }
}
