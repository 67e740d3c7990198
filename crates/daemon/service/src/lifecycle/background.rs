//! Spawns the background tasks, which run until the service exits.

use crate::alerts;
use crate::api_handle::ClientApi;
use crate::hooks::Hooks;
use crate::metrics;
use crate::name_resolution;
use crate::peers::watch_links;
use crate::system::clock::ZoneOffset;
use crate::tasks;
use host_proto::host::Described;
use model::Guid;
use tokio::runtime::Runtime;
use tokio::sync::mpsc::UnboundedReceiver;
use transport::LinkEvent;

pub fn spawn(
    runtime: &Runtime,
    instance: Guid,
    api: &ClientApi,
    link_events: UnboundedReceiver<LinkEvent>,
    described: UnboundedReceiver<Described>,
) -> (ZoneOffset, Hooks) {
    let router = &api.router;
    runtime.spawn(router.latest.once_current(spawn_state_watchers(api.clone(), described)));
    // The following tasks matter most to a node that finds no leader.
    runtime.spawn(alerts::watch_quorum(api.clone()));
    runtime.spawn(crate::renumbering::submit_pending(api.clone()));
    runtime.spawn(metrics::trends::record(api.clone()));
    let from = api.settings.peer_listen.ip();
    runtime.spawn(crate::heartbeat::mtu_probe::watch(router.latest.clone(), api.me(), from, instance));
    runtime.spawn(crate::event_loop::network_adapters::watch(api.router.clone()));
    runtime.spawn(watch_links(link_events, router.events.clone()));
    let zone = ZoneOffset::look_up();
    runtime.spawn(zone.clone().refresh_forever());
    (zone, Hooks::start(api.clone(), runtime))
}

/// Spawns the tasks that act on the state, and so must never see one that is being replayed.
async fn spawn_state_watchers(api: ClientApi, described: UnboundedReceiver<Described>) {
    tokio::spawn(api.vault.clone().run());
    tokio::spawn(crate::validate::watch(api.clone()));
    tokio::spawn(crate::power_fencing::watch(api.clone()));
    tokio::spawn(crate::power_fencing::audit::watch(api.clone()));
    tokio::spawn(crate::node_checks::watch(api.clone()));
    tokio::spawn(crate::rolling_update::watch(api.clone()));
    tokio::spawn(tasks::systemd_units::watch(api.clone()));
    tokio::spawn(tasks::autoactivation::watch(api.clone()));
    tokio::spawn(crate::storage_in_use::watch(api.clone()));
    tokio::spawn(crate::validate::machine_needs::watch(api.clone()));
    tokio::spawn(tasks::descriptions::submit(api.clone(), described));
    tokio::spawn(tasks::online_changes::watch(api.clone()));
    tokio::spawn(tasks::library_notifications::watch(api.clone()));
    tokio::spawn(tasks::log_level::watch(api.router.latest.clone()));
    tokio::spawn(tasks::agent_calls::watch(api.clone()));
    tokio::spawn(tasks::lease_outage::watch(api.clone()));
    tokio::spawn(tasks::database_room::watch(api.clone()));
    tokio::spawn(tasks::memory::watch(api.clone()));
    tokio::spawn(tasks::node_loss::watch(api.clone()));
    tokio::spawn(tasks::orphaned_faults::watch(api.clone()));
    tokio::spawn(tasks::backups::watch(api.clone()));
    tokio::spawn(tasks::traces::export(api.clone()));
    tokio::spawn(name_resolution::dns_server::watch(api.clone()));
    tokio::spawn(name_resolution::dns_cleanup::watch(api.clone()));
    tokio::spawn(name_resolution::hosts_file::watch(api.clone()));
    tokio::spawn(metrics::count_events(api.router.latest.clone()));
    tokio::spawn(alerts::watch(api));
}
