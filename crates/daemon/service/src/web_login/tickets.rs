//! Single-use login tickets. Only the node that has issued one knows it, so no two nodes can both accept it.

use super::sessions::SessionUser;
use crate::secrets::random;
use model::{BootTime, NodeId};
use std::sync::{Mutex, PoisonError};

/// Lifetime of a ticket; long enough to set up a tunnel to the machine.
const TICKET_TTL_MS: u64 = 10 * 60_000;
/// Maximum number of unused tickets. The oldest is evicted first.
const TICKETS_MAX: usize = 256;

#[derive(Default)]
pub struct Tickets(Mutex<Vec<Ticket>>);

struct Ticket {
    code: String,
    user: SessionUser,
    expires_at: BootTime,
}

pub fn issuer_of(code: &str) -> Option<NodeId> {
    code.split_once('_')?.0.parse().ok().map(NodeId)
}

impl Tickets {
    pub fn issue(&self, issuer: NodeId, user: SessionUser, now: BootTime) -> String {
        let code = format!("{}_{}", issuer.0, hex::encode(random::<16>()));
        let mut tickets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        tickets.retain(|ticket| ticket.expires_at > now);
        if tickets.len() >= TICKETS_MAX {
            tickets.remove(0);
        }
        tickets.push(Ticket { code: code.clone(), user, expires_at: now.plus_ms(TICKET_TTL_MS) });
        code
    }

    pub fn redeem(&self, code: &str, now: BootTime) -> Option<SessionUser> {
        let mut tickets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let found = tickets.iter().position(|ticket| ticket.code == code && ticket.expires_at > now)?;
        Some(tickets.remove(found).user)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticket_works_once_and_expires() {
        let (tickets, user, now) = (Tickets::default(), SessionUser::User { uid: 7, gids: vec![8] }, BootTime(1));
        let code = tickets.issue(NodeId(2), user.clone(), now);
        assert_eq!(issuer_of(&code), Some(NodeId(2)));
        assert_eq!(tickets.redeem("", now), None);
        assert_eq!(tickets.redeem(&code, now.plus_ms(TICKET_TTL_MS)), None);
        assert_eq!(tickets.redeem(&code, now), Some(user.clone()));
        assert_eq!(tickets.redeem(&code, now), None);
        let codes = Vec::from_iter((0..=TICKETS_MAX).map(|_| tickets.issue(NodeId(2), user.clone(), now)));
        assert!(tickets.redeem(&codes[0], now).is_none() && tickets.redeem(&codes[1], now).is_some());
    }
}
