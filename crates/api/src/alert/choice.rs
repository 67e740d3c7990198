//! Event filters of alerts, and the keywords that users type for them.

use std::fmt;
use std::str::FromStr;

/// Filter that selects the events of an alert.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Choice {
    All,
    /// Warnings and errors.
    Warnings,
    Errors,
    Topic(Topic),
    /// Events with this message number.
    Sentence(u32),
}

/// A category of related events.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Topic {
    Failover,
    NodeDown,
    NodeUp,
    ResourceFailed,
    GroupFailed,
    Quorum,
    Health,
}

const LEVELS: [(Choice, &str, &str); 3] = [
    (Choice::All, "all", "every event"),
    (Choice::Warnings, "warning", "every warning and every error"),
    (Choice::Errors, "error", "every error"),
];

impl Topic {
    /// Every topic with its keyword and description.
    pub const ALL: [(Topic, &str, &str); 7] = [
        (Topic::Failover, "failover", "a group fails over to another node"),
        (Topic::NodeDown, "node-down", "a node is lost or quarantined; not when its service is stopped cleanly"),
        (Topic::NodeUp, "node-up", "a node joins"),
        (Topic::ResourceFailed, "resource-failed", "a resource fails, even if it is restarted at once"),
        (Topic::GroupFailed, "group-failed", "a group that should be online stays failed or offline"),
        (Topic::Quorum, "quorum", "quorum is lost for 15 seconds, is regained, or is forced"),
        (Topic::Health, "health", "a health fault is reported or removed"),
    ];
}

impl Choice {
    /// Returns every keyword with its description.
    pub fn words() -> impl Iterator<Item = (&'static str, &'static str)> {
        let levels = LEVELS.iter().map(|(_, word, description)| (*word, *description));
        levels.chain(Topic::ALL.iter().map(|(_, word, description)| (*word, *description)))
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let level = LEVELS.iter().find(|(level, ..)| level == self).map(|(_, word, _)| *word);
        match (self, level) {
            (_, Some(word)) => f.write_str(word),
            (Choice::Sentence(number), _) => write!(f, "{number}"),
            (Choice::Topic(topic), _) => {
                let known = Topic::ALL.iter().find(|(known, ..)| known == topic);
                f.write_str(known.map_or("", |(_, word, _)| word))
            }
            _ => Ok(()),
        }
    }
}

impl FromStr for Choice {
    type Err = String;

    fn from_str(text: &str) -> Result<Choice, String> {
        let word = text.trim().to_ascii_lowercase().replace('_', "-");
        if let Ok(number) = word.trim_start_matches('#').parse() {
            return Ok(Choice::Sentence(number));
        }
        // Also accept plurals and missing hyphens, such as `failovers` and `nodedown`.
        let normalize = |word: &str| word.replace(['-', ' '], "");
        let is_match = |known: &str| normalize(known) == normalize(word.strip_suffix('s').unwrap_or(&word));
        let level = LEVELS.iter().find(|(_, known, _)| is_match(known));
        let topic = Topic::ALL.iter().find(|(_, known, _)| is_match(known)).map(|(topic, ..)| Choice::Topic(*topic));
        level.map(|(level, ..)| *level).or(topic).ok_or_else(|| {
            let near = model::near_name(&word, Choice::words().map(|(word, _)| word));
            let words: Vec<&str> = Choice::words().map(|(word, _)| word).collect();
            let suggestion = near.map_or(String::new(), |near| format!("; did you mean {near}?"));
            format!("{text:?} is neither an event number nor one of {}{suggestion}", words.join(", "))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keywords_round_trip() {
        for (word, _) in Choice::words() {
            assert_eq!(word.parse::<Choice>().map(|choice| choice.to_string()), Ok(word.to_owned()));
        }
        assert_eq!("#193".parse(), Ok(Choice::Sentence(193)));
        assert_eq!(" Node_Down ".parse(), Ok(Choice::Topic(Topic::NodeDown)));
        assert_eq!("errors".parse(), Ok(Choice::Errors));
        assert_eq!("Failovers".parse(), Ok(Choice::Topic(Topic::Failover)));
        assert_eq!("nodedown".parse(), Ok(Choice::Topic(Topic::NodeDown)));
        assert!("failovr".parse::<Choice>().is_err_and(|why| why.contains("did you mean failover?")));
    }
}
