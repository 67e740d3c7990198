// The output of `quorate -o json`, as far as the page uses it. The names are those of crates/quorate/src/view.

interface Refusal {
    code: number;
    name: string;
    message: string;
    next: string;
    outcome: string;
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
    problem: Problem | null;
    held: Held | null;
    maintenance: boolean;
}

interface Group extends Standing {
    id: string;
    owner: string | null;
    url?: string;
    reason: string | null;
    waiting?: string;
    failback?: string;
    resources: string[];
    core: boolean;
    priority: number;
    type_name: string;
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
    maintenance: boolean;
}

interface GroupDetail extends Group {
    resource_details: Resource[];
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
interface Line {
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
    there?: boolean;
    refusal?: Refusal;
}
