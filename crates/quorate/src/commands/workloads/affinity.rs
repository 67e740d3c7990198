//! Implements `quorate affinity`.

use super::super::Session;
use crate::args::workloads::affinity::AffinityCommand as Arguments;
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use client::{Object, Reply, Transaction};

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => Ok(Outcome::list(client.affinity_rules().await?, render::affinity_rule_list)),
        Arguments::Show { rule } => show(session, &rule).await,
        Arguments::Create { rule, kind, groups, enabled } => {
            client.create_affinity_rule(&rule, kind.kind(), &groups, enabled).await?;
            show(session, &rule).await
        }
        Arguments::Delete { rule } => {
            client.delete_affinity_rule(&rule).await?;
            Ok(Outcome::done(Reply::Done, format!("Deleted affinity rule {rule}")))
        }
        Arguments::Add { rule, groups } => {
            let mut transaction = Transaction::new();
            for group in &groups {
                // Check all names first, in case one is mistyped.
                client.group(group).await?;
                transaction.add_group_to_affinity_rule(&rule, group);
            }
            client.commit(transaction).await?;
            show(session, &rule).await
        }
        Arguments::Remove { rule, group } => {
            client.remove_group_from_affinity_rule(&rule, &group).await?;
            show(session, &rule).await
        }
        Arguments::Set { rule, set } => {
            properties::set(session, Object::AffinityRule(&rule), &set, &format!("affinity rule {rule}")).await
        }
        Arguments::Properties { rule, which } => properties::list(session, Object::AffinityRule(&rule), which).await,
    }
}

async fn show(session: &Session<'_>, rule: &str) -> Result<Outcome, Failure> {
    Ok(Outcome::page(session.client.affinity_rule(rule).await?, render::affinity_rule_page))
}
