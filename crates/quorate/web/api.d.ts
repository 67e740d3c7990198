// Made from the OpenAPI description by ./fix.

interface AccessEntryView {
    account: string;
    expires: string | null;
    kind: string;
    rights: string;
    sid: string;
}

interface AffinityRuleView {
    enabled: boolean;
    groups: Array<string>;
    id: string;
    name: string;
    rule_type: number;
    type: string | null;
    violation: string | null;
}

interface AlertView {
    at_most: number;
    command: string | null;
    enabled: boolean;
    events: Array<string>;
    mail: Array<string>;
    name: string;
    objects: Array<string>;
    signed: boolean;
    silenced_until: string | null;
    text_only: boolean;
    user: string | null;
    way: string;
    webhook: string | null;
}

interface CandidateView {
    node: string;
    reason: string;
}

interface ChangeView {
    account: string | null;
    cut: boolean;
    machine: string | null;
    number: number;
    objects: Array<ChangedObjectView>;
    reason: string | null;
    time: string;
}

interface ChangedObjectView {
    fate: string;
    group: string | null;
    kind: string;
    name: string;
    values: Array<ChangedValueView>;
}

interface ChangedValueView {
    after: any;
    before: any;
    name: string;
    text: string;
}

interface CheckResultView {
    node: string;
    reason: string | null;
    since: string | null;
    state: string;
}

interface ClusterView {
    applied_index: number;
    cluster_time_ms: number;
    functional_level: number;
    groups: number;
    instance: string;
    leader: string | null;
    mixed_mode: boolean;
    name: string;
    nodes: number;
    nodes_up: number;
    quorum: boolean;
    resources: number;
    term: number;
    time: string;
    upgrade_in_progress: boolean;
    upgrade_target: number | null;
    upgrade_version: number;
    voters: number;
}

interface ConfigurationView {
    change: number | null;
    code: number;
    left: number;
    message: string;
    name: string;
    objects: Array<ChangedObjectView>;
    to_restart: Array<string>;
}

interface DeliveryView {
    alert: string;
    event: number | null;
    failure: string | null;
    left_out: number;
    outcome: string;
    text: string;
    time: string;
    tries: number;
}

interface DependenciesView {
    dependencies: string;
    resource: string;
}

interface DiskPathView {
    device: string;
    node: string;
    obstacle: string | null;
}

interface DiskView {
    available: boolean;
    file_systems: Array<FileSystemView>;
    id: string | null;
    model: string | null;
    paths: Array<DiskPathView>;
    reserved_by: string | null;
    resource: string | null;
    size_bytes: number;
    takes_reservations: boolean | null;
}

interface DoneView {
    code: number;
    message: string;
    name: string;
}

interface EventView {
    account: string | null;
    level: string;
    machine: string | null;
    number: number | null;
    phases: Record<string, number>;
    reason: string | null;
    refused: Array<CandidateView>;
    rule: string | null;
    sequence: number;
    subject_id: string | null;
    subject_kind: string | null;
    subject_name: string | null;
    text: string;
    time: string;
}

interface ExplanationView {
    ahead: Array<StatementView>;
    chain: Array<EventView>;
    id: string | null;
    kind: string | null;
    name: string;
    next: Array<string>;
    nodes: Array<StatementView>;
    not_recorded: Array<string>;
    obstacles: Array<StatementView>;
    others: Array<string>;
    owner: string | null;
    placed: StatementView | null;
    state: string | null;
    summary: string;
    time: string | null;
}

interface FailureView {
    code: number;
    message: string;
    name: string;
    next: string;
    outcome: string;
}

interface FaultDomainView {
    children: Array<string>;
    description: string | null;
    fault_domain_type: number;
    id: string;
    location: string | null;
    name: string;
    parent: string | null;
    type: string;
}

interface FileSystemView {
    label: string | null;
    partition: number;
    type: string;
    uuid: string | null;
}

interface FindingView {
    check: string;
    next: string | null;
    node: string | null;
    severity: string;
    text: string;
}

interface GroupDependenciesView {
    depends_on: Array<string>;
    depends_on_set: string | null;
    group: string;
}

interface GroupDetailView {
    copies?: Array<GroupView> | null;
    copy_of?: string | null;
    core: boolean;
    depends_on: Array<string>;
    depends_on_set: string | null;
    drained_from: string | null;
    epoch: number;
    failback?: string | null;
    failover_count: number;
    forbidden_nodes: Array<string>;
    group_set: string | null;
    group_type: number;
    id: string;
    locked_since: string | null;
    name: string;
    node_checks?: Array<string>;
    owner: string | null;
    owner_id: number | null;
    persistent_state: number;
    preferred_owners: Array<string>;
    priority: number;
    probation_ms: number;
    reason: string | null;
    resource_details: Array<ResourceView>;
    resources: Array<string>;
    state: string;
    status_information: number;
    to_restart: Array<string>;
    type_name: string;
    url?: string | null;
    waiting?: string | null;
}

interface GroupSetView {
    dependent_groups: Array<string>;
    dependent_sets: Array<string>;
    depends_on: Array<string>;
    depends_on_remote: Array<string>;
    groups: Array<string>;
    id: string;
    is_global: boolean;
    name: string;
    ready: boolean;
    ready_in_ms: number | null;
    startup_count: number | null;
    startup_delay_s: number;
    startup_setting: string | null;
    status_information: number;
}

interface GroupView {
    copy_of?: string | null;
    core: boolean;
    depends_on: Array<string>;
    depends_on_set: string | null;
    drained_from: string | null;
    epoch: number;
    failback?: string | null;
    failover_count: number;
    group_set: string | null;
    group_type: number;
    id: string;
    locked_since: string | null;
    name: string;
    owner: string | null;
    owner_id: number | null;
    persistent_state: number;
    preferred_owners: Array<string>;
    priority: number;
    probation_ms: number;
    reason: string | null;
    resources: Array<string>;
    state: string;
    status_information: number;
    to_restart: Array<string>;
    type_name: string;
    url?: string | null;
    waiting?: string | null;
}

interface HealthFaultView {
    description: string | null;
    error_code: number;
    error_type: number;
    flags: number;
    id: string;
    provider: string | null;
}

interface Held {
    how: string;
    kind: string;
    name: string;
    since: string | null;
}

interface LogLineView {
    node: string;
    stream: string;
    text: string;
    time: string;
}

interface MatchView {
    id: string;
    kind: string;
    name: string;
    property: string;
    value: string;
}

interface NetworkInterfaceView {
    adapter: string;
    adapter_id: string | null;
    addresses: Array<string>;
    description: string | null;
    dhcp: boolean;
    id: string;
    name: string;
    network: string;
    node: string;
    state: string;
}

interface NetworkView {
    auto_metric: boolean;
    description: string | null;
    id: string;
    interfaces: Array<string>;
    metric: number;
    name: string;
    role: number;
    state: string;
    subnets: Array<string>;
}

interface NodeCheckView {
    fall: number;
    groups: Array<string>;
    interval_ms: number;
    invert: boolean;
    name: string;
    probe: string;
    results: Array<CheckResultView>;
    rise: number;
    target: string;
    timeout_ms: number;
    user: string | null;
}

interface NodeView {
    address: string;
    drain_error_code: number;
    drain_status: number;
    drain_target: string | null;
    groups: Array<string>;
    highest_version: string | null;
    id: number;
    incarnation: string | null;
    is_leader: boolean;
    is_local: boolean;
    is_voter: boolean;
    last_contact_ms: number | null;
    lease_remaining_ms: number | null;
    lowest_version: string | null;
    memory_needed_mb: number;
    memory_offered_mb: number | null;
    name: string;
    paused_since: string | null;
    pid: number | null;
    state: string;
    status_information: number;
    storage: number;
    version: string | null;
}

interface OverviewView {
    applied_index: number;
    as_wanted: boolean;
    cluster_instance: string;
    cluster_name: string;
    commit_index: number;
    findings: Array<FindingView>;
    freshness: string;
    hand_overs: number;
    held: Array<Held>;
    incarnation: string;
    last_index: number;
    leader: string | null;
    lease_remaining_ms: number | null;
    listen_addresses: Array<string>;
    losses_left: number;
    member: boolean;
    next: string | null;
    node_id: number;
    node_name: string;
    peers: Array<PeerView>;
    pid: number;
    problems: Array<Problem>;
    quorum: boolean;
    replicas?: Array<ReplicaView>;
    resource_host_pid: number | null;
    term: number;
    uptime_ms: number;
    version: string;
    voters: number;
    voters_up: Array<string>;
    warnings: Array<string>;
}

interface PeerView {
    address: string;
    connected: boolean;
    last_contact_ms: number | null;
    name: string;
    node_id: number;
}

interface PeriodView {
    cause: string | null;
    end: string | null;
    group: string;
    group_id: string;
    node: string;
    phases: Record<string, number>;
    rule: string | null;
    start: string | null;
}

interface PlanView {
    at_rest: boolean;
    changes: Array<ChangedObjectView>;
    command: string | null;
    duration_ms: number | null;
    events: Array<EventView>;
    groups: Array<PlannedGroupView>;
    notes: Array<string>;
    quorum_lost: boolean;
    token: string | null;
}

interface PlannedGroupView {
    because: string | null;
    begins_ms: number;
    effect: string;
    from: string | null;
    id: string;
    lasts_ms: number | null;
    name: string;
    refused: Array<CandidateView>;
    resources: Array<PlannedResourceView>;
    state_after: string | null;
    state_before: string | null;
    to: string | null;
}

interface PlannedResourceView {
    name: string;
    restarts: boolean;
    state_after: string | null;
    state_before: string | null;
}

interface Problem {
    cause: string | null;
    kind: string;
    name: string;
    state: string;
}

interface PropertyView {
    default: any;
    is_default: boolean;
    meaning: string | null;
    name: string;
    range: string | null;
    read_only: boolean;
    syntax: string;
    unit: string | null;
    value: any;
}

interface QuorumView {
    decisive: Array<string>;
    losses_left: number;
    quorum: boolean;
    second_vote: string | null;
    voters: Array<string>;
    voters_up: Array<string>;
    votes: number;
    votes_needed: number;
    witness: WitnessView | null;
}

interface ReplicaView {
    activity: string | null;
    lag_bytes: number | null;
    node: string;
    problem: string | null;
    resource: string;
    role: string;
    score: number | null;
    timeline: number | null;
}

interface ResourceDetailView {
    attempt: number;
    core: boolean;
    dependencies: string | null;
    epoch: number;
    group: string;
    group_id: string;
    id: string;
    last_words: Array<LogLineView>;
    maintenance: boolean;
    maintenance_since: string | null;
    name: string;
    owner: string | null;
    owner_id: number | null;
    persistent_state: number;
    possible_owners: Array<string>;
    restart_count: number;
    separate_monitor: boolean;
    state: string;
    status_code: number;
    status_information: number;
    status_text: string | null;
    type: string;
    usage?: UsageView | null;
}

interface ResourceTypeView {
    built_in: boolean;
    display_name: string;
    dll_name: string;
    is_alive_ms: number;
    looks_alive_ms: number;
    name: string;
    possible_owners: Array<string>;
    resource_class: number;
    resources: Array<string>;
}

interface ResourceView {
    attempt: number;
    core: boolean;
    dependencies: string | null;
    epoch: number;
    group: string;
    group_id: string;
    id: string;
    maintenance: boolean;
    maintenance_since: string | null;
    name: string;
    owner: string | null;
    owner_id: number | null;
    persistent_state: number;
    possible_owners: Array<string>;
    restart_count: number;
    separate_monitor: boolean;
    state: string;
    status_code: number;
    status_information: number;
    status_text: string | null;
    type: string;
}

interface RunView {
    node: string;
    result: string;
    started: string;
}

interface SecretView {
    changed: string;
    name: string;
}

interface SeriesView {
    node: string;
    resource: string | null;
    samples: Array<Array<number>>;
}

interface SiteView {
    all_votes: number;
    asynchronous: boolean;
    groups: Array<string>;
    name: string;
    nodes: Array<string>;
    nodes_paused: Array<string>;
    nodes_up: Array<string>;
    preferred: boolean;
    quorum_lost: boolean;
    stops: Array<PlannedGroupView>;
    take_overs: Array<TakeOverView>;
    votes: number;
    without_commits: Array<string>;
}

interface StatementView {
    in_ms: number | null;
    next: string | null;
    node: string | null;
    possible: boolean | null;
    rule: string | null;
    text: string;
}

interface TakeOverView {
    group: string;
    loss: string;
    node: string;
}

interface TaskView {
    command: string;
    group: string;
    name: string;
    owner: string;
    runs: Array<RunView>;
    schedule: string;
    state: string;
    status: string;
}

interface TrendsView {
    lease_margin_ms: Array<SeriesView>;
    replication_lag_bytes: Array<SeriesView>;
}

interface UpdateView {
    done: Array<string>;
    error: string | null;
    output: string | null;
    pending: Array<string>;
    step: string | null;
    steps: Array<string>;
}

interface UsageView {
    cpu_ms: number;
    memory_bytes: number;
    processes: number;
}

interface VolumeOnNodeView {
    node: string;
    reason: string | null;
    state: string;
    users: string | null;
}

interface VolumeView {
    coordinator: string | null;
    disk: string;
    folder: string;
    maintenance: boolean;
    name: string;
    nodes: Array<VolumeOnNodeView>;
}

interface WitnessView {
    failure: string | null;
    place: string;
    resource: string;
    votes: boolean;
}

/** The result of each operation, by its ID. */
interface Results {
    'status': OverviewView;
    'cluster-show': ClusterView;
    'cluster-properties': Array<PropertyView>;
    'cluster-set': DoneView;
    'cluster-rename': DoneView;
    'cluster-maintenance': DoneView;
    'cluster-watchdog': DoneView;
    'cluster-update-status': UpdateView;
    'cluster-update': UpdateView;
    'cluster-update-cancel': DoneView;
    'quorum-show': QuorumView;
    'quorum-set': DoneView;
    'access-list': Array<AccessEntryView>;
    'access-grant': DoneView;
    'access-block': DoneView;
    'access-remove': DoneView;
    'export': any;
    'apply': ConfigurationView;
    'history': Array<ChangeView>;
    'revert': ConfigurationView;
    'search': Array<MatchView>;
    'secret-list': Array<SecretView>;
    'secret-set': DoneView;
    'secret-delete': DoneView;
    'events': Array<EventView>;
    'events-follow': EventView;
    'explain': ExplanationView;
    'timeline': Array<PeriodView>;
    'trends': TrendsView;
    'validate': Array<FindingView>;
    'health-list': Array<HealthFaultView>;
    'health-add': DoneView;
    'health-remove': DoneView;
    'alert-list': Array<AlertView>;
    'alert-create': AlertView;
    'alert-show': AlertView;
    'alert-set': AlertView;
    'alert-delete': DoneView;
    'alert-silence': Array<AlertView>;
    'alert-test': DoneView;
    'alert-log': Array<DeliveryView>;
    'node-list': Array<NodeView>;
    'node-show': NodeView;
    'node-evict': DoneView;
    'node-properties': Array<PropertyView>;
    'node-set': DoneView;
    'plan-node-loss': PlanView;
    'node-pause': DoneView;
    'node-drain': NodeView;
    'node-resume': DoneView;
    'node-clear-quarantine': DoneView;
    'node-confirm-off': DoneView;
    'node-check-list': Array<NodeCheckView>;
    'node-check-create': DoneView;
    'node-check-show': NodeCheckView;
    'node-check-set': DoneView;
    'node-check-delete': DoneView;
    'fault-domain-list': Array<FaultDomainView>;
    'site-list': Array<SiteView>;
    'site-show': SiteView;
    'plan-site-loss': PlanView;
    'site-drain': DoneView;
    'site-resume': DoneView;
    'site-take-over': DoneView;
    'network-list': Array<NetworkView>;
    'network-show': NetworkView;
    'network-properties': Array<PropertyView>;
    'network-set': DoneView;
    'network-rename': DoneView;
    'network-interface-list': Array<NetworkInterfaceView>;
    'network-interface-properties': Array<PropertyView>;
    'network-interface-set': DoneView;
    'role-create-address': GroupView;
    'role-create-application': GroupView;
    'role-create-service': GroupView;
    'role-create-script': GroupView;
    'role-create-container': GroupView;
    'role-create-database': GroupView;
    'role-create-mariadb': GroupView;
    'role-create-redis': GroupView;
    'role-create-sql-server': GroupView;
    'role-create-file-server': GroupView;
    'role-create-virtual-machine': GroupView;
    'role-list': Array<GroupView>;
    'role-delete': DoneView;
    'group-list': Array<GroupView>;
    'group-create': GroupDetailView;
    'group-show': GroupDetailView;
    'group-delete': DoneView;
    'group-properties': Array<PropertyView>;
    'group-set': DoneView;
    'group-online': GroupView;
    'group-offline': GroupView;
    'group-restart': GroupView;
    'group-move': GroupView;
    'group-cancel': GroupView;
    'group-rename': DoneView;
    'group-pin': DoneView;
    'group-unpin': DoneView;
    'group-forbid': DoneView;
    'group-allow': DoneView;
    'group-maintenance': DoneView;
    'group-owners': Array<string>;
    'group-depend': GroupDependenciesView;
    'group-set-list': Array<GroupSetView>;
    'affinity-list': Array<AffinityRuleView>;
    'affinity-create': AffinityRuleView;
    'affinity-show': AffinityRuleView;
    'affinity-delete': DoneView;
    'affinity-properties': Array<PropertyView>;
    'affinity-set': DoneView;
    'affinity-add': AffinityRuleView;
    'affinity-remove': AffinityRuleView;
    'resource-list': Array<ResourceView>;
    'resource-create': ResourceDetailView;
    'resource-show': ResourceDetailView;
    'resource-delete': DoneView;
    'resource-properties': Array<PropertyView>;
    'resource-set': DoneView;
    'resource-log': LogLineView;
    'resource-online': ResourceView;
    'resource-offline': ResourceView;
    'resource-restart': ResourceView;
    'resource-rename': DoneView;
    'resource-fail': DoneView;
    'resource-signal': DoneView;
    'resource-move-to-group': DoneView;
    'resource-confirm-stopped': ResourceView;
    'resource-maintenance': DoneView;
    'resource-owners': Array<string>;
    'resource-depend': DependenciesView;
    'resource-type-list': Array<ResourceTypeView>;
    'resource-type-properties': Array<PropertyView>;
    'resource-type-set': DoneView;
    'task-list': Array<TaskView>;
    'task-create': TaskView;
    'task-show': TaskView;
    'task-set': TaskView;
    'task-delete': DoneView;
    'task-run': RunView;
    'disk-list': Array<DiskView>;
    'disk-add': ResourceView;
    'disk-grow': DoneView;
    'volume-list': Array<VolumeView>;
    'volume-add': VolumeView;
    'volume-remove': DoneView;
    'volume-move': GroupView;
    'volume-grow': DoneView;
    'volume-maintenance': DoneView;
    'volume-backup': DoneView;
    'replica-list': Array<ReplicaView>;
    'replica-force-promotion': DoneView;
    'replica-rebuild': DoneView;
}
