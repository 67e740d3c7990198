//! `crm_node`, `crm_resource`, `crm_mon` and `cibadmin`. Agents match their output by patterns, so its order counts.

use super::{Error, Result, ask, instance, variable};
use clap::Parser;
use replication::request::{AgentView, Operation};

#[derive(Parser)]
#[group(required = true, multiple = false)]
pub(super) struct CrmNode {
    #[arg(short, long)]
    name: bool,
    #[arg(short, long)]
    list: bool,
    #[arg(short, long)]
    partition: bool,
    #[arg(short, long)]
    quorum: bool,
}

#[derive(Parser)]
pub(super) struct CrmResource {
    #[arg(short, long)]
    resource: String,
    #[arg(short, long, required_unless_present = "locate")]
    get_parameter: Option<String>,
    #[arg(short, long)]
    meta: bool,
    #[arg(short = 'W', long)]
    locate: bool,
    #[arg(short = 'Q', long)]
    quiet: bool,
}

#[derive(Parser)]
pub(super) struct CrmMon {
    #[arg(short = '1', long = "one-shot")]
    _once: bool,
    #[arg(short = 'X', long)]
    as_xml: bool,
    #[arg(long, value_parser = ["xml"], required_unless_present = "as_xml")]
    output_as: Option<String>,
}

/// Agents only pass its output on to `crm_mon`.
#[derive(Parser)]
pub(super) struct Cibadmin {
    #[arg(short = 'Q', long, required = true)]
    query: bool,
}

impl CrmNode {
    pub fn run(self) -> Result<Vec<String>> {
        if self.name {
            return Ok(vec![variable("QUORATE_NODE")]);
        }
        let nodes = ask::<AgentView>(Operation::Read)?.nodes.into_iter();
        Ok(if self.list {
            nodes
                .map(|(id, node)| format!("{id} {} {}", node.name, if node.is_up { "member" } else { "lost" }))
                .collect()
        } else if self.partition {
            vec![Vec::from_iter(nodes.filter(|(_, node)| node.is_up).map(|(_, node)| node.name)).join(" ")]
        } else {
            // The read has needed quorum.
            vec!["1".into()]
        })
    }
}

impl CrmResource {
    pub fn run(self) -> Result<Vec<String>> {
        if self.resource.split(':').next() != Some(&instance()) {
            return Err(Error::NotFound(format!("resource {} for this agent", self.resource)));
        }
        if let Some(name) = self.get_parameter {
            let variable = format!("OCF_RESKEY_{}{}", if self.meta { "CRM_meta_" } else { "" }, name.replace('-', "_"));
            return std::env::var(variable)
                .map(|value| vec![value])
                .map_err(|_| Error::NotFound(format!("parameter {name}")));
        }
        let AgentView { nodes, record } = ask(Operation::Read)?;
        let lines = nodes.into_iter().filter(|(id, _)| record.active.contains(id)).map(|(id, node)| {
            let role = if record.serving() == Some(id) { " Master" } else { "" };
            if self.quiet {
                node.name
            } else {
                format!("resource {} is running on: {}{role}", self.resource, node.name)
            }
        });
        Ok(lines.collect())
    }
}

impl CrmMon {
    /// The names of nodes and instances have no characters that XML would have to escape.
    pub fn run(self) -> Result<Vec<String>> {
        let (AgentView { nodes, record }, instance) = (ask(Operation::Read)?, instance());
        let mut lines = vec!["<crm_mon>\n<nodes>".to_owned()];
        lines.extend(nodes.iter().map(|(id, node)| {
            format!(r#"<node name="{}" id="{id}" online="{}" unclean="false" type="member"/>"#, node.name, node.is_up)
        }));
        lines.push("</nodes>\n<resources>".into());
        for (id, node) in nodes.iter().filter(|(id, _)| record.active.contains(id)) {
            let role = if record.serving() == Some(*id) { "Master" } else { "Slave" };
            lines.push(format!(r#"<resource id="{instance}" role="{role}" active="true" orphaned="false" managed="true" failed="false">"#));
            lines.push(format!("<node name=\"{}\" id=\"{id}\"/>\n</resource>", node.name));
        }
        lines.push("</resources>\n</crm_mon>".into());
        Ok(lines)
    }
}
