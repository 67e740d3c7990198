//! Parses the XML that an agent's `meta-data` action prints (ra-api-1.dtd).

use roxmltree::{Document, Node, ParsingOptions};
use std::time::Duration;

const RELOAD: &str = "reload";
const RELOAD_AGENT: &str = "reload-agent";

/// Maximum number of parameters: more than any real agent has, but few enough to store on every node.
const PARAMETERS_MAX: usize = 500;
const XML_NODES_MAX: u32 = 100_000;
/// Descriptions are truncated to this length because they are shown in lists.
const DESCRIPTION_CHARS_MAX: usize = 300;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AgentMetadata {
    /// One-line description.
    pub description: String,
    pub parameters: Vec<Parameter>,
    pub actions: Vec<Action>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Parameter {
    pub name: String,
    pub description: String,
    pub value_type: ValueType,
    /// Empty if there is no default.
    pub default: String,
    pub required: bool,
    /// No other resource may have the same value.
    pub unique: bool,
    /// The parameter can be changed while the service runs, through [`AgentMetadata::reload_action`].
    pub reloadable: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ValueType {
    Text,
    Integer,
    Boolean,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Action {
    pub name: String,
    pub timeout: Option<Duration>,
    pub interval: Option<Duration>,
    pub depth: u32,
}

/// Error from parsing an agent's metadata.
#[derive(Debug, thiserror::Error)]
pub enum ParseError {
    #[error("it is not valid XML: {0}")]
    Xml(#[from] roxmltree::Error),
    #[error("its root element is {0:?}, not resource-agent")]
    WrongRoot(String),
    #[error("it has {0} parameters, but at most {PARAMETERS_MAX} are supported")]
    TooManyParameters(usize),
    #[error("it has no action `{0}`")]
    MissingAction(&'static str),
}

impl AgentMetadata {
    /// Parses and validates the XML.
    pub fn parse(text: &str) -> Result<AgentMetadata, ParseError> {
        let text = text.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        let options = ParsingOptions { allow_dtd: true, nodes_limit: XML_NODES_MAX, ..ParsingOptions::default() };
        let document = Document::parse_with_options(text, options)?;
        let root = document.root_element();
        if !root.has_tag_name("resource-agent") {
            return Err(ParseError::WrongRoot(root.tag_name().name().to_owned()));
        }
        let all = |tag: &'static str| root.descendants().filter(move |node| node.has_tag_name(tag));
        let actions: Vec<Action> = all("action").filter_map(action).collect();
        // Since OCF 1.1, agents mark each reloadable parameter. Before that, `unique="0"` implied reloadable.
        let reloadable_marker = match actions.iter().any(|action| action.name == RELOAD_AGENT) {
            true => ("reloadable", "1"),
            false => ("unique", "0"),
        };
        let parameters: Vec<Parameter> =
            all("parameter").filter_map(|node| parameter(node, reloadable_marker)).collect();
        if parameters.len() > PARAMETERS_MAX {
            return Err(ParseError::TooManyParameters(parameters.len()));
        }
        let definition = AgentMetadata { description: description(root, ""), parameters, actions };
        match ["start", "stop", "monitor"].into_iter().find(|name| !definition.has_action(name)) {
            Some(missing) => Err(ParseError::MissingAction(missing)),
            None => Ok(definition),
        }
    }

    pub fn has_action(&self, name: &str) -> bool {
        self.actions.iter().any(|action| action.name == name)
    }

    /// Returns the action that applies changed parameters to a running service, if the agent has one.
    pub fn reload_action(&self) -> Option<&'static str> {
        [RELOAD_AGENT, RELOAD].into_iter().find(|name| self.has_action(name))
    }

    /// Returns the longest timeout that the agent recommends for any of these actions.
    pub fn timeout(&self, names: &[&str]) -> Option<Duration> {
        let actions = self.actions.iter().filter(|action| names.contains(&action.name.as_str()));
        actions.filter_map(|action| action.timeout).max()
    }

    /// Returns the deepest recurring `monitor` action with a depth above 0, if any.
    pub fn thorough_check(&self) -> Option<&Action> {
        let checks = self.actions.iter().filter(|action| action.name == "monitor" && action.depth > 0);
        checks.filter(|action| action.interval.is_some()).max_by_key(|action| action.depth)
    }

    pub fn basic_check_interval(&self) -> Option<Duration> {
        let checks = self.actions.iter().filter(|action| action.name == "monitor" && action.depth == 0);
        checks.filter_map(|action| action.interval).max()
    }
}

fn parameter(node: Node<'_, '_>, (reload, expected): (&str, &str)) -> Option<Parameter> {
    let name = node.attribute("name")?.trim();
    let content = node.children().find(|child| child.has_tag_name("content"));
    let attribute = |name: &str| content.and_then(|content| content.attribute(name)).unwrap_or_default();
    let is_set = |name: &str| matches!(node.attribute(name), Some("1" | "true" | "yes"));
    Some(Parameter {
        name: name.to_owned(),
        description: description(node, name),
        value_type: match attribute("type") {
            "integer" => ValueType::Integer,
            "boolean" => ValueType::Boolean,
            _ => ValueType::Text,
        },
        default: attribute("default").to_owned(),
        required: is_set("required"),
        // OCF 1.1 can also name a group of parameters that must be unique together.
        unique: is_set("unique") || node.has_attribute("unique-group"),
        reloadable: node.attribute(reload) == Some(expected),
    })
}

fn action(node: Node<'_, '_>) -> Option<Action> {
    let time = |name: &str| node.attribute(name).and_then(parse_duration).filter(|time| !time.is_zero());
    Some(Action {
        name: node.attribute("name")?.trim().to_owned(),
        timeout: time("timeout"),
        interval: time("interval"),
        depth: node.attribute("depth").and_then(|depth| depth.trim().parse().ok()).unwrap_or(0),
    })
}

/// Parses a duration such as `20s`, `20`, `500ms`, `2min`, `2m` or `1h`.
fn parse_duration(text: &str) -> Option<Duration> {
    let text = text.trim();
    let (digits, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let unit_ms = match unit.trim() {
        "" | "s" | "sec" => 1000,
        "ms" | "msec" => 1,
        "m" | "min" => 60_000,
        "h" | "hr" => 3_600_000,
        _ => return None,
    };
    Some(Duration::from_millis(digits.parse::<u64>().ok()?.checked_mul(unit_ms)?))
}

/// Returns the short description, or the first paragraph of the long one if the short one is empty or only repeats the
/// name.
fn description(node: Node<'_, '_>, name: &str) -> String {
    let text = |tag: &str| {
        let found = node.children().find(|child| child.has_tag_name(tag));
        let text = found.and_then(|found| found.text()).unwrap_or_default().trim();
        let paragraph = text.split("\n\n").next().unwrap_or_default();
        paragraph.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let (short, long) = (text("shortdesc"), text("longdesc"));
    let is_uninformative = short.is_empty() || short.eq_ignore_ascii_case(name);
    model::name::truncate(if is_uninformative && !long.is_empty() { &long } else { &short }, DESCRIPTION_CHARS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const AGENT: &str = r#"
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="web" version="1.0">
<longdesc lang="en">Long.</longdesc>
<shortdesc lang="en">Runs a web
server &amp; more</shortdesc>
<parameters>
<parameter name="config" unique="1" required="1">
<longdesc lang="en">The file with
its settings.

More of it.</longdesc>
<shortdesc lang="en">config</shortdesc><content type="string" default="/etc/web" />
</parameter>
<parameter name="port"><shortdesc>where it listens</shortdesc><content type="integer"/></parameter>
</parameters>
<actions>
<action name="start" timeout="40s" /><action name="stop" timeout="60" />
<action name="monitor" depth="0" timeout="20s" interval="10s"/>
<action name="monitor" depth="10" timeout="30s" interval="1min"/>
<action name="monitor" depth="20" timeout="30s"/>
</actions>
</resource-agent>
"#;

    #[test]
    fn parses_parameters_and_actions() {
        let definition = AgentMetadata::parse(AGENT).expect("it is whole");
        assert_eq!(definition.description, "Runs a web server & more");
        let [config, port] = &definition.parameters[..] else { panic!("{definition:?}") };
        assert_eq!((config.description.as_str(), config.default.as_str()), ("The file with its settings.", "/etc/web"));
        assert!(config.required && config.unique && !port.required && !port.unique);
        assert_eq!((port.value_type, port.description.as_str()), (ValueType::Integer, "where it listens"));
        assert_eq!(definition.timeout(&["start", "stop"]), Some(Duration::from_secs(60)));
        assert_eq!(definition.basic_check_interval(), Some(Duration::from_secs(10)));
        let thorough = definition.thorough_check().expect("one is repeated");
        assert_eq!((thorough.depth, thorough.interval), (10, Some(Duration::from_secs(60))));
    }

    #[test]
    fn invalid_metadata_is_rejected_with_reason() {
        let bomb = r#"<!DOCTYPE x [<!ENTITY a "aaaaaaaaaa"><!ENTITY b "&a;&a;&a;&a;&a;&a;&a;&a;&a;&a;">
            <!ENTITY c "&b;&b;&b;&b;&b;&b;&b;&b;&b;&b;"><!ENTITY d "&c;&c;&c;&c;&c;&c;&c;&c;&c;&c;">
            <!ENTITY e "&d;&d;&d;&d;&d;&d;&d;&d;&d;&d;"><!ENTITY f "&e;&e;&e;&e;&e;&e;&e;&e;&e;&e;">]>
            <resource-agent>&f;&f;&f;&f;&f;&f;&f;&f;&f;&f;</resource-agent>"#;
        let without_stop = AGENT.replace("name=\"stop\"", "name=\"halt\"");
        for (text, why) in
            [("usage: web start", "not valid XML"), ("<html/>", "\"html\""), (bomb, ""), (&without_stop, "`stop`")]
        {
            let refused = AgentMetadata::parse(text).expect_err(text).to_string();
            assert!(refused.contains(why), "{refused}");
        }
    }

    #[test]
    fn detects_reloadable_parameters() {
        let reloadable = |text: &str| {
            let definition = AgentMetadata::parse(text).expect("it is whole");
            let parameters = definition.parameters.iter().filter(|parameter| parameter.reloadable);
            (definition.reload_action(), parameters.map(|parameter| parameter.name.clone()).collect::<Vec<_>>())
        };
        assert_eq!(reloadable(AGENT).0, None);
        let with = |action: &str| AGENT.replace("<actions>", &format!("<actions><action name=\"{action}\"/>"));
        let old = with("reload").replace("name=\"port\"", "name=\"port\" unique=\"0\"");
        assert_eq!(reloadable(&old), (Some("reload"), vec!["port".to_owned()]));
        let new = with("reload-agent").replace("name=\"config\"", "name=\"config\" reloadable=\"1\"");
        assert_eq!(reloadable(&new), (Some("reload-agent"), vec!["config".to_owned()]));
    }

    #[test]
    fn parses_durations_with_units() {
        let ms = |text: &str| parse_duration(text).map(|time| time.as_millis());
        assert_eq!(["20s", "20", " 500ms ", "2min", "1h"].map(ms), [20_000, 20_000, 500, 120_000, 3_600_000].map(Some));
        assert_eq!(["", "s", "2 days", "99999999999999999999"].map(ms), [None; 4]);
    }
}
