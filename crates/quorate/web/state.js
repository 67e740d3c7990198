// The page's copy of the cluster state, built only from the service's stream of changes.

/** The number of recent events that the page keeps. */
const EVENTS_MAX = 2_000;
/** If more groups change together, a screen reader gets one sentence. */
const TOLD_ONE_BY_ONE = 3;

class Cluster {
    /** @type {Service | null} */
    service = null;
    /** @type {Map<number, ClusterNode>} */
    nodes = new Map();
    /** @type {Map<string, Group>} */
    groups = new Map();
    /** @type {ClusterEvent[]} */
    events = [];
    /** @type {Quorum | null} */
    quorum = null;
    /** Problems that belong to neither a group nor a node. @type {Problem[]} */
    problems = [];
    /** Lost redundancy, which validation has found. @type {Problem[]} */
    degraded = [];
    /** @type {Network[]} */
    networks = [];
    /** @type {Interface[]} */
    interfaces = [];
    /** @type {Finding[]} */
    findings = [];
    /** Whether the initial state has arrived in full. */
    complete = false;
    /** Groups in the order of their names. @type {Group[] | null} */
    sorted = null;
}

export let cluster = new Cluster();
/** Why the service does not answer, and since when. @type {{ why: string, since: Date } | null} */
export let silence = null;
/** The state that arrives after a reconnect. It replaces `cluster` once complete, so the page is never empty. */
let coming = cluster;

/** @type {() => void} */
let changed = () => {};
/** @type {(sentence: string) => void} */
let announce = () => {};

/** @param {() => void} onChange @param {(sentence: string) => void} onNews */
export function watch(onChange, onNews) {
    changed = onChange;
    announce = onNews;
}

/** @param {string} why */
export function lose(why) {
    if (!silence) announce('The service does not answer. Reconnecting.');
    silence = { why, since: silence?.since ?? new Date() };
    changed();
}

export function forget() {
    cluster = coming = new Cluster();
    silence = null;
}

/** @param {Line} line */
export function take(line) {
    if (line.refusal) return;
    if (line.service) {
        coming = new Cluster();
        coming.service = line.service;
        if (!cluster.complete) cluster = coming;
    }
    if (coming.complete && line.groups) tellNews(line.groups);
    for (const node of line.nodes ?? []) coming.nodes.set(node.id, node);
    for (const id of line.gone_nodes ?? []) coming.nodes.delete(id);
    takeGroups(line);
    if (line.events) coming.events = [...line.events.toReversed(), ...coming.events].slice(0, EVENTS_MAX);
    if (line.name && coming.service) coming.service.cluster = line.name;
    coming.quorum = line.quorum ?? coming.quorum;
    coming.problems = line.problems ?? coming.problems;
    coming.degraded = line.degraded ?? coming.degraded;
    coming.networks = line.networks ?? coming.networks;
    coming.interfaces = line.interfaces ?? coming.interfaces;
    coming.findings = line.findings ?? coming.findings;
    if (line.complete) {
        coming.complete = true;
        cluster = coming;
        if (silence) announce('Reconnected to the service.');
        silence = null;
    }
    if (!line.there) changed();
}

/** @param {Line} line */
function takeGroups({ groups = [], gone = [] }) {
    for (const group of groups) {
        if (coming.groups.get(group.id)?.name !== group.name) coming.sorted = null;
        coming.groups.set(group.id, group);
    }
    for (const id of gone) if (coming.groups.delete(id)) coming.sorted = null;
}

/** Tells screen readers which groups have changed, when the change is over. @param {Group[]} groups */
function tellNews(groups) {
    const ended = groups.filter(group => {
        const before = coming.groups.get(group.id);
        const isNews = before?.state !== group.state || before.owner !== group.owner;
        return isNews && group.state !== 'Pending';
    });
    if (ended.length > TOLD_ONE_BY_ONE) {
        announce(`${ended.length} groups have changed`);
    } else {
        for (const { name, state, owner } of ended) announce(`Group ${name} is ${state.toLowerCase()} on ${owner}`);
    }
}

const { compare } = new Intl.Collator('en', { numeric: true });

/** All groups by name. */
export function groupsByName() {
    cluster.sorted ??= [...cluster.groups.values()].sort((a, b) => compare(a.name, b.name));
    // The order is still right, but groups may have changed.
    return cluster.sorted.map(({ id }) => /** @type {Group} */ (cluster.groups.get(id)));
}

/** @param {string} name or id */
export const findGroup = name => cluster.groups.get(name) ?? groupsByName().find(group => group.name === name);

/** @param {string} name or id */
export const findNode = name =>
    [...cluster.nodes.values()].find(node => node.name === name || String(node.id) === name);

/** What is wrong, the most important first. Empty until the whole cluster is known. */
export function problems() {
    if (!cluster.complete) return [];
    const of = (/** @type {Iterable<Standing>} */ all) => [...all].flatMap(({ problem }) => problem ?? []);
    return [...of(cluster.nodes.values()), ...of(groupsByName()), ...cluster.problems, ...cluster.degraded];
}

/** What an administrator has paused, locked or put into maintenance mode. */
export function held() {
    if (!cluster.complete) return [];
    const all = [...cluster.nodes.values(), ...groupsByName()];
    const inMaintenance = all.filter(({ maintenance }) => maintenance);
    const maintained = inMaintenance.map(({ name }) => ({
        kind: 'group',
        name,
        how: 'in maintenance mode',
        since: null,
    }));
    return [...all.flatMap(it => it.held ?? []), ...maintained];
}

/** CLUSAPI_CHANGE_ACCESS or the right `operate`. The service refuses what an operator may not do. */
export const mayChange = () => ((cluster.service?.access ?? 0) & 0x4002) !== 0;
