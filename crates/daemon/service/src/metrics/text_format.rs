//! Writer for the Prometheus text exposition format, version 0.0.4.

use super::table::Metric;
use crate::runtime::histogram::Histogram;
use std::fmt::{Display, Write};

pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

#[derive(Default)]
pub struct TextEncoder(String);

/// Writes the samples of one metric, which must be contiguous.
pub struct Samples<'a> {
    metric: &'a Metric,
    text: &'a mut String,
}

impl TextEncoder {
    pub fn add(&mut self, metric: &Metric, write: impl FnOnce(&mut Samples<'_>)) {
        let Metric { name, kind, help, .. } = metric;
        let _ = writeln!(self.0, "# HELP {name} {help}\n# TYPE {name} {}", kind.name());
        write(&mut Samples { metric, text: &mut self.0 });
    }

    /// Adds a metric without labels.
    pub fn add_one(&mut self, metric: &Metric, value: impl Display) {
        self.add(metric, |samples| samples.add(&[], value));
    }

    pub fn add_histogram(&mut self, metric: &Metric, histogram: &Histogram) {
        self.add(metric, |samples| samples.add_histogram(&[], histogram));
    }

    pub fn into_string(self) -> String {
        self.0
    }
}

impl Samples<'_> {
    /// Adds a sample. `labels` are the label values, in the order of the metric's definition.
    pub fn add(&mut self, labels: &[&str], value: impl Display) {
        self.line("", labels, None, value);
    }

    pub fn add_histogram(&mut self, labels: &[&str], histogram: &Histogram) {
        let (buckets, total) = histogram.cumulative_counts();
        for (bound, count) in buckets {
            self.line("_bucket", labels, Some(&bound.to_string()), count);
        }
        self.line("_bucket", labels, Some("+Inf"), total);
        self.line("_sum", labels, None, histogram.sum_s());
        self.line("_count", labels, None, total);
    }

    fn line(&mut self, suffix: &str, values: &[&str], bound: Option<&str>, value: impl Display) {
        debug_assert_eq!(values.len(), self.metric.labels.len(), "{}", self.metric.name);
        self.text.push_str(self.metric.name);
        self.text.push_str(suffix);
        let labels =
            self.metric.labels.iter().copied().zip(values.iter().copied()).chain(bound.map(|bound| ("le", bound)));
        let mut separator = '{';
        for (label, value) in labels {
            self.text.push(separator);
            self.text.push_str(label);
            self.text.push_str("=\"");
            escape(value, self.text);
            self.text.push('"');
            separator = ',';
        }
        if separator == ',' {
            self.text.push('}');
        }
        let _ = writeln!(self.text, " {value}");
    }
}

fn escape(value: &str, into: &mut String) {
    if !value.contains(['\\', '"', '\n']) {
        return into.push_str(value);
    }
    for c in value.chars() {
        match c {
            '\n' => into.push_str("\\n"),
            '\\' | '"' => into.extend(['\\', c]),
            c => into.push(c),
        }
    }
}

#[cfg(test)]
pub mod tests {
    use super::*;
    use crate::metrics::table::{GAP, INFO, Kind, QUORUM, TABLE};
    use std::collections::{BTreeMap, BTreeSet};
    use std::time::Duration;

    /// Parses a page strictly and returns its samples by name and labels.
    pub fn parse_page(page: &str) -> BTreeMap<String, f64> {
        let (mut samples, mut seen, mut current) = (BTreeMap::new(), BTreeSet::new(), None::<&Metric>);
        let mut lines = page.lines();
        while let Some(line) = lines.next() {
            if let Some(rest) = line.strip_prefix("# HELP ") {
                let (name, help) = rest.split_once(' ').expect("a name and a text");
                let metric = TABLE.iter().find(|metric| metric.name == name).expect("it is in the table");
                assert_eq!(
                    (help, lines.next()),
                    (metric.help, Some(&*format!("# TYPE {name} {}", metric.kind.name())))
                );
                assert!(seen.insert(name), "{name} stands in two places");
                current = Some(metric);
                continue;
            }
            let metric = current.expect("a sample stands below its name");
            let (series, value) = line.rsplit_once(' ').expect("a sample and its value");
            let name = series.split('{').next().unwrap_or_default();
            let suffix =
                name.strip_prefix(metric.name).unwrap_or_else(|| panic!("{line} stands below {}", metric.name));
            let suffixes: &[&str] = if metric.kind == Kind::Histogram { &["_bucket", "_sum", "_count"] } else { &[""] };
            assert!(suffixes.contains(&suffix), "{line}");
            let value = value.parse().unwrap_or_else(|_| panic!("{line} has no number"));
            assert!(samples.insert(series.to_owned(), value).is_none(), "{series} stands there twice");
        }
        samples
    }

    #[test]
    fn page_round_trips() {
        let mut text = TextEncoder::default();
        text.add(&INFO, |samples| samples.add(&["C", "a \"b\" \\ \n c", "1"], 1));
        text.add_one(&QUORUM, 0);
        let gap = Histogram::new(&[0.5, 1.0]);
        gap.observe(Duration::from_millis(750));
        text.add(&GAP, |samples| samples.add_histogram(&["node", "total"], &gap));
        let page = text.into_string();
        let samples = parse_page(&page);
        assert_eq!(samples[r#"quorate_info{cluster="C",node="a \"b\" \\ \n c",version="1"}"#], 1.0);
        assert_eq!(samples["quorate_quorum"], 0.0);
        let bucket =
            |bound| samples[&format!("quorate_gap_seconds_bucket{{cause=\"node\",phase=\"total\",le=\"{bound}\"}}")];
        assert_eq!((bucket("0.5"), bucket("1"), bucket("+Inf")), (0.0, 1.0, 1.0));
        assert_eq!(samples[r#"quorate_gap_seconds_sum{cause="node",phase="total"}"#], 0.75);
    }
}
