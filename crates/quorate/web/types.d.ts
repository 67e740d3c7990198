// What the service sends besides the results of operations, which are in api.d.ts.

interface Refusal extends FailureView {
    notes?: string[];
}

/** What `quorate status` says about a group or a node. */
interface Standing {
    name: string;
    problem?: Problem | null;
    held?: Held | null;
    maintenance?: boolean;
}

/** A group in the stream of changes. */
interface GroupRow extends Standing, Pick<GroupView, 'id' | 'state' | 'owner' | 'resources' | 'group_type'> {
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
    lease_outage?: boolean;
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
