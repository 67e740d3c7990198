//! Implements `quorate disk`, and the disk handling that `volume`, `quorum`, `role` and `node add` share.

use super::super::Session;
use crate::args::storage::disk::{DiskCommand as Arguments, NewDisk, NewSize};
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::{DiskView, ResourceView};
use crate::wait::{self, ResourceGoal};
use client::{Disk, DiskLayers, DiskPurpose, DisksReply, GrowRequest, Refusal, Reply, find_disk};
use model::disk_controls::RESOLVE_PATH;
use model::{ResourceState, Win32Code};
use proto::client::ControlResourceRequest;
use resource_schema::PHYSICAL_DISK;
use std::collections::BTreeSet;
use std::path::Path;

/// The kind of content that `quorate disk list` shows for LUKS.
const LUKS: &str = "crypto_LUKS";

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    match command {
        Arguments::List => Ok(Outcome::list(list(session).await?, render::disk_list)),
        Arguments::Add(NewDisk { all_available: true, group, .. }) => {
            add_all(session, list(session).await?, group).await
        }
        Arguments::Add(mut new) => {
            let disks = list(session).await?;
            let disk = find_disk(&disks, new.disk.as_deref().unwrap_or_default())?;
            for text in &mut new.additional_disk {
                let additional = find_disk(&disks, text)?;
                session.client.spare_resource_of(additional).await?;
                text.clone_from(&additional.id);
            }
            let view = add(session, disk, new).await?;
            Ok(Outcome::new(view, |view, _| wait::resource_sentence(view)))
        }
        Arguments::Grow { disk, volume, size } => match resolve(session, &disk).await? {
            ResolvedDisk::Resource(resource) => grow(session, &resource.id, &resource.name, volume, size).await,
            ResolvedDisk::Disk(..) => {
                let message = format!("Disk {disk} is not a resource of the cluster");
                Err(Failure::refused(Win32Code::ERROR_RESOURCE_NOT_FOUND, message).next("quorate disk list"))
            }
        },
        Arguments::AskPeers { question, subject } => {
            super::disk_peers::ask(session, question, &subject).await.map(|()| Outcome::default())
        }
    }
}

async fn list(session: &Session<'_>) -> Result<Vec<Disk>, Failure> {
    let DisksReply { disks, missing } = session.client.disks().await?;
    for node in &missing {
        session.output.warn(&format!("the disks of {} are not shown: {}", node.node, node.reason));
    }
    Ok(disks)
}

pub(super) async fn grow(
    session: &Session<'_>,
    resource: &str,
    name: &str,
    volume: Option<String>,
    NewSize { size }: NewSize,
) -> Result<Outcome, Failure> {
    if session.describe_if_planning(format!("{name} grows while it stays online. This cannot be undone.")) {
        return Ok(Outcome::default());
    }
    let mut request = GrowRequest::default();
    (request.volume, request.size) = (volume.unwrap_or_default(), size.unwrap_or_default());
    session.client.grow_disk(resource, &request).await?;
    Ok(Outcome::done(Reply::Done, format!("{name} has grown")))
}

/// Runs `work` to turn the disk named by `text` into a shared volume or the witness. `work` gets the name of the disk's
/// resource, which is brought online if no group uses it. If `work` is refused, the disk is restored to its previous
/// state.
pub(crate) async fn with_online_disk<T>(
    session: &Session<'_>,
    text: &str,
    purpose: DiskPurpose<'_>,
    work: impl AsyncFnOnce(&str) -> Result<T, Refusal>,
) -> Result<T, Failure> {
    let client = &session.client;
    let (id, is_new) = match resolve(session, text).await? {
        ResolvedDisk::Resource(resource) => {
            if resource.state() == ResourceState::Online || !session.client.is_spare_disk(&resource).await? {
                return Ok(work(&resource.name).await?);
            }
            client.check_disk_of(&resource, purpose).await?;
            (resource.id, false)
        }
        ResolvedDisk::Disk(disk, seen) => {
            client.check_disk(&seen, &disk, purpose).await?;
            (create(session, &disk, NewDisk::default()).await?, true)
        }
    };
    // Wait even with --no-wait, because `work` needs the disk online.
    let result = async { Ok(work(&bring_online(session, &id, true).await?.name).await?) }.await;
    if result.is_err() && restore(session, &id, is_new).await.is_err() {
        session.output.warn("the disk could not be restored to its previous state; see quorate disk list");
    }
    result
}

enum ResolvedDisk {
    Resource(Box<client::ResourceView>),
    /// A disk without a resource, together with all disks that the nodes see.
    Disk(Box<Disk>, DisksReply),
}

/// Resolves `text` as a resource, or else as a disk.
async fn resolve(session: &Session<'_>, text: &str) -> Result<ResolvedDisk, Failure> {
    let resource = match session.client.resource(text).await {
        Err(Refusal { code: Win32Code::ERROR_RESOURCE_NOT_FOUND, .. }) => {
            let seen = session.client.disks().await?;
            let disk = find_disk(&seen.disks, text)?.clone();
            if disk.resource.is_empty() {
                return Ok(ResolvedDisk::Disk(disk.into(), seen));
            }
            session.client.resource(&disk.resource).await?
        }
        found => found?,
    };
    Ok(ResolvedDisk::Resource(resource.into()))
}

/// Takes the disk offline and releases its reservation, and deletes its resource if `is_new`. Leaves the disk alone if
/// it is no longer in Available Storage.
async fn restore(session: &Session<'_>, id: &str, is_new: bool) -> Result<(), Failure> {
    let resource = session.client.resource(id).await?;
    if session.client.is_spare_disk(&resource).await? {
        session.client.take_disk_offline(&resource).await?;
        if is_new {
            session.client.delete_resource(id).await?;
        }
    }
    Ok(())
}

/// Rejects problems that would otherwise surface only when the disk comes online.
fn check_usable(disk: &Disk, new: &NewDisk) -> Result<(), Failure> {
    let view = DiskView::from(disk.clone());
    let refuse = |code, why: String| Failure::refused(code, why).next("quorate disk list");
    if let Some(obstacle) = view.obstacle() {
        return Err(refuse(Win32Code::ERROR_NOT_SUPPORTED, format!("The disk cannot be clustered: {obstacle}")));
    }
    if disk.takes_reservations == Some(false) && !new.without_reservations {
        let message = "The disk does not support reservations that survive a loss of power (APTPL), so an \
         unresponsive node could keep writing to it; with \
         --without-reservations, its group waits for such a node";
        return Err(refuse(Win32Code::ERROR_NOT_SUPPORTED, message.to_owned()));
    }
    if !new.mount.is_empty() && disk.file_systems.is_empty() {
        let path = disk.paths.first();
        let (node, device) = path.map_or(("", ""), |path| (path.node.as_str(), path.device.as_str()));
        let message = format!("There is no file system on disk {}; create one on {node}", disk.id);
        return Err(Failure::refused(Win32Code::ERROR_INVALID_STATE, message).next(format!("mkfs.xfs /dev/{device}")));
    }
    Ok(())
}

/// Returns the unused disks that every node sees: those without a resource, or with an offline one in Available
/// Storage.
async fn available_disks(session: &Session<'_>, disks: Vec<Disk>) -> Result<Vec<Disk>, Failure> {
    let nodes = session.client.nodes().await?;
    let mut available_disks = Vec::new();
    for disk in disks {
        let view = DiskView::from(Disk { resource: String::new(), ..disk.clone() });
        let is_free = view.available && nodes.iter().all(|node| view.nodes().contains(&node.name.as_str()));
        if is_free && (disk.resource.is_empty() || is_idle(session, &disk.resource).await?) {
            available_disks.push(disk);
        }
    }
    Ok(available_disks)
}

async fn is_idle(session: &Session<'_>, resource: &str) -> Result<bool, Failure> {
    let resource = session.client.resource(resource).await?;
    Ok(resource.state() == ResourceState::Offline && session.client.is_spare_disk(&resource).await?)
}

/// Adds the available disks to Available Storage. They stay offline and thus unreserved, since a machine outside the
/// cluster may be using one.
pub(crate) async fn fill_available_storage(session: &Session<'_>) -> Result<(), Failure> {
    let mut disks = session.client.disks().await?.disks;
    disks.retain(|disk| disk.resource.is_empty());
    for disk in available_disks(session, disks).await? {
        session.client.add_disk(client::NewDisk { id: disk.id.clone(), ..client::NewDisk::default() }).await?;
        if !session.output.is_json() {
            session.output.note(&format!("Added disk {} to Available Storage, because all nodes see it", disk.id));
        }
    }
    Ok(())
}

async fn add_all(session: &Session<'_>, disks: Vec<Disk>, group: Option<String>) -> Result<Outcome, Failure> {
    let disks = available_disks(session, disks).await?;
    if disks.is_empty() {
        return Ok(Outcome::done(
            Reply::Done,
            "No available disk is visible to all nodes; quorate disk list shows why",
        ));
    }
    let mut added = Vec::new();
    for disk in disks {
        added.push(add(session, &disk, NewDisk { group: group.clone(), ..NewDisk::default() }).await?);
    }
    Ok(Outcome::list(added, render::resource_list))
}

async fn add(session: &Session<'_>, disk: &Disk, new: NewDisk) -> Result<ResourceView, Failure> {
    bring_online(session, &create(session, disk, new).await?, !session.global.no_wait).await
}

/// Returns the ID of the disk's resource, reusing the one in Available Storage if there is one.
async fn create(session: &Session<'_>, disk: &Disk, new: NewDisk) -> Result<String, Failure> {
    let spare = session.client.spare_resource_of(disk).await?;
    check_usable(disk, &new)?;
    check_mount_points(session, disk, &new.mount).await?;
    let mut layers = DiskLayers::default();
    layers.luks_secret = new.luks_secret;
    (layers.logical_volumes, layers.additional_disks) = (new.logical_volume, new.additional_disk);
    check_layers(disk, &layers, !new.mount.is_empty())?;
    let is_assigned =
        new.group.is_some() || new.name.is_some() || !new.mount.is_empty() || layers != DiskLayers::default();
    let (id, without_reservations) = (disk.id.clone(), disk.takes_reservations == Some(false));
    let new = client::NewDisk { id, group: new.group, name: new.name, mounts: new.mount, without_reservations };
    Ok(match spare {
        Some(spare) if is_assigned => session.client.assign_disk_with(&spare, new, &layers).await.map(|()| spare.id)?,
        Some(spare) => spare.id,
        None => session.client.add_disk_with(new, &layers).await?,
    })
}

/// Rejects a directory behind a symbolic link. Where a node cannot say, the start of the disk rejects it.
async fn check_mount_points(session: &Session<'_>, disk: &Disk, mounts: &[String]) -> Result<(), Failure> {
    for mount in mounts {
        let directory = mount.split_once('=').filter(|_| !mount.starts_with('/')).map_or(mount.as_str(), |it| it.1);
        for node in BTreeSet::from_iter(disk.paths.iter().map(|path| &path.node).filter(|_| directory.starts_with('/')))
        {
            let request = ControlResourceRequest {
                resource_type: PHYSICAL_DISK.into(),
                node: node.clone(),
                code: RESOLVE_PATH,
                input: directory.as_bytes().to_vec().into(),
                ..Default::default()
            };
            let Ok(reply) = session.client.control_resource(request).await else { continue };
            let real = String::from_utf8_lossy(&reply.output);
            if reply.code == 0 && Path::new(&*real) != Path::new(directory) {
                let message = format!("{directory} resolves to {real} on {node}; mount the disk there");
                return Err(
                    Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate disk add --help")
                );
            }
        }
    }
    Ok(())
}

/// Rejects LUKS that the cluster could not open. With other content beside it, it may not be meant.
fn check_layers(disk: &Disk, layers: &DiskLayers, is_mounted: bool) -> Result<(), Failure> {
    if is_mounted && disk.file_systems.iter().all(|found| found.kind == LUKS) && layers.luks_secret.is_none() {
        let message = "The disk is encrypted: store its passphrase as a secret, and name that with --luks-secret";
        return Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate secret set luks"));
    }
    Ok(())
}

async fn bring_online(session: &Session<'_>, id: &str, should_wait: bool) -> Result<ResourceView, Failure> {
    let before = session.client.resource(id).await?;
    let reply = session.client.online_resource(id).await?;
    let after = if reply == Reply::Pending && should_wait {
        wait::resource(session, before, ResourceGoal::Online).await?
    } else {
        session.client.resource(id).await?
    };
    Ok(ResourceView::from(after))
}
