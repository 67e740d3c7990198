// Measures the delay between a failover event and its display on the page.

import assert from 'node:assert/strict';
import { goTo, quorate, until } from './browser.js';

const FAILOVERS = 10;
/**
 * The limit for the median delay. Only an idle machine meets it, so only `./check full ignored` checks it, by setting
 * QUORATE_CHECK_TIMES.
 */
const SHOWN_WITHIN_MS = 200;

/**
 * Repeatedly kills the owner of a group, but never the service that serves the page.
 * @param {import('playwright-core').Page} page
 * @param {string} server
 */
export async function failovers(page, server) {
    if (owner() === server) quorate('group', 'move', 'Shop');
    quorate('group', 'forbid', 'Shop', server);
    await goTo(page, 'Groups');
    await page.getByRole('gridcell', { name: 'Shop', exact: true }).click();
    await page.getByRole('heading', { name: 'Shop', exact: true }).waitFor();
    await noteStates(page);
    /** @type {number[]} */
    const delays = [];
    while (delays.length < FAILOVERS) {
        const last = quorate('events').at(-1).sequence;
        process.kill(quorate('node', 'show', owner()).pid, 'SIGKILL');
        const event = await until('the group is online again', () =>
            quorate('events', '--for', 'group:Shop', '--limit', '0').find(
                (/** @type {any} */ it) => it.sequence > last && /is Online on/.test(it.text),
            ),
        );
        const happened = Date.parse(event.time);
        const state = event.text.match(/Online on \w+/)[0];
        delays.push((await until('the page shows it', () => firstNoted(page, state, happened))) - happened);
        await until('all nodes are up', () =>
            quorate('node', 'list').every((/** @type {any} */ node) => node.state === 'Up'),
        );
    }
    const median = delays.toSorted((a, b) => a - b)[FAILOVERS / 2];
    console.log(`a failover is shown ${median} ms after its event (median of ${delays.join(', ')})`);
    if (process.env.QUORATE_CHECK_TIMES) assert.ok(median <= SHOWN_WITHIN_MS, 'failovers are shown in time');
}

/** @returns {string} */
const owner = () => quorate('group', 'show', 'Shop').owner;

/** Records each state shown for the open group, with its time. @param {import('playwright-core').Page} page */
const noteStates = page =>
    page.evaluate(() => {
        /** @type {{ at: number, state: string }[]} */
        const noted = [];
        const note = () => {
            const state = document.querySelector('aside h2 + p')?.textContent ?? '';
            if (state !== noted.at(-1)?.state) noted.push({ at: Date.now(), state });
        };
        new MutationObserver(note).observe(document.body, { subtree: true, childList: true, characterData: true });
        Object.assign(window, { noted });
    });

/**
 * When the page first showed this state after the given time.
 * @param {import('playwright-core').Page} page
 * @param {string} state
 * @param {number} after
 * @returns {Promise<number | undefined>}
 */
const firstNoted = (page, state, after) =>
    page.evaluate(
        ({ state, after }) => {
            const { noted } = /** @type {any} */ (window);
            return noted.find((/** @type {any} */ it) => it.at >= after && it.state.startsWith(state))?.at;
        },
        { state, after },
    );
