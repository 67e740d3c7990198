//! Checks the rule citations of the cases and generates `docs/rules.md` from the rules and cases.
//!
//! The first line of every case cites what it tests: `# policies 5.2, 9.3: ...` with numbers from `cases/rules.txt`, or
//! a page of docs/decisions (`leases 9`, `decisions 0011`).

use crate::case_error::CaseError;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

/// Sources that a case may cite besides numbered rules: pages of docs/decisions.
const OTHER_SOURCES: &[&str] = &["decisions", "leases"];

struct Rule {
    number: String,
    /// Behaviour specified by the WSFC documentation; may be empty.
    documented: String,
    /// Behaviour chosen where that documentation is silent; may be empty.
    chosen: String,
}

/// A section of `rules.txt`: its heading, without the directory names, and its rules in order.
struct Section {
    heading: String,
    rules: Vec<Rule>,
}

/// Indentation of the lines below a rule that hold behaviour not specified by the WSFC documentation.
const INDENT: &str = "      ";

/// Parses `rules.txt`. Fails on a duplicate number, or one that does not start with the number of its section.
fn sections(text: &str) -> Result<Vec<Section>, CaseError> {
    let mut sections: Vec<Section> = Vec::new();
    let mut known = BTreeMap::new();
    for line in text.lines().filter(|line| !line.starts_with("# ") && !line.trim().is_empty()) {
        if let Some(heading) = line.strip_prefix("## ") {
            let heading = heading.split_once(": ").map_or(heading, |(heading, _)| heading);
            sections.push(Section { heading: heading.into(), rules: Vec::new() });
            continue;
        }
        if let Some(more) = line.strip_prefix(INDENT) {
            let rule = sections.last_mut().and_then(|section| section.rules.last_mut());
            let chosen = &mut rule.ok_or_else(|| CaseError(format!("rules.txt: no rule above: {line}")))?.chosen;
            *chosen = format!("{chosen} {}", more.trim()).trim().to_owned();
            continue;
        }
        let (number, sentence) =
            line.split_once("  ").ok_or_else(|| CaseError(format!("rules.txt: no rule: {line}")))?;
        let section = sections.last_mut().ok_or_else(|| CaseError(format!("rules.txt: {number} is in no section")))?;
        let section_number = section.heading.split(' ').next().unwrap_or("");
        if number.split('.').next() != Some(section_number) {
            return Err(CaseError(format!("rules.txt: {number} stands in section {section_number}")));
        }
        if known.insert(number, ()).is_some() {
            return Err(CaseError(format!(
                "rules.txt: {number} twice; the next free number of the section is the one to take"
            )));
        }
        let (documented, chosen) = match sentence.strip_suffix(" ?") {
            Some(sentence) => ("", sentence),
            None => (sentence, ""),
        };
        section.rules.push(Rule { number: number.into(), documented: documented.into(), chosen: chosen.into() });
    }
    Ok(sections)
}

/// Returns the numbered rules that a case cites in its first line.
fn cited(first_line: &str) -> Result<Vec<String>, CaseError> {
    let head = first_line.strip_prefix("# ").and_then(|line| line.split_once(": "));
    let (head, _) = head.ok_or("the first line is `# policies <number>, ...: what is shown`")?;
    let mut numbers = Vec::new();
    let mut source = "";
    for part in head.split(", ") {
        let words = part.split_once(' ').unwrap_or((part, ""));
        let mut cited = part;
        if words.0 == "policies" || OTHER_SOURCES.contains(&words.0) {
            (source, cited) = words;
        }
        match source {
            "policies" if cited.split('.').count() == 2 => numbers.push(cited.to_owned()),
            "policies" => return Err(CaseError(format!("\"{cited}\" is no number of rules.txt such as 5.2"))),
            "" => {
                return Err(CaseError(format!(
                    "\"{part}\" is nothing that a case can cite: policies, {}",
                    OTHER_SOURCES.join(", ")
                )));
            }
            _ => {}
        }
    }
    Ok(numbers)
}

/// Checks the citations in `cases` (name without extension, text) and that the page is current. With `update`, rewrites
/// the page.
pub(crate) fn check(cases: &[(String, String)], rules: &str, docs: &Path, update: bool) -> Vec<String> {
    let sections = match sections(rules) {
        Ok(sections) => sections,
        Err(problem) => return vec![problem.to_string()],
    };
    let rules = sections.iter().flat_map(|section| &section.rules);
    let mut case_counts: BTreeMap<&str, usize> = rules.map(|rule| (rule.number.as_str(), 0)).collect();
    let mut problems = Vec::new();
    for (name, text) in cases {
        match cited(text.lines().next().unwrap_or("")) {
            Err(problem) => problems.push(format!("{name}: {problem}")),
            Ok(numbers) => {
                for number in numbers {
                    match case_counts.get_mut(number.as_str()) {
                        Some(cases) => *cases += 1,
                        None => problems.push(format!("{name}: rules.txt has no rule {number}")),
                    }
                }
            }
        }
    }
    let uncovered = case_counts.iter().filter(|(_, cases)| **cases == 0).map(|(number, _)| number);
    problems.extend(uncovered.map(|number| format!("rule {number} has no case that cites it in its first line")));
    let (path, page) = (docs.join("rules.md"), page(&sections, &case_counts));
    if update && let Err(error) = std::fs::write(&path, &page) {
        problems.push(format!("docs/rules.md: {error}"));
    }
    if std::fs::read_to_string(&path).unwrap_or_default() != page {
        problems.push("docs/rules.md is not made of these rules and cases (UPDATE_CASES=1 writes it)".into());
    }
    problems
}

const INTRODUCTION: &str = "\
# Rules

What the cluster decides, rule by rule. `quorate events -o json` names the rule of each decision: `policies 5.2` is rule 5.2 of this page, and
`leases 6` is rule 6 of [the leases](decisions/0002-leases.md). The rules are those of WSFC; *Chosen* marks what
the documents of WSFC leave open. From section 20 on there are also rules that only Quorate has. The last column counts the test cases.

Made from `crates/core/cluster-state/cases/` (`rules.txt`, and the first line of each case). Change those, then run `./fix`.
";

fn page(sections: &[Section], case_counts: &BTreeMap<&str, usize>) -> String {
    let mut page = String::from(INTRODUCTION);
    for section in sections {
        let _ = write!(page, "\n## {}\n\n| rule | | cases |\n| --- | --- | --- |\n", section.heading);
        for rule in &section.rules {
            let chosen = if rule.chosen.is_empty() { String::new() } else { format!("*Chosen:* {}", rule.chosen) };
            let text = format!("{} {chosen}", rule.documented);
            let _ = writeln!(page, "| {} | {} | {} |", rule.number, text.trim(), case_counts[rule.number.as_str()]);
        }
    }
    page
}

#[test]
fn citations_are_parsed() {
    assert_eq!(cited("# policies 5.2, 9.3: text"), Ok(vec!["5.2".into(), "9.3".into()]));
    assert_eq!(cited("# leases R0, 9, policies 6.6: text: more"), Ok(vec!["6.6".into()]));
    assert_eq!(cited("# policies 3.6, decisions 0011: text"), Ok(vec!["3.6".into()]));
    assert!(
        cited("# policies 5: text").is_err() && cited("# nothing: text").is_err() && cited("# policies 5.2").is_err()
    );
}

#[test]
fn rule_numbers_are_unique_and_match_their_section() {
    let heading = "## 1 Dependencies: 1-dependencies";
    let rules = format!("# comment\n{heading}\n1.1  One.\n      And more.\n1.2  Two. ?\n      And more.\n");
    let rules = sections(&rules).expect("two rules");
    assert_eq!((rules[0].heading.as_str(), rules[0].rules.len()), ("1 Dependencies", 2));
    let texts = |rule: &Rule| (rule.documented.clone(), rule.chosen.clone());
    assert_eq!(texts(&rules[0].rules[0]), ("One.".into(), "And more.".into()));
    assert_eq!(texts(&rules[0].rules[1]), (String::new(), "Two. And more.".into()));
    assert!(sections("      And more.\n").is_err());
    assert!(sections(&format!("{heading}\n1.1  One.\n1.1  Two.\n")).is_err());
    assert!(sections(&format!("{heading}\n2.1  One.\n")).is_err());
}
