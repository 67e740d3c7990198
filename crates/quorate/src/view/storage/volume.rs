//! JSON output of `volume list`.

use super::super::text_or_none;
use model::VolumeState;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct VolumeView {
    pub(crate) name: String,
    pub(crate) folder: String,
    /// Name of the resource.
    pub(crate) disk: String,
    /// The node that serves the volume; null while none does.
    pub(crate) coordinator: Option<String>,
    pub(crate) maintenance: bool,
    pub(crate) nodes: Vec<VolumeOnNodeView>,
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct VolumeOnNodeView {
    pub(crate) node: String,
    /// direct, redirected, paused, unavailable.
    pub(crate) state: &'static str,
    /// Reason why the volume is unavailable on the node.
    pub(crate) reason: Option<String>,
    /// Programs on the node that have files open on the volume.
    pub(crate) users: Option<String>,
}

impl From<client::Volume> for VolumeView {
    fn from(volume: client::Volume) -> VolumeView {
        let on_node = |node: client::VolumeOnNode| VolumeOnNodeView {
            node: node.node,
            state: match i32::try_from(node.state).ok().and_then(VolumeState::from_number) {
                Some(VolumeState::Paused) => "paused",
                Some(VolumeState::Active) => "direct",
                Some(VolumeState::ActiveRedirected | VolumeState::ActiveVolumeRedirected) => "redirected",
                Some(VolumeState::Unavailable) | None => "unavailable",
            },
            reason: text_or_none(node.reason),
            users: text_or_none(node.users),
        };
        VolumeView {
            name: volume.name,
            folder: volume.folder,
            disk: volume.resource,
            coordinator: text_or_none(volume.coordinator),
            maintenance: volume.maintenance,
            nodes: volume.nodes.into_iter().map(on_node).collect(),
        }
    }
}
