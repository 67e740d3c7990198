//! The host from the outside: as its service, its applications and the peers of its node see it.

mod application_options;
mod applications;
mod checkpoints;
mod checks;
mod containers;
mod file_limit;
mod hanging;
mod letting_go;
mod libraries;
mod maintenance;
mod names;
mod protocol;
mod remains;
mod scripts;
mod services;
mod shares;
mod support;
