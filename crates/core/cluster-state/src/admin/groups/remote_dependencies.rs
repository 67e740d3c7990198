//! Dependencies of group sets on sets of other clusters (AddCrossClusterGroupSetDependency). They are stored and shown
//! but do not affect the start order, because the state of other clusters is unknown here (docs/divergences.md).

use super::super::Draft;
use crate::apply::Apply;
use crate::next_command::group_set_command;
use crate::notifications::group_set_flag;
use crate::outcome::Reply;
use crate::state::State;
use api::keys::{self, Object};
use model::Message;
use model::{GroupSetId, Refused, Value, Win32Code, fold, message};

impl Apply<'_> {
    /// Adds a remote dependency. Fails with 5003 if it exists, and with 87 for an empty name or a backslash in the
    /// cluster name.
    pub(crate) fn add_remote_dependency(&mut self, set: &str, cluster: &str, provider: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_group_set(set)?;
        if cluster.is_empty() || provider.is_empty() || cluster.contains('\\') {
            let message = message!(RemoteDependencyNeedsNames);
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        let mut providers = self.state.remote_providers(id);
        if position(&providers, cluster, provider).is_some() {
            let name = &self.state.config.group_set(id).name;
            let message = message!(DependsOnRemoteAlready { set: name, provider, cluster });
            let refusal = Refused::new(Win32Code::ERROR_DEPENDENCY_ALREADY_EXISTS, message);
            return Err(refusal.next(group_set_command("show", name)));
        }
        providers.push((cluster.into(), provider.into()));
        self.write_remote(id, &providers, message!(StartsAfterRemote { provider, cluster }))
    }

    /// Removes a remote dependency. Fails with 5002 if it does not exist.
    pub(crate) fn remove_remote_dependency(
        &mut self,
        set: &str,
        cluster: &str,
        provider: &str,
    ) -> Result<Reply, Refused> {
        let id = self.state.resolve_group_set(set)?;
        let mut providers = self.state.remote_providers(id);
        let Some(index) = position(&providers, cluster, provider) else {
            let name = &self.state.config.group_set(id).name;
            let message = message!(DoesNotDependOnRemote { set: name, provider, cluster });
            let refusal = Refused::new(Win32Code::ERROR_DEPENDENCY_NOT_FOUND, message);
            return Err(refusal.next(group_set_command("show", name)));
        };
        providers.remove(index);
        self.write_remote(id, &providers, message!(StartsNoLongerAfterRemote { provider, cluster }))
    }

    fn write_remote(
        &mut self,
        id: GroupSetId,
        providers: &[(String, String)],
        text: Message,
    ) -> Result<Reply, Refused> {
        let object = Object::GroupSet(id);
        let list = providers.iter().map(|(cluster, set)| format!("{cluster}\\{set}")).collect();
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::DEPENDS_ON_REMOTE, (!providers.is_empty()).then_some(Value::MultiSz(list)))?;
        self.commit(draft);
        self.announce_group_set(id, group_set_flag::DEPENDENCIES, Vec::new());
        self.record_change(&object, "policies 11", text);
        Ok(Reply::Done)
    }
}

fn position(providers: &[(String, String)], cluster: &str, provider: &str) -> Option<usize> {
    providers.iter().position(|(of, set)| fold::equals(of, cluster) && fold::equals(set, provider))
}

impl State {
    /// Returns the set's remote providers as (cluster, set) names, in the order in which they were added.
    pub fn remote_providers(&self, set: GroupSetId) -> Vec<(String, String)> {
        let list = match self.hive.value(&Object::GroupSet(set).path(), keys::DEPENDS_ON_REMOTE) {
            Some(Value::MultiSz(list)) => list.as_slice(),
            _ => &[],
        };
        let split = list.iter().filter_map(|item| item.split_once('\\'));
        split.map(|(cluster, set)| (cluster.to_owned(), set.to_owned())).collect()
    }
}
