// The actions that the page offers. Each verb is a `quorate` command, and its plan is shown first.

import { cluster } from './state.js';

/**
 * All verbs; crates/quorate/src/web/command.rs allows the same. Some have a button only where an explanation suggests
 * them.
 */
export const VERBS = new Set(
    Object.entries({
        group: ['online', 'offline', 'move', 'cancel', 'maintenance', 'pin', 'unpin'],
        resource: ['online', 'offline', 'restart', 'fail', 'maintenance'],
        node: ['pause', 'drain', 'resume', 'clear-quarantine', 'confirm-off', 'evict'],
    }).flatMap(([kind, verbs]) => verbs.map(verb => `${kind} ${verb}`)),
);

/** @param {string[]} words the command line without `quorate` */
export const canBeDone = words => VERBS.has(words.slice(0, 2).join(' '));

/**
 * The text of the button, the words before the name of the object, and a choice.
 * @typedef {[string, string[], import('./change.js').Change['choice']?]} Verb
 */

/** The object of a verb. @typedef {{ state: string, maintenance: boolean, owner?: string | null }} Now */

/** The verbs that make sense in the current state. @param {string} kind @param {Now} now @returns {Verb[]} */
export function verbsOf(kind, now) {
    const all = kind === 'group' ? ofGroup(now) : kind === 'node' ? ofNode(now) : ofResource(now);
    return all.filter(verb => verb !== null);
}

/** @param {Now} now @returns {(Verb | null)[]} */
function ofGroup({ state, owner, maintenance }) {
    const others = [...cluster.nodes.values()].filter(node => node.name !== owner && node.state === 'Up');
    /** @type {[string, string][]} */
    const nodes = [['', 'the best available node'], ...others.map(({ name }) => pair(name))];
    return [
        ['Move', ['group', 'move'], { label: 'To', of: nodes }],
        ['Offline', 'Failed', 'PartialOnline'].includes(state) ? ['Bring online', ['group', 'online']] : null,
        state === 'Offline' ? null : ['Take offline', ['group', 'offline']],
        state === 'Pending' ? ['Cancel the move', ['group', 'cancel']] : null,
        ofMaintenance('group', maintenance),
        ['Pin', ['group', 'pin']],
        ['Unpin', ['group', 'unpin']],
    ];
}

/** @param {string} name @returns {[string, string]} */
const pair = name => [name, name];

/** @param {Now} now @returns {(Verb | null)[]} */
function ofResource({ state, maintenance }) {
    return [
        state === 'Online' ? null : ['Bring online', ['resource', 'online']],
        state === 'Offline' ? null : ['Take offline', ['resource', 'offline']],
        state === 'Online' ? ['Restart', ['resource', 'restart']] : null,
        state === 'Online' ? ['Simulate a failure', ['resource', 'fail']] : null,
        ofMaintenance('resource', maintenance),
    ];
}

/** @param {string} kind @param {boolean} isMaintained @returns {Verb} */
const ofMaintenance = (kind, isMaintained) => [
    isMaintained ? 'End maintenance' : 'Begin maintenance',
    [kind, 'maintenance'],
    { label: 'Failed health checks', of: isMaintained ? [['off', 'trigger recovery']] : [['on', 'are ignored']] },
];

/** @param {Now} now @returns {(Verb | null)[]} */
function ofNode({ state }) {
    /** @type {[string, string][]} */
    const back = [
        ['', 'stay where they are'],
        ['--failback=immediate', 'fail back immediately'],
        ['--failback=policy', 'follow their failback policy'],
    ];
    return [
        state === 'Up' ? ['Drain', ['node', 'drain']] : null,
        state === 'Up' ? ['Pause', ['node', 'pause']] : null,
        state === 'Paused' ? ['Resume', ['node', 'resume'], { label: 'Drained groups', of: back }] : null,
        state === 'Down' ? ['Evict', ['node', 'evict']] : null,
    ];
}
