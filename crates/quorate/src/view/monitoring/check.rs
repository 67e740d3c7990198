//! Result of `check`: the status and measures from which a monitoring system raises alarms.

use crate::input::nagios_range::Range;
use model::near_name;
use serde::Serialize;

/// The discriminant is the exit status.
#[derive(Serialize, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum CheckStatus {
    Ok = 0,
    Warning = 1,
    Critical = 2,
    Unknown = 3,
}

#[derive(Serialize, Debug)]
pub(crate) struct CheckView {
    /// OK, WARNING, CRITICAL, UNKNOWN.
    pub(crate) status: CheckStatus,
    pub(crate) text: String,
    pub(crate) measures: Vec<Measure>,
}

#[derive(Serialize, Clone, PartialEq, Debug)]
pub(crate) struct Measure {
    pub(crate) name: &'static str,
    pub(crate) value: f64,
    /// `s` for seconds; empty for a count.
    pub(crate) unit: &'static str,
    /// Range of values that raise no warning.
    pub(crate) warning: Option<Range>,
    pub(crate) critical: Option<Range>,
}

/// Error for a threshold on a measure that the check does not have.
#[derive(thiserror::Error, PartialEq, Eq, Debug)]
#[error("This check has no measure {name:?}; {hint}")]
pub(crate) struct UnknownMeasure {
    name: String,
    hint: String,
}

impl Measure {
    pub(crate) fn count(name: &'static str, count: usize) -> Measure {
        Measure { name, value: count as f64, unit: "", warning: None, critical: None }
    }

    pub(crate) fn seconds(name: &'static str, ms: u64) -> Measure {
        Measure { name, value: ms as f64 / 1_000.0, unit: "s", warning: None, critical: None }
    }

    /// Sets the default threshold, which the user can override.
    pub(crate) fn warning_above_zero(self) -> Measure {
        Measure { warning: Some(Range::ZERO), ..self }
    }

    pub(crate) fn critical_above_zero(self) -> Measure {
        Measure { critical: Some(Range::ZERO), ..self }
    }

    fn status(&self) -> CheckStatus {
        let is_outside = |range: &Option<Range>| range.is_some_and(|range| !range.accepts(self.value));
        match (is_outside(&self.critical), is_outside(&self.warning)) {
            (true, _) => CheckStatus::Critical,
            (_, true) => CheckStatus::Warning,
            _ => CheckStatus::Ok,
        }
    }
}

impl CheckView {
    /// `status` is the status before the measures are evaluated.
    pub(crate) fn new(status: CheckStatus, text: String, measures: Vec<Measure>) -> CheckView {
        CheckView { status, text, measures }
    }

    /// Applies the user's thresholds in place of the defaults, and evaluates the measures. Refuses an unknown measure
    /// name.
    pub(crate) fn with_thresholds(
        mut self,
        warning: &[(String, Range)],
        critical: &[(String, Range)],
    ) -> Result<CheckView, UnknownMeasure> {
        for (thresholds, is_critical) in [(warning, false), (critical, true)] {
            for (name, range) in thresholds {
                let Some(measure) = self.measures.iter_mut().find(|measure| measure.name == name) else {
                    let known: Vec<&str> = self.measures.iter().map(|measure| measure.name).collect();
                    let hint = match near_name(name, known.iter().copied()) {
                        Some(near) => format!("did you mean {near}?"),
                        None => format!("the measures are {}", known.join(", ")),
                    };
                    return Err(UnknownMeasure { name: name.clone(), hint });
                };
                let limit = if is_critical { &mut measure.critical } else { &mut measure.warning };
                *limit = Some(*range);
                if !range.accepts(measure.value) {
                    self.text.push_str(&format!("; {name} is {}", measure.value));
                }
            }
        }
        let worst = self.measures.iter().map(Measure::status).max();
        self.status = self.status.max(worst.unwrap_or(CheckStatus::Ok));
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(down: usize, warning: &str, critical: &str) -> Result<(CheckStatus, String), UnknownMeasure> {
        let measures = vec![Measure::count("nodes_down", down).warning_above_zero(), Measure::seconds("lease", 1_500)];
        let thresholds = |text: &str| {
            let thresholds = text.split(' ').filter_map(|limit| limit.split_once('='));
            thresholds.map(|(name, range)| (name.to_owned(), range.parse().expect("a range"))).collect::<Vec<_>>()
        };
        let view = CheckView::new(CheckStatus::Ok, "well".into(), measures);
        view.with_thresholds(&thresholds(warning), &thresholds(critical)).map(|view| (view.status, view.text))
    }

    #[test]
    fn user_thresholds_override_the_defaults() {
        let is = |status, text: &str| Ok((status, text.to_owned()));
        assert_eq!(checked(0, "", ""), is(CheckStatus::Ok, "well"));
        assert_eq!(checked(1, "", ""), is(CheckStatus::Warning, "well"));
        assert_eq!(checked(1, "nodes_down=1", ""), is(CheckStatus::Ok, "well"));
        assert_eq!(checked(2, "", "nodes_down=1"), is(CheckStatus::Critical, "well; nodes_down is 2"));
        assert_eq!(checked(0, "lease=2:", ""), is(CheckStatus::Warning, "well; lease is 1.5"));
        assert!(checked(0, "node_down=1", "").is_err_and(|why| why.to_string().contains("did you mean nodes_down?")));
        assert!(checked(0, "groups=1", "").is_err_and(|why| why.to_string().contains("nodes_down, lease")));
    }
}
