//! The group properties for hooks: commands that a node runs when it gets a group, and when it loses it.

pub const ON_ACTIVE: &str = "OnActiveCommand";
pub const ON_STANDBY: &str = "OnStandbyCommand";
pub const USER: &str = "HookUser";
pub const TIMEOUT: &str = "HookTimeout";
pub const STYLE: &str = "HookStyle";
