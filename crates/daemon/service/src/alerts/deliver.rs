//! One try to deliver an alert.

use super::message::Message;
use crate::api::ClientApi;
use crate::posting::post;
use crate::program::Program;
use api::alert::Way;
use cluster_state::State;
use ring::hmac;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Proves to a webhook that it was this cluster: HMAC-SHA256 of the body with the secret that both know.
const SIGNATURE: &str = "X-Quorate-Signature";
const PROGRAM_LIMIT: Duration = Duration::from_secs(30);
/// Where the program for mail is if not in the path.
const FOLDERS_OF_SENDMAIL: [&str; 3] = ["/usr/sbin", "/usr/lib", "/usr/bin"];

/// Answers why it was not delivered.
pub async fn deliver(api: &ClientApi, state: &State, way: &Way, message: &Message) -> Result<(), String> {
    match way {
        Way::Command { line, user } => {
            let mut variables = message.variables();
            // So that `quorate` finds this cluster there.
            variables.push(("QUORATE_CLUSTER", api.settings.socket.display().to_string()));
            let program = Program { words: words(line, user), variables, input: message.to_json() };
            // It may be missing on this node alone.
            program.run_niced(PROGRAM_LIMIT).await.map_err(|why| format!("on {} {why}", message.node))
        }
        Way::Webhook { url, secret, text_only, .. } => {
            let (url, secret) = (open(api, state, url)?, open(api, state, secret)?);
            call(&url, &secret, if *text_only { message.to_text_json() } else { message.to_json() }).await
        }
        Way::Mail { to } => {
            let sendmail =
                sendmail().ok_or_else(|| format!("{} has no program sendmail, which sends mail", message.node))?;
            let words = [sendmail.as_str(), "-i"].into_iter().chain(to.iter().map(String::as_str)).collect();
            Program { words, variables: Vec::new(), input: message.to_mail(to) }.run_niced(PROGRAM_LIMIT).await
        }
    }
}

/// The program that every system for mail brings along.
fn sendmail() -> Option<String> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut folders = std::env::split_paths(&path).chain(FOLDERS_OF_SENDMAIL.map(PathBuf::from));
    folders.find_map(|folder| {
        folder.join("sendmail").into_os_string().into_string().ok().filter(|it| Path::new(it).exists())
    })
}

fn words<'a>(line: &'a str, user: &'a str) -> Vec<&'a str> {
    let shell = ["/bin/sh", "-c", line];
    match user {
        "" => shell.to_vec(),
        user => [&["runuser", "-u", user, "--"][..], &shell].concat(),
    }
}

/// What the cluster has encrypted in the name of the resource that every cluster has.
fn open(api: &ClientApi, state: &State, text: &str) -> Result<String, String> {
    let resource = state.config().cluster.cluster_name_resource.ok_or("there is no cluster yet")?;
    let opened = api.vault.open_text(state, resource, text);
    opened.map_err(|refusal| format!("its URL cannot be read: {}", refusal.message))
}

async fn call(url: &str, secret: &str, body: Vec<u8>) -> Result<(), String> {
    let signature = format!("sha256={}", sign(secret, &body));
    let headers = [(SIGNATURE, signature.as_str())];
    post(url, if secret.is_empty() { &[] } else { &headers }, body).await
}

fn sign(secret: &str, body: &[u8]) -> String {
    model::to_hex(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), body).as_ref())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::TcpListener;

    /// A server that answers one call with this status, and gives back what it was asked.
    fn server(status: &'static str) -> (String, std::thread::JoinHandle<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}/hook?token=secret", listener.local_addr().expect("bound"));
        let asked = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("a caller");
            let (mut asked, mut piece) = (Vec::new(), [0; 1_024]);
            while !asked.ends_with(b"}") {
                let length = stream.read(&mut piece).expect("a question");
                asked.extend_from_slice(&piece[..length]);
            }
            let answer = format!("HTTP/1.1 {status}\r\nContent-Length: 4\r\nConnection: close\r\n\r\nbusy");
            stream.write_all(answer.as_bytes()).expect("it is read");
            String::from_utf8(asked).expect("text")
        });
        (url, asked)
    }

    #[tokio::test]
    async fn a_webhook_gets_the_event_and_a_proof_of_who_sends_it() {
        let (url, asked) = server("204 No Content");
        assert_eq!(call(&url, "key", b"{}".to_vec()).await, Ok(()));
        let asked = asked.join().expect("it was asked").to_lowercase();
        assert!(asked.starts_with("post /hook?token=secret http/1.1"), "{asked}");
        assert!(asked.contains("content-type: application/json"), "{asked}");
        assert!(asked.contains(&format!("x-quorate-signature: sha256={}", sign("key", b"{}"))), "{asked}");
    }

    #[tokio::test]
    async fn a_refusal_says_why_and_keeps_the_secret() {
        let (url, asked) = server("503 Service Unavailable");
        assert_eq!(call(&url, "", b"{}".to_vec()).await, Err("it answers 503 Service Unavailable: busy".into()));
        assert!(!asked.join().expect("it was asked").to_lowercase().contains("x-quorate-signature"));
        // There is no answer any more.
        let why = call(&url, "", b"{}".to_vec()).await.expect_err("the server has ended");
        assert!(!why.contains("secret"), "{why}");
    }

    /// RFC 4231, test case 2.
    #[test]
    fn the_proof_is_a_common_one() {
        let signature = "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843";
        assert_eq!(sign("Jefe", b"what do ya want for nothing?"), signature);
    }

    #[test]
    fn a_command_runs_as_somebody_else_only_when_one_is_named() {
        assert_eq!(words("true", ""), ["/bin/sh", "-c", "true"]);
        assert_eq!(words("true", "nobody"), ["runuser", "-u", "nobody", "--", "/bin/sh", "-c", "true"]);
    }
}
