// Tests the page with 64 nodes and 8,000 groups: the time to the first view, the number of rendered rows, and the delay
// of an update.

import assert from 'node:assert/strict';
import { checkAccess, goTo, open, picture, tabTo, until } from './browser.js';

const GROUPS = 8_000;
/** The limit on rendered rows, however long the list is. */
const ROWS_DRAWN_MAX = 60;

const { browser, page, complaints, begun, workMs } = await open(String(process.env.URL));
// The page shows the nodes before it has all groups.
await page.getByRole('link', { name: /^n64/ }).waitFor();
console.log(`the nodes are shown after ${Date.now() - begun} ms`);
await page.getByText('Everything is running as expected').waitFor();
console.log(`complete after ${Date.now() - begun} ms, of which the browser worked ${await workMs()} ms`);
await checkAccess(page, 'the overview');

await goTo(page, 'Groups');
const grid = page.getByRole('grid');
await grid.waitFor();
const rows = await grid.getAttribute('aria-rowcount');
assert.ok(Number(rows) > GROUPS, `${rows} rows`);
assert.ok((await page.getByRole('row').count()) < ROWS_DRAWN_MAX, 'only what can be seen is drawn');
await tabTo(page, /^Groups$/);
await page.keyboard.press('End');
await page.getByRole('gridcell', { name: 'Wiki 1000', exact: true }).waitFor();
await checkAccess(page, 'a long list');

const typed = Date.now();
await page.getByRole('searchbox').fill('mail 77');
await page.getByRole('gridcell', { name: 'Mail 777', exact: true }).waitFor();
console.log(`found after ${Date.now() - typed} ms`);
await page.getByRole('searchbox').fill('');

await goTo(page, 'Nodes');
await page.getByRole('gridcell', { name: 'n7', exact: true }).click();
await page.getByRole('button', { name: 'What if n7 failed?' }).click();
await page.getByText('125 groups would change').waitFor();

// The service is a fake, so keep it from listing the disks of this machine.
await page.route('**/ask', route =>
    route.request().postData() === '["disk","list"]' ? route.fulfill({ json: [] }) : route.continue(),
);
await goTo(page, 'Storage');
const volume = page.getByRole('row', { name: /^Volume1/ });
await volume.getByText('/ClusterStorage/Volume1').waitFor();
assert.match(String(await volume.textContent()), /Disk 1n1unavailable n1: it is not mounted yet/);
await checkAccess(page, 'a shared volume');
await volume.getByRole('link').click();
await page.getByRole('button', { name: 'Move' }).waitFor();

await goTo(page, 'Overview');
const lost = Date.now();
console.log('lose n7');
await page.getByText(/1 problem/).waitFor();
console.log(`a loss is shown after ${Date.now() - lost} ms`);
await page.getByRole('button', { name: 'Why is n7 Down?' }).click();
await page.getByText('0 groups on this node').waitFor();
console.log(`its 125 groups are shown elsewhere after ${Date.now() - lost} ms`);
await until('it is explained', () => page.getByRole('heading', { name: 'What led to this' }).isVisible());
await picture(page, 'web-large');
await checkAccess(page, 'a node that is down');
assert.deepEqual(complaints, []);
await browser.close();
