//! Renders the checkpoints of a resource.

use super::super::{Cell, Column, Page, or_dash};
use crate::render::table;
use crate::view::CheckpointView;

pub(crate) fn checkpoint_list(page: &Page, checkpoints: &[CheckpointView]) -> String {
    if checkpoints.is_empty() {
        return "No files move with this resource.".to_owned();
    }
    let columns = [
        Column::name("FILE OR KEY"),
        Column::fixed("BYTES"),
        Column::fixed("MODE"),
        Column::name("OWNER"),
        Column::cause("SAVED"),
    ];
    let rows: Vec<Vec<Cell>> = checkpoints
        .iter()
        .map(|checkpoint| {
            let owner = checkpoint.owner.as_ref().zip(checkpoint.group.as_ref());
            vec![
                Cell::new(&checkpoint.path),
                Cell::new(checkpoint.bytes.map_or("-".into(), |bytes| bytes.to_string())),
                Cell::new(or_dash(checkpoint.mode.as_deref())),
                Cell::new(owner.map_or("-".into(), |(user, group)| format!("{user}:{group}"))),
                Cell::new(saved(checkpoint)),
            ]
        })
        .collect();
    table(page, &columns, &rows)
}

fn saved(checkpoint: &CheckpointView) -> String {
    match (&checkpoint.problem, &checkpoint.saved) {
        (Some(why), _) => format!("out of date: {why}"),
        (None, Some(at)) => at.clone(),
        (None, None) if checkpoint.kind == "key" => "on every node".into(),
        (None, None) => "not yet; will be saved when the resource is online".into(),
    }
}
