//! Fixes what libvirt would otherwise choose anew on each node, so that the guest sees the same machine everywhere.

use super::edits::{Edits, source};
use super::{Definition, attribute, has, launch, select, text};
use crate::Error;
use roxmltree::{Document, Node};

impl Definition {
    /// Returns the options with which `virsh domcapabilities` describes the machine of this domain.
    pub(crate) fn platform(&self) -> Vec<String> {
        self.read(|domain| {
            let emulator = select(domain, "devices/emulator").first().map(|emulator| text(*emulator));
            let options = [
                ("virttype", domain.attribute("type")),
                ("emulatorbin", emulator.as_deref()),
                ("arch", attribute(domain, "os/type", "arch")),
                ("machine", attribute(domain, "os/type", "machine")),
            ];
            options.iter().filter_map(|(name, value)| Some(format!("--{name}={}", (*value)?))).collect()
        })
    }

    /// Returns the definition that the cluster keeps. `capabilities` is the output of `virsh domcapabilities`.
    pub fn pinned(&self, capabilities: &str) -> Result<Definition, Error> {
        let capabilities = Document::parse(capabilities)?;
        let capabilities = capabilities.root_element();
        self.edit(|domain, edits| {
            if select(domain, "devices/interface").iter().any(|card| attribute(*card, "mac", "address").is_none()) {
                let why = "an <interface> would get another address at each start; add <mac address='52:54:00:...'/>";
                return Err(Error::unusable(why));
            }
            let machine = select(capabilities, "machine").first().map(|machine| text(*machine));
            let machine = machine.ok_or_else(|| Error::Failed("libvirt does not name the machine type".into()))?;
            select(domain, "os/type").into_iter().for_each(|kind| edits.set_attribute(kind, "machine", &machine));
            select(domain, "cpu").into_iter().for_each(|cpu| pin_processor(cpu, capabilities, edits));
            launch::keep_data_safe(domain, edits);
            if self.partition().is_some() {
                launch::undo(domain, edits);
            }
            Ok(())
        })
    }
}

/// Replaces a processor that depends on the node with the model and features of this node.
fn pin_processor(cpu: Node, capabilities: Node, edits: &mut Edits) {
    if !matches!(cpu.attribute("mode"), Some("host-model" | "host-passthrough" | "maximum")) {
        return;
    }
    let is_host_model = |mode: &Node| mode.attribute("name") == Some("host-model") && has(*mode, "model");
    // On some architectures, libvirt has no name for the node's processor.
    let Some(host) = select(capabilities, "cpu/mode").into_iter().find(is_host_model) else { return };
    let is_model = |part: &Node| part.has_tag_name("model") || part.has_tag_name("vendor");
    let own: Vec<Node> = cpu.children().filter(|part| part.is_element() && !is_model(part)).collect();
    let is_wanted = |feature: &Node| {
        let name = feature.attribute("name");
        // An invariant TSC rules out migration, so libvirt too adds it only on request.
        name != Some("invtsc") && own.iter().all(|part| part.attribute("name") != name)
    };
    let features = select(host, "feature").into_iter().filter(is_wanted);
    let portable = own.iter().copied().filter(|part| part.attribute("mode") != Some("passthrough"));
    let parts = host.children().filter(is_model).chain(features).chain(portable);
    let parts: String = parts.map(|part| format!("\n    {}", source(part))).collect();
    edits.replace(cpu, format!("<cpu mode='custom' match='exact' check='partial'>{parts}\n  </cpu>"));
}
