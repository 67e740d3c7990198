//! Checks on the repository itself.

mod edges;
mod events;
mod generated;
mod maps;
mod properties;
mod resource_types;
mod size;
mod tests;
mod words;
