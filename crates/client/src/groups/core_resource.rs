//! Creates and removes the resources in the core cluster group that represent functions of the services themselves:
//! witnesses and power agents. A resource whose setup fails is removed again.

use crate::{Client, CryptContainer, Object, PropertyChange, PropertyScope};
use api::{keys, sealed};
use model::flags::OfflineResourceFlags;
use model::{Refusal, ResourceState, Value, Win32Code};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const RETRY_INTERVAL: Duration = Duration::from_millis(50);
const RESTART_ACTION: &str = "RestartAction";

pub(crate) struct CoreResourceSpec {
    pub(crate) type_name: &'static str,
    /// Name of the resource. A number is appended if it is taken.
    pub(crate) name: String,
    /// Private properties. An empty string selects the default.
    pub(crate) properties: Vec<(&'static str, String)>,
    /// Private properties that are encrypted before they are stored.
    pub(crate) secrets: Vec<(&'static str, String)>,
}

impl Client {
    /// Returns the id of a core object, from this value of the cluster's root key. Its name may have been changed.
    pub(crate) async fn core_object(&self, value: &str) -> Result<String, Refusal> {
        Ok(self.value("", value).await?.texts().concat())
    }

    /// Creates the resource in the core cluster group, brings it online, and returns its id. Fails with
    /// ERROR_RESOURCE_FAILED if it does not come online with these properties.
    pub(crate) async fn create_core_resource(
        &self,
        spec: CoreResourceSpec,
        timeout: Duration,
    ) -> Result<String, Refusal> {
        let resources = self.resources().await?;
        let is_free = |name: &String| !resources.iter().any(|resource| resource.name.eq_ignore_ascii_case(name));
        let numbered = (2u32..).map(|number| format!("{} {number}", spec.name));
        let name = std::iter::once(spec.name.clone()).chain(numbered).find(is_free).expect("numbers do not end");
        let id = self
            .create_resource(&self.core_object(keys::CLUSTER_GROUP).await?, &name, spec.type_name, false)
            .await?
            .to_string();
        match self.configure_core_resource(&id, spec, timeout).await {
            Ok(()) => Ok(id),
            Err(refusal) => Err(self.roll_back_core_resource(&id, refusal, timeout).await),
        }
    }

    /// Removes a resource whose setup has failed with `cause`, and returns the error to report.
    pub(crate) async fn roll_back_core_resource(&self, id: &str, mut cause: Refusal, timeout: Duration) -> Refusal {
        let Err(failed) = self.remove_core_resource(id, timeout).await else { return cause };
        cause.message =
            format!("{}; its resource could not be deleted: {}", cause.message.trim_end_matches('.'), failed.message);
        cause.next("quorate resource list")
    }

    async fn configure_core_resource(
        &self,
        id: &str,
        spec: CoreResourceSpec,
        timeout: Duration,
    ) -> Result<(), Refusal> {
        let mut properties = spec.properties;
        for (name, secret) in spec.secrets {
            properties.push((name, self.seal(id, &secret).await?));
        }
        let change = |(name, text): (&str, String)| {
            let value = (!text.is_empty()).then_some(Value::Sz(text));
            PropertyChange { name: name.into(), value }
        };
        let changes = properties.into_iter().map(change).collect();
        self.set_properties(Object::Resource(id), PropertyScope::Private, changes).await?;
        // Without recovery at first, so that a mistyped setting does not send the core group from node to node.
        let set_restart_action =
            |value| self.set_property(Object::Resource(id), PropertyScope::Common, RESTART_ACTION, value);
        set_restart_action(Some(Value::Dword(0))).await?;
        self.online_resource(id).await?;
        let is_settled = |state: ResourceState| matches!(state, ResourceState::Online | ResourceState::Failed);
        let resource = self.wait_for_resource(id, |resource| is_settled(resource.state()), timeout).await?;
        match resource.state() {
            ResourceState::Failed => {
                let why = resource.status_text.trim_end_matches('.').to_owned();
                Err(Refusal::new(Win32Code::ERROR_RESOURCE_FAILED, why))
            }
            _ => set_restart_action(None).await.map(drop),
        }
    }

    pub(crate) async fn property_container(&self, resource: &str) -> Result<CryptContainer, Refusal> {
        self.crypt_container(resource, sealed::CONTAINER, "Quorate", 1, true).await
    }

    /// Encrypts a secret for a private property of the resource.
    pub(crate) async fn seal(&self, resource: &str, secret: &str) -> Result<String, Refusal> {
        let container = self.property_container(resource).await?;
        Ok(sealed::to_text(&self.encrypt(&container, secret.as_bytes()).await?))
    }

    /// Takes the resource offline and deletes it. Waits while the cluster is restarting it or moving its group.
    pub(crate) async fn remove_core_resource(&self, resource: &str, timeout: Duration) -> Result<(), Refusal> {
        let deadline = Instant::now() + timeout;
        loop {
            let removed = match self.offline_resource_with(resource, OfflineResourceFlags::default()).await {
                Ok(_) => self.delete_resource(resource).await,
                refused => refused,
            };
            match removed {
                Err(Refusal { code: Win32Code::ERROR_RESOURCE_ONLINE | Win32Code::ERROR_INVALID_STATE, .. })
                    if !self.is_planning() && Instant::now() < deadline =>
                {
                    sleep(RETRY_INTERVAL).await
                }
                result => return result.map(drop),
            }
        }
    }
}
