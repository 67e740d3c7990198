//! Sessions of the web page: login tickets and signed requests (docs/decisions/0021-web-page.md).
//!
//! Every local user can reach the port, and could even bind it while the service is down. So a browser never sends
//! anything replayable: it signs each request for one incarnation of the service, with a key that both have shared
//! since the login.

use crate::access::Principal;
use crate::secrets::random;
use model::BootTime;
use model::security::sid::{Account, Sid};
use ring::hmac;
use std::fmt;
use std::str::FromStr;
use std::sync::{Mutex, PoisonError};
use sys::Caller;

/// Lifetime of a login ticket; long enough to set up a tunnel to the machine.
const TICKET_TTL_MS: u64 = 10 * 60_000;
/// Lifetime of a session. It is limited because, for example, the user's groups may change.
const SESSION_TTL_MS: u64 = 12 * 3_600_000;
/// Maximum number of unused tickets. The oldest is evicted first.
const TICKETS_MAX: usize = 256;

pub struct Sessions {
    secret: hmac::Key,
    /// Random id of this process, which invalidates signatures made for an earlier one.
    incarnation: String,
    tickets: Mutex<Vec<Ticket>>,
}

struct Ticket {
    code: String,
    user: SessionUser,
    expires_at: BootTime,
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
    pub fn new(secret: [u8; 32]) -> Sessions {
        let secret = hmac::Key::new(hmac::HMAC_SHA256, &secret);
        Sessions { secret, incarnation: hex::encode(random::<16>()), tickets: Mutex::default() }
    }

    /// Issues a single-use login ticket for `principal`. Returns `None` for an anonymous caller.
    pub fn issue_ticket(&self, principal: &Principal, now: BootTime) -> Option<String> {
        let ticket = Ticket {
            code: hex::encode(random::<16>()),
            user: SessionUser::from_principal(principal)?,
            expires_at: now.plus_ms(TICKET_TTL_MS),
        };
        let code = ticket.code.clone();
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        tickets.retain(|ticket| ticket.expires_at > now);
        if tickets.len() >= TICKETS_MAX {
            tickets.remove(0);
        }
        tickets.push(ticket);
        Some(code)
    }

    pub fn redeem(&self, code: &str, now: BootTime) -> Option<Principal> {
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        let found = tickets.iter().position(|ticket| ticket.code == code && ticket.expires_at > now)?;
        Some(tickets.remove(found).user.into_principal())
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

fn claim_mac_input(claim: &str) -> String {
    format!("name\n{claim}")
}

/// The user of a session, with a text form that fits into an HTTP header.
#[derive(Clone, PartialEq, Eq, Debug)]
enum SessionUser {
    User { uid: u32, gids: Vec<u32> },
    Key(Account),
}

impl SessionUser {
    fn from_principal(principal: &Principal) -> Option<SessionUser> {
        Some(match principal {
            Principal::Administrator { uid } => SessionUser::User { uid: *uid, gids: Vec::new() },
            Principal::Local { caller, .. } => SessionUser::User { uid: caller.uid, gids: caller.gids.clone() },
            Principal::Remote { key: Some(key), .. } => SessionUser::Key(*key),
            Principal::Remote { key: None, .. } | Principal::Network => return None,
        })
    }

    fn into_principal(self) -> Principal {
        match self {
            SessionUser::User { uid, gids } => Principal::from_caller(Caller { uid, gids, pid: 0 }),
            // The browser is on this machine, so there is no remote address.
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

    const NOW: BootTime = BootTime(1);
    const DAY_MS: u64 = 86_400_000;

    fn local_user(uid: u32) -> Principal {
        Principal::from_caller(Caller { uid, gids: vec![uid, 27], pid: 7 })
    }

    fn sign(credentials: &SessionCredentials, text: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &hex::decode(&credentials.key).expect("digits"));
        hex::encode(hmac::sign(&key, text.as_bytes()).as_ref())
    }

    #[test]
    fn ticket_is_single_use_and_expires() {
        let sessions = Sessions::new([1; 32]);
        let ticket = sessions.issue_ticket(&local_user(4_000_001), NOW).expect("a ticket");
        assert!(sessions.redeem("", NOW).is_none());
        assert!(sessions.redeem(&ticket, NOW.plus_ms(TICKET_TTL_MS)).is_none());
        let principal = sessions.redeem(&ticket, NOW).expect("somebody");
        assert_eq!(principal.account(), "S-1-22-1-4000001");
        assert!(sessions.redeem(&ticket, NOW).is_none());
        assert!(sessions.issue_ticket(&Principal::Network, NOW).is_none());
        let tickets: Vec<_> = (0..=TICKETS_MAX).filter_map(|_| sessions.issue_ticket(&local_user(0), NOW)).collect();
        assert!(sessions.redeem(&tickets[0], NOW).is_none() && sessions.redeem(&tickets[1], NOW).is_some());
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
        for text in ["", "x", "1:", "-1", "S-1-1-0", "S-1-22-1-0"] {
            assert_eq!(text.parse::<SessionUser>(), Err(()), "{text}");
        }
    }
}
