//! Renders scheduled tasks.

use crate::render::Page;
use crate::render::table::{Cell, Table, key_values};
use crate::view::TaskView;

pub(crate) fn task_list(page: &Page, tasks: &[TaskView]) -> String {
    if tasks.is_empty() {
        return "No tasks.".into();
    }
    Table::of(tasks)
        .name("TASK", |task| Cell::new(&task.name))
        .fixed("STATE", |task| Cell::state(&task.state))
        .name("OWNER", |task| Cell::new(&task.owner))
        .name("SCHEDULE", |task| Cell::new(&task.schedule))
        .name("LAST RUN", |task| Cell::new(task.runs.last().map_or("-", |run| &run.result)))
        .render(page)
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
    let runs = Table::of(&task.runs)
        .fixed("STARTED", |run| Cell::new(&run.started))
        .name("NODE", |run| Cell::new(&run.node))
        .name("RESULT", |run| Cell::new(&run.result));
    let runs = if task.runs.is_empty() { "No runs yet.".into() } else { runs.render(page) };
    format!("{}\n{runs}", key_values(page, &facts))
}
