//! Derives from their paths which resources of a group use which of its disks (policies 2.20, 2.21).
//!
//! A path does not prove a need. So a derived provider counts only while it runs or is meant to, and it stops no
//! application.

use crate::config::ResourceConfig;
use crate::policy::resources::dependency_order::is_active;
use crate::state::State;
use api::keys::Object;
use model::dependency::Expression;
use model::{GroupId, ResourceId, Value};
use resource_schema::MOUNT_POINTS;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

type Dependencies = BTreeMap<ResourceId, Expression<ResourceId>>;

impl State {
    /// Returns the whole dependencies of each resource that has derived ones. `keeps_running` says whether an active
    /// resource is meant to stay online.
    pub(crate) fn with_derived_dependencies(
        &self,
        group: GroupId,
        keeps_running: impl Fn(ResourceId) -> bool,
    ) -> Dependencies {
        let (members, mut all) = (self.resources_of(group), Dependencies::new());
        if members.len() < 2 || self.config.old_logs.no_mount_order {
            return all;
        }
        let members = || members.iter().map(|id| self.config.resource(*id));
        for disk in
            members().filter(|it| is_disk(it) && (self.desired_online(it.id) || self.resource(it.id).may_be_running))
        {
            let points = self.mount_points(disk);
            for user in members().filter(|_| !points.is_empty()) {
                let uses_it = match is_disk(user) {
                    true => is_below(&self.mount_points(user), &points),
                    false if is_active(self.resource(user.id).state) && keeps_running(user.id) => false,
                    false => self.uses_mount(user, &points),
                };
                if uses_it && !self.reaches(&all, disk.id, user.id) && !self.reaches(&all, user.id, disk.id) {
                    let sets = all.get(&user.id).unwrap_or(&user.dependencies).sets();
                    all.insert(user.id, Expression::from_sets([sets, &[vec![disk.id]]].concat()));
                }
            }
        }
        all
    }

    fn mount_points(&self, resource: &ResourceConfig) -> Vec<&Path> {
        let items = self
            .explicit_private(resource.id, MOUNT_POINTS)
            .filter(|_| is_disk(resource))
            .map_or(&[][..], Value::texts);
        let directories = items
            .iter()
            .map(|item| item.split_once('=').filter(|_| !item.starts_with('/')).map_or(item.as_str(), |(_, it)| it));
        directories.map(|it| Path::new(it.trim())).filter(|it| it.is_absolute()).collect()
    }

    /// Returns whether a resource names a path below one of the mount points, or depends on a disk that has one of them
    /// in its tree.
    fn uses_mount(&self, user: &ResourceConfig, points: &[&Path]) -> bool {
        let key = self.hive.key(&Object::Resource(user.id).parameters_path());
        let texts = key.into_iter().flat_map(|key| key.values()).flat_map(|(_, value)| value.texts());
        let words = texts.flat_map(|text| text.split([' ', '=', ':', ',', '"', '\'', '<', '>']).chain([text.as_str()]));
        is_below(&Vec::from_iter(words.filter(|word| word.starts_with('/')).map(Path::new)), points)
            || user.dependencies.providers().any(|id| is_below(points, &self.mount_points(self.config.resource(*id))))
    }

    fn reaches(&self, derived: &Dependencies, from: ResourceId, to: ResourceId) -> bool {
        let (mut open, mut seen) = (vec![from], BTreeSet::new());
        while let Some(id) = open.pop() {
            if seen.insert(id) {
                open.extend(derived.get(&id).unwrap_or(&self.config.resource(id).dependencies).providers());
            }
        }
        seen.contains(&to)
    }
}

fn is_disk(resource: &ResourceConfig) -> bool {
    resource_schema::data(&resource.type_name).is_disk()
}

fn is_below(paths: &[&Path], directories: &[&Path]) -> bool {
    paths.iter().any(|path| directories.iter().any(|directory| path.starts_with(directory)))
}
