//! Tests of the command line: usage and help, administrative commands, configuration files, plans and
//! `quorate dev`.

pub(crate) mod administration;
pub(crate) mod apply;
pub(crate) mod dev;
mod effective_values;
mod group_online;
mod mistakes;
mod one_change;
mod outcomes;
pub(crate) mod plan_and_explain;
mod scripting;
pub(crate) mod troubleshooting;
mod true_answers;
pub(crate) mod usage;
