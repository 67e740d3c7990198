// Follows an action that the cluster has only begun, until it has succeeded or failed. The goals are those of the
// command line, in wait.rs and probation.rs of crates/quorate/src. A request that waits would end with its service, and would occupy one of
// the browser's few connections.

import { cluster, findGroup, isStateStale, nextChange } from '../state.js';
import { sendRequest } from './operations.js';
import { HttpError } from './session.js';
import { sleep } from './stream.js';

/** CLUSGRP_STATUS_WAITING_IN_QUEUE_FOR_MOVE */
export const MOVE_IS_QUEUED = 0x4;
const DRAIN_IN_PROGRESS = 1;
const DRAIN_COMPLETED = 2;
const DRAIN_FAILED = 3;
/** A success has to last this long, because a program that exits at once is online for a moment. */
const SUCCESS_HOLD_MS = 1_000;
/** A failure has to last longer than the default RestartDelay, because the cluster may still recover from it. */
const FAILURE_HOLD_MS = 2_000;
const GAP_MS = 200;
const POLL_MS = 500;
const NAMED_GROUPS_MAX = 3;

/**
 * How the action has ended, unless `status` changes once more. One without a status is final. A success with
 * `probationMs` turns into a failure if `status` changes within that time. It begins again if `place` changes too.
 * @typedef {{ text: string, isFailure?: boolean, status?: string, place?: string, probationMs?: number }} Verdict
 */
/** Returns null while the action is in progress. @typedef {() => Promise<Verdict | null>} Check */

/** @template {keyof Results} Id @param {Id} id @param {Values} values @returns {Promise<Results[Id]>} */
const read = async (id, values) => (await sendRequest(id, values)).json();

/** Whether an operation goes on after an answer that says it is done. @param {string} id @param {PlanView} plan */
export const hasLateEffects = (id, plan) =>
    id === 'cluster-update' ||
    id.startsWith('role-create-') ||
    (['node-resume', 'apply'].includes(id) && plan.groups.length > 0);

/**
 * Notes the state before a request. Returns the function that follows the action once the request is accepted.
 * @param {string} title @param {string} id @param {Values} request @param {PlanView} plan
 */
export async function prepareToFollow(title, id, request, plan) {
    const check = await checkFor(title, id, request, plan);
    return () => follow(title, check);
}

/** @param {string} title @param {string} id @param {Values} request @param {PlanView} plan @returns {Promise<Check>} */
async function checkFor(title, id, request, plan) {
    if (id.startsWith('role-create-')) return groupCheck(request.name, request.offline ? 'offline' : 'online');
    if (id === 'cluster-update') return updateCheck;
    if (id === 'task-run') return runCheck(await read('task-show', { task: request.task }));
    if (id === 'node-drain') return drainCheck(request.node, plan);
    const [, kind, goal] = id.match(/^(group|volume|resource)-(online|offline|restart|move|cancel)$/) ?? [];
    if (!kind) return planCheck(title, `${title} is done`, plan, id === 'apply');
    if (kind === 'resource') {
        const resource = await read('resource-show', { resource: request.resource });
        const group = goal === 'restart' ? await read('group-show', { group: resource.group_id }) : null;
        return resourceCheck(resource, goal, group?.to_restart.length ? group.probation_ms : 0);
    }
    const before = await read('group-show', { group: request[kind] });
    return groupCheck(before.id, goal, before, request.node);
}

/** @param {string} title @param {Check} check @returns {Promise<Verdict>} */
async function follow(title, check) {
    let last = { status: '', since: 0 };
    /** @type {Verdict | undefined} */
    let onProbation;
    while (cluster.service) {
        const changed = nextChange();
        const verdict = await check().catch(error => verdictOfError(title, error));
        if (verdict && !verdict.status) return verdict;
        const status = verdict ? `${verdict.isFailure} ${verdict.status}` : '';
        if (verdict && onProbation && hasFailedProbation(onProbation, verdict))
            return {
                text: `${title}: it did not stay online${verdict.isFailure ? `. ${verdict.text}` : ''}`,
                isFailure: true,
            };
        if (verdict?.probationMs && !verdict.isFailure) onProbation = verdict;
        if (status !== last.status) last = { status, since: performance.now() };
        const holdMs = verdict?.isFailure ? FAILURE_HOLD_MS : verdict?.probationMs || SUCCESS_HOLD_MS;
        if (verdict && performance.now() - last.since >= holdMs) return verdict;
        await Promise.all([sleep(GAP_MS), Promise.race([changed, sleep(POLL_MS)])]);
    }
    return { text: `${title}: the login has ended before the result was known`, isFailure: true };
}

/** @param {Verdict} before @param {Verdict} now */
const hasFailedProbation = (before, now) =>
    now.isFailure || (now.status !== before.status && now.place === before.place);

/**
 * The action goes on while the service or the quorum is away.
 * @param {string} title @param {unknown} error @returns {Verdict | null}
 */
const verdictOfError = (title, error) =>
    error instanceof HttpError && [400, 401, 403, 404].includes(error.status)
        ? { text: `${title}: the result is unknown. ${error.message}`, isFailure: true }
        : null;

/** @param {{ state: string, owner: string | null }} object */
const stateOn = ({ state, owner }) =>
    `${state === 'PartialOnline' ? 'partly online' : state.toLowerCase()} on ${owner ?? 'no node'}`;

/** @type {Record<string, string>} */
const VERBS = { online: 'start', offline: 'stop', restart: 'restart', move: 'move', cancel: 'settle' };

/**
 * @param {GroupDetailView | ResourceView} now @param {string} goal @param {boolean} isReached
 * @param {string | null | undefined} reason @param {number[]} attempts
 * @returns {Verdict}
 */
function verdictOn(now, goal, isReached, reason, attempts) {
    const status = `${now.state} ${now.epoch} ${attempts}`;
    if (isReached) return { text: `${now.name} is ${stateOn(now)}`, status, place: String(now.epoch) };
    const text = `${now.name} did not ${VERBS[goal]} as requested; it is ${stateOn(now)}${reason ? `: ${reason}` : ''}`;
    return { text, isFailure: true, status };
}

/** @param {string} name */
const isPending = name => findGroup(name)?.state === 'Pending';

/** @param {string} group @param {string} goal @param {GroupDetailView} [before] @param {string} [target] @returns {Check} */
const groupCheck = (group, goal, before, target) => async () => {
    const now = await read('group-show', { group });
    const isQueued = goal === 'move' && (now.status_information & MOVE_IS_QUEUED) !== 0;
    if (now.state === 'Pending' || isQueued || (now.waiting && now.depends_on.some(isPending))) return null;
    const isOnTarget = !target || [now.owner?.toLowerCase(), String(now.owner_id)].includes(target.toLowerCase());
    // A group that was not running before a move is not expected to run after it.
    const runsAsBefore = before?.state === 'Offline' || now.state === 'Online' || now.state === before?.state;
    /** @type {Record<string, boolean>} */
    const reached = {
        online: now.state === 'Online',
        restart: now.state === 'Online' || (now.state === 'PartialOnline' && before?.state === now.state),
        offline: now.state === 'Offline',
        move: now.owner !== before?.owner && now.state !== 'Failed' && runsAsBefore,
        cancel: now.state !== 'Failed',
    };
    const attempts = now.resource_details.map(it => it.attempt);
    const wasDown = before?.state === 'Offline' || before?.resource_details.some(it => it.state === 'Failed');
    const isNew = goal === 'restart' ? wasDown || before?.to_restart.length : goal === 'online' && !before;
    const verdict = verdictOn(now, goal, reached[goal] && isOnTarget, now.waiting ?? now.reason, attempts);
    return { ...verdict, probationMs: isNew ? now.probation_ms : 0 };
};

/** @param {ResourceView} before @param {string} goal @param {number} probationMs @returns {Check} */
const resourceCheck = (before, goal, probationMs) => async () => {
    const now = await read('resource-show', { resource: before.id });
    const isReached =
        now.state === (goal === 'offline' ? 'Offline' : 'Online') &&
        (goal !== 'restart' || now.attempt !== before.attempt);
    // A resource keeps its state while its providers start or its dependents stop.
    const awaitsItsTurn = !isReached && now.state !== 'Failed' && isPending(now.group_id);
    if (now.state.endsWith('Pending') || awaitsItsTurn) return null;
    return { ...verdictOn(now, goal, isReached, now.status_text, [now.attempt]), probationMs };
};

/** @type {Check} */
async function updateCheck() {
    const { step, error, done } = await read('cluster-update-status', {});
    if (error) return { text: `The update has stopped: ${error}`, isFailure: true };
    return step ? null : { text: `The update is done on ${done.join(', ')}` };
}

/** @param {TaskView} before @returns {Check} */
const runCheck = before => async () => {
    const { name, state, owner, runs } = await read('task-show', { task: before.name });
    const run = runs.find(it => before.runs.every(earlier => earlier.started !== it.started));
    if (run?.result === 'running') return null;
    if (run) return { text: `Task ${name} on ${run.node} ${run.result}`, isFailure: run.result !== 'succeeded' };
    if (state === 'Online' && owner === before.owner) return null;
    return { text: `Task ${name} did not run; it is ${stateOn({ state, owner })}`, isFailure: true, status: state };
};

/** @param {string} node @param {PlanView} plan @returns {Check} */
function drainCheck(node, plan) {
    const runningAgain = planCheck(`The drain of ${node}`, `${node} is paused and drained`, plan);
    return async () => {
        const { drain_status: status, state, groups } = await read('node-show', { node });
        if (status === DRAIN_IN_PROGRESS) return null;
        if (status === DRAIN_COMPLETED) return await runningAgain();
        const interruption = state === 'Up' || state === 'Paused' ? 'it was resumed' : `it is ${state.toLowerCase()}`;
        const why = status === DRAIN_FAILED ? `still on it: ${groups.join(', ')}` : interruption;
        return { text: `The drain of ${node} has failed; ${why}`, isFailure: true };
    };
}

/**
 * Compares the groups of a plan with the stream of changes, since there may be too many to query.
 * @param {string} title @param {string} success @param {PlanView} plan @param {boolean} [isNew] whether the groups have
 * a new configuration @returns {Check}
 */
const planCheck = (title, success, plan, isNew) => async () => {
    // By name, because a new group gets another ID than in the plan.
    const live = new Map([...cluster.groups.values()].map(it => [it.name, it]));
    const groups = plan.groups.map(({ name, state_after: planned }) => ({ name, planned, now: live.get(name) }));
    if (isStateStale() || groups.some(it => it.now?.state === 'Pending')) return null;
    const status = JSON.stringify(groups.map(({ now }) => [now?.state, now?.owner]));
    const wrong = groups.filter(({ planned, now }) =>
        planned ? !now || now.state === 'Failed' || ![planned, 'Online'].includes(now.state) : now,
    );
    const started = groups.filter(({ planned }) => isNew && planned === 'Online');
    const probationMs = started.reduce((most, { now }) => Math.max(most, now?.probation_ms ?? 0), 0);
    const place = JSON.stringify(groups.map(({ now }) => now?.owner));
    if (wrong.length === 0) return { text: success, status, place, probationMs };
    const named = wrong.slice(0, NAMED_GROUPS_MAX).map(({ name, now }) => {
        const reason = now?.problem?.cause ?? now?.remark;
        return `${name} is ${now ? stateOn(now) : 'gone'}${reason ? `: ${reason}` : ''}`;
    });
    const others = wrong.length > named.length ? `; and ${wrong.length - named.length} more` : '';
    return { text: `${title} did not end as planned; ${named.join('; ')}${others}`, isFailure: true, status };
};
