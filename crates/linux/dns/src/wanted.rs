//! All that one owner has in the zone, made to be what it is to be.

use crate::error::DnsError;
use crate::owner::Owner;
use crate::server::Zone;
use std::net::IpAddr;

/// Names with their domains, and the addresses of all of them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Wanted {
    /// The main one first.
    pub names: Vec<String>,
    pub addresses: Vec<IpAddr>,
    pub ttl_s: u32,
    /// The addresses are to have the main name too.
    pub reverse: bool,
}

/// What is there afterwards: names, and addresses that have the main one.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Registered {
    pub records: Vec<String>,
    /// The wanted names that do not have their addresses, as far as is known.
    pub missing: Vec<String>,
    /// What went wrong first. The rest was done as far as possible.
    pub error: Option<DnsError>,
}

impl Registered {
    /// Whether it is worth asking for more.
    fn goes_on(&mut self, done: Result<(), DnsError>) -> bool {
        let Err(error) = done else { return true };
        let is_silent = error.is_silence();
        self.error.get_or_insert(error);
        !is_silent
    }

    fn add(&mut self, record: &str) {
        if !self.records.iter().any(|known| known.eq_ignore_ascii_case(record)) {
            self.records.push(record.to_owned());
        }
    }
}

impl Zone {
    /// `former`: what was there before, as [`Registered::records`] had it. What is not wanted any more is removed; nothing at all is wanted of an
    /// owner that is gone.
    pub async fn replace(&self, owner: Owner, wanted: &Wanted, former: &[String]) -> Registered {
        let mut now = Registered { missing: wanted.names.clone(), ..Registered::default() };
        let is_done = self.make(owner, wanted, &mut now).await && self.clear(owner, wanted, former, &mut now).await;
        if !is_done {
            // It is not known what has become of it.
            former.iter().for_each(|record| now.add(record));
        }
        now
    }

    /// Whether the server answers.
    async fn make(&self, owner: Owner, wanted: &Wanted, now: &mut Registered) -> bool {
        for name in &wanted.names {
            let done = self.register(name, owner, &wanted.addresses, wanted.ttl_s).await;
            if done.is_ok() {
                now.add(name);
                now.missing.retain(|missing| missing != name);
            }
            if !now.goes_on(done) {
                return false;
            }
        }
        let Some(main) = wanted.names.first().filter(|_| wanted.reverse) else { return true };
        for address in &wanted.addresses {
            let done = self.register_reverse(*address, main, wanted.ttl_s).await;
            if done.is_ok() {
                now.add(&address.to_string());
            }
            if !now.goes_on(done) {
                return false;
            }
        }
        true
    }

    async fn clear(&self, owner: Owner, wanted: &Wanted, former: &[String], now: &mut Registered) -> bool {
        let main = former.iter().find(|record| record.parse::<IpAddr>().is_err());
        for record in former {
            let is_wanted = wanted.names.iter().any(|name| name.eq_ignore_ascii_case(record));
            let done = match record.parse::<IpAddr>() {
                Ok(address) if wanted.reverse && wanted.addresses.contains(&address) => continue,
                Ok(address) => match main {
                    Some(main) => self.remove_reverse(address, main).await,
                    None => continue,
                },
                // What another zone has this server cannot remove.
                Err(_) if is_wanted || !self.holds(record) => continue,
                Err(_) => self.remove(record, owner).await,
            };
            if done.is_err() {
                now.add(record);
            }
            if !now.goes_on(done) {
                return false;
            }
        }
        true
    }
}
