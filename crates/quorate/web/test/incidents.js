// A real cluster of three nodes: all views, failovers, the death of the service that serves the page, and the actions by
// keyboard.

import assert from 'node:assert/strict';
import { everyAction, makeGroups } from './actions.js';
import { checkAccess, goTo, open, quorate, until } from './browser.js';
import { failovers } from './failovers.js';
import { secretStaysHidden } from './secrets.js';

makeShop();
const served = quorate('web');
const { browser, page, complaints } = await open(served.url);
await page.getByText('Everything is running as expected').waitFor();
assert.equal(new URL(page.url()).hash, '#/overview', 'the ticket is not in the history');
for (const view of ['Groups', 'Nodes', 'Networks', 'Storage']) {
    await goTo(page, view);
    if (view === 'Storage') {
        await page.getByText(/No shared disks|Reserved by/).waitFor();
        await page.getByText('No shared volumes').waitFor();
    }
    await checkAccess(page, view);
}

await showsNodeChecks();
await secretStaysHidden(page);
await textsStayTexts();
await focusStays();
await failovers(page, served.node);
await goTo(page, 'Events');
await checkAccess(page, 'Events');
await deathOfTheServer();
makeGroups();
await everyAction(page);
await outageOfLeases();
await lossOfQuorum();
// The browser also logs an error when the service is down, and when the cluster refuses a request.
const expected =
    /ERR_CONNECTION_REFUSED|ERR_INCOMPLETE_CHUNKED|ERR_EMPTY_RESPONSE|ERR_CONNECTION_RESET|status of (401|404|409|412|503)/;
assert.deepEqual(
    complaints.filter(said => !expected.test(said)),
    [],
);
await browser.close();

/** A group whose resources depend on each other. */
function makeShop() {
    quorate('group', 'create', 'Shop');
    const parts = { 'Shop Data': '', 'Shop Cache': '', 'Shop Server': '[Shop Data] and [Shop Cache]' };
    for (const [name, on] of Object.entries(parts)) {
        quorate(
            'resource',
            'create',
            name,
            '--group',
            'Shop',
            '--type',
            'Generic Application',
            'CommandLine=sleep 100000',
            'CurrentDirectory=/',
        );
        if (on) quorate('resource', 'depend', name, '--on', on);
    }
    quorate('group', 'online', 'Shop');
}

/** User input is shown as text, never interpreted as HTML. */
async function textsStayTexts() {
    const name = '<img src=x onerror=alert(1)> & "co"';
    quorate('group', 'create', name);
    await goTo(page, 'Groups');
    await page.getByRole('gridcell', { name }).first().click();
    await page.getByRole('heading', { name }).waitFor();
    assert.equal(await page.locator('img').count(), 0);
    quorate('group', 'delete', name);
    await until('it is gone', async () => (await page.getByRole('gridcell', { name }).count()) === 0);
}

/** A button that has the focus remains the same button when others appear beside it. */
async function focusStays() {
    quorate('resource', 'offline', 'Shop Server');
    await page.evaluate(() => {
        location.hash = '#/groups/resource/Shop%20Server';
    });
    const buttons = page.locator('aside > .actions');
    await buttons.getByText('Begin maintenance').focus();
    quorate('resource', 'online', 'Shop Server');
    await buttons.getByText('Restart').waitFor();
    assert.match(String(await page.locator(':focus').textContent()), /^Begin maintenance/);
}

/** When its service dies, the page reports it, keeps its login, and reconnects. */
async function deathOfTheServer() {
    process.kill(quorate('node', 'show', served.node).pid, 'SIGKILL');
    await page.getByText(`The service of ${served.node} does not answer`).waitFor();
    await checkAccess(page, 'without the service');
    await page.getByText(`The service of ${served.node} does not answer`).waitFor({ state: 'hidden' });
    await goTo(page, 'Overview');
    await page.getByText('Everything is running as expected').waitFor();
}

/** Without quorum, every view says so, and nothing is presented as running. */
async function lossOfQuorum() {
    await goTo(page, 'Groups');
    /** @type {{ name: string, pid: number }[]} */
    const nodes = quorate('node', 'list');
    const others = nodes.filter(node => node.name !== served.node);
    // Two nodes are left, and the one with the second vote would keep its quorum.
    quorate('cluster', 'set', `LowerQuorumPriorityNodeId=${quorate('node', 'show', served.node).id}`);
    const hasNoVote = (/** @type {{ name: string, value: unknown }} */ it) => it.name === 'DynamicWeight' && !it.value;
    await until('the other node decides', () => quorate('node', 'properties', served.node).some(hasNoVote));
    const banner = page.getByText(`${served.node} has no quorum.`);
    for (const { pid } of others) process.kill(pid, 'SIGSTOP');
    await banner.waitFor();
    await page.getByRole('gridcell', { name: 'was Online' }).first().waitFor();
    await goTo(page, 'Overview');
    assert.equal(await page.getByText(/^Online$|would break it|running as expected/).count(), 0);
    for (const { pid } of others) process.kill(pid, 'SIGCONT');
    await banner.waitFor({ state: 'hidden' });
}

/** The demo has no firewall, so the page is given the update that its service would send. */
async function outageOfLeases() {
    const report = (/** @type {Freshness} */ freshness) =>
        page.evaluate(`import('/state.js').then(state => state.applyUpdate(${JSON.stringify({ freshness })}))`);
    await goTo(page, 'Groups');
    await report({ name: 'no_leases', reason: 'no node gets a lease' });
    await page.getByText('The states may be out of date: no node gets a lease.').waitFor();
    await page.getByRole('gridcell', { name: 'was Online' }).first().waitFor();
    await report({ name: 'current', reason: '' });
    await page.getByRole('gridcell', { name: 'Online', exact: true }).first().waitFor();
}

async function showsNodeChecks() {
    await goTo(page, 'Placement');
    await page.getByText('No node checks').waitFor();
    quorate('node-check', 'create', 'uplink', '--command', 'echo "<b>down</b>" >&2; test "$QUORATE_NODE" != n2');
    await page.getByText(/Failing n2: .*<b>down<\/b>/).waitFor();
    await page.getByText('Passing n1, n3').waitFor();
    await checkAccess(page, 'Placement');
    quorate('node-check', 'delete', 'uplink');
    await goTo(page, 'Events');
}
