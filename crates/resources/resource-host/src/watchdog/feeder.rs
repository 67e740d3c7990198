//! `quorate resource-watchdog`: feeds the watchdog for as long as this machine is known to be harmless (leases 35).
//!
//! It is a process of its own because the promise to other nodes outlives the host that has made it, and because both
//! opening and closing the device would feed it. The next host takes it over once it has cleaned up.

use super::device::Device;
use crate::lease::clock::boot_now;
use crate::leftovers;
use crate::wire::{FrameReader, encode_frame};
use host_proto::host::{ToFeeder, to_feeder};
use model::BootTime;
use model::watchdog::{WatchdogStatus, WatchdogTimes};
use proto::watchdog::{status_to_wire, times_from_wire};
use std::io;
use std::os::fd::AsFd;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{MissedTickBehavior, interval};

/// A quarter of the shortest timeout that a device can have.
const FEED_INTERVAL: Duration = Duration::from_millis(250);

type Connection = (FrameReader<OwnedReadHalf>, OwnedWriteHalf);

/// Serves the hosts that connect to the socket on standard input, until the watchdog is stopped and no host is left.
pub(crate) fn run(state_dir: &Path) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime.and_then(|runtime| runtime.block_on(serve(state_dir))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

async fn serve(state_dir: &Path) -> io::Result<()> {
    // Under another name it survives `pkill quorate`, which would otherwise reset the machine.
    rustix::thread::set_name(c"watchdog-feeder")?;
    crate::realtime::lock_memory();
    crate::realtime::set_thread_priority();
    let mut terminate = signal(SignalKind::terminate())?;
    let _ignored = (signal(SignalKind::interrupt())?, signal(SignalKind::hangup())?);
    let listener = std::os::unix::net::UnixListener::from(io::stdin().as_fd().try_clone_to_owned()?);
    let listener = UnixListener::from_std(listener)?;
    let mut ticks = interval(FEED_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut feeder = Feeder::default();
    let mut host = Some(accept(&listener).await?);
    while host.is_some() || feeder.device.is_some() {
        tokio::select! {
            // A message may shorten the deadline, so it comes before the next feed.
            biased;
            message = receive(&mut host) => match message.zip(host.as_mut()) {
                Some((message, (_, writer))) => if let Some(status) = feeder.handle(message) {
                    // If the host is gone, the next read says so.
                    let _ = writer.write_all(&encode_frame(&status_to_wire(&status))).await;
                },
                None => host = None,
            },
            Ok(next) = accept(&listener) => host = Some(next),
            _ = ticks.tick() => {
                feeder.feed();
                if host.is_none() && feeder.times.is_some() && leftovers::are_harmless(state_dir).unwrap_or(false) {
                    feeder.disarm();
                }
            }
            // Only a device that cannot be stopped is left, and the machine is shutting down.
            _ = terminate.recv() => if host.is_none() && feeder.times.is_none() {
                break;
            },
        }
    }
    Ok(())
}

async fn accept(listener: &UnixListener) -> io::Result<Connection> {
    let (reader, writer) = crate::unix_socket::accept_own_user(listener).await?.into_split();
    Ok((FrameReader::new(reader), writer))
}

/// Returns `None` when the host is gone, and never while there is none.
async fn receive(host: &mut Option<Connection>) -> Option<ToFeeder> {
    match host {
        Some((reader, _)) => reader.next().await.ok().flatten(),
        None => std::future::pending().await,
    }
}

#[derive(Default)]
struct Feeder {
    device: Option<Device>,
    /// Set while the watchdog is armed. Otherwise an open device is always fed.
    times: Option<WatchdogTimes>,
    safe_until: BootTime,
}

impl Feeder {
    /// Returns the answer, if the message needs one.
    fn handle(&mut self, message: ToFeeder) -> Option<WatchdogStatus> {
        self.safe_until = BootTime(message.safe_until_ns);
        Some(match message.request? {
            to_feeder::Request::Arm(times) => match self.arm(times_from_wire(times)) {
                Ok(times) => WatchdogStatus::Armed(times),
                Err(error) => WatchdogStatus::Failed(error.to_string()),
            },
            to_feeder::Request::Disarm(_) => {
                self.disarm();
                WatchdogStatus::Off
            }
        })
    }

    fn arm(&mut self, wanted: WatchdogTimes) -> io::Result<WatchdogTimes> {
        let device = self.device.take().map_or_else(Device::open, Ok)?;
        let timeout_s = self.device.insert(device).set_timeout(wanted.timeout_s).inspect_err(|_| {
            // A watchdog that the cluster already relies on stays as it is.
            if self.times.is_none() {
                self.disarm();
            }
        })?;
        let times = *self.times.insert(WatchdogTimes::new(timeout_s, wanted.stop_ms));
        // This revokes the permission to close a device that was kept open.
        self.feed();
        Ok(times)
    }

    fn disarm(&mut self) {
        self.times = None;
        self.device = self.device.take().and_then(Device::stop);
    }

    fn feed(&mut self) {
        let Some(device) = &mut self.device else { return };
        match self.times {
            Some(times) if boot_now() >= times.feed_until(self.safe_until) => {}
            Some(_) => device.feed(),
            // The next tick retries.
            None => drop(device.allow_close()),
        }
    }
}
