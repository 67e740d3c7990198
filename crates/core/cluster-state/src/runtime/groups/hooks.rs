//! Records the failures of hooks. The services run them, and no decision depends on them (policies 32.11).

use crate::apply::Apply;
use crate::command::HookFailure;
use crate::outcome::{Level, Reply};
use crate::runtime::events::{name_of_group, name_of_node};
use model::{Message, Refused, message};

impl Apply<'_> {
    pub(crate) fn record_hook_failure(&mut self, failure: &HookFailure) -> Result<Reply, Refused> {
        if self.state.config.groups.contains_key(&failure.group) && self.state.config.nodes.contains_key(&failure.node)
        {
            let (group, node) = (name_of_group(self.state, failure.group), name_of_node(self.state, failure.node));
            let text = message!(HookFailed {
                role: failure.role,
                group,
                node,
                why: Message::from_text(&failure.reason).without_full_stop()
            });
            self.record_group(Level::Warning, failure.group, "policies 32.11", text, Vec::new());
        }
        Ok(Reply::Done)
    }
}
