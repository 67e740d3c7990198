//! A service of systemd that is a resource (Generic Service) is started by the cluster alone: on every node, also when the machine boots and while this
//! service is down. One that runs beside the cluster is stopped.

use crate::api::ClientApi;
use crate::peers::fresh_request_id;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use model::{ResourceId, Version};
use resource_types::{GENERIC_SERVICE, SERVICE_NAME, check_service_name};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;
use systemd::{Service, Systemd, UnitError, unit_name};
use tokio::time::sleep;

/// Between two looks at a state that changes.
const LOOK_AGAIN: Duration = Duration::from_millis(500);
/// After systemd could not be asked.
const TRY_AGAIN: Duration = Duration::from_secs(10);
/// A resource host may be about to permit a service, or have taken its permit away to stop it.
const SECOND_LOOK: Duration = Duration::from_secs(1);

/// By its name for systemd.
type Wanted = BTreeMap<String, ResourceId>;

/// As long as this service runs.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut followed = None;
    loop {
        let wanted = wanted(&latest.get().state);
        if followed.as_ref() != Some(&wanted) {
            match follow(&api, &wanted).await {
                Ok(()) => followed = Some(wanted),
                // A machine without systemd has no such services, and none are wanted.
                Err(UnitError::NoSystemd(_)) if wanted.is_empty() => followed = Some(wanted),
                Err(error) => {
                    tracing::warn!("services of the system may start beside the cluster: {error}");
                    sleep(TRY_AGAIN).await;
                }
            }
            continue;
        }
        if !latest.changed().await {
            return;
        }
        sleep(LOOK_AGAIN).await;
    }
}

fn wanted(state: &State) -> Wanted {
    // Before that it is a type of the user's own.
    let resources = state.config().resources.values().filter(|_| state.version() >= Version::SECOND);
    let of_type = resources.filter(|resource| resource.type_name == GENERIC_SERVICE);
    let name =
        |id| unit_name(&state.private_sz(id, SERVICE_NAME)?).ok().filter(|name| check_service_name(name).is_ok());
    of_type.filter_map(|resource| Some((name(resource.id)?, resource.id))).collect()
}

async fn follow(api: &ClientApi, wanted: &Wanted) -> Result<(), UnitError> {
    let (systemd, node) = (Systemd::connect().await?, api.settings.state_dir.as_path());
    let services = bind(&systemd, node, wanted).await?;
    for (service, resource) in services {
        stop_beside(api, &service, resource).await?;
    }
    Ok(())
}

/// Has these services, and no others, start only by permit. Gives back those that there are on this machine.
async fn bind(systemd: &Systemd, node: &Path, wanted: &Wanted) -> Result<Vec<(Service, ResourceId)>, UnitError> {
    let (mut services, mut names, mut is_new) = (Vec::new(), BTreeSet::new(), false);
    for (name, resource) in wanted {
        // One that is installed later must not start either.
        let found = systemd.service(name).await;
        let name = found.as_ref().map_or(name.as_str(), Service::name).to_owned();
        is_new |= systemd.bind(&name, node)?;
        names.insert(name);
        match found {
            Ok(service) => services.push((service, *resource)),
            Err(UnitError::Unknown(_) | UnitError::Masked(_) | UnitError::Unusable(_)) => {}
            Err(error) => return Err(error),
        }
    }
    for name in systemd.bound(node).iter().filter(|name| !names.contains(*name)) {
        is_new |= systemd.unbind(name, node)?;
    }
    if is_new {
        systemd.reload().await?;
    }
    Ok(services)
}

async fn stop_beside(api: &ClientApi, service: &Service, resource: ResourceId) -> Result<(), UnitError> {
    if !runs_beside(api, service, resource).await? {
        return Ok(());
    }
    sleep(SECOND_LOOK).await;
    if runs_beside(api, service, resource).await? {
        service.stop().await?;
        tracing::warn!("{} ran beside the cluster, and was stopped", service.name());
        let (node, incarnation, service) = (api.me(), api.incarnation, service.name().to_owned());
        let told = MemberCommand::RanBeside { node, incarnation, resource, service };
        // Without a leader the history lacks it; the log of this service has it.
        drop(api.router.execute(fresh_request_id().into(), told.into()).await);
    }
    Ok(())
}

/// Whether it runs, and neither this node nor another one on this machine runs it for the cluster.
async fn runs_beside(api: &ClientApi, service: &Service, resource: ResourceId) -> Result<bool, UnitError> {
    let state = &api.router.latest.get().state;
    let is_here = state.wanted_for(resource).is_some_and(|(node, _)| node == api.me());
    Ok(!is_here && !service.permit().exists() && service.activity().await?.runs())
}
