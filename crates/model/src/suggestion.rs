//! "Did you mean" suggestions for misspelled names.

use crate::fold::fold_text;

/// Longer names are not compared, because the cost of the edit distance is the product of the lengths.
const NAME_CHARS_MAX: usize = 64;
/// Maximum number of candidates, so that an error stays cheap in a cluster with thousands of groups.
const CANDIDATES_MAX: usize = 10_000;

/// Returns the known name that was probably meant: the closest one within two edits, or fewer for short names.
///
/// The state machine stores suggestions, so the metric must remain the Levenshtein distance over characters.
pub fn near_name<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let input: Vec<char> = fold_text(name).chars().take(NAME_CHARS_MAX + 1).collect();
    let max_distance = match input.len() {
        0..=2 => return None,
        3..=4 => 1,
        5..=NAME_CHARS_MAX => 2,
        _ => return None,
    };
    let distances = known.take(CANDIDATES_MAX).filter_map(|candidate| {
        let candidate_chars: Vec<char> = fold_text(candidate).chars().take(NAME_CHARS_MAX + 1).collect();
        let near = candidate_chars.len().abs_diff(input.len()) <= max_distance;
        near.then(|| (strsim::generic_levenshtein(&input, &candidate_chars), candidate))
    });
    distances
        .filter(|(distance, _)| *distance <= max_distance)
        .min_by_key(|(distance, _)| *distance)
        .map(|found| found.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_names_are_suggested() {
        let known = ["Web", "Database", "Available Storage"];
        let near = |name| near_name(name, known.iter().copied());
        assert_eq!(near("wbe"), None, "two mistakes in three letters are too many");
        assert_eq!(near("wen"), Some("Web"));
        assert_eq!(near("databse"), Some("Database"));
        assert_eq!(near("Availabel Storage"), Some("Available Storage"));
        assert_eq!(near("printer"), None);
        assert_eq!(near(""), None);
        assert_eq!(near(&"x".repeat(10_000)), None);
    }
}
