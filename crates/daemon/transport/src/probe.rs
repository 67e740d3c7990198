//! Asks whether a node that is said to be off answers after all.

use model::PublicKey;
use std::time::Duration;
use tls::Credentials;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Covers one lost SYN.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(1_500);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns whether the service with this key listens at the address. Another program there, such as the service of a
/// new machine, does not count. One that hangs does, because it may be that service.
pub async fn answers(address: &str, key: Option<PublicKey>) -> bool {
    let Ok(Ok(stream)) = timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await else { return false };
    // The caller makes no request, and so needs no key that anybody knows.
    let nobody = Credentials::new(&[0; 32], "probe");
    !matches!(timeout(HANDSHAKE_TIMEOUT, tls::open(stream, key, &nobody)).await, Ok(Err(_)))
}
