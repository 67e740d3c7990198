//! Applies the entries that were written below functional level 4, by the rules of their own level.
//!
//! The log stores requests, not their results. Today's rules would refuse some that were accepted, and nobody would
//! hear it. So these decisions must never change, down to the number of events: one more refuses a later planned
//! command. No node runs at these levels; it only replays them, and then `migration` raises the state.
//!
//! [`rules`] lists every difference. Each takes the first of these ways that fits:
//!
//! 1. `names`: today's rule reads a setting, which is switched off.
//! 2. `commands`, `members`: the old command has a handler of its own, made of parts of today's.
//! 3. `records`: what today's rule stores is left out or changed, where it is written.
//! 4. Today's rule has one line that reads a field of [`OldRules`].
//!
//! The text of a refusal is no part of the result: it was sent long ago, and no decision reads it.

mod commands;
mod leftovers;
mod members;
mod names;
mod records;
mod rules;

pub(crate) use rules::OldRules;
#[cfg(feature = "fault-injection")]
pub use rules::{OLD_RULES, switch_off_old_rule};

use crate::apply::Apply;
use crate::command::{Entry, LogCommand};
use crate::dedup::RecentOutcomes;
use crate::outcome::{Outcome, Reply};
use crate::state::State;
use model::Refused;

/// The first level whose entries take today's path.
const FIRST_LEVEL_OF_TODAY: u16 = 4;

impl State {
    /// Applies the entry if it belongs to an old level.
    pub(crate) fn replay_old_logs(&mut self, index: u64, entry: &Entry) -> Option<Outcome> {
        let version = match &entry.command {
            LogCommand::Form(form) if !self.is_formed() => form.version,
            _ => self.version(),
        };
        if version.level >= FIRST_LEVEL_OF_TODAY {
            return None;
        }
        let latest_wall = self.wall.max(entry.wall);
        self.advance_to(index, entry);
        if self.config.old_logs.wall_never_goes_back {
            self.wall = latest_wall;
        }
        let lacked_codes = self.lacks_result_codes();
        let finish = |apply: &mut Apply<'_>| {
            if !apply.rules().service_runs_updates {
                apply.advance_update();
            }
        };
        let outcome = self.execute(entry, |apply| apply.handle_old(&entry.command), finish);
        if self.config.old_logs.no_result_codes {
            self.recent_outcomes = RecentOutcomes::default();
        } else if lacked_codes && !self.lacks_result_codes() {
            self.recent_outcomes.forgotten_until = self.time;
        }
        Some(outcome)
    }

    /// Returns whether requests were answered at level 1 only. A late retry of one of them cannot be recognized.
    pub(crate) fn lacks_result_codes(&self) -> bool {
        self.recent_outcomes.periods.is_empty() && !self.reply_order.is_empty()
    }
}

impl Apply<'_> {
    /// Read it anew after each command, which may have raised the level.
    fn rules(&self) -> OldRules {
        self.state.config.old_logs
    }

    fn handle_old(&mut self, command: &LogCommand) -> Option<Result<Reply, Refused>> {
        if let Some(result) = self.check_not_destroyed(command) {
            return Some(result);
        }
        if !self.rules().unchecked_tokens
            && let Err(refused) = self.check_token(command)
        {
            return Some(Err(refused));
        }
        Some(match command {
            LogCommand::Form(form) => self.old_form(form),
            LogCommand::Client(command) => self.old_request(command),
            LogCommand::Planned { next_event, command } => {
                self.check_plan(*next_event).and_then(|()| self.old_request(command))
            }
            LogCommand::Member(command) => self.old_member_command(command),
            _ => return self.dispatch(command),
        })
    }
}
