//! Watches a client address that is being served. Detects its loss, and restores it if another program removed it.

use crate::network::addresses::{HostAddresses, add_failure, check_not_in_use, kernel_failure};
use ip_address::watch::Change;
use ip_address::{ClientAddress, Interface, Interfaces};
use model::Win32Code;
use resource_types::{Call, Context, Failure, ServedAddress, Stream};
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::{broadcast, watch};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::Instant;

/// Maximum number of restores within [`RESTORE_WINDOW`]. Beyond that, two programs are fighting over the interface, and
/// the resource fails.
const RESTORES_MAX: usize = 5;
const RESTORE_WINDOW: Duration = Duration::from_secs(600);

pub(crate) struct ActiveAddress {
    address: ClientAddress,
    interface: Interface,
    changes: broadcast::Receiver<Change>,
    announcing: JoinHandle<()>,
    description: String,
    host: Rc<HostAddresses>,
    /// Set if the address was found missing and must be restored.
    missing: Cell<bool>,
    restored_at: Vec<Instant>,
    lease_expiry: watch::Receiver<bool>,
}

impl ActiveAddress {
    pub(crate) fn new(
        host: Rc<HostAddresses>,
        address: ClientAddress,
        interface: Interface,
        changes: broadcast::Receiver<Change>,
        announcing: JoinHandle<()>,
        description: String,
    ) -> ActiveAddress {
        let (missing, restored_at) = (Cell::new(false), Vec::new());
        let lease_expiry = host.lease.watch_expiry();
        ActiveAddress { address, interface, changes, announcing, description, host, missing, restored_at, lease_expiry }
    }

    /// Handles an interface change. Fails if the address can no longer be served here.
    fn handle_change(&self, change: &Change) -> Result<(), Failure> {
        match change {
            Change::Interface { index, ready: false } if *index == self.address.interface => Err(self.no_carrier()),
            Change::AddressGone { interface, address }
                if *interface == self.address.interface && *address == self.address.ip() =>
            {
                self.check_interface()
            }
            Change::Overflow => self.check_interface(),
            _ => Ok(()),
        }
    }

    fn check_interface(&self) -> Result<(), Failure> {
        let interfaces = Interfaces::read().map_err(|error| kernel_failure("the interfaces cannot be read", &error))?;
        let interface = interfaces.0.get(&self.address.interface).filter(|interface| interface.ready);
        let interface = interface.ok_or_else(|| self.no_carrier())?;
        self.missing.set(!interface.subnets.iter().any(|own| own.address == self.address.ip()));
        Ok(())
    }

    fn no_carrier(&self) -> Failure {
        let message = format!("the interface {} is down or has lost its carrier", self.interface.name);
        Failure::new(Win32Code::ERROR_NETWORK_NOT_AVAILABLE, message)
    }

    /// Restores the address. The lease and the gate are unchanged, so it is enough to check that no other machine has
    /// taken the address in the meantime.
    async fn restore(&mut self, context: &Context) -> Result<(), Failure> {
        let (ip, interface) = (self.address.ip(), &self.interface.name);
        self.restored_at.retain(|then| then.elapsed() < RESTORE_WINDOW);
        if self.restored_at.len() >= RESTORES_MAX {
            let message = format!(
                "another program has taken {ip} off {interface} {} times within {} minutes: it manages the \
                 interface and must be configured to leave unknown addresses alone",
                RESTORES_MAX + 1,
                RESTORE_WINDOW.as_secs() / 60
            );
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message));
        }
        let keeper = self.host.keeper();
        keeper.mark_missing(self.address).await.map_err(|error| add_failure(&self.address, &error))?;
        check_not_in_use(self.interface.clone(), ip).await?;
        keeper.restore_address(self.address).await.map_err(|error| add_failure(&self.address, &error))?;
        self.missing.set(false);
        self.restored_at.push(Instant::now());
        context.log(Stream::Host, &format!("another program removed {ip} from {interface}; it has been restored"));
        self.announce()
    }

    fn announce(&mut self) -> Result<(), Failure> {
        let announcing = self.host.announce(&self.interface, self.address.ip());
        let announcing = announcing.map_err(|error| kernel_failure("the address cannot be announced", &error))?;
        std::mem::replace(&mut self.announcing, announcing).abort();
        Ok(())
    }
}

impl ServedAddress for ActiveAddress {
    fn lost<'a>(&'a mut self, context: &'a Context) -> Call<'a, Failure> {
        Box::pin(async {
            loop {
                // This also resumes a restore that was interrupted.
                if self.missing.get()
                    && let Err(failure) = self.restore(context).await
                {
                    return failure;
                }
                let received = tokio::select! {
                    received = self.changes.recv() => received,
                    // This is not polled while the lease is expired, so the node has just thawed.
                    Ok(()) = self.lease_expiry.changed() => match self.announce() {
                        Ok(()) => continue,
                        Err(failure) => return failure,
                    },
                };
                let change = match received {
                    Ok(change) => change,
                    Err(broadcast::error::RecvError::Lagged(_)) => Change::Overflow,
                    // The interface watch has failed. The periodic health checks continue.
                    Err(broadcast::error::RecvError::Closed) => std::future::pending().await,
                };
                if let Err(failure) = self.handle_change(&change) {
                    return failure;
                }
            }
        })
    }

    fn check(&self) -> Result<(), Failure> {
        self.check_interface()
    }

    fn description(&self) -> String {
        self.description.clone()
    }
}

impl Drop for ActiveAddress {
    /// Starts to remove the address. The attempt's cleanup waits for the removal.
    fn drop(&mut self) {
        self.announcing.abort();
        self.host.names.remove_served(self.address.ip());
        let (host, address) = (Rc::clone(&self.host), self.address);
        // Without a lease, the release or the abort removes it after the resources that depend on it.
        if host.lease.is_held() {
            spawn_local(async move { host.keeper().remove_address(address).await });
        }
    }
}
