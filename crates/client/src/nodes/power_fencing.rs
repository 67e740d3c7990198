//! Power fencing: configures the agents that power off unresponsive nodes.

use crate::groups::core_resource::CoreResourceSpec;
use crate::{Client, Value};
use model::{Refusal, fold};
use std::time::Duration;

const TYPE: &str = "Power Agent";

impl Client {
    /// Sets the fence agent that powers off `node` when the other nodes must be sure that it is off, replacing any
    /// previous agent. `options` are passed to the agent, each as `NAME=VALUE`, and are stored encrypted.
    pub async fn set_power_agent(
        &self,
        node: &str,
        agent: &str,
        options: &[String],
        timeout: Duration,
    ) -> Result<(), Refusal> {
        let node = self.node(node).await?.name;
        let old = self.power_agents_of(&node).await?;
        let spec = CoreResourceSpec {
            type_name: TYPE,
            name: format!("Power of {node}"),
            properties: vec![("Agent", agent.to_owned()), ("Node", node)],
            secrets: vec![("Options", options.join("\n"))],
        };
        self.create_core_resource(spec, timeout).await?;
        for resource in old {
            self.remove_core_resource(&resource, timeout).await?;
        }
        Ok(())
    }

    /// Removes the node's fence agent. Returns whether it had one.
    pub async fn remove_power_agent(&self, node: &str, timeout: Duration) -> Result<bool, Refusal> {
        let node = self.node(node).await?.name;
        let old = self.power_agents_of(&node).await?;
        for resource in &old {
            self.remove_core_resource(resource, timeout).await?;
        }
        Ok(!old.is_empty())
    }

    /// Returns the ids of the node's Power Agent resources.
    async fn power_agents_of(&self, node: &str) -> Result<Vec<String>, Refusal> {
        let mut found = Vec::new();
        for resource in self.resources().await?.into_iter().filter(|resource| resource.type_name == TYPE) {
            let value = self.value(&format!("Resources\\{}\\Parameters", resource.id), "Node").await;
            if matches!(value, Ok(Value::Sz(name)) if fold::equals(&name, node)) {
                found.push(resource.id);
            }
        }
        Ok(found)
    }
}
