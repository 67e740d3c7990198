//! A TCP port for the health probes of load balancers. Accepting the connection is the response.
//!
//! The kernel completes connections even for a stopped process. The backlog is therefore minimal, so that repeated
//! probes of a frozen owner get no response. The port is closed while the lease is expired.

use resource_types::{Call, ProbeResponder};
use std::cell::{Cell, RefCell};
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::{Notify, watch};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{sleep, timeout};

/// The smallest backlog that the kernel accepts.
const BACKLOG: u32 = 1;
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct ProbePort {
    shared: Rc<Shared>,
    serving: JoinHandle<()>,
}

#[derive(Default)]
struct Shared {
    problem: RefCell<Option<String>>,
    accepted: Cell<u64>,
    probed: Notify,
}

impl ProbePort {
    pub(crate) fn open(port: u16, lease_expiry: watch::Receiver<bool>) -> ProbePort {
        let shared = Rc::<Shared>::default();
        let listener = shared.listen(port);
        let serving = spawn_local({
            let shared = Rc::clone(&shared);
            async move { shared.serve_under_lease(port, listener, lease_expiry).await }
        });
        ProbePort { shared, serving }
    }
}

impl Shared {
    fn listen(&self, port: u16) -> Option<TcpListener> {
        match listen(port) {
            Ok(listener) => {
                self.problem.take();
                Some(listener)
            }
            Err(error) => {
                self.problem.replace(Some(error.to_string()));
                None
            }
        }
    }

    async fn serve_under_lease(&self, port: u16, mut listener: Option<TcpListener>, mut expiry: watch::Receiver<bool>) {
        loop {
            tokio::select! {
                biased;
                Ok(_) = expiry.wait_for(|has_expired| *has_expired) => {}
                () = self.serve(port, listener) => {}
            }
            // The probes that are refused from now on must not count as missed.
            self.count_probe();
            if expiry.wait_for(|has_expired| !has_expired).await.is_err() {
                return;
            }
            listener = self.listen(port);
        }
    }

    fn count_probe(&self) {
        self.accepted.update(|accepted| accepted + 1);
        self.probed.notify_one();
    }

    async fn serve(&self, port: u16, mut listener: Option<TcpListener>) {
        loop {
            let Some(listening) = &listener else {
                sleep(RETRY_INTERVAL).await;
                listener = self.listen(port);
                continue;
            };
            match listening.accept().await {
                Ok(_) => self.count_probe(),
                // The client has already disconnected, or there are too many open files.
                Err(_) => sleep(RETRY_INTERVAL).await,
            }
        }
    }
}

/// Listens on all addresses, of both IPv4 and IPv6 if the machine has both.
fn listen(port: u16) -> io::Result<TcpListener> {
    let bound = |socket: TcpSocket, address: SocketAddr| {
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        socket.listen(BACKLOG)
    };
    let dual_stack = TcpSocket::new_v6().and_then(|socket| bound(socket, (Ipv6Addr::UNSPECIFIED, port).into()));
    match dual_stack {
        Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
            bound(TcpSocket::new_v4()?, (Ipv4Addr::UNSPECIFIED, port).into())
        }
        dual_stack => dual_stack,
    }
}

impl ProbeResponder for ProbePort {
    fn problem(&self) -> Option<String> {
        self.shared.problem.borrow().clone()
    }

    fn wait_for_probe(&mut self, limit: Duration) -> Call<'_, bool> {
        Box::pin(async move {
            let probe = async {
                while self.shared.accepted.get() == 0 {
                    self.shared.probed.notified().await;
                }
            };
            let answered = timeout(limit, probe).await.is_ok();
            self.shared.accepted.set(0);
            answered
        })
    }
}

impl Drop for ProbePort {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpStream;
    use tokio::task::LocalSet;

    #[tokio::test(flavor = "current_thread")]
    async fn port_is_bound_once_free_and_closed_without_lease_or_on_drop() {
        LocalSet::new()
            .run_until(async {
                let other = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
                let port = other.local_addr().unwrap().port();
                let lease_expiry = watch::Sender::new(false);
                let mut probe_port = ProbePort::open(port, lease_expiry.subscribe());
                assert!(probe_port.problem().is_some(), "another program has it");
                drop(other);
                let connect = || TcpStream::connect(("127.0.0.1", port));
                let probe = async {
                    while connect().await.is_err() {
                        sleep(Duration::from_millis(10)).await;
                    }
                };
                let (answered, ()) = tokio::join!(probe_port.wait_for_probe(Duration::from_secs(60)), probe);
                assert!(answered && probe_port.problem().is_none());
                assert!(!probe_port.wait_for_probe(Duration::from_millis(1)).await);
                for has_expired in [true, false] {
                    lease_expiry.send_replace(has_expired);
                    while connect().await.is_ok() == has_expired {
                        tokio::task::yield_now().await;
                    }
                }
                drop(probe_port);
                while connect().await.is_ok() {
                    tokio::task::yield_now().await;
                }
            })
            .await;
    }
}
