// What the console says after a change or an incident is true.

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { checkAccess, open, quorate, until } from './browser.js';
import { apply, change, fill, navigate, openObject, outcome, press } from './keyboard.js';

const FOLDER = String(process.env.QUORATE_CLUSTER);
const served = quorate('web');
const { browser, page } = await open(served.url);
const main = page.locator('main');
const other = served.node === 'n3' ? 'n2' : 'n3';
await main.getByText('Everything is running as expected').waitFor();

await earlyEnterAndSpaces();
await editsAreMadeOrRefused();
await secretAndSilence();
await historyHasNames();
await filesAreJudged();
await timelineShowsTheLoss();
await actionsAreFollowed();
await brokenWitness();
await silentService();
await revokedToken();
await browser.close();

/** @param {string} node */
function pidOf(node) {
    return quorate('node', 'show', node).pid;
}

function allNodesAreUp() {
    const isUp = (/** @type {NodeView} */ node) => node.state === 'Up';
    return until('all nodes are up', () => quorate('node', 'list').every(isUp));
}

/** Enter does not wait for the plan, and a role that dies is no success. */
async function earlyEnterAndSpaces() {
    await press(page, 'Create role');
    await press(page, 'Application role');
    await fill(page, { Name: ' Short ', Command: 'sleep 3' });
    await page.keyboard.press('Enter');
    await outcome(page, 'bad', 'did not stay online');
    quorate('role', 'delete', 'Short', '--force');
}

async function editsAreMadeOrRefused() {
    quorate('alert', 'create', 'run', '--command', 'true', '--user', 'nobody', '--on', 'quorum');
    quorate('alert', 'create', 'chat', '--webhook', 'http://127.0.0.1:1/', '--text', '--on', 'quorum');
    await navigate(page, 'Views', 'Alerts');
    await press(page, 'Edit: run');
    for (const label of ['Events', 'User']) await page.getByRole('dialog').getByLabel(label, { exact: true }).clear();
    await apply(page, '--on warning');
    const { events, user } = quorate('alert', 'show', 'run');
    assert.deepEqual([events, user], [['warning'], null]);
    await change(page, ['Edit: chat'], { 'Text only': ' ' }, '--text=false');
    assert.equal(quorate('alert', 'show', 'chat').text_only, false);
    quorate('alert', 'delete', 'run');

    quorate('task', 'create', 'report', '--schedule', '@yearly', '--command', 'true', 'User=nobody');
    await navigate(page, 'Views', 'Tasks');
    await press(page, 'Edit: report');
    await page.getByRole('dialog').getByLabel('Schedule').clear();
    await page.getByRole('alert').getByText('cannot be empty').waitFor();
    await page.getByText('More options').click();
    await change(page, [], { Schedule: '@yearly', Properties: 'User=' }, 'User: nobody → none');
    assert.doesNotMatch(JSON.stringify(quorate('export', 'report')), /nobody/);
}

async function secretAndSilence() {
    await navigate(page, 'Views', 'Alerts');
    const entries = { Name: 'signed', Webhook: 'http://127.0.0.1:1/', Secret: 'hunter2', Events: 'quorum' };
    const command = await change(
        page,
        ['Create an alert', 'Alert by webhook'],
        entries,
        /--secret.*--|quorum.*--secret/,
    );
    assert.doesNotMatch(command, /hunter2/);
    assert.equal(quorate('alert', 'show', 'signed').signed, true);
    await change(page, ['Silence: signed'], { For: '4s' }, '--for 4s');
    await main.getByText('Silenced').waitFor();
    await main.getByText('Silenced').waitFor({ state: 'hidden' });
}

async function historyHasNames() {
    quorate('access', 'grant', 'nobody', 'read');
    await navigate(page, 'Views', 'History');
    await main.locator('ins', { hasText: 'nobody read' }).waitFor();
}

async function filesAreJudged() {
    const load = async (/** @type {string} */ command, /** @type {string} */ plan) => {
        const resources = { shop: { type: 'Generic Application', properties: { CommandLine: command } } };
        const file = { apiVersion: 'quorate/v1', groups: { Shop: { online: true, resources } } };
        writeFileSync(`${FOLDER}/file.yaml`, Buffer.from(`\ufeff${JSON.stringify(file)}`, 'utf16le'));
        await press(page, 'Apply a file');
        await page.getByLabel('Choose a file').setInputFiles(`${FOLDER}/file.yaml`);
        await apply(page, plan);
    };
    await navigate(page, 'Views', 'Cluster');
    await load('/not/installed', 'New group Shop');
    await outcome(page, 'bad', /Shop is failed/);
    quorate('group', 'offline', 'Shop');
    await load('sleep 1000', 'sleep 1000');
    await outcome(page, 'good', 'Apply a file is done');
    await load('sleep 2000', 'sleep 2000');
    await page.locator('.toast[data-tone=warning]', { hasText: 'shop must be restarted' }).waitFor();
    await checkAccess(page, 'a warning');

    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download the configuration')]);
    assert.deepEqual(JSON.parse(readFileSync(await download.path(), 'utf8')), quorate('export'));
    quorate('apply', await download.path(), '--prune', '--restart');
    quorate('diff', await download.path(), '--prune');
}

/** The group has nowhere to go, so it starts again on the same node. */
async function timelineShowsTheLoss() {
    quorate('group', 'move', 'Shop', other);
    const nodes = quorate('node', 'list').map((/** @type {NodeView} */ node) => node.name);
    const forbidden = nodes.filter((/** @type {string} */ name) => name !== other);
    quorate('group', 'forbid', 'Shop', ...forbidden);
    await openObject(page, ['Groups', 'Shop']);
    const killed = Date.now();
    process.kill(pidOf(other), 'SIGKILL');
    const item = page.locator('aside .failovers li', { hasText: /service.* died.* It was down for \d/ });
    const down = Date.parse(String(await item.locator('time').getAttribute('datetime')));
    const [before, after] = quorate('timeline', 'Shop').slice(-2);
    assert.ok(killed <= down && down === Date.parse(before.end) && down < Date.parse(after.start));
    quorate('group', 'allow', 'Shop', ...forbidden);
    await allNodesAreUp();
}

async function actionsAreFollowed() {
    quorate('node', 'drain', other);
    await openObject(page, ['Nodes', other]);
    await change(page, ['Resume'], { Failback: 'i' }, '--failback immediate');
    await outcome(page, 'good', `Resume: ${other} is done`);
    assert.equal(quorate('group', 'show', 'Shop').owner, other);

    await navigate(page, 'Views', 'Cluster');
    await change(page, ['Start an update'], { Command: 'true' }, 'in the order');
    await outcome(page, 'good', 'The update is done');

    const slow = `trap 'until [ -e ${FOLDER}/may-stop ]; do sleep 0.1; done; exit' TERM; sleep 1000 & wait`;
    quorate('resource', 'set', 'shop', 'Shell=/bin/sh', `CommandLine=${slow}`, 'TerminateDelay=100000');
    writeFileSync(`${FOLDER}/may-stop`, '');
    quorate('group', 'move', 'Shop', served.node);
    quorate('group', 'move', 'Shop', other);
    await openObject(page, ['Groups', 'Shop']);
    rmSync(`${FOLDER}/may-stop`);
    await change(page, ['Restart: Shop'], {}, 'would change');
    process.kill(pidOf(served.node), 'SIGKILL');
    await page
        .getByText(/does not answer/)
        .first()
        .waitFor();
    writeFileSync(`${FOLDER}/may-stop`, '');
    await outcome(page, 'good', `Shop is online on ${other}`);
    await allNodesAreUp();
}

async function brokenWitness() {
    mkdirSync(`${FOLDER}/witness`);
    quorate('quorum', 'set', '--file-share', `${FOLDER}/witness`);
    await navigate(page, 'Views', 'Cluster');
    renameSync(`${FOLDER}/witness`, `${FOLDER}/gone`);
    await main.locator('[data-tone=bad]', { hasText: 'witness failed' }).waitFor();
    await checkAccess(page, 'a failed witness');
    quorate('quorum', 'set', '--none');
}

async function silentService() {
    await navigate(page, 'Views', 'Overview');
    const pid = pidOf(served.node);
    process.kill(pid, 'SIGSTOP');
    const stopped = Date.now();
    const shown = await page.locator('.outage time').getAttribute('datetime');
    assert.equal(await main.locator('.good, [data-tone=good]').count(), 0);
    process.kill(pid, 'SIGCONT');
    // The last answer may still have been on its way to the page.
    assert.ok(Date.parse(String(shown)) < stopped + 1_000, `${shown} is the time of the last answer`);
    await page.locator('.outage').waitFor({ state: 'hidden' });
}

async function revokedToken() {
    const { bearer } = await until('the service answers', () => quorate('access', 'token', 'lost', 'read'));
    quorate('access', 'remove', 'key:lost');
    await press(page, 'Log out');
    await page.getByLabel('paste').fill(bearer);
    await page.keyboard.press('Enter');
    assert.match(String(await page.getByRole('alert').textContent()), /revoked.*ask for a new one[^:]*$/);
}
