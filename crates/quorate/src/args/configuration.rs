//! Arguments of `quorate export`, `apply`, `diff`, `history` and `revert`.

use crate::args::ValueError;
use crate::args::json;
use clap::Args;
use serde::Deserialize;
use std::path::PathBuf;

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Export {
    /// Names or IDs of groups, group sets, affinity rules or fault domains [default: the whole cluster]
    #[arg(value_name = "GROUP")]
    pub(crate) names: Vec<String>,
    /// Write to this file instead of standard output
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Apply {
    /// A file in the format of `quorate export`, or - for standard input
    #[arg(required_unless_present_any = ["schema", "filename"])]
    pub(crate) file: Option<PathBuf>,
    /// Same as the FILE argument
    #[arg(short, long, alias = "file", value_name = "FILE", conflicts_with_all = ["file", "schema"])]
    pub(crate) filename: Option<PathBuf>,
    /// Also delete what the file omits: properties and resources of its groups and, with `scope: cluster`, everything
    /// else
    ///
    /// Running objects are not deleted; take them offline first.
    #[arg(long)]
    pub(crate) prune: bool,
    /// Start and stop no group, whatever `online` in the file says
    #[arg(long)]
    pub(crate) keep_states: bool,
    /// Restart the running resources whose changes need it, and make sure that they stay online
    #[arg(long)]
    pub(crate) restart: bool,
    /// Print the JSON schema of the file format, for completion and validation in editors
    #[arg(long, conflicts_with_all = ["file", "dry_run", "prune"])]
    pub(crate) schema: bool,
}

#[derive(Args, Deserialize, Clone, Debug)]
#[command(after_help = "Exit status: 0 no differences, 1 differences, 2 invalid file or usage, 3 cluster unreachable.")]
pub(crate) struct Diff {
    /// A file in the format of `quorate export`, or - for standard input
    #[arg(required_unless_present = "filename")]
    pub(crate) file: Option<PathBuf>,
    /// Same as the FILE argument
    #[arg(short, long, alias = "file", value_name = "FILE", conflicts_with = "file")]
    pub(crate) filename: Option<PathBuf>,
    /// Compare as if the file were applied with --prune
    #[arg(long)]
    pub(crate) prune: bool,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct History {
    /// Show only changes to this object (name or ID); a group includes its resources
    #[arg(value_name = "GROUP")]
    pub(crate) name: Option<String>,
    /// Number of recent changes to show; 0 for all
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub(crate) limit: u32,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Revert {
    /// A change number from `quorate history`, or `last`
    #[arg(value_name = "CHANGE", value_parser = parse_change)]
    #[serde(deserialize_with = "json::change")]
    pub(crate) change: ChangeSelector,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ChangeSelector {
    Last,
    Number(u64),
}

pub(crate) fn parse_change(text: &str) -> Result<ChangeSelector, ValueError> {
    if text.eq_ignore_ascii_case("last") {
        return Ok(ChangeSelector::Last);
    }
    let number = text.trim_start_matches('#').parse().ok().filter(|number| *number > 0);
    number.map(ChangeSelector::Number).ok_or(ValueError::Change)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parse_change_accepts_a_number_or_last() {
        assert_eq!(parse_change("Last"), Ok(ChangeSelector::Last));
        assert_eq!(parse_change("#12"), Ok(ChangeSelector::Number(12)));
        assert!(parse_change("0").is_err() && parse_change("-1").is_err() && parse_change("Web").is_err());
    }
}
