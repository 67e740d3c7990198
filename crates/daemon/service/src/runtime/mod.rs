//! Plumbing between the event loop and the service's other threads and tasks: its inbox, the published state,
//! notifications, the disk threads, signals and the instruments behind the metrics.

pub(crate) mod display;
pub(crate) mod event;
pub(crate) mod event_feed;
pub(crate) mod hang_recovery;
pub(crate) mod histogram;
pub(crate) mod identity;
pub(crate) mod instruments;
pub(crate) mod key_watcher;
pub(crate) mod log_writer;
pub(crate) mod new_addresses;
pub(crate) mod notifications;
pub(crate) mod published_state;
pub(crate) mod signals;
