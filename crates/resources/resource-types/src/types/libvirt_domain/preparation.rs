//! Prepares a node for a domain: checks that its storage is fenced, and removes what libvirt has in its place.

use super::attempt_programs::{AttemptPrograms, virsh};
use crate::Context;
use crate::context::process::Stream;
use libvirt::storage::{Located, Place, locate};
use libvirt::{Definition, DomainState, Error, Purpose, replaced_images, snapshots, tpm};
use model::shell_word;
use os::PathCheck;
use resource_schema::GROUP_DISKS;
use resource_schema::types::libvirt_domain::{SNAPSHOTS, TPM_STATE};
use std::time::Duration;

/// Locates the domain's data, and refuses any that is neither on a shared volume nor on a disk that it depends on.
pub(super) async fn check_storage(
    context: &Context,
    definition: &Definition,
    timeout: Duration,
) -> Result<Vec<Located>, Error> {
    let located = locate(&AttemptPrograms(context), definition.storage()?, timeout).await?;
    let providers = context.start.list(GROUP_DISKS);
    let mut is_provided = |device: &str| providers.iter().any(|id| context.disks().has_device(id, device));
    match located.iter().find(|data| !data.is_fenced(&mut is_provided)) {
        Some(unfenced) => Err(unfenced.refusal()),
        None => Ok(located),
    }
}

/// Checks the storage, and gives the files to QEMU's user. Returns false if that user would lose its access when the
/// libvirt of an earlier node gives them back to root.
pub(super) async fn prepare_storage(context: &Context, definition: &Definition) -> Result<bool, Error> {
    tpm::link(definition, context.start.text(TPM_STATE).trim())?;
    let timeout = context.start.call_timeout();
    let located = check_storage(context, definition, timeout).await?;
    // libvirt opens and gives away all of them as root, by their names. The cluster has made the link of a TPM.
    let named = located.iter().filter(|data| data.used.purpose != Purpose::TpmState).map(|data| data.used.path.clone());
    let paths = named.chain(tpm::linked_directory(definition)).map(|path| (path, PathCheck::Parents)).collect();
    context.disks().check_paths(context, paths).await.map_err(|failure| Error::Unusable(failure.message))?;
    let is_image = |data: &&Located| !matches!(data.used.purpose, Purpose::TpmState | Purpose::Directory);
    let files = located.iter().filter(is_image).filter(|data| data.exists && !matches!(data.place, Place::Device(_)));
    let shared = Vec::from_iter(
        files.clone().filter(|data| data.place == Place::SharedVolume).map(|data| data.used.path.clone()),
    );
    let files = Vec::from_iter(files.map(|data| data.used.path.clone()));
    let user = match definition.qemu_user() {
        _ if files.is_empty() => None,
        None => virsh(context, timeout).qemu_user().await?,
        named => named,
    };
    let Some(user) = user.map(|user| user.replace('+', "")) else { return Ok(true) };
    context.disks().give_away(context, files, user).await.map_err(|failure| Error::Unusable(failure.message))?;
    let kept = if shared.is_empty() { Ok(()) } else { context.disks().keep_access(context, shared).await };
    Ok(kept.inspect_err(|failure| context.log(Stream::Host, &failure.message)).is_ok())
}

pub(super) async fn check_images_are_current(context: &Context, definition: &Definition) -> Result<(), Error> {
    for image in definition.written_disks() {
        replaced_images::check(&AttemptPrograms(context), &image, context.start.call_timeout()).await?;
    }
    Ok(())
}

/// Gives libvirt the snapshots of earlier attempts. The domain runs without them too, and their data stays in its images.
pub(super) async fn redefine_snapshots(context: &Context, definition: &Definition) {
    if let Err(error) = snapshots::remove_stale(definition.name()) {
        context.log(Stream::Host, &format!("cannot remove libvirt's old list of snapshots: {error}"));
    }
    let (virsh, file) =
        (virsh(context, context.start.call_timeout()), context.resource_directory().join("snapshot.xml"));
    for stored in context.start.list(SNAPSHOTS) {
        if let Err(error) = virsh.redefine(stored, definition, Some(&super::partition(context)), &file).await {
            context.log(Stream::Host, &error.to_string());
        }
        context.progress();
    }
}

/// Removes an earlier instance of the domain from this node's libvirt. A node that is not the owner removes only a
/// paused one: nodes on one machine share their libvirt.
pub(super) async fn remove_earlier_domain(
    context: &Context,
    definition: &Definition,
    is_owner: bool,
) -> Result<(), Error> {
    let virsh = virsh(context, context.start.call_timeout());
    let (uuid, name) = (definition.uuid(), shell_word(definition.name()));
    let domains = virsh.list().await?;
    if domains.iter().any(|(other, other_name)| other != uuid && other_name == definition.name()) {
        let why = format!("this node has another domain of that name: `virsh domrename {name} NEW-NAME`");
        return Err(Error::Unusable(why));
    }
    if domains.iter().all(|(other, _)| other != uuid) {
        return Ok(());
    }
    let remove = async {
        let info = virsh.info(uuid).await?;
        if info.is_active {
            let partition = virsh.live_definition(uuid).await?.partition();
            let is_own = partition.is_some_and(|partition| partition.belongs_to(context.start.resource));
            if !is_own || !is_owner && virsh.state(uuid).await? == DomainState::Running {
                let why =
                    format!("the domain runs on this node outside the cluster's control: `virsh shutdown {name}`");
                return Err(Error::Unusable(why));
            }
            virsh.destroy(uuid).await?;
        }
        if info.is_persistent { undefine(context, uuid).await } else { Ok(()) }
    };
    match remove.await {
        // libvirt has just noticed that the QEMU of an earlier attempt was killed.
        Err(_) if virsh.list().await?.iter().all(|(other, _)| other != uuid) => Ok(()),
        removed => removed,
    }
}

/// Removes a definition with which libvirt could start the domain by itself, and keeps a copy.
pub(super) async fn undefine(context: &Context, uuid: &str) -> Result<(), Error> {
    let virsh = virsh(context, super::COMMAND_TIMEOUT);
    let copy = context.resource_directory().join("undefined.xml");
    virsh.stored_definition(uuid).await?.save(&copy)?;
    virsh.undefine(uuid).await?;
    let copy = copy.display();
    context
        .log(Stream::Host, &format!("the domain was defined in this node's libvirt; that definition is now in {copy}"));
    Ok(())
}
