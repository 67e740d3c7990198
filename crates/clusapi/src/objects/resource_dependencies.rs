//! Dependencies between resources.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal};
use crate::properties::encoding;
use crate::session::{Resource, object_and_id};
use crate::sys::*;
use client::{Object, PropertyScope, PropertyView, ResourceView};
use model::fold::{self, fold};
use model::{Win32Code, dependency};
use resource_schema::NETWORK_NAME;
use std::collections::BTreeSet;

exported! {
    /// Makes the first resource depend on the second, so that it comes online only when the second is online.
    fn AddClusterResourceDependency | AddClusterResourceDependencyEx(hresource: HRESOURCE, hdependson: HRESOURCE) -> code u32 {
        let (resource, provider) = object_and_id::<Resource, Resource>(hresource, hdependson)?;
        resource.change(async |client, id| { client.add_dependency(&id, &provider).await })
    }

    fn RemoveClusterResourceDependency | RemoveClusterResourceDependencyEx(hresource: HRESOURCE, hdependson: HRESOURCE) -> code u32 {
        let (resource, provider) = object_and_id::<Resource, Resource>(hresource, hdependson)?;
        resource.change(async |client, id| { client.remove_dependency(&id, &provider).await })
    }

    /// Replaces all dependencies with an expression: an AND of OR sets over `[name]` or `[id]`. An empty one clears
    /// them.
    fn SetClusterResourceDependencyExpression(hresource: HRESOURCE, lpszdependencyexpression: PCWSTR) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        let expression = marshal::read_opt_str(lpszdependencyexpression)?.unwrap_or_default();
        resource.change(async |client, id| { client.set_dependencies(&id, &expression).await })
    }

    /// Returns the dependency expression over resource ids; empty if there are no dependencies.
    fn GetClusterResourceDependencyExpression(
        hresource: HRESOURCE,
        lpszdependencyexpression: PWSTR,
        lpcchdependencyexpression: *mut u32,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        let all = GroupResources::load(&resource)?;
        let expression = dependency::parse(&all.by_id(&resource.id)?.dependencies)?;
        let expression = expression.try_map(|name| all.by_name(&name).map(|found| found.id.clone()))?;
        marshal::write_str(&expression.to_string(), lpszdependencyexpression, lpcchdependencyexpression)
    }

    /// Returns whether the first resource could be made to depend on the second. Changes nothing.
    fn CanResourceBeDependent(hresource: HRESOURCE, hresourcedependent: HRESOURCE) -> boolean BOOL {
        let (resource, provider) = object_and_id::<Resource, Resource>(hresource, hresourcedependent)?;
        let all = GroupResources::load(&resource)?;
        let Ok(provider) = all.by_id(&provider) else {
            // The provider is in another group, or has been deleted.
            return handle::get::<Resource>(hresourcedependent)?.query(async |client, id| client.resource(&id).await).map(|_| false);
        };
        let dependent = all.by_id(&resource.id)?;
        Ok(dependent.id != provider.id && !all.depends_on(dependent, provider)? && !all.depends_on(provider, dependent)?)
    }

    /// Returns the Name property of the Network Name that the resource depends on: the first direct provider, otherwise
    /// an indirect one.
    fn GetClusterResourceNetworkName(hresource: HRESOURCE, lpbuffer: PWSTR, nsize: *mut u32) -> boolean BOOL {
        let resource = handle::get::<Resource>(hresource)?;
        let name = encoding::find_string(&network_name(&resource)?, "Name").unwrap_or_default();
        marshal::write_str(&name, lpbuffer, nsize).map(|()| true)
    }
}

/// Returns the private properties of the Network Name that a resource depends on, preferring a direct provider.
pub fn network_name(resource: &Resource) -> Win32Result<Vec<PropertyView>> {
    let all = GroupResources::load(resource)?;
    let dependent = all.by_id(&resource.id)?;
    let mut providers = all.providers(dependent, false)?.into_iter().chain(all.providers(dependent, true)?);
    let found = providers.find(|provider| fold::equals(&provider.type_name, NETWORK_NAME));
    private_properties(resource, found.ok_or(Fail(Win32Code::ERROR_DEPENDENCY_NOT_FOUND))?)
}

/// Returns the private properties of `target`, over the connection of `resource`.
pub fn private_properties(resource: &Resource, target: &ResourceView) -> Win32Result<Vec<PropertyView>> {
    resource.query(async |client, _| client.properties(Object::Resource(&target.id), PropertyScope::Private).await)
}

/// Returns the names of a resource's direct providers.
pub fn providers(resource: &Resource) -> Win32Result<Vec<String>> {
    let view = resource.query(async |client, id| client.resource(&id).await)?;
    provider_names(&view)
}

/// Returns the names of a resource's direct dependents.
pub fn dependents(resource: &Resource) -> Win32Result<Vec<String>> {
    let all = GroupResources::load(resource)?;
    let dependents = all.dependents(all.by_id(&resource.id)?)?;
    Ok(dependents.into_iter().map(|dependent| dependent.name.clone()).collect())
}

/// Returns the provider names in expression order, without duplicates.
fn provider_names(view: &ResourceView) -> Win32Result<Vec<String>> {
    let mut seen = BTreeSet::new();
    let expression = dependency::parse(&view.dependencies)?;
    Ok(expression.providers().filter(|name| seen.insert(fold(name))).cloned().collect())
}

/// A consistent snapshot of all resources in a group. Dependencies never cross groups.
pub struct GroupResources(Vec<ResourceView>);

impl GroupResources {
    pub fn load(member: &Resource) -> Win32Result<GroupResources> {
        member.query(async |client, id| client.resources_beside(&id).await).map(GroupResources)
    }

    pub fn by_id(&self, id: &str) -> Win32Result<&ResourceView> {
        let found = self.0.iter().find(|resource| resource.id == id);
        found.ok_or(Fail(Win32Code::ERROR_RESOURCE_NOT_AVAILABLE))
    }

    fn by_name(&self, name: &str) -> Win32Result<&ResourceView> {
        let found = self.0.iter().find(|resource| fold::equals(&resource.name, name));
        found.ok_or(Fail(Win32Code::ERROR_RESOURCE_NOT_FOUND))
    }

    /// Returns the direct dependents of a resource.
    pub fn dependents(&self, provider: &ResourceView) -> Win32Result<Vec<&ResourceView>> {
        let mut dependents = Vec::new();
        for other in &self.0 {
            if provider_names(other)?.iter().any(|name| fold::equals(name, &provider.name)) {
                dependents.push(other);
            }
        }
        Ok(dependents)
    }

    /// Returns the providers of a resource in expression order, without duplicates. With `all`, includes indirect
    /// providers, depth first.
    pub fn providers(&self, dependent: &ResourceView, all: bool) -> Win32Result<Vec<&ResourceView>> {
        let mut seen = BTreeSet::from([&dependent.id]);
        let (mut stack, mut found) = (self.direct_providers(dependent)?, Vec::new());
        while let Some(provider) = stack.pop() {
            if seen.insert(&provider.id) {
                found.push(provider);
                if all {
                    stack.extend(self.direct_providers(provider)?);
                }
            }
        }
        Ok(found)
    }

    /// Returns the direct providers in reverse order.
    fn direct_providers(&self, dependent: &ResourceView) -> Win32Result<Vec<&ResourceView>> {
        provider_names(dependent)?.iter().rev().map(|name| self.by_name(name)).collect()
    }

    /// Returns true if `dependent` depends on `provider`, directly or indirectly.
    fn depends_on(&self, dependent: &ResourceView, provider: &ResourceView) -> Win32Result<bool> {
        Ok(self.providers(dependent, true)?.iter().any(|found| found.id == provider.id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a group from pairs of id and dependency expression. Each name is the id in upper case.
    fn group(resources: &[(&str, &str)]) -> GroupResources {
        let view = |(name, dependencies): &(&str, &str)| ResourceView {
            id: (*name).into(),
            name: name.to_uppercase(),
            dependencies: (*dependencies).into(),
            ..ResourceView::default()
        };
        GroupResources(resources.iter().map(view).collect())
    }

    fn providers(all: &GroupResources, of: &str, deep: bool) -> String {
        let found = all.providers(all.by_id(of).expect("it is there"), deep).expect("they are there");
        found.iter().map(|resource| &*resource.id).collect()
    }

    #[test]
    fn providers_are_depth_first_and_unique() {
        let all = group(&[
            ("a", "[b] and ([c] or [d])"),
            ("b", "[e]"),
            ("c", "[f] or [e]"),
            ("d", ""),
            ("e", "[d]"),
            ("f", "[e]"),
        ]);
        assert_eq!(providers(&all, "a", false), "bcd");
        assert_eq!(providers(&all, "a", true), "bedcf");
        assert_eq!(providers(&all, "d", true), "");
        let dependents = all.dependents(all.by_id("e").expect("it is there")).expect("they are read");
        assert_eq!(dependents.iter().map(|resource| &*resource.id).collect::<String>(), "bcf");
    }

    #[test]
    fn provider_search_terminates_on_cycle() {
        let all = group(&[("a", "[b]"), ("b", "[c] or [b]"), ("c", "[a] and [b]")]);
        assert_eq!(providers(&all, "a", true), "bc");
        assert_eq!(providers(&all, "b", true), "ca");
    }
}
