//! Node checks: probes that every node runs, and whose results steer the groups that name them.

use crate::query::unexpected;
use crate::{BatchStep, Client, NodeCheckView, PropertyChange};
use api::node_check::{PROBES, USER, check_name, path};
use model::name::shorten;
use model::{Refusal, Win32Code, fold, shell_word};
use proto::client::Everything;
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;

impl Client {
    /// Returns all node checks with their results, sorted by name.
    pub async fn node_checks(&self) -> Result<Vec<NodeCheckView>, Refusal> {
        match self.query(Query::NodeChecks(Everything {})).await? {
            Wire::NodeChecks(found) => Ok(found.checks),
            _ => Err(unexpected()),
        }
    }

    /// Fails with ERROR_FILE_NOT_FOUND if there is no such check.
    pub async fn node_check(&self, name: &str) -> Result<NodeCheckView, Refusal> {
        self.node_checks().await?.into_iter().find(|check| fold::equals(&check.name, name)).ok_or_else(|| {
            Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, format!("There is no node check {:?}", shorten(name)))
                .next("quorate node-check list")
        })
    }

    /// Creates a check. The settings have the names that they have in a configuration file; times are in milliseconds.
    pub async fn create_node_check(&self, name: &str, settings: Vec<PropertyChange>) -> Result<(), Refusal> {
        check_name(name).map_err(|why| {
            Refusal::new(Win32Code::ERROR_INVALID_NAME, format!("{:?} cannot be a node check: {why}", shorten(name)))
        })?;
        if self.node_checks().await?.iter().any(|check| fold::equals(&check.name, name)) {
            let refusal =
                Refusal::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, format!("The node check {name:?} already exists"));
            return Err(refusal.next(format!("quorate node-check show {}", shell_word(name))));
        }
        self.write_node_check(name, BatchStep::KeyNotExists { path: path(name) }, settings).await
    }

    /// Changes the settings of a check. A new probe replaces the old one.
    pub async fn set_node_check(&self, name: &str, mut settings: Vec<PropertyChange>) -> Result<(), Refusal> {
        let old = self.node_check(name).await?.probe;
        if settings
            .iter()
            .any(|new| PROBES.iter().any(|probe| probe.name != old && fold::equals(probe.name, &new.name)))
        {
            settings.splice(..0, [old, USER.name.into()].map(|name| PropertyChange { name, value: None }));
        }
        self.write_node_check(name, BatchStep::KeyExists { path: path(name) }, settings).await
    }

    /// Deletes a check that no group names.
    pub async fn delete_node_check(&self, name: &str) -> Result<(), Refusal> {
        self.node_check(name).await?;
        self.batch("", vec![BatchStep::DeleteKey { path: path(name) }]).await.map(drop)
    }

    async fn write_node_check(
        &self,
        name: &str,
        condition: BatchStep,
        settings: Vec<PropertyChange>,
    ) -> Result<(), Refusal> {
        let values = settings.into_iter().map(|PropertyChange { name, value }| match value {
            Some(value) => BatchStep::SetValue { name, value },
            None => BatchStep::DeleteValue { name },
        });
        let steps = [condition, BatchStep::CreateKey { path: path(name) }].into_iter().chain(values);
        self.batch("", steps.collect()).await.map(drop)
    }
}
