// Runs the actions of groups, resources and nodes by keyboard alone: opens the object, reads the plan, applies it, and checks the result on
// the command line.

import { copyFileSync, writeFileSync } from 'node:fs';
import { checkAccess, quorate, until } from './browser.js';
import { apply, fill, openObject, outcome, press, readPlan } from './keyboard.js';

/** The directory of the flag files that the resources below wait for. */
const FOLDER = String(process.env.QUORATE_CLUSTER);
const MAY_STOP = `${FOLDER}/may-stop`;
const MAY_BE_ENDED = `${FOLDER}/may-be-ended`;
const SETTINGS_OF_N3 = `${FOLDER}/node3/node.toml`;

/**
 * The button, what its plan says, and whether `quorate -o json` shows that it was done. `now` and `before` are the
 * object after and before it; undefined for a node that is gone.
 * @typedef {object} Action
 * @property {string} button
 * @property {RegExp} plan
 * @property {(now: any, before: any) => unknown} done
 * @property {Record<string, string>} [entries] of the form
 * @property {RegExp} [says] the message at its end
 * @property {() => void} [first] sets up the precondition
 * @property {() => void} [after] runs after the change was requested
 */

const isOnline = (/** @type {any} */ now) => now.state === 'Online';
const isOffline = (/** @type {any} */ now) => now.state === 'Offline';
const isPinned = () =>
    quorate('group', 'properties', 'Shop').some(
        (/** @type {any} */ it) => it.name === 'LockedFromMoving' && it.value === 1,
    );
const isMaintained = () => quorate('resource', 'show', 'Shop Server').maintenance;

/** The view, the object in its list, and a resource in the drawing of a group. @type {[string[], Action[]][]} */
const TASKS = [
    [
        ['Groups', 'Shop'],
        [
            {
                button: 'Move',
                says: /Shop is online on n\d/,
                plan: /1 group would change/,
                done: (now, before) => isOnline(now) && now.owner !== before.owner,
            },
            { button: 'Take offline', says: /Shop is offline/, plan: /1 would stop/, done: isOffline },
            { button: 'Bring online', plan: /1 group would change/, done: isOnline },
            { button: 'Begin maintenance', plan: /No group/, done: isMaintained },
            { button: 'End maintenance', plan: /No group/, done: () => !isMaintained() },
            { button: 'Pin', plan: /No group/, done: isPinned },
            { button: 'Unpin', plan: /No group/, done: () => !isPinned() },
        ],
    ],
    [
        ['Groups', 'Shop', 'Shop Server'],
        [
            {
                button: 'Restart',
                says: /Shop Server is online/,
                plan: /1 group would change/,
                done: (now, before) => isOnline(now) && now.attempt > before.attempt,
            },
            {
                button: 'Simulate a failure',
                plan: /1 group would change/,
                done: (now, before) => isOnline(now) && now.attempt > before.attempt,
            },
            { button: 'Take offline', plan: /1 group would change/, done: isOffline },
            { button: 'Bring online', plan: /1 group would change/, done: isOnline },
            { button: 'Begin maintenance', plan: /No group/, done: isMaintained },
            { button: 'End maintenance', plan: /No group/, done: () => !isMaintained() },
        ],
    ],
    [
        ['Groups', 'Archive'],
        [
            {
                button: 'Cancel the move',
                first: () => quorate('group', 'move', 'Archive', '--no-wait'),
                plan: /1 group would change/,
                after: () => writeFileSync(MAY_STOP, ''),
                done: (now, before) => isOnline(now) && now.owner === before.owner,
            },
        ],
    ],
    [
        ['Nodes', 'n3'],
        [
            { button: 'Pause', plan: /No group/, done: now => now.state === 'Paused' },
            { button: 'Resume', plan: /No group/, done: now => now.state === 'Up' },
            {
                button: 'Drain',
                says: /n3 is paused and drained/,
                first: () => quorate('group', 'move', 'Shop', 'n3'),
                plan: /would change/,
                done: now => now.drain_status === 2 && isOnline(quorate('group', 'show', 'Shop')),
            },
            {
                button: 'Resume',
                entries: { Failback: 'i' },
                plan: /would change.*--failback immediate/,
                done: now => now.state === 'Up' && now.groups.includes('Shop'),
            },
        ],
    ],
    // The next two actions are offered only where an explanation suggests them.
    [
        ['Groups', 'Nightly'],
        [
            {
                button: 'quorate node confirm-off n3',
                first: () => {
                    quorate('group', 'move', 'Nightly', 'n3');
                    quorate('cluster', 'set', 'QuarantineThreshold=1');
                    // A node that answers cannot be confirmed off, so keep its service from starting again.
                    copyFileSync(SETTINGS_OF_N3, `${SETTINGS_OF_N3}.good`);
                    writeFileSync(SETTINGS_OF_N3, '[');
                    process.kill(quorate('node', 'show', 'n3').pid, 'SIGKILL');
                },
                plan: /1 group would change/,
                done: now => isOnline(now) && now.owner !== 'n3',
            },
        ],
    ],
    [
        ['Nodes', 'n3'],
        [
            {
                button: 'quorate node clear-quarantine n3',
                first: () => copyFileSync(`${SETTINGS_OF_N3}.good`, SETTINGS_OF_N3),
                plan: /No group/,
                done: now => now.status_information === 0,
            },
            {
                button: 'Evict',
                after: () => writeFileSync(MAY_BE_ENDED, ''),
                plan: /would change|No group/,
                done: now => !now,
            },
        ],
    ],
];

/** Creates groups whose resources stop only when a flag file exists. */
export function makeGroups() {
    const make = (/** @type {string} */ name, /** @type {string} */ type, /** @type {string[]} */ ...properties) => {
        quorate('group', 'create', name);
        quorate('resource', 'create', `${name} Job`, '--group', name, '--type', type, ...properties);
        quorate('group', 'online', name);
    };
    const archive = `trap 'while ! [ -e ${MAY_STOP} ]; do sleep 0.05; done; exit' TERM; while true; do sleep 0.1; done`;
    const patience = ['CurrentDirectory=/', 'Shell=/bin/sh', 'TerminateDelay=60000'];
    make('Archive', 'Generic Application', `CommandLine=${archive}`, ...patience);
    const script = `${FOLDER}/nightly`;
    writeFileSync(script, `#!/bin/sh\n[ "$1" != terminate ] || [ -e ${MAY_BE_ENDED} ]\n`, { mode: 0o755 });
    make('Nightly', 'Generic Script', `ScriptFilepath=${script}`);
}

/** @param {import('playwright-core').Page} page */
export async function everyAction(page) {
    for (const [path, actions] of TASKS) {
        await openObject(page, path);
        for (const { button, says, plan, done, entries = {}, first, after } of actions) {
            first?.();
            const before = look(path);
            await press(page, button);
            await fill(page, entries);
            if (button === 'Drain') await readPlan(page, plan).then(() => checkAccess(page, 'a plan'));
            const command = await apply(page, plan);
            after?.();
            await until(`${command} is done`, () => done(look(path), before));
            if (says) await outcome(page, 'good', says);
        }
    }
}

/** Reads the object through the command line. @param {string[]} on */
function look([view, name, resource]) {
    if (view === 'Nodes') return quorate('node', 'list').find((/** @type {any} */ node) => node.name === name);
    return resource ? quorate('resource', 'show', resource) : quorate('group', 'show', name);
}
