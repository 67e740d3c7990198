//! Resource types for OCF agents (`ocf:heartbeat:pgsql`). The type is registered when its first resource is created:
//! the node that receives the request reads the metadata of its local agent, which is then stored with the type
//! (`agent_parameters`).

use super::agent_parameters::{check_agent_parameters, has_agent_metadata, metadata_steps};
use crate::api_handle::ClientApi;
use crate::peers::new_request_id;
use api::keys::Object;
use cluster_state::State;
use cluster_state::command::{Command, LogCommand, RegistryCommand, ResourceCommand, ResourceTypeCommand};
use cluster_state::outcome::Reply;
use model::limit::milliseconds;
use model::message::capitalized;
use model::{Refusal, Request, Win32Code, shell_word};
use ocf::{AgentMetadata, MetadataError, check_allowed, read_metadata};
use resource_schema::ocf::AgentName;
use std::collections::BTreeMap;
use std::time::Duration;

const DEFAULT_LOOKS_ALIVE_INTERVAL: Duration = Duration::from_secs(10);
const DEFAULT_IS_ALIVE_INTERVAL: Duration = Duration::from_secs(60);
const LIST_AGENTS_COMMAND: &str = "quorate resource-type list --agents";

impl ClientApi {
    /// Executes a client command, after registering any OCF agent types that it uses. With `only_at_event`, fails with
    /// ERROR_REVISION_MISMATCH if anything has happened since the command was planned.
    pub(super) async fn execute_registering_agents(
        &self,
        request: Request,
        mut command: Command,
        only_at_event: Option<u64>,
    ) -> Result<Reply, Refusal> {
        let to_log = |command: Command| match only_at_event {
            Some(next_event) => LogCommand::Planned { next_event, command },
            None => command.into(),
        };
        // These rare steps are boxed, because every request would carry their large futures.
        if let Some(type_name) = agent_type(&command)
            && let Some(definition) = Box::pin(self.read_agent_metadata(type_name, &command)).await?
        {
            let type_name = type_name.to_owned();
            if matches!(command, Command::ResourceType(_)) {
                let reply =
                    Box::pin(self.router.execute(request, to_log(create_type_command(&type_name, &definition))))
                        .await?;
                return Box::pin(self.store_agent_metadata(derived_request(None), &type_name, &definition))
                    .await
                    .map(|()| reply);
            }
            Box::pin(self.register_agent_type(&request, &type_name, &definition)).await?;
        }
        if let Command::Transaction(transaction) = &command {
            for (type_name, step) in agent_types_to_register(&transaction.steps) {
                if let Some(definition) = Box::pin(self.read_agent_metadata(type_name, step)).await? {
                    Box::pin(self.register_agent_type(&request, type_name, &definition)).await?;
                }
            }
        }
        check_agent_parameters(&self.router.latest.get().state, &mut command)?;
        self.router.execute(request, to_log(command)).await
    }

    /// Returns the state with the agent types that executing the command would register.
    pub(super) async fn with_agent_types(&self, state: &State, command: &Command) -> Result<State, Refusal> {
        let steps = if let Command::Transaction(transaction) = command {
            &transaction.steps[..]
        } else {
            std::slice::from_ref(command)
        };
        let mut state = state.clone();
        for (type_name, step) in agent_types_to_register(steps) {
            if state.resolve_type(type_name).is_err()
                && let Some(definition) = self.read_agent_metadata(type_name, step).await?
            {
                state = state
                    .after(&create_type_command(type_name, &definition))
                    .after(&store_metadata_command(type_name, &definition));
            }
        }
        Ok(state)
    }

    /// Creates the resource type for an agent and stores its metadata.
    async fn register_agent_type(
        &self,
        request: &Request,
        type_name: &str,
        definition: &AgentMetadata,
    ) -> Result<(), Refusal> {
        let created = self
            .router
            .execute(derived_request(Some(request)), create_type_command(type_name, definition).into())
            .await;
        // Another node may have created it in the meantime, or an earlier attempt stopped halfway.
        if let Err(refusal) = created.map(drop)
            && refusal.code != Win32Code::ERROR_ALREADY_EXISTS
        {
            return Err(refusal);
        }
        self.store_agent_metadata(derived_request(Some(request)), type_name, definition).await
    }

    async fn store_agent_metadata(
        &self,
        request: Request,
        type_name: &str,
        definition: &AgentMetadata,
    ) -> Result<(), Refusal> {
        self.router.execute(request, store_metadata_command(type_name, definition).into()).await.map(drop)
    }

    /// Reads the agent's metadata, unless the cluster already has it.
    async fn read_agent_metadata(&self, type_name: &str, command: &Command) -> Result<Option<AgentMetadata>, Refusal> {
        let published = self.router.read().await?;
        let state = &published.state;
        let exists = state.resolve_type(type_name).is_ok();
        // A request that creates a type with an explicit implementation does not need an agent.
        let is_optional = exists || matches!(command, Command::ResourceType(_));
        if has_agent_metadata(state, type_name) {
            return Ok(None);
        }
        let agent = match AgentName::parse(type_name) {
            Ok(agent) => agent,
            Err(_) if is_optional => return Ok(None),
            Err(error) => return Err(type_not_found(error.to_string())),
        };
        let agent_name = agent.clone();
        let result = tokio::task::spawn_blocking(move || read_metadata(&agent_name)).await;
        let definition = match result.unwrap_or_else(|error| Err(MetadataError::Invalid(error.to_string()))) {
            Ok(definition) => definition,
            Err(MetadataError::NotInstalled) if is_optional => return Ok(None),
            Err(MetadataError::NotInstalled) => {
                let path = agent.path();
                return Err(type_not_found(format!(
                    "There is no agent {agent} on {}: {} is missing",
                    self.settings.node_name,
                    path.display()
                )));
            }
            Err(MetadataError::Invalid(why)) => {
                return Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, capitalized(&why)).next(LIST_AGENTS_COMMAND));
            }
        };
        check_allowed(&agent).map_err(|refused| {
            let next = refused
                .replacement
                .and_then(|instead| suggest_replacement(command, instead))
                .unwrap_or_else(|| LIST_AGENTS_COMMAND.into());
            Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, refused.why).next(next)
        })?;
        Ok(Some(definition))
    }
}

fn store_metadata_command(type_name: &str, definition: &AgentMetadata) -> Command {
    let root = Object::ResourceType(type_name.into()).path();
    Command::Registry(RegistryCommand::Batch { root, steps: metadata_steps(type_name, definition) })
}

/// Returns the agent type of the resource or resource type that `command` creates.
fn agent_type(command: &Command) -> Option<&str> {
    let type_name = match command {
        Command::Resource(ResourceCommand::Create { type_name, .. }) => type_name,
        Command::ResourceType(ResourceTypeCommand::Create { name, .. }) => name,
        _ => return None,
    };
    AgentName::is_agent_type(type_name).then_some(type_name)
}

/// Returns the agent types of the resources that the steps create, each with one such step. A type that the steps create
/// themselves gets its metadata with a later resource.
fn agent_types_to_register(steps: &[Command]) -> BTreeMap<&str, &Command> {
    let (resources, types): (Vec<_>, Vec<_>) = steps
        .iter()
        .filter_map(|step| Some((agent_type(step)?, step)))
        .partition(|(_, step)| matches!(step, Command::Resource(_)));
    resources.into_iter().filter(|(name, _)| types.iter().all(|(created, _)| created != name)).collect()
}

fn create_type_command(type_name: &str, definition: &AgentMetadata) -> Command {
    let thorough = definition.thorough_check().and_then(|check| check.interval).unwrap_or(DEFAULT_IS_ALIVE_INTERVAL);
    Command::ResourceType(ResourceTypeCommand::Create {
        name: type_name.into(),
        display_name: String::new(),
        dll_name: type_name.into(),
        looks_alive_ms: milliseconds(definition.basic_check_interval().unwrap_or(DEFAULT_LOOKS_ALIVE_INTERVAL)),
        is_alive_ms: milliseconds(thorough),
    })
}

/// Returns a request with a new id, on behalf of the same requester.
fn derived_request(parent: Option<&Request>) -> Request {
    let id = new_request_id();
    match parent {
        Some(request) => Request { id, ..request.clone() },
        None => id.into(),
    }
}

/// Returns the command line that creates the same resource with the built-in type `type_name`.
fn suggest_replacement(command: &Command, type_name: &str) -> Option<String> {
    let Command::Resource(ResourceCommand::Create { group, name, .. }) = command else { return None };
    let [name, group, type_name] = [name, group, type_name].map(shell_word);
    Some(format!("quorate resource create {name} --group {group} --type {type_name}"))
}

fn type_not_found(why: String) -> Refusal {
    Refusal::new(Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, why).next(LIST_AGENTS_COMMAND)
}
