//! The control code that lists the nodes in a fault domain.

use super::call::{Call, Output};
use crate::boundary::Win32Result;
use client::FaultDomainView;

/// The kind of a fault domain that is a node.
const NODE: &str = "Node";

/// Returns the names of all nodes at any depth in the fault domain that the input names. Fails with
/// ERROR_FILE_NOT_FOUND for an unknown name.
pub fn nodes(call: &Call<'_>) -> Win32Result<Output> {
    let name = call.text()?;
    let root = call.query(async |client| client.fault_domain(&name).await)?;
    let all = call.query(async |client| client.fault_domains().await)?;
    Ok(Output::texts(nodes_in(root, &all)))
}

fn nodes_in(root: FaultDomainView, all: &[FaultDomainView]) -> Vec<String> {
    if root.kind == NODE {
        return vec![root.name];
    }
    let mut nodes = Vec::new();
    // Fault domains form a tree, so none is visited twice.
    let mut pending = vec![&root];
    while let Some(domain) = pending.pop() {
        for child in &domain.children {
            match all.iter().find(|known| known.name == *child && known.kind != NODE) {
                Some(domain) => pending.push(domain),
                None => nodes.push(child.clone()),
            }
        }
    }
    nodes.sort();
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn domain(name: &str, kind: &str, children: &[&str]) -> FaultDomainView {
        let children = children.iter().map(|child| (*child).to_owned()).collect();
        FaultDomainView { name: name.into(), kind: kind.into(), children, ..FaultDomainView::default() }
    }

    #[test]
    fn nodes_are_found_at_any_depth() {
        let all = [domain("Berlin", "Site", &["r1", "n3"]), domain("r1", "Rack", &["n2", "n1"])];
        assert_eq!(nodes_in(all[0].clone(), &all), ["n1", "n2", "n3"]);
        assert_eq!(nodes_in(all[1].clone(), &all), ["n1", "n2"]);
        assert_eq!(nodes_in(domain("n1", NODE, &[]), &all), ["n1"]);
    }
}
