//! Ensures that only the cluster starts a systemd service that is a Generic Service resource. This holds on every node,
//! including at boot and while this daemon is down. An instance running outside the cluster's control is stopped.

use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use model::ResourceId;
use resource_schema::{GENERIC_SERVICE, SERVICE_NAME, check_service_name};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;
use systemd::{Service, Systemd, UnitError, unit_name};
use tokio::time::sleep;

/// Minimum interval between two checks of a changing state.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Retry delay after a request to systemd failed.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// Delay before the second check: a resource host may be about to permit the service, or may have just revoked the
/// permit in order to stop it.
const RECHECK_DELAY: Duration = Duration::from_secs(1);

/// The clustered services, by systemd unit name.
type DesiredUnits = BTreeMap<String, ResourceId>;

/// Keeps the bound units in line with the cluster state until the daemon exits.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut applied = None;
    loop {
        let desired = desired_units(&latest.get().state);
        if applied.as_ref() != Some(&desired) {
            match reconcile(&api, &desired).await {
                Ok(()) => applied = Some(desired),
                // Without systemd there is nothing to unbind, and nothing needs binding.
                Err(UnitError::NoSystemd(_)) if desired.is_empty() => applied = Some(desired),
                Err(error) => {
                    tracing::warn!("systemd services may start outside the cluster's control: {error}");
                    sleep(RETRY_DELAY).await;
                }
            }
            continue;
        }
        if !latest.changed().await {
            return;
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn desired_units(state: &State) -> DesiredUnits {
    let resources = state.config().resources.values();
    let of_type = resources.filter(|resource| resource.type_name == GENERIC_SERVICE && resource.copy_of.is_none());
    let name =
        |id| unit_name(&state.private_sz(id, SERVICE_NAME)?).ok().filter(|name| check_service_name(name).is_ok());
    of_type.filter_map(|resource| Some((name(resource.id)?, resource.id))).collect()
}

async fn reconcile(api: &ClientApi, desired: &DesiredUnits) -> Result<(), UnitError> {
    let (systemd, node) = (Systemd::connect().await?, api.settings.state_dir.as_path());
    let services = bind(&systemd, node, desired).await?;
    for (service, resource) in services {
        stop_if_unmanaged(api, &service, resource).await?;
    }
    Ok(())
}

/// Makes exactly these services require a permit to start. Returns those that exist on this machine.
async fn bind(systemd: &Systemd, node: &Path, desired: &DesiredUnits) -> Result<Vec<(Service, ResourceId)>, UnitError> {
    let (mut services, mut names, mut needs_reload) = (Vec::new(), BTreeSet::new(), false);
    for (name, resource) in desired {
        // Bind missing units too: one that is installed later must not start either.
        let found = systemd.service(name).await;
        let name = found.as_ref().map_or(name.as_str(), Service::name).to_owned();
        needs_reload |= systemd.bind(&name, node).await?;
        names.insert(name);
        match found {
            Ok(service) => services.push((service, *resource)),
            Err(UnitError::Unknown(_) | UnitError::Masked(_) | UnitError::Unusable(_)) => {}
            Err(error) => return Err(error),
        }
    }
    for name in systemd.bound(node).iter().filter(|name| !names.contains(*name)) {
        needs_reload |= systemd.unbind(name, node)?;
    }
    if needs_reload {
        systemd.reload().await?;
    }
    Ok(services)
}

async fn stop_if_unmanaged(api: &ClientApi, service: &Service, resource: ResourceId) -> Result<(), UnitError> {
    if !runs_unmanaged(api, service, resource).await? {
        return Ok(());
    }
    sleep(RECHECK_DELAY).await;
    if runs_unmanaged(api, service, resource).await? {
        service.stop().await?;
        tracing::warn!("{} was running outside the cluster's control and was stopped", service.name());
        let (node, incarnation, service) = (api.me(), api.incarnation, service.name().to_owned());
        let report = MemberCommand::RanOutsideCluster { node, incarnation, resource, service };
        // Without a leader the event is missing from the history, but the daemon's log has it.
        api.router.report(report).await;
    }
    Ok(())
}

/// Returns whether the service is running although neither this node nor another node on this machine runs it for the
/// cluster.
async fn runs_unmanaged(api: &ClientApi, service: &Service, resource: ResourceId) -> Result<bool, UnitError> {
    let state = &api.router.latest.get().state;
    let is_here = state
        .config()
        .with_copies(resource)
        .into_iter()
        .filter_map(|id| state.assignment_for(id))
        .any(|(node, _)| node == api.me());
    Ok(!is_here && !service.permit().exists() && service.active_state().await?.is_running())
}
