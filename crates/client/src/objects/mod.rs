//! Handles for cluster objects: the high-level alternative to passing names to [`Client`].
//!
//! A handle consists of a connection and an object id. The name is resolved only once, so a handle survives a rename
//! and never refers to a later object with the same name. Handles are cheap to clone, and the connection closes when
//! the last one is dropped.
//!
//! ```no_run
//! # async fn program() -> Result<(), quorate_client::Refusal> {
//! use quorate_client::{Cluster, GroupState, properties};
//! use std::time::Duration;
//!
//! let cluster = Cluster::connect().await?;
//! let group = cluster.create_group("Web").await?;
//! let server = group.create_resource("Server", "Generic Application").await?;
//! server.set_private("CommandLine", Some("/usr/bin/server".into())).await?;
//! group.set(properties::group::FAILOVER_THRESHOLD, 3_u32).await?;
//! group.online().await?;
//! group.wait_for(GroupState::Online, Duration::from_secs(30)).await?;
//! println!("{} runs on {}", group.name().await?, group.owner().await?.name().await?);
//! # Ok(())
//! # }
//! ```

mod cluster;
mod group;
mod node;
mod notifications;
pub mod properties;
mod resource;

pub use cluster::Cluster;
pub use group::Group;
pub use node::Node;
pub use notifications::NotificationStream;
pub use resource::Resource;

use crate::{Client, Object, PropertyScope, Reply};
use model::{Refusal, Value, Win32Code};
use properties::{Property, PropertyType};

async fn property_value(
    client: &Client,
    object: Object<'_>,
    scope: PropertyScope,
    name: &str,
) -> Result<Option<Value>, Refusal> {
    let views = client.properties(object, scope).await?;
    let view = views.into_iter().find(|view| model::fold::equals(&view.name, name));
    let wire = view.and_then(|view| view.value);
    wire.map(|value| proto::command::value_from_wire(value).map_err(|_| unreadable(name))).transpose()
}

/// Returns the error for a value of an unexpected type, which a newer service may send.
fn unreadable(name: &str) -> Refusal {
    Refusal::new(
        Win32Code::ERROR_INVALID_DATA,
        format!("The value of {name} is of a type that this program does not know"),
    )
}

/// Implements the public property methods for each handle type.
macro_rules! property_methods {
    ($($object:ident)*) => {$(
        impl $object {
            /// Returns a common property, or its default if it is not set.
            pub async fn get<T: PropertyType>(&self, property: Property<$object, T>) -> Result<T, Refusal> {
                match property_value(&self.client, self.object(), PropertyScope::Common, property.name()).await? {
                    Some(value) => T::from_value(value).ok_or_else(|| unreadable(property.name())),
                    None => Ok(T::default()),
                }
            }

            /// Sets a common property. [`Reply::Stored`] means that it takes effect the next time the object is brought
            /// online.
            pub async fn set<T: PropertyType>(
                &self,
                property: Property<$object, T>,
                value: impl Into<T>,
            ) -> Result<Reply, Refusal> {
                let value = T::into_value(value.into());
                self.client.set_property(self.object(), PropertyScope::Common, property.name(), Some(value)).await
            }

            /// Resets a common property to its default.
            pub async fn reset<T: PropertyType>(&self, property: Property<$object, T>) -> Result<Reply, Refusal> {
                self.client.set_property(self.object(), PropertyScope::Common, property.name(), None).await
            }

            /// Returns a private property. If it is not set, returns the resource type's default, or `None` if there is
            /// none.
            pub async fn private(&self, name: &str) -> Result<Option<Value>, Refusal> {
                property_value(&self.client, self.object(), PropertyScope::Private, name).await
            }

            /// Sets a private property, or removes it if `value` is `None`. The reply is as for [`Self::set`].
            pub async fn set_private(&self, name: &str, value: Option<Value>) -> Result<Reply, Refusal> {
                self.client.set_property(self.object(), PropertyScope::Private, name, value).await
            }
        }
    )*};
}

property_methods! { Cluster Node Group Resource }
