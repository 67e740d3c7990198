//! Checks on the repository itself.

mod dependencies;
mod documentation;
mod events;
mod generated;
mod naming;
mod old_levels;
mod properties;
mod resource_types;
mod safeguards;
mod service_layers;
mod size;
mod state_layers;
mod test_rules;
