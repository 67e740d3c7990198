//! Renders scheduled tasks.

use crate::render::Page;
use crate::render::table::{Cell, Column, key_values, table};
use crate::view::{RunView, TaskView};

pub(crate) fn task_list(page: &Page, tasks: &[TaskView]) -> String {
    let columns = [
        Column::name("TASK"),
        Column::fixed("STATE"),
        Column::name("OWNER"),
        Column::name("SCHEDULE"),
        Column::name("LAST RUN"),
    ];
    let row = |task: &TaskView| {
        let last = task.runs.last().map_or("-", |run| &run.result);
        vec![
            Cell::new(&task.name),
            Cell::state(&task.state),
            Cell::new(&task.owner),
            Cell::new(&task.schedule),
            Cell::new(last),
        ]
    };
    if tasks.is_empty() {
        "No tasks.".into()
    } else {
        table(page, &columns, &tasks.iter().map(row).collect::<Vec<_>>())
    }
}

pub(crate) fn task_page(page: &Page, task: &TaskView) -> String {
    let facts = [
        ("Task", Cell::new(&task.name)),
        ("State", Cell::state(&task.state)),
        ("Status", Cell::new(&task.status)),
        ("Group", Cell::new(&task.group)),
        ("Owner", Cell::new(&task.owner)),
        ("Schedule", Cell::new(&task.schedule)),
        ("Command", Cell::new(&task.command)),
    ];
    let row = |run: &RunView| vec![Cell::new(&run.started), Cell::new(&run.node), Cell::new(&run.result)];
    let rows: Vec<_> = task.runs.iter().map(row).collect();
    let runs = if rows.is_empty() {
        "No runs yet.".into()
    } else {
        table(page, &[Column::fixed("STARTED"), Column::name("NODE"), Column::name("RESULT")], &rows)
    };
    format!("{}\n{runs}", key_values(page, &facts))
}
