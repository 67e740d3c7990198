//! `crm_attribute`, `crm_master` and `attrd_updater`.

use super::{Error, Result, ask, instance, variable};
use clap::Parser;
use replication::promotable::{SCORE, Scope};
use replication::request::{AgentView, Operation};
use replication::{Change, Node};

#[derive(Parser)]
#[command(args_override_self = true)]
pub(super) struct CrmAttribute {
    #[arg(short, long, alias = "attr-name", required_unless_present = "promotion")]
    name: Option<String>,
    #[arg(short, long, num_args = 0..=1, default_missing_value = "")]
    promotion: Option<String>,
    #[arg(short = 'N', short_alias = 'U', long, alias = "uname")]
    node: Option<String>,
    #[arg(short, short_alias = 't', long, alias = "type", value_parser = ["reboot", "status", "forever", "nodes", "crm_config"])]
    lifetime: Option<String>,
    #[arg(short = 'v', long, alias = "attr-value", allow_hyphen_values = true)]
    update: Option<String>,
    #[arg(short = 'D', long, alias = "delete-attr")]
    delete: bool,
    #[arg(short, long, allow_hyphen_values = true)]
    default: Option<String>,
    #[arg(short, short_alias = 'Q', long)]
    quiet: bool,
    #[arg(short = 'G', long = "query", alias = "get-value")]
    _query: bool,
    #[arg(short = 's', long = "set-name")]
    _set: Option<String>,
}

#[derive(Parser)]
#[command(args_override_self = true)]
pub(super) struct AttrdUpdater {
    #[arg(short, long, required_unless_present = "refresh", default_value = "")]
    name: String,
    #[arg(short = 'N', long)]
    node: Option<String>,
    #[arg(short = 'U', short_aliases = ['v', 'B'], long, allow_hyphen_values = true)]
    update: Option<String>,
    #[arg(short = 'D', long)]
    delete: bool,
    #[arg(short = 'A', long)]
    all: bool,
    #[arg(short = 'R', long)]
    refresh: bool,
    #[arg(short = 'Q', short_aliases = ['p', 'q'], long = "query", aliases = ["private", "quiet"])]
    _ignored_flag: bool,
    #[arg(short = 'l', short_aliases = ['d', 's'], long = "lifetime", aliases = ["delay", "set"])]
    _ignored_option: Option<String>,
}

impl CrmAttribute {
    pub fn run(self) -> Result<Vec<String>> {
        let view: AgentView = ask(Operation::Read)?;
        let (label, scope) = match self.lifetime.as_deref() {
            Some("reboot" | "status") => ("status", Scope::Transient(find_node(&view, self.node)?)),
            None if self.promotion.is_some() => ("status", Scope::Transient(find_node(&view, self.node)?)),
            Some("crm_config") => ("crm_config", Scope::Cluster),
            None if self.node.is_none() => ("crm_config", Scope::Cluster),
            _ => ("nodes", Scope::Permanent(find_node(&view, self.node)?)),
        };
        let name = self.name.unwrap_or_else(|| format!("master-{}", instance()));
        if self.delete || self.update.is_some() {
            return set(&view, scope, &name, self.update);
        }
        let value = view.record.attributes.get(scope, stored_name(&name)).or(self.default.as_deref());
        let value = value.ok_or_else(|| Error::NotFound(format!("attribute {name}")))?;
        Ok(vec![if self.quiet { value.into() } else { format!("scope={label}  name={name} value={value}") }])
    }
}

impl AttrdUpdater {
    pub fn run(self) -> Result<Vec<String>> {
        if self.refresh {
            return Ok(Vec::new());
        }
        let view: AgentView = ask(Operation::Read)?;
        let (node, name) = (find_node(&view, self.node)?, &self.name);
        if self.delete || self.update.is_some() {
            return set(&view, Scope::Transient(node), name, self.update);
        }
        let lines =
            Vec::from_iter(view.nodes.iter().filter(|(id, _)| self.all || **id == node).filter_map(|(id, host)| {
                let value = view.record.attributes.get(Scope::Transient(*id), stored_name(name))?;
                Some(format!("name=\"{name}\" host=\"{}\" value=\"{value}\"", host.name))
            }));
        if lines.is_empty() { Err(Error::NotFound(format!("attribute {name}"))) } else { Ok(lines) }
    }
}

fn find_node(view: &AgentView, name: Option<String>) -> Result<Node> {
    let name = name.unwrap_or_else(|| variable("QUORATE_NODE"));
    let found = view.nodes.iter().find(|(_, node)| node.name.eq_ignore_ascii_case(&name));
    found.map(|(id, _)| *id).ok_or_else(|| Error::NotFound(format!("node {name}")))
}

fn stored_name(name: &str) -> &str {
    let resource = name.strip_prefix("master-").and_then(|rest| rest.split(':').next());
    if resource == Some(&instance()) { SCORE } else { name }
}

/// Agents write their attributes in every `monitor`, so an unchanged value stays out of the log.
fn set(view: &AgentView, scope: Scope, name: &str, value: Option<String>) -> Result<Vec<String>> {
    let name = stored_name(name).to_owned();
    if view.record.attributes.get(scope, &name) != value.as_deref() {
        ask::<()>(Operation::Submit(Change::SetAttribute { scope, name, value }))?;
    }
    Ok(Vec::new())
}
