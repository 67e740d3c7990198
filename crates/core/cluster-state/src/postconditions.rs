//! What has to hold after every command of a client, through whichever interface it came. One that breaks it is undone.

use crate::apply::Apply;
use crate::command::Command;
use crate::outcome::Reply;
use crate::state::State;
use model::Refused;

impl Apply<'_> {
    pub(crate) fn apply_checked(&mut self, command: &Command) -> Result<Reply, Refused> {
        if self.state.is_sure_to_fit(command) || !self.state.has_budgets() {
            return self.apply_with_history(command);
        }
        let before = self.state.clone();
        let reply = self.apply_with_history(command)?;
        self.check_postconditions(command, &before).map(|()| reply).inspect_err(|_| self.roll_back(before))
    }

    fn check_postconditions(&mut self, command: &Command, before: &State) -> Result<(), Refused> {
        self.state.check_sizes(before)?;
        // Each node gets a copy of a template.
        self.sync_copies();
        self.state.check_secret_references(before)?;
        self.state.check_routed_addresses(before)?;
        self.state.check_servers_apart(before)?;
        let is_application_data =
            self.requester.is_some() && matches!(command, Command::Registry(_)) && !command.is_configuration();
        before.check_quota(self.state.database_bytes(), is_application_data)
    }
}
