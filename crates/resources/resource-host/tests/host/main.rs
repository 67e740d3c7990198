//! The host from the outside: as its service, its applications and the peers of its node see it.

mod application_options;
mod applications;
mod checkpoints;
mod containers;
mod dns_names;
mod file_limit;
mod health_checks;
mod hung_mount;
mod leftovers;
mod libraries;
mod maintenance;
mod protocol;
mod release;
mod scripts;
mod services;
mod smb_shares;
mod support;
