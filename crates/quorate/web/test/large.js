// Tests the page with 64 nodes and 8,000 groups: the time to the first view, the number of rendered rows, and the delay
// of an update.

import assert from 'node:assert/strict';
import { checkAccess, goTo, open, picture } from './browser.js';
import { navigate, tabTo } from './keyboard.js';

const GROUPS = 8_000;
/** The limit on rendered rows, however long the list is. */
const ROWS_DRAWN_MAX = 60;

const { browser, page, complaints, begun, workMs } = await open(String(process.env.URL));
/** Looks at every frame, where a locator would pause for up to half a second. @param {string} text */
const shows = text => page.waitForFunction(text => document.body.textContent?.includes(text), text);
// The page shows the nodes before it has all groups.
await shows('n64');
console.log(`the nodes are shown after ${Date.now() - begun} ms`);
await shows('Everything is running as expected');
console.log(`complete after ${Date.now() - begun} ms, of which the browser worked ${await workMs()} ms`);
await checkAccess(page, 'the overview');

await goTo(page, 'Groups');
const grid = page.getByRole('grid');
await grid.waitFor();
const rows = await grid.getAttribute('aria-rowcount');
assert.ok(Number(rows) > GROUPS, `${rows} rows`);
assert.ok((await page.getByRole('row').count()) < ROWS_DRAWN_MAX, 'only what can be seen is drawn');
await tabTo(grid);
await page.keyboard.press('End');
await page.getByRole('gridcell', { name: 'Wiki 1000', exact: true }).waitFor();
await checkAccess(page, 'a long list');

const typed = Date.now();
await page.getByRole('searchbox').fill('mail 77');
await page.getByRole('gridcell', { name: 'Mail 777', exact: true }).waitFor();
console.log(`found after ${Date.now() - typed} ms`);
await page.getByRole('link', { name: 'Mail 777 Address' }).waitFor();
console.log(`values are found after ${Date.now() - typed} ms`);
await page.getByRole('searchbox').fill('');

await goTo(page, 'Nodes');
await page.getByRole('gridcell', { name: 'n7', exact: true }).click();
await navigate(page, 'Details', 'If it fails');
await page.getByText('125 groups would change').waitFor();

// The service is a fake, so keep it from listing the disks of this machine.
await page.route('**/api/v1/disks', route => route.fulfill({ json: [] }));
await goTo(page, 'Storage');
const volume = page.getByRole('row', { name: /^Volume1/ });
await volume.getByText('/ClusterStorage/Volume1').waitFor();
assert.match(String(await volume.textContent()), /Disk 1n1unavailable n1: it is not mounted yet/);
await checkAccess(page, 'a shared volume');
await volume.getByRole('link').click();
await page.locator('aside').getByRole('button', { name: 'Move' }).waitFor();

const pressed = Date.now();
await page.getByRole('button', { name: 'Pin' }).click();
await page.getByRole('dialog').getByText('LockedFromMoving: 0').waitFor();
console.log(`a changed property is planned after ${Date.now() - pressed} ms`);
await page.keyboard.press('Escape');

await goTo(page, 'Overview');
const lost = Date.now();
console.log('lose n7');
await shows('1 problem');
console.log(`a loss is shown after ${Date.now() - lost} ms`);
await page.locator('.problems').getByRole('link', { name: 'n7' }).click();
await shows(' 0 groups on this node');
console.log(`its 125 groups are shown elsewhere after ${Date.now() - lost} ms`);
await navigate(page, 'Details', 'Events');
await page.getByRole('heading', { name: 'What led to this' }).waitFor();
await picture(page, 'web-large');
await checkAccess(page, 'a node that is down');
assert.deepEqual(complaints, []);
await browser.close();
