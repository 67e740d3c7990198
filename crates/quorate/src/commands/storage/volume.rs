//! Implements `quorate volume`.

use super::super::Session;
use super::disk;
use crate::args::storage::volume::VolumeCommand as Arguments;
use crate::args::workloads::group::{GroupCommand, MoveOptions};
use crate::args::workloads::resource::MaintenanceMode;
use crate::commands::workloads::group;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::VolumeView;
use client::{DiskPurpose, Reply};
use model::VolumeState;

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => Ok(Outcome::list(client.volumes().await?.volumes, render::volume_list)),
        Arguments::Add { disk, name } => {
            let name = name.as_deref();
            let share = async |disk: &str| Ok((client.share_disk(disk, name).await?, disk.to_owned()));
            let (name, disk) = disk::with_online_disk(session, &disk, DiskPurpose::Volume { name }, share).await?;
            if session.describe_if_planning(format!("Every node mounts the shared volume {name}.")) {
                return Ok(Outcome::default());
            }
            let volume = client.volume(&name).await?;
            let unavailable = VolumeState::Unavailable.number().unsigned_abs();
            let unmounted = volume.nodes.iter().filter(|node| node.state == unavailable);
            let unmounted: String =
                unmounted.map(|node| format!("\nNot mounted on {}: {}", node.node, node.reason)).collect();
            let view = VolumeView::from(volume);
            Ok(Outcome::new(view, move |view, _| match unmounted.is_empty() {
                true => format!("{disk} is a shared volume, mounted on every node at {}", view.folder),
                false => format!("{disk} is a shared volume at {}{unmounted}", view.folder),
            }))
        }
        Arguments::Remove { volume } => {
            let volume = client.volume(&volume).await?;
            client.unshare_disk(&volume.resource_id).await?;
            Ok(Outcome::done(
                Reply::Done,
                format!("{} is an ordinary disk again, in Available Storage", volume.resource),
            ))
        }
        Arguments::Move { volume, node } => {
            let group = client.volume(&volume).await?.name;
            group::run(session, GroupCommand::Move { group, node, options: MoveOptions::default() }).await
        }
        Arguments::Grow { volume, size } => {
            let volume = client.volume(&volume).await?;
            disk::grow(session, &volume.resource_id, &volume.name, None, size).await
        }
        Arguments::Maintenance { volume, mode } => {
            let volume = client.volume(&volume).await?;
            let on = mode == MaintenanceMode::On;
            let sentence = match on {
                true => format!("{} is in maintenance mode and is mounted only on its owner", volume.name),
                false => format!("{} is no longer in maintenance mode and is mounted on every node again", volume.name),
            };
            session.apply_change(client.set_resource_maintenance(&volume.resource_id, on), sentence).await
        }
        Arguments::Backup { volume, mode, limit } => {
            let volume = client.volume(&volume).await?;
            let (on, seconds) = (mode == MaintenanceMode::On, limit.as_secs_f64().ceil() as u32);
            let sentence = match on {
                true => format!("Writes to {} are frozen for at most {seconds} s", volume.name),
                false => format!("Writes to {} have resumed", volume.name),
            };
            if !session.describe_if_planning(format!("{sentence}.")) {
                client.set_volume_backup(&volume, on, seconds).await?;
            }
            Ok(Outcome::done(Reply::Done, sentence))
        }
    }
}
