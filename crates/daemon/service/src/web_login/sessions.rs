//! Sessions of the web console, and their signed requests (docs/decisions/0021-web-console.md).
//!
//! Every local user can reach the port, and could even bind it while the service is down. So a browser never sends
//! anything replayable: it signs each request for one incarnation of the service, with a key that both have shared
//! since the login.

use crate::access::Principal;
use crate::secrets::random;
use model::security::sid::{Account, Sid};
use ring::hmac;
use std::fmt;
use std::str::FromStr;
use sys::Caller;

/// Lifetime of a session. It is limited because, for example, the user's groups may change.
const SESSION_TTL_MS: u64 = 12 * 3_600_000;

pub struct Sessions {
    secret: hmac::Key,
    /// Random id of this process, which invalidates signatures made for an earlier one.
    incarnation: String,
}

/// The credentials that a browser receives at login.
#[derive(Debug)]
pub struct SessionCredentials {
    /// Identifies the session. Not secret.
    pub name: String,
    /// The key with which the browser signs requests.
    pub key: String,
}

impl Sessions {
    /// `secret` must be the same in every incarnation of the node, so that sessions survive restarts.
    pub fn new(secret: impl AsRef<[u8]>) -> Sessions {
        let secret = hmac::Key::new(hmac::HMAC_SHA256, secret.as_ref());
        Sessions { secret, incarnation: hex::encode(random::<16>()) }
    }

    /// Starts a session. `now_ms` is wall-clock time, because sessions outlive the service.
    pub fn start_session(&self, principal: &Principal, now_ms: u64) -> Option<SessionCredentials> {
        let claim = format!("{}.{}", now_ms + SESSION_TTL_MS, SessionUser::from_principal(principal)?);
        let name = format!("{claim}.{}", hex::encode(self.claim_mac(&claim).as_ref()));
        Some(SessionCredentials { key: hex::encode(self.key_bytes(&name).as_ref()), name })
    }

    /// Returns the incarnation id, and a proof for the session's browser that it comes from this service.
    pub fn prove_identity(&self, name: &str, nonce: &str, now_ms: u64) -> Option<(&str, String)> {
        self.verify_session(name, now_ms)?;
        let proof = hmac::sign(&self.key_of(name), format!("service\n{nonce}\n{}", self.incarnation).as_bytes());
        Some((&self.incarnation, hex::encode(proof.as_ref())))
    }

    /// Verifies that a request was signed for this incarnation, and returns the signer. `request` is the method, the
    /// path with its query, and the body, separated by newlines.
    pub fn verify_request(&self, name: &str, signature: &str, request: &[u8], now_ms: u64) -> Option<Principal> {
        let user = self.verify_session(name, now_ms)?;
        let signed = [self.incarnation.as_bytes(), b"\n", request].concat();
        hmac::verify(&self.key_of(name), &signed, &hex::decode(signature).ok()?).ok()?;
        Some(user.into_principal())
    }

    fn verify_session(&self, name: &str, now_ms: u64) -> Option<SessionUser> {
        let (claim, mac) = name.rsplit_once('.')?;
        hmac::verify(&self.secret, claim_mac_input(claim).as_bytes(), &hex::decode(mac).ok()?).ok()?;
        let (expires_at, user) = claim.split_once('.')?;
        if expires_at.parse::<u64>().ok()? <= now_ms { None } else { user.parse().ok() }
    }

    fn claim_mac(&self, claim: &str) -> hmac::Tag {
        hmac::sign(&self.secret, claim_mac_input(claim).as_bytes())
    }

    fn key_bytes(&self, name: &str) -> hmac::Tag {
        hmac::sign(&self.secret, format!("key\n{name}").as_bytes())
    }

    fn key_of(&self, name: &str) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, self.key_bytes(name).as_ref())
    }
}

/// Returns when the session with this name expires, without verifying the name.
pub fn expiry_of(name: &str) -> Option<u64> {
    name.split('.').next()?.parse().ok()
}

fn claim_mac_input(claim: &str) -> String {
    format!("name\n{claim}")
}

/// The user of a session, with a text form that fits into an HTTP header.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SessionUser {
    User { uid: u32, gids: Vec<u32> },
    Key(Account),
}

impl SessionUser {
    pub fn from_principal(principal: &Principal) -> Option<SessionUser> {
        Some(match principal {
            Principal::Administrator { uid } => SessionUser::User { uid: *uid, gids: Vec::new() },
            Principal::Local { caller, .. } => SessionUser::User { uid: caller.uid, gids: caller.gids.clone() },
            Principal::Remote { key: Some(key), .. } => SessionUser::Key(*key),
            Principal::Remote { key: None, .. } | Principal::Network => return None,
        })
    }

    pub fn into_principal(self) -> Principal {
        match self {
            SessionUser::User { uid, gids } => Principal::from_caller(Caller { uid, gids, pid: 0 }),
            SessionUser::Key(key) => Principal::Remote { key: Some(key), from: None },
        }
    }
}

impl fmt::Display for SessionUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SessionUser::User { uid, gids } => {
                write!(f, "{uid}")?;
                gids.iter().try_for_each(|gid| write!(f, ":{gid}"))
            }
            SessionUser::Key(key) => write!(f, "{}", key.sid()),
        }
    }
}

impl FromStr for SessionUser {
    type Err = ();

    fn from_str(text: &str) -> Result<SessionUser, ()> {
        if let Ok(sid) = text.parse::<Sid>() {
            return match sid.account() {
                Some(key @ Account::Key(_)) => Ok(SessionUser::Key(key)),
                _ => Err(()),
            };
        }
        let numbers: Result<Vec<u32>, _> = text.split(':').map(str::parse).collect();
        let numbers = numbers.map_err(|_| ())?;
        let (uid, gids) = numbers.split_first().ok_or(())?;
        Ok(SessionUser::User { uid: *uid, gids: gids.to_vec() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: u64 = 86_400_000;

    fn local_user(uid: u32) -> Principal {
        Principal::from_caller(Caller { uid, gids: vec![uid, 27], pid: 7 })
    }

    fn sign(credentials: &SessionCredentials, text: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &hex::decode(&credentials.key).expect("digits"));
        hex::encode(hmac::sign(&key, text.as_bytes()).as_ref())
    }

    #[test]
    fn signature_is_bound_to_request_and_incarnation() {
        let (first, second) = (Sessions::new([1; 32]), Sessions::new([1; 32]));
        let credentials = first.start_session(&local_user(4_000_001), 0).expect("a pass");
        let (incarnation, proof) = second.prove_identity(&credentials.name, "n", 1).expect("it knows the visitor");
        assert_eq!(proof, sign(&credentials, &format!("service\nn\n{incarnation}")), "the browser knows the service");
        let signature = sign(&credentials, &format!("{incarnation}\nPOST\n/ask\n[]"));
        let principal = |sessions: &Sessions, request: &str, now_ms| {
            sessions
                .verify_request(&credentials.name, &signature, request.as_bytes(), now_ms)
                .map(|principal| principal.account())
        };
        assert_eq!(principal(&second, "POST\n/ask\n[]", 1).as_deref(), Some("S-1-22-1-4000001"));
        assert_eq!(principal(&first, "POST\n/ask\n[]", 1), None, "another life");
        assert_eq!(principal(&second, "POST\n/ask\n[1]", 1), None, "another request");
        assert_eq!(principal(&second, "POST\n/ask\n[]", DAY_MS), None, "too late");
        assert!(Sessions::new([2; 32]).prove_identity(&credentials.name, "n", 1).is_none(), "another node");
        let (claim, mac) = credentials.name.rsplit_once('.').expect("a seal");
        let root = format!("{}.{mac}", claim.replace("4000001", "0"));
        assert!(second.prove_identity(&root, "n", 1).is_none(), "not another's name");
    }

    #[test]
    fn session_user_round_trips_through_text() {
        let key = Principal::Remote { key: Some(Account::Key([1, 2, 3, 4])), from: None };
        for principal in [local_user(0), local_user(4_000_001), key] {
            let user = SessionUser::from_principal(&principal).expect("known");
            assert_eq!(user.to_string().parse(), Ok(user.clone()));
            assert_eq!(user.into_principal().account(), principal.account());
        }
        assert_eq!(SessionUser::from_principal(&Principal::Network), None);
        for text in ["", "x", "1:", "-1", "S-1-1-0", "S-1-22-1-0"] {
            assert_eq!(text.parse::<SessionUser>(), Err(()), "{text}");
        }
    }
}
