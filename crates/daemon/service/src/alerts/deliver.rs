//! A single attempt to deliver an alert by command, webhook or mail.

use super::message::Message;
use crate::api_handle::ClientApi;
use crate::system::http_post::{PostError, post};
use crate::system::subprocess::{niced, niced_shell};
use api::alert::Way;
use cluster_state::State;
use model::Refusal;
use os::ProgramError;
use ring::hmac;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Header that authenticates the cluster to a webhook: HMAC-SHA256 of the body with the shared secret.
const SIGNATURE_HEADER: &str = "X-Quorate-Signature";
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(30);

/// Why an alert was not delivered.
#[derive(Debug, thiserror::Error)]
pub enum DeliveryError {
    #[error("on {node} {source}")]
    Command { node: String, source: ProgramError },
    #[error("there is no cluster yet")]
    NoCluster,
    #[error("its URL cannot be read: {}", .0.message)]
    Decrypt(#[source] Refusal),
    #[error(transparent)]
    Webhook(#[from] PostError),
    #[error("cannot send mail: sendmail is not installed on {node}")]
    NoSendmail { node: String },
    #[error(transparent)]
    Sendmail(ProgramError),
}

/// Directories searched for `sendmail` after `PATH`.
const SENDMAIL_DIRECTORIES: [&str; 3] = ["/usr/sbin", "/usr/lib", "/usr/bin"];

/// Delivers `message` once.
pub async fn deliver(api: &ClientApi, state: &State, way: &Way, message: &Message) -> Result<(), DeliveryError> {
    match way {
        Way::Command { line, user } => {
            let mut env = message.env_vars();
            // Lets the command's own calls of `quorate` reach this cluster.
            env.push(("QUORATE_CLUSTER", api.settings.socket.display().to_string()));
            let program = niced_shell(line, user).envs(env).input(message.to_json());
            // Name the node: the program may be missing only here.
            program
                .timeout(PROGRAM_TIMEOUT)
                .run()
                .await
                .map_err(|source| DeliveryError::Command { node: message.node.clone(), source })
        }
        Way::Webhook { url, secret, text_only, .. } => {
            let (url, secret) = (decrypt(api, state, url)?, decrypt(api, state, secret)?);
            let body = if *text_only { message.to_text_json() } else { message.to_json() };
            Ok(post_webhook(&url, &secret, body).await?)
        }
        Way::Mail { to } => {
            let sendmail = sendmail().ok_or_else(|| DeliveryError::NoSendmail { node: message.node.clone() })?;
            let args: Vec<&str> = [sendmail.as_str(), "-i"].into_iter().chain(to.iter().map(String::as_str)).collect();
            let program = niced(&args).input(message.to_mail(to));
            program.timeout(PROGRAM_TIMEOUT).run().await.map_err(DeliveryError::Sendmail)
        }
    }
}

/// Finds `sendmail`, which every mail transfer agent provides.
fn sendmail() -> Option<String> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut directories = std::env::split_paths(&path).chain(SENDMAIL_DIRECTORIES.map(PathBuf::from));
    directories.find_map(|directory| {
        directory.join("sendmail").into_os_string().into_string().ok().filter(|it| Path::new(it).exists())
    })
}

/// Decrypts text that was encrypted for the cluster name resource, which every cluster has.
fn decrypt(api: &ClientApi, state: &State, text: &str) -> Result<String, DeliveryError> {
    let resource = state.config().cluster.cluster_name_resource.ok_or(DeliveryError::NoCluster)?;
    let decrypted = api.vault.decrypt_text(state, resource, text);
    decrypted.map_err(DeliveryError::Decrypt)
}

async fn post_webhook(url: &str, secret: &str, body: Vec<u8>) -> Result<(), PostError> {
    let signature = format!("sha256={}", sign(secret, &body));
    let headers = [(SIGNATURE_HEADER, signature.as_str())];
    post(url, if secret.is_empty() { &[] } else { &headers }, body).await
}

fn sign(secret: &str, body: &[u8]) -> String {
    hex::encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), body).as_ref())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::TcpListener;

    /// Starts an HTTP server that responds to one request with `status` and returns that request.
    fn server(status: &'static str) -> (String, std::thread::JoinHandle<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}/hook?token=secret", listener.local_addr().expect("bound"));
        let request = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("a caller");
            let (mut request, mut chunk) = (Vec::new(), [0; 1_024]);
            while !request.ends_with(b"}") {
                let length = stream.read(&mut chunk).expect("a question");
                request.extend_from_slice(&chunk[..length]);
            }
            let response = format!("HTTP/1.1 {status}\r\nContent-Length: 4\r\nConnection: close\r\n\r\nbusy");
            stream.write_all(response.as_bytes()).expect("it is read");
            String::from_utf8(request).expect("text")
        });
        (url, request)
    }

    #[tokio::test]
    async fn webhook_receives_signed_json() {
        let (url, request) = server("204 No Content");
        post_webhook(&url, "key", b"{}".to_vec()).await.unwrap();
        let request = request.join().expect("it was asked").to_lowercase();
        assert!(request.starts_with("post /hook?token=secret http/1.1"), "{request}");
        assert!(request.contains("content-type: application/json"), "{request}");
        assert!(request.contains(&format!("x-quorate-signature: sha256={}", sign("key", b"{}"))), "{request}");
    }

    #[tokio::test]
    async fn webhook_error_gives_the_reason_but_not_the_url_secret() {
        let (url, request) = server("503 Service Unavailable");
        assert_eq!(
            post_webhook(&url, "", b"{}".to_vec()).await.unwrap_err().to_string(),
            "it answers 503 Service Unavailable: busy"
        );
        assert!(!request.join().expect("it was asked").to_lowercase().contains("x-quorate-signature"));
        // The server has exited, so this request fails.
        let why = post_webhook(&url, "", b"{}".to_vec()).await.expect_err("the server has ended").to_string();
        assert!(!why.contains("secret"), "{why}");
    }

    /// RFC 4231, test case 2.
    #[test]
    fn signature_is_standard_hmac_sha256() {
        let signature = "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843";
        assert_eq!(sign("Jefe", b"what do ya want for nothing?"), signature);
    }
}
