//! The host's own copy of the lease, and its own timer (leases 7, 8).

pub(crate) mod clock;
pub mod guard;
pub(crate) mod guard_link;
pub(crate) mod keeper;
pub(crate) mod watchdog;

use crate::async_fd::watch;
use clock::{boot_now, create_boot_timer, set_boot_timer};
use model::BootTime;
use rustix::event::{EventfdFlags, eventfd};
use rustix::io::Errno;
use std::cell::Cell;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::unix::AsyncFd;

/// The end of a lease counts in its lowest bits how often the lease was cut short. What was said before the last time is old news,
/// however late it comes from another thread. It makes the end earlier by less than a microsecond.
const CUT_COUNT_MASK: u64 = 0xff;
/// Between two looks whether the other thread has taken a renewal.
const READER_POLL_INTERVAL: Duration = Duration::from_micros(50);

/// Whether an end of the lease takes the place of the one that is known.
pub(crate) fn supersedes(until: BootTime, known: BootTime) -> bool {
    let cuts = (until.0 as u8).wrapping_sub(known.0 as u8).cast_signed();
    cuts > 0 || cuts == 0 && until > known
}

/// What comes through the pipe. Shared by the host's two threads: each takes what waits there when it needs to know, and tells the
/// other.
pub(crate) struct Renewals {
    /// Each renewal is the 8 little-endian bytes of a new `until`.
    pipe: OwnedFd,
    /// The latest end of the lease that was told; 0 before the first renewal.
    until: AtomicU64,
    /// Threads that may have read a renewal which is not in `until` yet.
    active_readers: AtomicUsize,
    /// Becomes readable with each renewal: for the main thread, and for the keeper.
    wakeup_fd: [OwnedFd; 2],
}

/// What is told of renewals.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LeaseThread {
    Main = 0,
    Keeper = 1,
}

impl Renewals {
    /// Takes the reading end of the pipe.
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

    /// Takes what waits in the pipe; false when no process can write to it any more.
    pub(crate) fn drain(&self) -> io::Result<bool> {
        self.active_readers.fetch_add(1, Ordering::SeqCst);
        let is_open = self.read_pipe();
        self.active_readers.fetch_sub(1, Ordering::SeqCst);
        is_open
    }

    /// Until what the other thread has read counts. This is no lock, because the keeper must never wait for the main thread.
    fn wait_for_readers(&self) {
        while self.active_readers.load(Ordering::SeqCst) > 0 {
            std::thread::sleep(READER_POLL_INTERVAL);
        }
    }

    fn read_pipe(&self) -> io::Result<bool> {
        let mut buffer = [0; 512];
        loop {
            // Before it reads: the other thread may cut the lease meanwhile.
            let cuts = self.until.load(Ordering::Acquire) & CUT_COUNT_MASK;
            match rustix::io::read(&self.pipe, &mut buffer) {
                Ok(0) => return Ok(false),
                // Each renewal is written as a whole, and the buffer holds a whole number of them.
                Ok(length) => buffer[..length].as_chunks().0.iter().for_each(|renewal| self.renew(*renewal, cuts)),
                Err(Errno::AGAIN) => return Ok(true),
                Err(Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Takes the latest end that was ever told; a lease that has ended is not revived.
    fn renew(&self, renewal: [u8; 8], cuts: u64) {
        let until = u64::from_le_bytes(renewal) & !CUT_COUNT_MASK | cuts;
        let extends = |known| {
            let is_new = until > known && known & CUT_COUNT_MASK == cuts;
            (is_new && (known == 0 || boot_now() < BootTime(known))).then_some(until)
        };
        if self.until.fetch_update(Ordering::AcqRel, Ordering::Acquire, extends).is_ok() {
            self.wake_threads();
        }
    }

    /// The lease ends then, and no later end that was told before counts any more.
    pub(crate) fn cut(&self, until: BootTime) -> io::Result<()> {
        self.drain()?;
        let shortens = |known: u64| {
            let cut = until.0 & !CUT_COUNT_MASK | u64::from((known as u8).wrapping_add(1));
            (until.0 < known && boot_now() < BootTime(known)).then_some(cut)
        };
        if self.until.fetch_update(Ordering::AcqRel, Ordering::Acquire, shortens).is_ok() {
            self.wake_threads();
        }
        Ok(())
    }

    fn wake_threads(&self) {
        for wakeup in &self.wakeup_fd {
            // Full: then it is readable already.
            let _ = rustix::io::write(wakeup, &1u64.to_ne_bytes());
        }
    }
}

/// Nothing starts unless the boot clock is before `until`. There is no lease before the first renewal, and none ever again
/// once it has ended or was given up.
pub(crate) struct Lease {
    renewals: Arc<Renewals>,
    wakeup: AsyncFd<OwnedFd>,
    /// Nothing may start any more, whatever the clock says.
    given_up: Cell<bool>,
    timer: AsyncFd<OwnedFd>,
}

impl Lease {
    /// Must be called within the runtime.
    pub(crate) fn new(renewals: Arc<Renewals>) -> io::Result<Lease> {
        let wakeup = watch(renewals.wakeup_fd(LeaseThread::Main).try_clone()?)?;
        Ok(Lease { renewals, wakeup, given_up: Cell::new(false), timer: watch(create_boot_timer()?)? })
    }

    pub(crate) fn until(&self) -> Option<BootTime> {
        self.renewals.until()
    }

    /// Whether something may be started now. Looks into the pipe first: a renewal that was sent before the message that asks
    /// for the start must count, though it came another way.
    pub(crate) fn is_held(&self) -> bool {
        // What cannot be read does not prolong the lease.
        let _ = self.renewals.drain();
        if self.until().is_none() {
            self.renewals.wait_for_readers();
        }
        !self.given_up.get() && self.until().is_some_and(|until| boot_now() < until)
    }

    /// An earlier end than the one that was told (leases 17).
    pub(crate) fn cut(&self, until: BootTime) -> io::Result<()> {
        self.renewals.cut(until)
    }

    pub(crate) fn give_up(&self) {
        self.given_up.set(true);
    }

    /// Ends when a lease that was held has ended.
    pub(crate) async fn expired(&self) -> io::Result<()> {
        loop {
            if self.until().is_some_and(|until| boot_now() >= until) && !self.is_held() {
                return Ok(());
            }
            // The timer was set for `until`; when it fired for an earlier one, it was set again by the renewal.
            self.timer.readable().await?.clear_ready();
        }
    }

    /// Follows the renewals for as long as it is polled.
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
            // Emptied before the next look at what it told of.
            let _ = rustix::io::read(self.wakeup.get_ref(), &mut [0; 8]);
            ready.clear_ready();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::pipe::pipe;

    fn lease() -> (Lease, OwnedFd) {
        let (receiver, sender) = pipe().unwrap();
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
        renew(&sender, started_at.plus_ms(40));
        renew(&sender, started_at.plus_ms(10));
        assert!(lease.is_held(), "a renewal counts as soon as it was sent");
        tokio::select! {
            ended = lease.expired() => ended.unwrap(),
            followed = lease.track_renewals() => followed.unwrap(),
        }
        assert!(boot_now() >= started_at.plus_ms(40), "a renewal never shortens a lease");
        renew(&sender, boot_now().plus_ms(1_000));
        assert!(!lease.is_held(), "the end of a lease is final");
        drop(sender);
        assert!(!lease.renewals.drain().unwrap(), "the pipe has ended");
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
        lease.cut(started_at.plus_ms(50)).unwrap();
        let short = lease.until().unwrap();
        assert!(short <= started_at.plus_ms(50) && supersedes(short, long) && !supersedes(long, short));
        // Read by the other thread before the lease was cut, and taken after it.
        lease.renewals.renew(started_at.plus_ms(60_000).0.to_le_bytes(), 0);
        assert_eq!(lease.until(), Some(short));
        renew(&sender, started_at.plus_ms(100));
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
