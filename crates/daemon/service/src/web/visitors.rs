//! The visitors of the page, and how they prove who they are (docs/decisions/0026-web-page.md).
//!
//! Every user of the machine reaches the port, and may even take it while the service is away. So a browser never says anything that another program
//! could repeat: it signs each request, for this one life of the service, with a key that both know since the login.

use crate::access::Who;
use crate::vault::random;
use model::security::sid::{Account, Sid};
use model::{BootTime, from_hex, to_hex};
use ring::hmac;
use std::fmt;
use std::str::FromStr;
use std::sync::{Mutex, PoisonError};
use sys::Caller;

/// Time enough to make a tunnel to the machine.
const TICKET_LIFE_MS: u64 = 10 * 60_000;
/// Then the groups of a user, for one, may be others.
const VISIT_LIFE_MS: u64 = 12 * 3_600_000;
/// Tickets that have not been used yet. The oldest makes room.
const TICKETS_MAX: usize = 256;

pub struct Visitors {
    secret: hmac::Key,
    /// Of this process, so that what was signed for an earlier one is of no use.
    life: String,
    tickets: Mutex<Vec<Ticket>>,
}

struct Ticket {
    word: String,
    visitor: Visitor,
    until: BootTime,
}

/// What a browser gets at the login.
#[derive(Debug)]
pub struct Pass {
    /// Names the visitor. No secret.
    pub name: String,
    /// The key for signatures.
    pub key: String,
}

impl Visitors {
    /// `secret` is the same in each life of the node.
    pub fn new(secret: [u8; 32]) -> Visitors {
        let secret = hmac::Key::new(hmac::HMAC_SHA256, &secret);
        Visitors { secret, life: to_hex(&random::<16>()), tickets: Mutex::default() }
    }

    /// Lets one browser in, once, as `who`; nothing for an unknown caller.
    pub fn ticket(&self, who: &Who, now: BootTime) -> Option<String> {
        let ticket =
            Ticket { word: to_hex(&random::<16>()), visitor: Visitor::of(who)?, until: now.plus_ms(TICKET_LIFE_MS) };
        let word = ticket.word.clone();
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        tickets.retain(|ticket| ticket.until > now);
        if tickets.len() >= TICKETS_MAX {
            tickets.remove(0);
        }
        tickets.push(ticket);
        Some(word)
    }

    pub fn redeem(&self, word: &str, now: BootTime) -> Option<Who> {
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        let found = tickets.iter().position(|ticket| ticket.word == word && ticket.until > now)?;
        Some(tickets.remove(found).visitor.who())
    }

    /// `now_ms` is the time of day: a visit outlasts the service.
    pub fn let_in(&self, who: &Who, now_ms: u64) -> Option<Pass> {
        let claim = format!("{}.{}", now_ms + VISIT_LIFE_MS, Visitor::of(who)?);
        let name = format!("{claim}.{}", to_hex(self.seal(&claim).as_ref()));
        Some(Pass { key: to_hex(self.key_bytes(&name).as_ref()), name })
    }

    /// This life, and the proof for that visitor that it is the service that says so.
    pub fn introduce(&self, name: &str, nonce: &str, now_ms: u64) -> Option<(&str, String)> {
        self.known(name, now_ms)?;
        let proof = hmac::sign(&self.key_of(name), format!("service\n{nonce}\n{}", self.life).as_bytes());
        Some((&self.life, to_hex(proof.as_ref())))
    }

    /// The visitor who has signed this request in this life of the service. `request`: the method, the path with its query, and the body, a line each.
    pub fn who_signed(&self, name: &str, signature: &str, request: &[u8], now_ms: u64) -> Option<Who> {
        let visitor = self.known(name, now_ms)?;
        let signed = [self.life.as_bytes(), b"\n", request].concat();
        hmac::verify(&self.key_of(name), &signed, &from_hex(signature)?).ok()?;
        Some(visitor.who())
    }

    fn known(&self, name: &str, now_ms: u64) -> Option<Visitor> {
        let (claim, seal) = name.rsplit_once('.')?;
        hmac::verify(&self.secret, sealed(claim).as_bytes(), &from_hex(seal)?).ok()?;
        let (until, visitor) = claim.split_once('.')?;
        if until.parse::<u64>().ok()? <= now_ms { None } else { visitor.parse().ok() }
    }

    fn seal(&self, claim: &str) -> hmac::Tag {
        hmac::sign(&self.secret, sealed(claim).as_bytes())
    }

    fn key_bytes(&self, name: &str) -> hmac::Tag {
        hmac::sign(&self.secret, format!("key\n{name}").as_bytes())
    }

    fn key_of(&self, name: &str) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, self.key_bytes(name).as_ref())
    }
}

fn sealed(claim: &str) -> String {
    format!("name\n{claim}")
}

/// A visitor, in words that fit into a header.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Visitor {
    User { uid: u32, gids: Vec<u32> },
    Key(Account),
}

impl Visitor {
    fn of(who: &Who) -> Option<Visitor> {
        Some(match who {
            Who::Administrator { uid } => Visitor::User { uid: *uid, gids: Vec::new() },
            Who::Local { caller, .. } => Visitor::User { uid: caller.uid, gids: caller.gids.clone() },
            Who::Remote { key: Some(key), .. } => Visitor::Key(*key),
            Who::Remote { key: None, .. } | Who::Network => return None,
        })
    }

    fn who(self) -> Who {
        match self {
            Visitor::User { uid, gids } => Who::is(Caller { uid, gids, pid: 0 }),
            // The visitor is at this machine.
            Visitor::Key(key) => Who::Remote { key: Some(key), from: None },
        }
    }
}

impl fmt::Display for Visitor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Visitor::User { uid, gids } => {
                write!(f, "{uid}")?;
                gids.iter().try_for_each(|gid| write!(f, ":{gid}"))
            }
            Visitor::Key(key) => write!(f, "{}", key.sid()),
        }
    }
}

impl FromStr for Visitor {
    type Err = ();

    fn from_str(text: &str) -> Result<Visitor, ()> {
        if let Ok(sid) = text.parse::<Sid>() {
            return match sid.account() {
                Some(key @ Account::Key(_)) => Ok(Visitor::Key(key)),
                _ => Err(()),
            };
        }
        let numbers: Result<Vec<u32>, _> = text.split(':').map(str::parse).collect();
        let numbers = numbers.map_err(|_| ())?;
        let (uid, gids) = numbers.split_first().ok_or(())?;
        Ok(Visitor::User { uid: *uid, gids: gids.to_vec() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: BootTime = BootTime(1);
    const DAY_MS: u64 = 86_400_000;

    fn user(uid: u32) -> Who {
        Who::is(Caller { uid, gids: vec![uid, 27], pid: 7 })
    }

    fn sign(pass: &Pass, text: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &from_hex(&pass.key).expect("digits"));
        to_hex(hmac::sign(&key, text.as_bytes()).as_ref())
    }

    #[test]
    fn a_ticket_lets_one_in_once_and_not_for_long() {
        let visitors = Visitors::new([1; 32]);
        let ticket = visitors.ticket(&user(4_000_001), NOW).expect("a ticket");
        assert!(visitors.redeem("", NOW).is_none());
        assert!(visitors.redeem(&ticket, NOW.plus_ms(TICKET_LIFE_MS)).is_none());
        let who = visitors.redeem(&ticket, NOW).expect("somebody");
        assert_eq!(who.account(), "S-1-22-1-4000001");
        assert!(visitors.redeem(&ticket, NOW).is_none());
        assert!(visitors.ticket(&Who::Network, NOW).is_none());
        let tickets: Vec<_> = (0..=TICKETS_MAX).filter_map(|_| visitors.ticket(&user(0), NOW)).collect();
        assert!(visitors.redeem(&tickets[0], NOW).is_none() && visitors.redeem(&tickets[1], NOW).is_some());
    }

    #[test]
    fn what_is_signed_counts_for_one_request_in_one_life_of_the_service() {
        let (first, second) = (Visitors::new([1; 32]), Visitors::new([1; 32]));
        let pass = first.let_in(&user(4_000_001), 0).expect("a pass");
        let (life, proof) = second.introduce(&pass.name, "n", 1).expect("it knows the visitor");
        assert_eq!(proof, sign(&pass, &format!("service\nn\n{life}")), "the browser knows the service");
        let signature = sign(&pass, &format!("{life}\nPOST\n/ask\n[]"));
        let who = |visitors: &Visitors, request: &str, now_ms| {
            visitors.who_signed(&pass.name, &signature, request.as_bytes(), now_ms).map(|who| who.account())
        };
        assert_eq!(who(&second, "POST\n/ask\n[]", 1).as_deref(), Some("S-1-22-1-4000001"));
        assert_eq!(who(&first, "POST\n/ask\n[]", 1), None, "another life");
        assert_eq!(who(&second, "POST\n/ask\n[1]", 1), None, "another request");
        assert_eq!(who(&second, "POST\n/ask\n[]", DAY_MS), None, "too late");
        assert!(Visitors::new([2; 32]).introduce(&pass.name, "n", 1).is_none(), "another node");
        let (claim, seal) = pass.name.rsplit_once('.').expect("a seal");
        let root = format!("{}.{seal}", claim.replace("4000001", "0"));
        assert!(second.introduce(&root, "n", 1).is_none(), "not another's name");
    }

    #[test]
    fn a_visitor_is_known_again() {
        let key = Who::Remote { key: Some(Account::Key([1, 2, 3, 4])), from: None };
        for who in [user(0), user(4_000_001), key] {
            let visitor = Visitor::of(&who).expect("known");
            assert_eq!(visitor.to_string().parse(), Ok(visitor.clone()));
            assert_eq!(visitor.who().account(), who.account());
        }
        for text in ["", "x", "1:", "-1", "S-1-1-0", "S-1-22-1-0"] {
            assert_eq!(text.parse::<Visitor>(), Err(()), "{text}");
        }
    }
}
