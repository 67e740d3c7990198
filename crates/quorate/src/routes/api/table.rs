//! The operations of the HTTP API, which are all that the console can do: the required rights, the result, the route and
//! the command. Commands that act on a node's machine or files, or that end the cluster, are left out on purpose.

use super::operation::Rule::{self, Needs, OneOf};
use super::operation::{Operation, full, operate, read};
use crate::commands::workloads::group_set::GroupDependenciesView;
use crate::commands::workloads::resource::DependenciesView;
use crate::view::monitoring::trends::{PeriodView, TrendsView};
use crate::view::topology::node_check::NodeCheckView;
use crate::view::topology::site::SiteView;
use crate::view::workloads::replica::ReplicaView;
use crate::view::{
    AccessEntryView, AffinityRuleView, AlertView, ChangeView, ClusterView, ConfigurationView, DeliveryView, DiskView,
    DoneView, EventView, ExplanationView, FaultDomainView, FindingView, GroupDetailView, GroupSetView, GroupView,
    HealthFaultView, LogLineView, MatchView, NetworkInterfaceView, NetworkView, NodeView, OverviewView, PlanView,
    PropertyView, QuorumView, ResourceDetailView, ResourceTypeView, ResourceView, RunView, SecretView, TaskView,
    UpdateView, VolumeView,
};
use serde_json::Value as Json;

const TYPE_NEEDS_PRIVATE: &[Rule] = &[Needs("type", "private")];
const CLOUD_CREDENTIALS: &[&str] =
    &["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN"];
const EMPTY: &str = r#""""#;
const ALERT_DEFAULTS: &[(&str, &str)] = &[
    ("at_most", "10"),
    ("enable", "true"),
    ("for", r#"[""]"#),
    ("on", r#"["warning"]"#),
    ("secret", EMPTY),
    ("text", "false"),
    ("user", EMPTY),
];
const NODE_CHECK_DEFAULTS: &[(&str, &str)] = &[
    ("fall", EMPTY),
    ("interval", EMPTY),
    ("invert", EMPTY),
    ("probe_timeout", EMPTY),
    ("rise", EMPTY),
    ("user", EMPTY),
];

pub(super) static OPERATIONS: &[Operation] = &[
    // The cluster
    read::<OverviewView>("GET /status", "status").without(&["check"]),
    read::<ClusterView>("GET /cluster", "cluster show"),
    read::<Vec<PropertyView>>("GET /cluster/properties", "cluster properties"),
    full::<DoneView>("PATCH /cluster/properties", "cluster set").rules(TYPE_NEEDS_PRIVATE),
    full::<DoneView>("POST /cluster/rename", "cluster rename"),
    full::<DoneView>("PUT /cluster/maintenance", "cluster maintenance"),
    full::<DoneView>("PUT /cluster/watchdog", "cluster watchdog"),
    read::<UpdateView>("GET /cluster/update", "cluster update --status --no-wait")
        .without_arguments()
        .summary("Show the current or the last rolling update"),
    full::<UpdateView>("POST /cluster/update", "cluster update --no-wait")
        .without(&["status", "cancel"])
        .rules(&[OneOf(&["command"])]),
    full::<DoneView>("DELETE /cluster/update", "cluster update --cancel")
        .without_arguments()
        .summary("Stop the update before its next step, or acknowledge one that has failed"),
    read::<QuorumView>("GET /quorum", "quorum show"),
    full::<DoneView>("PUT /quorum/witness", "quorum set").variables(CLOUD_CREDENTIALS).rules(&[OneOf(&[
        "file_share",
        "cloud",
        "disk",
        "none",
    ])]),
    read::<Vec<AccessEntryView>>("GET /access", "access list"),
    full::<DoneView>("POST /access/{account}/grant", "access grant"),
    full::<DoneView>("POST /access/{account}/block", "access block"),
    full::<DoneView>("DELETE /access/{account}", "access remove"),
    // Its configuration
    read::<Json>("GET /configuration", "export"),
    full::<ConfigurationView>("PUT /configuration", "apply -").without(&["schema"]).input("text/plain"),
    read::<Vec<ChangeView>>("GET /history", "history"),
    full::<ConfigurationView>("POST /history/{change}/revert", "revert"),
    read::<Vec<MatchView>>("GET /search", "search"),
    read::<Vec<SecretView>>("GET /secrets", "secret list"),
    full::<DoneView>("PUT /secrets/{secret}", "secret set").input("text/plain").summary("Create or replace a secret"),
    full::<DoneView>("DELETE /secrets/{secret}", "secret delete"),
    // Monitoring
    read::<Vec<EventView>>("GET /events", "events").without(&["follow", "for", "explain"]),
    read::<EventView>("GET /events/stream", "events --follow")
        .without(&["for", "explain", "until"])
        .stream()
        .summary("Follow the events"),
    read::<ExplanationView>("GET /explanation", "explain"),
    read::<Vec<PeriodView>>("GET /timeline", "timeline"),
    read::<TrendsView>("GET /trends", "trends"),
    read::<Vec<FindingView>>("GET /validation", "validate").without(&["check"]),
    read::<Vec<HealthFaultView>>("GET /health-faults", "health list"),
    full::<DoneView>("PUT /health-faults/{id}", "health add"),
    full::<DoneView>("DELETE /health-faults/{id}", "health remove"),
    read::<Vec<AlertView>>("GET /alerts", "alert list"),
    full::<AlertView>("POST /alerts", "alert create"),
    read::<AlertView>("GET /alerts/{alert}", "alert show"),
    full::<AlertView>("PATCH /alerts/{alert}", "alert set").resets(ALERT_DEFAULTS),
    full::<DoneView>("DELETE /alerts/{alert}", "alert delete"),
    full::<Vec<AlertView>>("POST /alerts/{alert}/silence", "alert silence"),
    full::<DoneView>("POST /alerts/{alert}/test", "alert test"),
    read::<Vec<DeliveryView>>("GET /alert-deliveries", "alert log"),
    // Nodes and networks
    read::<Vec<NodeView>>("GET /nodes", "node list"),
    read::<NodeView>("GET /nodes/{node}", "node show"),
    full::<DoneView>("DELETE /nodes/{node}", "node evict"),
    read::<Vec<PropertyView>>("GET /nodes/{node}/properties", "node properties"),
    full::<DoneView>("PATCH /nodes/{node}/properties", "node set").rules(TYPE_NEEDS_PRIVATE),
    read::<PlanView>("GET /nodes/{node}/loss", "plan node-loss")
        .summary("Show which groups would move or stop if a node failed"),
    operate::<DoneView>("POST /nodes/{node}/pause", "node pause")
        .without(&["drain", "target", "remain_on_error", "avoid_placement", "retry", "force"])
        .summary("Start no new groups on a node"),
    operate::<NodeView>("POST /nodes/{node}/drain", "node drain"),
    operate::<DoneView>("POST /nodes/{node}/resume", "node resume"),
    full::<DoneView>("POST /nodes/{node}/clear-quarantine", "node clear-quarantine"),
    full::<DoneView>("POST /nodes/{node}/confirm-off", "node confirm-off"),
    read::<Vec<NodeCheckView>>("GET /node-checks", "node-check list"),
    full::<DoneView>("POST /node-checks", "node-check create"),
    read::<NodeCheckView>("GET /node-checks/{check}", "node-check show"),
    full::<DoneView>("PATCH /node-checks/{check}", "node-check set").resets(NODE_CHECK_DEFAULTS),
    full::<DoneView>("DELETE /node-checks/{check}", "node-check delete"),
    read::<Vec<FaultDomainView>>("GET /fault-domains", "fault-domain list"),
    read::<Vec<SiteView>>("GET /sites", "site list"),
    read::<SiteView>("GET /sites/{site}", "site show"),
    read::<PlanView>("GET /sites/{site}/loss", "plan site-loss"),
    operate::<DoneView>("POST /sites/{site}/drain", "site drain"),
    operate::<DoneView>("POST /sites/{site}/resume", "site resume"),
    full::<DoneView>("POST /sites/{site}/take-over", "site take-over"),
    read::<Vec<NetworkView>>("GET /networks", "network list"),
    read::<NetworkView>("GET /networks/{network}", "network show"),
    read::<Vec<PropertyView>>("GET /networks/{network}/properties", "network properties"),
    full::<DoneView>("PATCH /networks/{network}/properties", "network set").rules(TYPE_NEEDS_PRIVATE),
    full::<DoneView>("POST /networks/{network}/rename", "network rename"),
    read::<Vec<NetworkInterfaceView>>("GET /network-interfaces", "network interface list"),
    read::<Vec<PropertyView>>("GET /network-interfaces/{interface}/properties", "network interface properties"),
    full::<DoneView>("PATCH /network-interfaces/{interface}/properties", "network interface set")
        .rules(TYPE_NEEDS_PRIVATE),
    // Roles and groups
    full::<GroupView>("POST /roles/address", "role create address"),
    full::<GroupView>("POST /roles/application", "role create application"),
    full::<GroupView>("POST /roles/service", "role create service"),
    full::<GroupView>("POST /roles/script", "role create script"),
    full::<GroupView>("POST /roles/container", "role create container"),
    full::<GroupView>("POST /roles/database", "role create database"),
    full::<GroupView>("POST /roles/mariadb", "role create mariadb"),
    full::<GroupView>("POST /roles/redis", "role create redis"),
    full::<GroupView>("POST /roles/sql-server", "role create sql-server"),
    full::<GroupView>("POST /roles/file-server", "role create file-server"),
    full::<GroupView>("POST /roles/virtual-machine", "role create virtual-machine")
        .rules(&[OneOf(&["name", "domain"]), Needs("mount", "disk")]),
    read::<Vec<GroupView>>("GET /roles", "role list"),
    full::<DoneView>("DELETE /groups/{group}/role", "role delete"),
    read::<Vec<GroupView>>("GET /groups", "group list"),
    full::<GroupDetailView>("POST /groups", "group create"),
    read::<GroupDetailView>("GET /groups/{group}", "group show"),
    full::<DoneView>("DELETE /groups/{group}", "group delete"),
    read::<Vec<PropertyView>>("GET /groups/{group}/properties", "group properties"),
    full::<DoneView>("PATCH /groups/{group}/properties", "group set").rules(TYPE_NEEDS_PRIVATE),
    operate::<GroupView>("POST /groups/{group}/online", "group online"),
    operate::<GroupView>("POST /groups/{group}/offline", "group offline"),
    operate::<GroupView>("POST /groups/{group}/restart", "group restart"),
    operate::<GroupView>("POST /groups/{group}/move", "group move"),
    operate::<GroupView>("POST /groups/{group}/cancel", "group cancel"),
    full::<DoneView>("POST /groups/{group}/rename", "group rename"),
    full::<DoneView>("POST /groups/{group}/pin", "group pin"),
    full::<DoneView>("POST /groups/{group}/unpin", "group unpin"),
    full::<DoneView>("POST /groups/{group}/forbid", "group forbid"),
    full::<DoneView>("POST /groups/{group}/allow", "group allow"),
    full::<DoneView>("PUT /groups/{group}/maintenance", "group maintenance"),
    full::<Vec<String>>("PUT /groups/{group}/owners", "group owners").summary("Set the preferred owners, in order"),
    full::<GroupDependenciesView>("PATCH /groups/{group}/dependencies", "group depend").without(&["other"]),
    read::<Vec<GroupSetView>>("GET /group-sets", "group-set list"),
    read::<Vec<AffinityRuleView>>("GET /affinity-rules", "affinity list"),
    full::<AffinityRuleView>("POST /affinity-rules", "affinity create"),
    read::<AffinityRuleView>("GET /affinity-rules/{rule}", "affinity show"),
    full::<DoneView>("DELETE /affinity-rules/{rule}", "affinity delete"),
    read::<Vec<PropertyView>>("GET /affinity-rules/{rule}/properties", "affinity properties"),
    full::<DoneView>("PATCH /affinity-rules/{rule}/properties", "affinity set").rules(TYPE_NEEDS_PRIVATE),
    full::<AffinityRuleView>("POST /affinity-rules/{rule}/groups", "affinity add"),
    full::<AffinityRuleView>("DELETE /affinity-rules/{rule}/groups/{group}", "affinity remove"),
    // Resources
    read::<Vec<ResourceView>>("GET /resources", "resource list"),
    full::<ResourceDetailView>("POST /resources", "resource create"),
    read::<ResourceDetailView>("GET /resources/{resource}", "resource show"),
    full::<DoneView>("DELETE /resources/{resource}", "resource delete"),
    read::<Vec<PropertyView>>("GET /resources/{resource}/properties", "resource properties"),
    full::<DoneView>("PATCH /resources/{resource}/properties", "resource set").rules(TYPE_NEEDS_PRIVATE),
    full::<LogLineView>("GET /resources/{resource}/log", "resource log").stream(),
    operate::<ResourceView>("POST /resources/{resource}/online", "resource online"),
    operate::<ResourceView>("POST /resources/{resource}/offline", "resource offline"),
    operate::<ResourceView>("POST /resources/{resource}/restart", "resource restart"),
    full::<DoneView>("POST /resources/{resource}/rename", "resource rename"),
    full::<DoneView>("POST /resources/{resource}/fail", "resource fail"),
    full::<DoneView>("POST /resources/{resource}/signal", "resource signal"),
    full::<DoneView>("POST /resources/{resource}/move-to-group", "resource move-to-group"),
    full::<ResourceView>("POST /resources/{resource}/confirm-stopped", "resource confirm-stopped"),
    full::<DoneView>("PUT /resources/{resource}/maintenance", "resource maintenance"),
    full::<Vec<String>>("PATCH /resources/{resource}/owners", "resource owners")
        .summary("Change the possible owners of a resource"),
    full::<DependenciesView>("PATCH /resources/{resource}/dependencies", "resource depend")
        .without(&["other", "check"])
        .summary("Change what a resource depends on"),
    read::<Vec<ResourceTypeView>>("GET /resource-types", "resource-type list").without_arguments(),
    read::<Vec<PropertyView>>("GET /resource-types/{resource_type}/properties", "resource-type properties"),
    full::<DoneView>("PATCH /resource-types/{resource_type}/properties", "resource-type set").rules(TYPE_NEEDS_PRIVATE),
    read::<Vec<TaskView>>("GET /tasks", "task list"),
    full::<TaskView>("POST /tasks", "task create"),
    read::<TaskView>("GET /tasks/{task}", "task show"),
    full::<TaskView>("PATCH /tasks/{task}", "task set").resets(&[]),
    full::<DoneView>("DELETE /tasks/{task}", "task delete"),
    full::<RunView>("POST /tasks/{task}/run", "task run"),
    // Storage
    read::<Vec<DiskView>>("GET /disks", "disk list"),
    full::<ResourceView>("POST /disks", "disk add").without(&["all_available"]).rules(&[OneOf(&["disk"])]),
    full::<DoneView>("POST /disks/{disk}/grow", "disk grow"),
    read::<Vec<VolumeView>>("GET /volumes", "volume list"),
    full::<VolumeView>("POST /volumes", "volume add"),
    full::<DoneView>("DELETE /volumes/{volume}", "volume remove"),
    operate::<GroupView>("POST /volumes/{volume}/move", "volume move"),
    full::<DoneView>("POST /volumes/{volume}/grow", "volume grow"),
    full::<DoneView>("PUT /volumes/{volume}/maintenance", "volume maintenance"),
    full::<DoneView>("PUT /volumes/{volume}/backup", "volume backup"),
    read::<Vec<ReplicaView>>("GET /replicas", "replica list"),
    full::<DoneView>("POST /groups/{group}/force-promotion", "replica force-promotion"),
    full::<DoneView>("POST /groups/{group}/rebuild-replica", "replica rebuild"),
];
