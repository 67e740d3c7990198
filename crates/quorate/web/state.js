// The page's copy of the cluster state, built only from the service's stream of changes.

/** The number of recent events that the page keeps. */
const EVENTS_MAX = 2_000;
/** If more groups change together, a screen reader gets one sentence. */
const ANNOUNCED_GROUPS_MAX = 3;

class Cluster {
    /** @type {Service | null} */
    service = null;
    /** @type {Map<number, NodeRow>} */
    nodes = new Map();
    /** @type {Map<string, GroupRow>} */
    groups = new Map();
    /** @type {EventView[]} */
    events = [];
    /** @type {QuorumView | null} */
    quorum = null;
    /** Whether the service vouches for the states. @type {Freshness | null} */
    freshness = null;
    /** Problems that belong to no group. @type {Problem[]} */
    problems = [];
    /** Lost redundancy, which validation has found. @type {Problem[]} */
    degraded = [];
    /** @type {NetworkView[]} */
    networks = [];
    /** @type {NetworkInterfaceView[]} */
    interfaces = [];
    /** @type {FindingView[]} */
    findings = [];
    /** Whether the initial state has arrived in full. */
    complete = false;
    /** Groups in the order of their names. @type {GroupRow[] | null} */
    sorted = null;
}

export let cluster = new Cluster();
/** Why the service does not answer, and when it last has. @type {{ why: string, since: Date } | null} */
export let outage = null;
/** The state that arrives after a reconnect. It replaces `cluster` once complete, so the page is never empty. */
let incoming = cluster;
let lastAnswer = new Date();

/** @type {() => void} */
let changed = () => {};
/** @type {(sentence: string) => void} */
let announce = () => {};

/** @param {() => void} onChange @param {(sentence: string) => void} onNews */
export function subscribe(onChange, onNews) {
    changed = onChange;
    announce = onNews;
}

/** @param {string} why */
export function markDisconnected(why) {
    if (!outage) announce('The service does not answer. Reconnecting.');
    outage = { why, since: lastAnswer };
    changed();
}

export function resetState() {
    cluster = incoming = new Cluster();
    outage = null;
}

/** @param {Update} update */
export function applyUpdate(update) {
    if (update.refusal) return;
    if (update.service) {
        incoming = new Cluster();
        incoming.service = update.service;
        if (!cluster.complete) cluster = incoming;
    }
    if (incoming.complete && update.groups) announceGroups(update.groups);
    for (const node of update.nodes ?? []) incoming.nodes.set(node.id, node);
    for (const id of update.gone_nodes ?? []) incoming.nodes.delete(id);
    applyGroups(update);
    if (update.events) incoming.events = [...update.events.toReversed(), ...incoming.events].slice(0, EVENTS_MAX);
    if (update.name && incoming.service) incoming.service.cluster = update.name;
    if (update.access && incoming.service) incoming.service.access = update.access;
    incoming.quorum = update.quorum ?? incoming.quorum;
    incoming.freshness = update.freshness ?? incoming.freshness;
    incoming.problems = update.problems ?? incoming.problems;
    incoming.degraded = update.degraded ?? incoming.degraded;
    incoming.networks = update.networks ?? incoming.networks;
    incoming.interfaces = update.interfaces ?? incoming.interfaces;
    incoming.findings = update.findings ?? incoming.findings;
    if (update.complete) {
        incoming.complete = true;
        cluster = incoming;
    }
    if (incoming.complete) markAnswered();
    const isNews = update.groups || update.gone || update.nodes || update.events || update.freshness;
    if (incoming.complete && (isNews || update.complete)) refreshQueries(false);
    // The first groups are rendered once, when all have arrived.
    if (!update.heartbeat && (incoming.complete || !update.groups)) changed();
}

function markAnswered() {
    lastAnswer = new Date();
    if (!outage) return;
    outage = null;
    announce('Reconnected to the service.');
    changed();
}

/** @param {Update} update */
function applyGroups({ groups = [], gone = [] }) {
    for (const group of groups) {
        if (incoming.groups.get(group.id)?.name !== group.name) incoming.sorted = null;
        incoming.groups.set(group.id, group);
    }
    for (const id of gone) if (incoming.groups.delete(id)) incoming.sorted = null;
}

/** Tells screen readers which groups have changed, when the change is over. @param {GroupRow[]} groups */
function announceGroups(groups) {
    const ended = groups.filter(group => {
        const before = incoming.groups.get(group.id);
        const isNews = before?.state !== group.state || before.owner !== group.owner;
        return isNews && group.state !== 'Pending';
    });
    if (ended.length > ANNOUNCED_GROUPS_MAX) {
        announce(`${ended.length} groups have changed`);
    } else {
        for (const { name, state, owner } of ended) announce(`Group ${name} is ${state.toLowerCase()} on ${owner}`);
    }
}

const { compare } = new Intl.Collator('en', { numeric: true });

/** @param {{ name: string }} a @param {{ name: string }} b */
export const byName = (a, b) => compare(a.name, b.name);

/** All groups by name. */
export function groupsByName() {
    cluster.sorted ??= [...cluster.groups.values()].sort(byName);
    // The order is still right, but groups may have changed.
    return cluster.sorted.map(({ id }) => /** @type {GroupRow} */ (cluster.groups.get(id)));
}

/** @param {string} name or id */
export const findGroup = name => cluster.groups.get(name) ?? groupsByName().find(group => group.name === name);

/** @param {string} name or id */
export const findNode = name =>
    [...cluster.nodes.values()].find(node => node.name === name || String(node.id) === name);

export const isQuorumLost = () => cluster.freshness?.name === 'no_quorum';

/** Whether groups may have stopped or moved without the state showing it. */
export const isStateStale = () => Boolean(outage) || cluster.freshness?.name !== 'current';

/** What is wrong, the most important first. Empty until the whole cluster is known. */
export function allProblems() {
    if (!cluster.complete) return [];
    const groups = [...cluster.groups.values()].filter(it => it.problem).flatMap(({ problem }) => problem ?? []);
    return [
        ...cluster.problems.filter(it => it.kind === 'node'),
        ...groups.sort(byName),
        ...cluster.problems.filter(it => it.kind !== 'node'),
        ...cluster.degraded,
    ];
}

/** What an administrator has paused, locked or put into maintenance mode. */
export function allHeld() {
    if (!cluster.complete) return [];
    const all = [...cluster.nodes.values(), ...cluster.groups.values()].filter(it => it.held || it.maintenance);
    const inMaintenance = all.filter(({ maintenance }) => maintenance);
    const maintained = inMaintenance.map(({ name }) => ({
        kind: 'group',
        name,
        how: 'in maintenance mode',
        since: null,
    }));
    return [...all.flatMap(it => it.held ?? []), ...maintained];
}

/** @param {(node: NodeRow) => boolean} [which] */
export const nodeNames = (which = () => true) => [...cluster.nodes.values()].filter(which).map(node => node.name);

const waiting = { any: Promise.withResolvers(), own: Promise.withResolvers() };

/** Resolves at the next change of the cluster, or only at the user's own. */
export const nextChange = (isOwn = false) => waiting[isOwn ? 'own' : 'any'].promise;

export function refreshQueries(isOwn = true) {
    const kind = isOwn ? 'own' : 'any';
    waiting[kind].resolve(null);
    waiting[kind] = Promise.withResolvers();
    if (isOwn) refreshQueries(false);
}
