//! Rise and fall: a result changes only after several probes in a row have contradicted it.

pub(super) struct Hysteresis {
    rise: u32,
    fall: u32,
    pub passing: Option<bool>,
    /// Number of consecutive probes that disagree with `passing`.
    streak: u32,
    /// Without an earlier result, one failure is enough too.
    pub first_probe_decides: bool,
}

impl Hysteresis {
    pub fn new(rise: u32, fall: u32, passing: Option<bool>) -> Hysteresis {
        Hysteresis { rise, fall, passing, streak: 0, first_probe_decides: false }
    }

    /// Counts a probe, and returns whether the check passes now. Without an earlier result, one success is enough.
    pub fn observe(&mut self, succeeded: bool) -> Option<bool> {
        let needed = match (self.passing, succeeded) {
            (None, _) if self.first_probe_decides => 1,
            (Some(false), true) => self.rise,
            (Some(true) | None, false) => self.fall,
            _ => 1,
        };
        self.streak += 1;
        if self.streak >= needed {
            (self.passing, self.streak) = (Some(succeeded), 0);
        }
        self.passing
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn results(probes: &str) -> String {
        let mut hysteresis = Hysteresis::new(2, 3, None);
        let symbol = |passing: Option<bool>| passing.map_or('?', |passing| if passing { '+' } else { '-' });
        probes.chars().map(|probe| symbol(hysteresis.observe(probe == '+'))).collect()
    }

    #[test]
    fn result_changes_only_after_an_unbroken_streak() {
        assert_eq!(results("+--+---+-++"), "++++++----+");
    }

    #[test]
    fn first_probe_can_decide_alone() {
        let mut hysteresis = Hysteresis { first_probe_decides: true, ..Hysteresis::new(1, 3, None) };
        assert_eq!([false, true, false].map(|it| hysteresis.observe(it)), [false, true, true].map(Some));
    }

    #[test]
    fn first_result_needs_one_success_or_fall_failures() {
        assert_eq!(results("--+"), "??+");
        assert_eq!(results("---+"), "??--");
    }
}
