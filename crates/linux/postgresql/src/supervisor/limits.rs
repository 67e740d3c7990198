//! `max_connections` and the similar limits, which a hot standby needs at least as high as its last primary had them.

use super::{Supervisor, Topic};
use crate::connection::Connection;
use crate::error::Result;
use std::collections::BTreeMap;

/// The limits that are higher than configured.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(super) struct Raised(BTreeMap<&'static str, Limit>);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Limit {
    configured: u32,
    needed: u32,
}

impl Raised {
    pub fn arguments(&self) -> Vec<String> {
        self.0.iter().map(|(name, limit)| format!("{name}={}", limit.needed)).collect()
    }

    /// A primary has what is configured, unless that would lock its standbys out. Each may need two senders.
    pub fn for_primary(&self, standbys: usize) -> Raised {
        let is_kept =
            |(name, limit): &(&str, Limit)| *name == "max_wal_senders" && (limit.configured as usize) < 2 * standbys;
        Raised(self.0.clone().into_iter().filter(is_kept).collect())
    }
}

impl Supervisor {
    /// Returns whether a failed start may succeed with higher limits.
    pub(super) async fn raise_limits(&mut self) -> Result<bool> {
        let mut raised = Raised::default();
        for (name, needed) in self.programs.control(&self.data).await?.limits {
            let configured = self.configured_value(name, "postgresql.conf").await?.parse().unwrap_or_default();
            raised.0.extend((needed > configured).then_some((name, Limit { configured, needed })));
        }
        let has_changed = raised != self.raised_limits;
        self.set_raised_limits(raised);
        Ok(has_changed)
    }

    pub(super) fn set_raised_limits(&mut self, raised: Raised) {
        let values = raised.arguments().join(", ");
        let problem = format!("it runs with {values}, as its last primary did; restart it once the primary has less");
        self.set_problem(Topic::Limits, (!values.is_empty()).then_some(problem));
        self.raised_limits = raised;
    }

    /// Returns whether replay has met a higher limit of the primary, which pauses it until a restart.
    pub(super) async fn has_outgrown_limits(&self, connection: &Connection) -> Result<bool> {
        for (name, needed) in self.programs.control(&self.data).await?.limits {
            if connection.row(&format!("SHOW {name}")).await?.number::<u32>(0)? < needed {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn primary_keeps_only_the_senders_that_its_standbys_need() {
        for (name, configured, is_kept) in
            [("max_connections", 3, false), ("max_wal_senders", 3, true), ("max_wal_senders", 4, false)]
        {
            let raised = Raised([(name, Limit { configured, needed: 10 })].into());
            assert_eq!(raised.for_primary(2) == raised, is_kept, "{name}={configured}");
        }
    }
}
