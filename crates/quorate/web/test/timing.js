// Prints the milliseconds until each view and each tab of a panel is complete, for bench/commands.

import { open } from './browser.js';

const ROUNDS = 3;
const PANELS = ['groups/group/Shop', 'groups/resource/Shop', 'nodes/node/n1'];
const STREAMS = /\/live|\/stream|follow=/;

const { browser, page, begun } = await open(String(process.env.URL));
await page.waitForFunction(() => document.body.textContent?.includes('Everything is running as expected'));
console.log(`login ${Date.now() - begun}`);

/** @type {Set<import('playwright-core').Request>} */
const unanswered = new Set();
page.on('request', request => STREAMS.test(request.url()) || unanswered.add(request));
page.on('requestfinished', request => unanswered.delete(request));
page.on('requestfailed', request => unanswered.delete(request));

/** Effects run after a frame, and may send requests. */
const draw = () =>
    page.evaluate(async () => {
        for (const _ of [1, 2, 3]) await new Promise(requestAnimationFrame);
    });

/** @param {string} hash */
async function visit(hash) {
    const asked = performance.now();
    await page.evaluate(hash => location.assign(hash), hash);
    do await draw();
    while (unanswered.size > 0);
    return performance.now() - asked;
}

/** @param {string} selector */
const linksIn = selector => page.locator(`${selector} a`).evaluateAll(all => all.map(it => it.getAttribute('href')));

const hashes = (await linksIn('nav')).filter(hash => hash?.startsWith('#/'));
for (const panel of PANELS) {
    await visit(`#/${panel}`);
    await page.locator('nav.tabs').waitFor();
    hashes.push(...(await linksIn('nav.tabs')));
}
for (let round = 0; round < ROUNDS; round++)
    for (const hash of hashes) console.log(`${hash} ${await visit(String(hash))}`);
await browser.close();
