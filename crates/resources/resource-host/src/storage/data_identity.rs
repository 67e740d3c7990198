//! Lets a resource start only on the data that it has last run on, and records that data once it runs
//! ([`resource_schema::data_in_use`]).

use model::Win32Code;
use os::Identified;
use resource_schema::Start;
use resource_schema::data_in_use::{DATA_IN_USE, DataInUse, GIVE_UP_DATA, path_of};
use resource_types::{Context, Failure};
use std::io;
use std::path::Path;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

pub(crate) async fn verify(context: &Context) -> Result<(), Failure> {
    let Some(record) = DataInUse::required(&context.start) else { return Ok(()) };
    let (DataInUse { path, node, .. }, give_up) =
        (record.clone(), record.give_up_command(&context.start.resource_name));
    let Some(difference) = access(context, &path, move || difference(&record)).await? else { return Ok(()) };
    let message =
        format!("{path} {difference} the data that it has last used on {node}; to give that up, run `{give_up}`");
    Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message))
}

/// How often an online resource looks for data that did not exist at its start.
pub(crate) const POLL_INTERVAL: std::time::Duration = std::time::Duration::from_secs(1);

/// Records the data, and returns false if it does not exist yet. Data on which a start has failed is not recorded: it
/// may have been the wrong data.
pub(crate) async fn record(context: &Context) -> Result<bool, Failure> {
    let Some(path) = path_of(&context.start) else { return Ok(true) };
    let (start, node, state_dir) = (context.start.clone(), context.node.name.clone(), context.node.state_dir.clone());
    let Some(record) = access(context, path, move || next_record(&start, node, &state_dir)).await? else {
        return Ok(false);
    };
    context.record_properties(vec![(DATA_IN_USE.name, record.to_value())]);
    Ok(true)
}

async fn access<T: Send + 'static>(
    context: &Context,
    path: &str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Failure> {
    match timeout(context.start.call_timeout(), spawn_blocking(work)).await {
        Ok(Ok(result)) => result.map_err(|error| Failure::failed(format!("{path} cannot be read: {error}"))),
        _ => Err(Failure::failed(format!("the file system of {path} does not answer"))),
    }
}

fn difference(record: &DataInUse) -> io::Result<Option<&'static str>> {
    Ok(match Identified::open(record.path.as_ref())? {
        None => Some("is missing, and with it"),
        Some(data) if data.id()? != record.id => Some("is not"),
        Some(data) if record.is_stamped && data.generation()? < record.generation => Some("is an older state of"),
        Some(_) => None,
    })
}

fn next_record(start: &Start, node: String, state_dir: &Path) -> io::Result<Option<DataInUse>> {
    let path = path_of(start).unwrap_or_default().to_owned();
    let Some(data) = Identified::open(path.as_ref())? else { return Ok(None) };
    let recorded = DataInUse::stored(start).map_or(0, |record| record.generation);
    // A consent that came with a configuration file must not cover the starts to come.
    let given_up = Some(start.dword(GIVE_UP_DATA.name, 0)).filter(|number| *number != u32::MAX).unwrap_or(0);
    let generation = data.generation()?.max(recorded).max(given_up).saturating_add(1);
    // First, because an overlay file system copies what is changed.
    let is_stamped = data.stamp(generation);
    let is_local = data.is_on_file_system_of("/".as_ref())? || data.is_on_file_system_of(state_dir)?;
    Ok(Some(DataInUse { path, id: data.id()?, generation, is_stamped, node, is_local }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Attempt, Epoch, GroupId, Guid, ResourceId};
    use resource_schema::declarations::Data;
    use std::fs;
    use std::process::Command;

    fn start(type_name: &str, property: &str, path: &Path) -> Start {
        Start {
            resource: ResourceId(Guid([1; 16])),
            resource_name: "Data".into(),
            type_name: type_name.into(),
            implementation: String::new(),
            group: GroupId(Guid([2; 16])),
            group_name: "G".into(),
            epoch: Epoch(1),
            attempt: Attempt(1),
            properties: vec![(property.into(), path.to_str().unwrap().into())],
            looks_alive_ms: 0,
            is_alive_ms: 0,
            pending_timeout_ms: 0,
            deadlock_timeout_ms: 0,
            separate_monitor: false,
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
            freezable: false,
            is_takeover: false,
            is_first_start: false,
            survives_embedded_failure: false,
            agent_call: String::new(),
            priority: 0,
            secrets: Default::default(),
        }
    }

    #[test]
    fn no_type_starts_on_other_data() {
        let mut unrecorded = Vec::new();
        for known in resource_schema::BUILT_IN_TYPES {
            let (create, property) = match known.safeguards.data {
                Data::Directory(property) => ("mkdir", property),
                Data::Image(property) => ("touch", property),
                _ => continue,
            };
            let directory = tempfile::tempdir().unwrap();
            let sh = |line: &str| {
                assert!(Command::new("sh").args(["-ec", line]).current_dir(&directory).status().unwrap().success());
            };
            let mut start = start(known.name, property, &directory.path().join("data"));
            if path_of(&start).is_none() {
                unrecorded.push(known.name);
                continue;
            }
            sh(&format!("{create} data other"));
            let record = next_record(&start, "n1".into(), directory.path()).unwrap().unwrap();
            start.properties.push((DATA_IN_USE.name.into(), record.to_value()));
            let verdict = || difference(&DataInUse::required(&start).unwrap()).unwrap();
            assert_eq!(verdict(), None);
            fs::rename(&record.path, directory.path().join("original")).unwrap();
            for other in ["true", "cp -a original data", &format!("{create} data"), "ln -s other data", "mv other data"]
            {
                sh(&format!("rm -rf data; {other}"));
                assert!(verdict().is_some(), "{}: {other}", known.name);
            }
            sh("rm -r data; mv original data");
            assert_eq!(verdict(), None);
            // What a snapshot of the disk from before the start has. Only root can stamp.
            if record.is_stamped {
                assert!(Identified::open(record.path.as_ref()).unwrap().unwrap().stamp(record.generation - 1));
                assert_eq!(verdict(), Some("is an older state of"));
            }
        }
        // Its data has a system identifier and a position in its log, which the record of the replicas compares.
        assert_eq!(unrecorded, [resource_schema::types::postgresql::TYPE.name]);
    }
}
