//! A client address that is served: sees when it is lost, and has it put on again when another program took it off.

use crate::addresses::{HostAddresses, check_free, kernel_failure, not_put_on};
use ip_address::watch::Change;
use ip_address::{ClientAddress, Interface, Interfaces};
use model::Win32Code;
use resource_types::{Call, Context, Failure, ServedAddress, Stream};
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::broadcast;
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::Instant;

/// So often within [`CONTEST`] an address is put on again; then two programs contend for the interface, and the resource fails.
const PUT_BACK_MAX: usize = 5;
const CONTEST: Duration = Duration::from_secs(600);

pub(crate) struct Served {
    address: ClientAddress,
    interface: Interface,
    changes: broadcast::Receiver<Change>,
    announcing: JoinHandle<()>,
    description: String,
    host: Rc<HostAddresses>,
    /// It was seen not to be there, and is to be put on again.
    missing: Cell<bool>,
    put_back: Vec<Instant>,
}

impl Served {
    pub(crate) fn new(
        host: Rc<HostAddresses>,
        address: ClientAddress,
        interface: Interface,
        changes: broadcast::Receiver<Change>,
        announcing: JoinHandle<()>,
        description: String,
    ) -> Served {
        let (missing, put_back) = (Cell::new(false), Vec::new());
        Served { address, interface, changes, announcing, description, host, missing, put_back }
    }

    /// An error if it cannot be served here any more.
    fn see(&self, change: &Change) -> Result<(), Failure> {
        match change {
            Change::Interface { index, ready: false } if *index == self.address.interface => Err(self.no_carrier()),
            Change::AddressGone { interface, address }
                if *interface == self.address.interface && *address == self.address.ip() =>
            {
                self.look()
            }
            Change::Lost => self.look(),
            _ => Ok(()),
        }
    }

    fn look(&self) -> Result<(), Failure> {
        let all = Interfaces::read().map_err(|error| kernel_failure("the interfaces cannot be read", &error))?;
        let interface = all.0.get(&self.address.interface).filter(|interface| interface.ready);
        let interface = interface.ok_or_else(|| self.no_carrier())?;
        self.missing.set(!interface.subnets.iter().any(|own| own.address == self.address.ip()));
        Ok(())
    }

    fn no_carrier(&self) -> Failure {
        let message = format!("the interface {} is down or has lost its carrier", self.interface.name);
        Failure::new(Win32Code::ERROR_NETWORK_NOT_AVAILABLE, message)
    }

    /// The lease and the gate are as they were, so all that has to be known is that no other machine has taken the address meanwhile.
    async fn put_on_again(&mut self, context: &Context) -> Result<(), Failure> {
        let (ip, interface) = (self.address.ip(), &self.interface.name);
        self.put_back.retain(|then| then.elapsed() < CONTEST);
        if self.put_back.len() >= PUT_BACK_MAX {
            let message = format!(
                "another program has taken {ip} off {interface} {} times within {} minutes: it manages the interface and is \
                 to leave addresses alone that it does not know",
                PUT_BACK_MAX + 1,
                CONTEST.as_secs() / 60
            );
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message));
        }
        let keeper = self.host.keeper();
        keeper.miss(self.address).await.map_err(|error| not_put_on(&self.address, &error))?;
        check_free(self.interface.clone(), ip).await?;
        keeper.put_back(self.address).await.map_err(|error| not_put_on(&self.address, &error))?;
        self.missing.set(false);
        self.put_back.push(Instant::now());
        context.log(Stream::Host, &format!("another program took {ip} off {interface}; it is there again"));
        let announcing = self.host.announce(&self.interface, ip);
        let announcing = announcing.map_err(|error| kernel_failure("the address cannot be announced", &error))?;
        std::mem::replace(&mut self.announcing, announcing).abort();
        Ok(())
    }
}

impl ServedAddress for Served {
    fn lost<'a>(&'a mut self, context: &'a Context) -> Call<'a, Failure> {
        Box::pin(async {
            loop {
                // Also when this was cut off before the address was on again.
                if self.missing.get()
                    && let Err(failure) = self.put_on_again(context).await
                {
                    return failure;
                }
                let change = match self.changes.recv().await {
                    Ok(change) => change,
                    Err(broadcast::error::RecvError::Lagged(_)) => Change::Lost,
                    // The watch has ended with an error; the checks go on.
                    Err(broadcast::error::RecvError::Closed) => std::future::pending().await,
                };
                if let Err(failure) = self.see(&change) {
                    return failure;
                }
            }
        })
    }

    fn check(&self) -> Result<(), Failure> {
        self.look()
    }

    fn description(&self) -> String {
        self.description.clone()
    }
}

impl Drop for Served {
    /// Begins to take the address off; the end of the attempt waits for that.
    fn drop(&mut self) {
        self.announcing.abort();
        self.host.names.serve_no_more(self.address.ip());
        let (host, address) = (Rc::clone(&self.host), self.address);
        spawn_local(async move { host.keeper().take_off(address).await });
    }
}
