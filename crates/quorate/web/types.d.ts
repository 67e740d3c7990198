// The output of `quorate -o json`, as far as the page uses it. The names are those of crates/quorate/src/view.

interface Refusal {
    code: number;
    name: string;
    message: string;
    next: string;
    outcome: string;
    notes?: string[];
}

interface Problem {
    kind: string;
    name: string;
    state: string;
    cause: string | null;
}

interface Held {
    kind: string;
    name: string;
    how: string;
    since: string | null;
}

/** The status of a group or a node in `quorate status`. */
interface Standing {
    name: string;
    state: string;
    problem?: Problem | null;
    held?: Held | null;
    maintenance?: boolean;
}

interface Group extends Standing {
    id: string;
    owner: string | null;
    resources: string[];
    group_type: number;
    core?: boolean;
    remark?: string;
}

interface ClusterNode extends Standing {
    id: number;
    address: string;
    version: string | null;
    is_leader: boolean;
    is_voter: boolean;
    is_local: boolean;
    drain_status: number;
}

interface Resource {
    id: string;
    name: string;
    type: string;
    state: string;
    group: string;
    group_id: string;
    owner: string | null;
    dependencies: string | null;
    status_text: string | null;
    core: boolean;
    possible_owners: string[];
    usage?: { memory_bytes: number; cpu_ms: number };
    maintenance: boolean;
}

interface GroupDetail extends Group {
    url?: string;
    persistent_state: number;
    status_information: number;
    preferred_owners: string[];
    depends_on: string[];
    depends_on_set: string | null;
    resource_details: Resource[];
    forbidden_nodes: string[];
    node_checks?: string[];
    copies?: Group[];
}

interface Quorum {
    quorum: boolean;
    voters: string[];
    voters_up: string[];
    votes: number;
    votes_needed: number;
    losses_left: number;
    decisive: string[];
    second_vote: string | null;
    witness: { resource: string; place: string; votes: boolean } | null;
}

interface Network {
    id: string;
    name: string;
    state: string;
    role: number;
    subnets: string[];
}

interface Interface {
    id: string;
    name: string;
    state: string;
    node: string;
    network: string;
    adapter: string;
    addresses: string[];
}

interface Finding {
    node: string | null;
    check: string;
    severity: string;
    text: string;
    next: string | null;
}

interface Candidate {
    node: string;
    reason: string;
}

interface ClusterEvent {
    sequence: number;
    time: string;
    level: string;
    subject_kind: string | null;
    subject_id: string | null;
    subject_name: string | null;
    rule: string | null;
    text: string;
    refused: Candidate[];
    phases: Record<string, number>;
    reason: string | null;
    account: string | null;
    machine: string | null;
    number: number | null;
}

interface Statement {
    text: string;
    rule: string | null;
    next: string | null;
    node: string | null;
    possible: boolean | null;
    in_ms: number | null;
}

interface Explanation {
    kind: string;
    name: string;
    state: string | null;
    summary: string;
    placed: Statement | null;
    nodes: Statement[];
    obstacles: Statement[];
    ahead: Statement[];
    chain: ClusterEvent[];
    next: string[];
    not_recorded: string[];
}

interface PlannedGroup {
    id: string;
    name: string;
    effect: string;
    from: string | null;
    to: string | null;
    state_before: string | null;
    state_after: string | null;
    lasts_ms: number | null;
    because: string | null;
    refused: Candidate[];
}

interface Plan {
    quorum_lost: boolean;
    groups: PlannedGroup[];
    duration_ms: number | null;
    at_rest: boolean;
    changes: ChangedObject[];
    notes: string[];
    events: ClusterEvent[];
    token: string | null;
    command: string | null;
}

interface Disk {
    id: string | null;
    model: string | null;
    size_bytes: number;
    file_systems: { partition: number; type: string; label: string | null }[];
    paths: { node: string; device: string; obstacle: string | null }[];
    reserved_by: string | null;
    resource: string | null;
    available: boolean;
}

interface NodeCheck {
    name: string;
    probe: string;
    target: string;
    interval_ms: number;
    timeout_ms: number;
    rise: number;
    fall: number;
    user: string | null;
    invert: boolean;
    groups: string[];
    results: { node: string; state: string; reason: string | null }[];
}

interface Volume {
    name: string;
    folder: string;
    disk: string;
    coordinator: string | null;
    maintenance: boolean;
    nodes: { node: string; state: string; reason: string | null; users: string | null }[];
}

/** The node that serves the page, and the logged-in account. */
interface Service {
    node: string;
    cluster: string;
    version: string;
    account: string;
    access: number;
}

/** One line of the stream of changes: see crates/quorate/src/web/live.rs. */
interface Update {
    access?: number;
    service?: Service;
    nodes?: ClusterNode[];
    gone_nodes?: number[];
    groups?: Group[];
    gone?: string[];
    events?: ClusterEvent[];
    quorum?: Quorum;
    problems?: Problem[];
    degraded?: Problem[];
    name?: string;
    networks?: Network[];
    interfaces?: Interface[];
    findings?: Finding[];
    complete?: boolean;
    heartbeat?: boolean;
    refusal?: Refusal;
}

interface Property {
    name: string;
    syntax: string;
    value: unknown;
    default: unknown;
    is_default: boolean;
    read_only: boolean;
    range: string | null;
    unit: string | null;
    meaning: string | null;
}

interface ChangedObject {
    kind: string;
    name: string;
    fate: string;
    values: { name: string; before: unknown; after: unknown }[];
}

interface RecordedChange {
    number: number;
    time: string;
    account: string | null;
    machine: string | null;
    reason: string | null;
    cut: boolean;
    objects: ChangedObject[];
}

interface Match {
    kind: string;
    id: string;
    name: string;
    property: string;
    value: string;
}

interface Period {
    group: string;
    group_id: string;
    node: string;
    start: string | null;
    end: string | null;
    cause: string | null;
    rule: string | null;
    phases: ClusterEvent['phases'];
}

interface Series {
    node: string;
    resource: string | null;
    samples: number[][];
}

interface Trends {
    lease_margin_ms: Series[];
    replication_lag_bytes: Series[];
}

interface LogLine {
    time?: string;
    node?: string;
    stream?: string;
    text?: string;
    warning?: string;
    error?: Refusal;
}

interface AffinityRule {
    name: string;
    type: string | null;
    enabled: boolean;
    groups: string[];
    violation: string | null;
}

interface Replica {
    resource: string;
    node: string;
    role: string;
    timeline: number | null;
    lag_bytes: number | null;
    activity: string | null;
    problem: string | null;
}

interface Alert {
    name: string;
    enabled: boolean;
    silenced_until: string | null;
    events: string[];
    objects: string[];
    at_most: number;
    way: string;
    command: string | null;
    user: string | null;
    webhook: string | null;
    text_only: boolean;
    mail: string[];
}

interface Delivery {
    alert: string;
    time: string;
    text: string;
    failure: string | null;
}

interface HealthFault {
    id: string;
    description: string;
}

interface Secret {
    name: string;
    changed: string;
}

interface RollingUpdateStatus {
    done: string[];
    pending: string[];
    step: string | null;
    steps: string[];
}

/** The result of each operation that the console queries, by its ID. */
interface Results {
    'affinity-list': AffinityRule[];
    'alert-list': Alert[];
    'alert-log': Delivery[];
    'cluster-update-status': RollingUpdateStatus;
    'disk-list': Disk[];
    events: ClusterEvent[];
    explain: Explanation;
    'group-cancel': Plan;
    'group-properties': Property[];
    'group-show': GroupDetail;
    'health-list': HealthFault[];
    history: RecordedChange[];
    'node-check-list': NodeCheck[];
    'plan-node-loss': Plan;
    'replica-list': Replica[];
    'resource-show': Resource;
    'resource-type-list': { name: string }[];
    'resource-type-properties': Property[];
    search: Match[];
    'secret-list': Secret[];
    timeline: Period[];
    trends: Trends;
    'volume-list': Volume[];
}
