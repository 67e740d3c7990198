//! Arguments of `quorate check`.

use crate::args::ValueError;
use crate::input::nagios_range::Range;
use clap::Args;

pub(crate) const EXAMPLES: &str = "\
Examples:
  quorate check
  quorate check --group Web
  quorate check --critical losses_left=1: --warning nodes_down=1

RANGE uses the Nagios plugin syntax: 10 means 0 to 10, and 10: means 10 or more.
The output lists the names of the measures.

Exit status: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN.";

#[derive(Args, Clone, Debug)]
pub(crate) struct Check {
    /// Check one group
    #[arg(long, value_name = "GROUP", conflicts_with = "this_node")]
    pub(crate) group: Option<String>,
    /// Check only the node that this command connects to
    #[arg(long)]
    pub(crate) this_node: bool,
    /// Report WARNING if a measure is outside the range
    #[arg(long, value_name = "MEASURE=RANGE", value_parser = parse_threshold)]
    pub(crate) warning: Vec<(String, Range)>,
    /// Report CRITICAL if a measure is outside the range
    #[arg(long, value_name = "MEASURE=RANGE", value_parser = parse_threshold)]
    pub(crate) critical: Vec<(String, Range)>,
}

fn parse_threshold(text: &str) -> Result<(String, Range), ValueError> {
    let (name, range) = text.split_once('=').ok_or_else(|| ValueError::Threshold(text.to_owned()))?;
    Ok((name.trim().to_owned(), range.trim().parse()?))
}
