//! JSON output of `task`.

use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct TaskView {
    pub(crate) name: String,
    pub(crate) group: String,
    /// State of its resource; it runs only while that is Online.
    pub(crate) state: String,
    pub(crate) owner: String,
    pub(crate) status: String,
    pub(crate) schedule: String,
    pub(crate) command: String,
    /// The latest runs, oldest first.
    pub(crate) runs: Vec<RunView>,
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct RunView {
    /// RFC 3339, in the time zone of the task.
    pub(crate) started: String,
    pub(crate) node: String,
    /// `running`, `succeeded`, or why it has failed.
    pub(crate) result: String,
}

impl RunView {
    pub(crate) fn parse(line: &str) -> Option<RunView> {
        let mut parts = line.splitn(3, ' ').map(str::to_owned);
        Some(RunView { started: parts.next()?, node: parts.next()?, result: parts.next()? })
    }
}
