//! Reads the hooks of a group from its properties, and runs one.

use super::role::{Role, Style};
use crate::system::subprocess::shell;
use api::stored::{number, text};
use api::{hooks, keys};
use model::hive::Key;
use model::{ObjectKind, Value, property};
use os::ProgramError;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct GroupHooks {
    pub group: String,
    on_active: String,
    on_standby: String,
    user: String,
    timeout_ms: u32,
    #[serde(default)]
    pub style: Style,
}

impl GroupHooks {
    /// Returns `None` for a group without hooks.
    pub fn read(group: &Key) -> Option<GroupHooks> {
        let [on_active, on_standby] =
            [hooks::ON_ACTIVE, hooks::ON_STANDBY].map(|name| text(group, name).trim().to_owned());
        if on_active.is_empty() && on_standby.is_empty() {
            return None;
        }
        let default = property::find(property::table(ObjectKind::Group), hooks::TIMEOUT).map(property::default_value);
        let Some(Value::Dword(default_ms)) = default else { unreachable!("HookTimeout is a number") };
        Some(GroupHooks {
            group: text(group, keys::NAME).into(),
            on_active,
            on_standby,
            user: text(group, hooks::USER).trim().into(),
            timeout_ms: number(group, hooks::TIMEOUT).unwrap_or(default_ms),
            style: match number(group, hooks::STYLE) {
                Some(1) => Style::Keepalived,
                _ => Style::Owner,
            },
        })
    }

    pub async fn run(&self, role: Role, node: &str) -> Result<(), ProgramError> {
        let line = if matches!(role, Role::Active { .. }) { &self.on_active } else { &self.on_standby };
        if line.is_empty() {
            return Ok(());
        }
        let (role, cause) = role.names();
        let env =
            [("QUORATE_NODE", node), ("QUORATE_GROUP", &self.group), ("QUORATE_ROLE", role), ("QUORATE_CAUSE", cause)];
        let hook = shell(line, &self.user).envs(env);
        match self.style {
            Style::Owner => hook.timeout(Duration::from_millis(self.timeout_ms.into())).run().await,
            Style::Keepalived => hook.run_detached().await,
        }
    }
}
