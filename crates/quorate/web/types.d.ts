// What the service sends besides the results of operations, which are in api.d.ts.

interface Refusal extends FailureView {
    notes?: string[];
}

/** What `quorate status` says about a group or a node. */
interface Standing {
    name: string;
    held?: Held | null;
    maintenance?: boolean;
}

/** A group in the stream of changes. */
interface GroupRow extends Standing, Pick<GroupView, 'id' | 'state' | 'owner' | 'resources' | 'group_type' | 'probation_ms'> {
    problem?: Problem;
    core?: boolean;
    remark?: string;
}

/** A node in the stream of changes. */
interface NodeRow extends Standing, NodeView {}

/** The node that serves the page, and the logged-in account. */
interface Service {
    node: string;
    cluster: string;
    version: string;
    account: string;
    access: number;
}

/** Whether the states can be trusted. `name` is as in `quorate status`. */
interface Freshness {
    name: string;
    reason: string;
}

/** One line of the stream of changes: see crates/quorate/src/routes/live.rs. */
interface Update {
    access?: number;
    service?: Service;
    nodes?: NodeRow[];
    gone_nodes?: number[];
    groups?: GroupRow[];
    gone?: string[];
    events?: EventView[];
    quorum?: QuorumView;
    freshness?: Freshness;
    problems?: Problem[];
    degraded?: Problem[];
    name?: string;
    networks?: NetworkView[];
    interfaces?: NetworkInterfaceView[];
    findings?: FindingView[];
    complete?: boolean;
    heartbeat?: boolean;
    refusal?: Refusal;
}

/** One line of the stream of a log, which may also be a warning or an error. */
interface LogItem extends Partial<LogLineView> {
    warning?: string;
    error?: Refusal;
}
