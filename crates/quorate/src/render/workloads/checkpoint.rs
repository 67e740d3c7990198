//! Renders the checkpoints of a resource.

use super::super::{Cell, Page, Table, or_dash};
use crate::view::CheckpointView;

pub(crate) fn checkpoint_list(page: &Page, checkpoints: &[CheckpointView]) -> String {
    if checkpoints.is_empty() {
        return "No files move with this resource.".to_owned();
    }
    let owner = |checkpoint: &CheckpointView| match (&checkpoint.owner, &checkpoint.group) {
        (Some(user), Some(group)) => Cell::new(format!("{user}:{group}")),
        _ => Cell::new("-"),
    };
    Table::of(checkpoints)
        .name("FILE OR KEY", |checkpoint| Cell::new(&checkpoint.path))
        .fixed("BYTES", |checkpoint| Cell::new(checkpoint.bytes.map_or("-".into(), |bytes| bytes.to_string())))
        .fixed("MODE", |checkpoint| Cell::new(or_dash(checkpoint.mode.as_deref())))
        .name("OWNER", owner)
        .cause("SAVED", |checkpoint| Cell::new(saved(checkpoint)))
        .render(page)
}

fn saved(checkpoint: &CheckpointView) -> String {
    match (&checkpoint.problem, &checkpoint.saved) {
        (Some(why), _) => format!("out of date: {why}"),
        (None, Some(at)) => at.clone(),
        (None, None) if checkpoint.kind == "key" => "on every node".into(),
        (None, None) => "not yet; will be saved when the resource is online".into(),
    }
}
