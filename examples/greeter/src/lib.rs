//! An example resource library. It greets each client that connects to its port with the name of the node that it runs
//! on.
//!
//! ```sh
//! cargo build --release                       # target/release/libgreeter.so, to be copied to the same path on every node
//! quorate resource-type create Greeter --dll-name /usr/lib/quorate/libgreeter.so
//! quorate resource create Hello --group Web --type Greeter
//! quorate resource set Hello Port=7000 Greeting=Welcome
//! ```

use quorate_resource::{Context, Error, Level, Pending, Resource};
use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{JoinHandle, sleep, spawn};
use std::time::Duration;

const IO_TIMEOUT: Duration = Duration::from_secs(2);
/// Delay between attempts to bind the port.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

struct Greeter {
    address: SocketAddr,
    greeting: String,
    /// The server thread and its stop flag.
    server: Mutex<Option<(JoinHandle<()>, Arc<AtomicBool>)>>,
}

impl Resource for Greeter {
    fn open(context: &Context) -> Result<Greeter, Error> {
        let port = context.property("Port").ok_or("Port is not set")?;
        let port = port.parse().map_err(|_| format!("Port is {port}, which is no port"))?;
        let greeting = context.property("Greeting").unwrap_or("Hello");
        let node = context.variable("QUORATE_NODE").unwrap_or_default();
        Ok(Greeter {
            address: (Ipv4Addr::LOCALHOST, port).into(),
            greeting: format!("{greeting} from {node}\n"),
            server: Mutex::new(None),
        })
    }

    /// Starts the server, retrying while the port is in use.
    fn online(&self, pending: &Pending) -> Result<(), Error> {
        let listener = loop {
            match TcpListener::bind(self.address) {
                Ok(listener) => break listener,
                Err(error) if error.kind() == ErrorKind::AddrInUse && pending.progress() => sleep(RETRY_INTERVAL),
                Err(error) => return Err(format!("{} cannot be used: {error}", self.address).into()),
            }
        };
        let stop = Arc::new(AtomicBool::new(false));
        let (greeting, should_stop) = (self.greeting.clone(), Arc::clone(&stop));
        let server = spawn(move || {
            for client in listener.incoming() {
                if should_stop.load(Ordering::SeqCst) {
                    return;
                }
                // Ignore errors: the client may have disconnected already.
                let _ = client.and_then(|mut client| client.write_all(greeting.as_bytes()));
            }
        });
        *self.server.lock().unwrap() = Some((server, stop));
        pending.context().log(Level::Information, &format!("listening on {}", self.address));
        Ok(())
    }

    fn terminate(&self) {
        let Some((server, stop)) = self.server.lock().unwrap().take() else { return };
        stop.store(true, Ordering::SeqCst);
        // The server checks the flag only after an accept, so connect to wake it.
        drop(TcpStream::connect_timeout(&self.address, IO_TIMEOUT));
        let _ = server.join();
    }

    fn looks_alive(&self) -> bool {
        self.server.lock().unwrap().as_ref().is_some_and(|(server, _)| !server.is_finished())
    }

    fn is_alive(&self) -> bool {
        let greeted = TcpStream::connect_timeout(&self.address, IO_TIMEOUT).and_then(|mut client| {
            client.set_read_timeout(Some(IO_TIMEOUT))?;
            let mut text = String::new();
            client.read_to_string(&mut text)?;
            Ok(text == self.greeting)
        });
        greeted.unwrap_or(false)
    }
}

quorate_resource::export!(Greeter);
