// Runs every verb of the page by keyboard alone: opens its object, reads the plan, applies it, and checks the result on
// the command line.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { VERBS } from '../verbs.js';
import { checkAccess, quorate, tabTo, until } from './browser.js';

/** The directory of the flag files that the resources below wait for. */
const FOLDER = String(process.env.QUORATE_CLUSTER);
const MAY_STOP = `${FOLDER}/may-stop`;
const MAY_BE_ENDED = `${FOLDER}/may-be-ended`;

/**
 * The button, what its plan says, and whether `quorate -o json` shows that it was done. `now` and `before` are the
 * object after and before it; undefined for a node that is gone.
 * @typedef {object} Verb
 * @property {string} button
 * @property {RegExp} plan
 * @property {(now: any, before: any) => unknown} done
 * @property {string} [choice] a word of the command, when it is not the first choice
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

/** The view, the object in its list, and a resource in the drawing of a group. @type {[string[], Verb[]][]} */
const TASKS = [
    [
        ['Groups', 'Shop'],
        [
            {
                button: 'Move',
                plan: /1 group would change/,
                done: (now, before) => isOnline(now) && now.owner !== before.owner,
            },
            { button: 'Take offline', plan: /1 would stop/, done: isOffline },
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
                first: () => quorate('group', 'move', 'Shop', 'n3'),
                plan: /would change/,
                done: now => now.drain_status === 2 && isOnline(quorate('group', 'show', 'Shop')),
            },
            {
                button: 'Resume',
                choice: '--failback=immediate',
                plan: /would change/,
                done: now => now.state === 'Up' && now.groups.includes('Shop'),
            },
        ],
    ],
    // The next two verbs are offered only where an explanation suggests them.
    [
        ['Groups', 'Nightly'],
        [
            {
                button: 'quorate node confirm-off n3',
                first: () => {
                    quorate('group', 'move', 'Nightly', 'n3');
                    quorate('cluster', 'set', 'QuarantineThreshold=1');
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
                first: () => writeFileSync(MAY_BE_ENDED, ''),
                plan: /No group/,
                done: now => now.state === 'Up',
            },
            {
                button: 'Evict',
                first: () => process.kill(quorate('node', 'show', 'n3').pid, 'SIGKILL'),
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
export async function everyVerb(page) {
    const done = new Set();
    for (const [on, verbs] of TASKS) {
        for (const verb of verbs) done.add(await doByKeyboard(page, on, verb));
    }
    assert.deepEqual(
        [...VERBS].filter(verb => !done.has(verb)),
        [],
        'every verb was tried',
    );
}

/**
 * Applies a verb, and returns its command.
 * @param {import('playwright-core').Page} page
 * @param {string[]} on
 * @param {Verb} verb
 */
async function doByKeyboard(page, on, { button, plan, done, choice, first, after }) {
    const begun = Date.now();
    first?.();
    const before = look(on);
    await openByKeyboard(page, on);
    await tabTo(page, new RegExp(`^${button}`));
    await page.keyboard.press('Enter');
    const dialog = page.getByRole('dialog');
    await dialog.waitFor();
    if (choice) {
        await tabTo(page, /stay where they are/);
        await page.keyboard.press('ArrowDown');
        await dialog.locator('pre', { hasText: choice }).waitFor();
    }
    await dialog.getByText(plan).first().waitFor();
    const line = String(await dialog.locator('pre').textContent());
    if (button === 'Drain') await checkAccess(page, 'a plan');
    await until(`${line} is asked for`, async () => {
        if ((await page.locator('dialog[open]').count()) === 0) return true;
        // This repeats if the cluster changes after the plan was made.
        if ((await page.locator('dialog[open] .do:enabled').count()) === 0) return false;
        await tabTo(page, /^Apply/);
        await page.keyboard.press('Enter');
        return false;
    });
    after?.();
    await until(`${line} is done`, () => done(look(on), before));
    console.log(`by keyboard: ${line} (${Date.now() - begun} ms)`);
    return line.split(' ').slice(1, 3).join(' ');
}

/** Reads the object through the command line. @param {string[]} on */
function look([view, name, resource]) {
    if (view === 'Nodes') return quorate('node', 'list').find((/** @type {any} */ node) => node.name === name);
    return resource ? quorate('resource', 'show', resource) : quorate('group', 'show', name);
}

/** @param {import('playwright-core').Page} page @param {string[]} on */
async function openByKeyboard(page, [view, name, resource]) {
    const heading = (/** @type {string} */ text) => page.getByRole('heading', { name: text, exact: true });
    if (await heading(resource ?? name).isVisible()) return;
    if (!(await heading(name).isVisible())) {
        await tabTo(page, /^Skip/);
        await tabTo(page, new RegExp(`^${view}`));
        await page.keyboard.press('Enter');
        await tabTo(page, new RegExp(`^${view}$`));
        await page.keyboard.press('Home');
        const row = page.locator('[role=grid] .at', { hasText: name });
        while ((await row.count()) === 0) await page.keyboard.press('ArrowDown');
        await page.keyboard.press('Enter');
        await heading(name).waitFor();
    }
    if (!resource) return;
    await tabTo(page, new RegExp(`^${resource}$`));
    await page.keyboard.press('Enter');
    await heading(resource).waitFor();
}
