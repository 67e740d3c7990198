//! `quorate disk`.

use super::super::Session;
use crate::args::storage::disk::{DiskCommand as Arguments, NewDisk};
use crate::exit_status::Failure;
use crate::view::{DiskView, ResourceView};
use crate::wait::{self, ResourceGoal};
use crate::{render, shell};
use client::{Disk, DiskPurpose, DisksReply, Refusal, Reply, find_disk};
use model::{ResourceState, Win32Code, group_type};
use resource_types::PHYSICAL_DISK;

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<(), Failure> {
    let DisksReply { disks, missing } = session.client.disks().await?;
    for node in &missing {
        session.output.warn(&format!("the disks of {} are not shown: {}", node.node, node.reason));
    }
    match command {
        Arguments::List => {
            let views: Vec<DiskView> = disks.into_iter().map(DiskView::from).collect();
            session.output.print_result(&views, |page| render::disk_list(page, &views));
            Ok(())
        }
        Arguments::Add(NewDisk { all_available: true, group, .. }) => add_all(session, disks, group).await,
        Arguments::Add(new) => {
            let disk = find_disk(&disks, new.disk.as_deref().unwrap_or_default())?;
            let view = add(session, disk, new).await?;
            session.output.print_result(&view, |_| wait::resource_sentence(&view));
            Ok(())
        }
    }
}

/// Has `work` make a shared volume or the witness of the disk that `text` names. It gets the name of the disk's resource, which is online if no group
/// uses it. When it is refused, the disk is as it was before.
pub(crate) async fn with_online_disk<T>(
    session: &Session<'_>,
    text: &str,
    purpose: DiskPurpose<'_>,
    work: impl AsyncFnOnce(&str) -> Result<T, Refusal>,
) -> Result<T, Failure> {
    let client = &session.client;
    let (id, is_new) = match resolve(session, text).await? {
        ResolvedDisk::Resource(resource) => {
            if resource.state() == ResourceState::Online || !is_spare(session, &resource).await? {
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
    // Also with --no-wait, because `work` needs it online.
    let result = async { Ok(work(&bring_online(session, &id, true).await?.name).await?) }.await;
    if result.is_err() && restore(session, &id, is_new).await.is_err() {
        session.output.warn("the disk could not be put back as it was: quorate disk list");
    }
    result
}

enum ResolvedDisk {
    Resource(Box<client::ResourceView>),
    /// It has no resource. With all that the nodes see.
    Disk(Box<Disk>, DisksReply),
}

/// `text` names a resource, or a disk.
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

/// Offline and unreserved again, and without a resource if that `is_new`. A disk that has left Available Storage stays where it is.
async fn restore(session: &Session<'_>, id: &str, is_new: bool) -> Result<(), Failure> {
    let resource = session.client.resource(id).await?;
    if is_spare(session, &resource).await? {
        session.client.take_disk_offline(&resource).await?;
        if is_new {
            session.client.delete_resource(id).await?;
        }
    }
    Ok(())
}

/// Whether it is a disk that waits in Available Storage.
async fn is_spare(session: &Session<'_>, resource: &client::ResourceView) -> Result<bool, Failure> {
    let group = session.client.group(&resource.group_id).await?;
    Ok(resource.type_name == PHYSICAL_DISK
        && group.group_type == group_type::AVAILABLE_STORAGE
        && !resource.maintenance)
}

/// The resource that the disk has in Available Storage, if any. Refused when another group has it.
pub(crate) async fn spare_resource(
    session: &Session<'_>,
    disk: &Disk,
) -> Result<Option<client::ResourceView>, Failure> {
    if disk.resource.is_empty() {
        return Ok(None);
    }
    let resource = session.client.resource(&disk.resource).await?;
    if is_spare(session, &resource).await? {
        return Ok(Some(resource));
    }
    let message = format!("The disk {} is that of resource \"{}\" already", disk.id, resource.name);
    let next = shell::quorate(&["resource", "show", &resource.name]);
    Err(Failure::refused(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next(next))
}

/// What would only fail when it comes online.
fn check_usable(disk: &Disk, new: &NewDisk) -> Result<(), Failure> {
    let view = DiskView::from(disk.clone());
    let refuse = |code, why: String| Failure::refused(code, why).next("quorate disk list");
    if let Some(obstacle) = view.obstacle() {
        return Err(refuse(Win32Code::ERROR_NOT_SUPPORTED, format!("The disk cannot be clustered: {obstacle}")));
    }
    if disk.takes_reservations == Some(false) && !new.without_reservations {
        let message = "The disk takes no reservations, so a silent node could go on writing to it; with --without-reservations \
                       its group waits for such a node";
        return Err(refuse(Win32Code::ERROR_NOT_SUPPORTED, message.to_owned()));
    }
    if !new.mount.is_empty() && disk.file_systems.is_empty() {
        let path = disk.paths.first();
        let (node, device) = path.map_or(("", ""), |path| (path.node.as_str(), path.device.as_str()));
        let message = format!("There is no file system on the disk {}; make one on {node}", disk.id);
        return Err(Failure::refused(Win32Code::ERROR_INVALID_STATE, message).next(format!("mkfs.xfs /dev/{device}")));
    }
    Ok(())
}

/// Those that every node sees and nobody uses: without a resource, or with one that is offline in Available Storage.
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
    Ok(resource.state() == ResourceState::Offline && is_spare(session, &resource).await?)
}

/// Puts the available disks into Available Storage. They stay offline, and so unreserved: a machine outside the cluster may use one.
pub(crate) async fn fill_available_storage(session: &Session<'_>) -> Result<(), Failure> {
    // Before functional level 2.
    if session.client.resource_type(PHYSICAL_DISK).await.is_err() {
        return Ok(());
    }
    let mut disks = session.client.disks().await?.disks;
    disks.retain(|disk| disk.resource.is_empty());
    for disk in available_disks(session, disks).await? {
        session.client.add_disk(client::NewDisk { id: disk.id.clone(), ..client::NewDisk::default() }).await?;
        if !session.output.is_json() {
            session.output.note(&format!("All nodes see the disk {}: it is in Available Storage now", disk.id));
        }
    }
    Ok(())
}

async fn add_all(session: &Session<'_>, disks: Vec<Disk>, group: Option<String>) -> Result<(), Failure> {
    let disks = available_disks(session, disks).await?;
    if disks.is_empty() {
        session.report_done(Reply::Done, "No disk is available that all nodes see: quorate disk list says why");
        return Ok(());
    }
    let mut added = Vec::new();
    for disk in disks {
        added.push(add(session, &disk, NewDisk { group: group.clone(), ..NewDisk::default() }).await?);
    }
    session.output.print_result(&added, |page| render::resource_list(page, &added));
    Ok(())
}

async fn add(session: &Session<'_>, disk: &Disk, new: NewDisk) -> Result<ResourceView, Failure> {
    bring_online(session, &create(session, disk, new).await?, !session.global.no_wait).await
}

/// Answers the id of its resource, which it may have had in Available Storage.
async fn create(session: &Session<'_>, disk: &Disk, new: NewDisk) -> Result<String, Failure> {
    let spare = spare_resource(session, disk).await?;
    check_usable(disk, &new)?;
    let is_assigned = new.group.is_some() || new.name.is_some() || !new.mount.is_empty();
    let (id, without_reservations) = (disk.id.clone(), disk.takes_reservations == Some(false));
    let new = client::NewDisk { id, group: new.group, name: new.name, mounts: new.mount, without_reservations };
    Ok(match spare {
        Some(spare) if is_assigned => session.client.assign_disk(&spare, new).await.map(|()| spare.id)?,
        Some(spare) => spare.id,
        None => session.client.add_disk(new).await?,
    })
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
