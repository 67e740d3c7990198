//! Helper functions of resutils for resource libraries: dependency searches, worker threads, system services,
//! encryption and registry values.
//!
//! The resutils functions for property lists are in [`crate::properties`].

pub mod core_objects;
pub mod crypto;
pub mod dependency_search;
pub mod enum_callbacks;
pub mod environment;
pub mod path;
pub mod paxos_tag;
pub mod registry_values;
pub mod role;
pub mod system_service;
pub mod worker;
