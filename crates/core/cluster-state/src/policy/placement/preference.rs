//! Soft placement preferences: penalties that rank a suitable node below others (policies 9.21, 9.24, 9.37, 9.38).
//!
//! Health weighs most, then quarantine, AvoidPlacement, anti-affinity that is not enforced, and sites. Candidate order breaks ties.

use super::{Health, HealthProblem, PlacementTrigger, Unreported};
use crate::runtime::{Allocation, RosterEntry};
use crate::state::State;
use model::Message;
use model::{FaultDomainId, GroupId, NodeId, message};

/// The preferences of one group, against which each candidate is scored.
pub(super) struct Preference<'a> {
    state: &'a State,
    group: GroupId,
    /// The group's allocation, if it has anti-affinity classes that are not enforced.
    classes: Option<&'a Allocation>,
    /// Preferred sites, best first and without duplicates.
    sites: Vec<(FaultDomainId, Message)>,
}

/// Why a node is chosen only if there is no better one.
pub(super) struct Penalty {
    /// Total penalty; lower is better.
    pub weight: (Health, u32),
    problem: Option<HealthProblem>,
    quarantined: bool,
    avoid: bool,
    anti_affine: bool,
}

impl Penalty {
    /// Returns the rule that events and explanations cite.
    pub fn rule(&self) -> &'static str {
        if let Some(problem) = &self.problem {
            return problem.rule();
        }
        match (self.avoid, self.anti_affine) {
            _ if self.quarantined => "policies 13.14",
            (true, _) => "policies 9.21",
            (_, true) => "policies 9.24",
            _ => "policies 9.37",
        }
    }
}

const QUARANTINE_WEIGHT: u32 = 1 << 24;
const AVOID_PLACEMENT_WEIGHT: u32 = 1 << 16;
const ANTI_AFFINITY_WEIGHT: u32 = 1 << 8;

impl<'a> Preference<'a> {
    pub fn new(state: &'a State, group: GroupId, trigger: PlacementTrigger) -> Preference<'a> {
        let config = state.config.groups.get(&group);
        let has_classes = config.is_some_and(|config| !config.anti_affinity.is_empty());
        let soft = has_classes && !state.config.cluster.enforced_anti_affinity;
        let classes = if soft { state.allocation(group) } else { None };
        let sites = if state.config.fault_domains.is_empty() { Vec::new() } else { state.sites_for(group, trigger) };
        Preference { state, group, classes, sites }
    }

    /// Returns the node's penalty; `None` if it has none.
    pub fn penalty(&self, entry: &RosterEntry) -> Option<Penalty> {
        let anti_affine =
            self.classes.is_some_and(|allocation| self.state.conflicting_class(allocation, entry.node).is_some());
        let rank = self.sites.iter().position(|(site, _)| entry.site == Some(*site)).unwrap_or(self.sites.len());
        let weight = if entry.quarantined { QUARANTINE_WEIGHT } else { 0 }
            + if entry.avoid { AVOID_PLACEMENT_WEIGHT } else { 0 }
            + if anti_affine { ANTI_AFFINITY_WEIGHT } else { 0 }
            + rank as u32;
        let (health, problem) = self.state.assess_health(self.group, entry.node, Unreported::Fails);
        (weight > 0 || problem.is_some()).then_some(Penalty {
            weight: (health, weight),
            problem,
            quarantined: entry.quarantined,
            avoid: entry.avoid,
            anti_affine,
        })
    }

    /// Returns whether the node has no penalty other than its site and its health.
    pub fn has_only_site_penalty(&self, entry: &RosterEntry) -> bool {
        self.penalty(entry).is_none_or(|penalty| !penalty.quarantined && !penalty.avoid && !penalty.anti_affine)
    }

    /// Describes the penalty as the end of a sentence that starts with the node.
    pub fn describe(&self, penalty: &Penalty, node: NodeId) -> Message {
        if let Some(problem) = &penalty.problem {
            return problem.describe();
        }
        if penalty.quarantined {
            return message!(IsQuarantined);
        }
        if penalty.avoid {
            return message!(HasAvoidPlacement);
        }
        if penalty.anti_affine
            && let Some(anti_affine) =
                self.classes.and_then(|allocation| self.state.anti_affine_group(self.group, allocation, node))
        {
            return message!(HasAntiAffineGroup { group: anti_affine.group, class: anti_affine.class });
        }
        match self.sites.first() {
            Some((site, what)) => {
                let name = self.state.config.fault_domains.get(site).map(|site| site.name.clone()).unwrap_or_default();
                message!(IsNotInSite { site: name, what })
            }
            None => message!(IsNotInPreferredSite),
        }
    }
}

impl State {
    /// Returns the nodes that a group ranks above `node`, best first (policies 7.3).
    pub(crate) fn nodes_preferred_to(&self, group: GroupId, node: NodeId) -> Vec<NodeId> {
        let mut nodes = match self.config.fault_domains.is_empty() {
            true => self.config.group(group).preferred_owners.clone(),
            false => self.candidates_for(group, PlacementTrigger::Request),
        };
        let rank = self.failback_rank(group, node);
        nodes.retain(|other| self.failback_rank(group, *other) < rank);
        nodes.sort_by_key(|other| self.failback_rank(group, *other));
        nodes
    }

    /// Ranks a node as placement does: by its site, and then by the list of preferred owners. Lower is better.
    pub(crate) fn failback_rank(&self, group: GroupId, node: NodeId) -> (usize, usize) {
        let site = self.roster_entry(node).and_then(|entry| entry.site).filter(|_| self.config.has_current_policies());
        let of_site = site.and_then(|site| self.preferred_sites(group).iter().position(|it| *it == Some(site)));
        let in_list = self.config.group(group).preferred_owners.iter().position(|it| *it == node);
        (of_site.unwrap_or(usize::MAX), in_list.unwrap_or(usize::MAX))
    }

    /// Returns the PreferredSite of the group, and that of the cluster.
    fn preferred_sites(&self, group: GroupId) -> [Option<FaultDomainId>; 2] {
        let of_group = self.config.groups.get(&group).and_then(|group| self.config.site_named(&group.preferred_site));
        [of_group, self.config.preferred_site()]
    }

    /// Returns the sites to try: the owner's after a failure, then the preferred ones. A group that has no preference
    /// stays in its site.
    fn sites_for(&self, group: GroupId, trigger: PlacementTrigger) -> Vec<(FaultDomainId, Message)> {
        let own = self.runtime.groups.get(&group).and_then(|runtime| self.roster_entry(runtime.owner)?.site);
        let has_no_list = self.config.groups.get(&group).is_some_and(|it| it.preferred_owners.is_empty());
        let [of_group, of_cluster] = self.preferred_sites(group);
        let ranked = [
            (own.filter(|_| trigger == PlacementTrigger::Failure), message!(SiteOfGroupBefore)),
            (of_group, message!(PreferredSiteOfGroup)),
            (of_cluster, message!(PreferredSiteOfCluster)),
            (own.filter(|_| has_no_list && self.has_site_rules()), message!(SiteOfGroupBefore)),
        ];
        let mut sites: Vec<(FaultDomainId, Message)> = Vec::new();
        for (site, what) in ranked {
            if let Some(site) = site.filter(|site| !sites.iter().any(|(known, _)| known == site)) {
                sites.push((site, what));
            }
        }
        sites
    }
}
