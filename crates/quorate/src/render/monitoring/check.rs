//! Renders the result of `check` in the Nagios plugin format.

use crate::render::text::printable;
use crate::view::{CheckView, Measure};

pub(crate) fn check_line(view: &CheckView) -> String {
    // Anything after a `|` would be parsed as performance data.
    let text = printable(&view.text).replace('|', "/");
    let measures: Vec<String> = view.measures.iter().map(measure).collect();
    let performance_data = if measures.is_empty() { String::new() } else { format!(" | {}", measures.join(" ")) };
    format!("QUORATE {} - {text}{performance_data}", format!("{:?}", view.status).to_uppercase())
}

fn measure(measure: &Measure) -> String {
    let Measure { name, value, unit, warning, critical } = measure;
    let [warning, critical] = [warning, critical].map(|range| range.map_or(String::new(), |range| range.to_string()));
    format!("{name}={value}{unit};{warning};{critical}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::CheckStatus;

    #[test]
    fn line_ends_with_performance_data() {
        let measures = vec![Measure::count("nodes_down", 1).warning_above_zero(), Measure::seconds("lease", 1_500)];
        let view = CheckView::new(CheckStatus::Warning, "group a|b\nis Failed".into(), measures);
        let line = check_line(&view);
        assert!(line.starts_with("QUORATE WARNING - group a/b"), "{line}");
        assert!(line.ends_with("is Failed | nodes_down=1;0; lease=1.5s;;") && line.lines().count() == 1, "{line}");
    }
}
