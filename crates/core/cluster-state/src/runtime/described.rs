//! What the type of an online resource reports of it: a text that the cluster shows, and problems that do not take it offline.

use super::cause::{name_of_node, name_of_resource};
use crate::apply::Apply;
use crate::command::Description;
use crate::outcome::{Level, Reply};
use crate::state::State;
use model::{Incarnation, Message, NodeId, Refused, ResourceState, say};

impl Apply<'_> {
    /// What another life of the node or another attempt had to say is old news.
    pub(crate) fn described(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        said: &Description,
    ) -> Result<Reply, Refused> {
        if !self.state.is_about_present(node, incarnation, said) {
            return Ok(Reply::Done);
        }
        let id = said.resource;
        self.write_facts(id, &said.facts);
        let text = Message::words(&said.text);
        let (before, shown) = (self.state.resource(id).status_code, (!text.is_empty()).then(|| text.clone()));
        self.change_resource(id, |resource| {
            resource.status_code = said.code;
            resource.status_text = shown;
        });
        if before != said.code {
            let level = if said.code == 0 { Level::Information } else { Level::Warning };
            let (resource, node) = (name_of_resource(self.state, id), name_of_node(self.state, node));
            let text = say!(ResourceSays { resource, node, text: text.without_stop() });
            self.record_resource(level, id, "policies 28.2", text, Vec::new());
        }
        Ok(Reply::Done)
    }
}

impl State {
    fn is_about_present(&self, node: NodeId, incarnation: Incarnation, said: &Description) -> bool {
        let Some(config) = self.config.resources.get(&said.resource) else { return false };
        let resource = self.resource(said.resource);
        let is_up = matches!(resource.state, ResourceState::Online | ResourceState::OnlinePending);
        let is_owner = self.group(config.group).owner == node && self.active_incarnation(node) == Some(incarnation);
        is_up && is_owner && resource.attempt == said.attempt
    }
}
