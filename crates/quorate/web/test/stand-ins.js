// What a cluster on one machine lacks: shared disks, a cloud, and an address that moves. The disks are answers in the
// format of the API, the cloud is an emulator, and the address is a relay that leads to one node after the other.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { checkAccess, homeWithCa, open, quorate, until } from './browser.js';
import { apply, change, fill, navigate, outcome, press } from './keyboard.js';

const FIRST_PORT = Number(process.env.HTTPS_PORT);
quorate('web', 'enable', '--port', String(FIRST_PORT));
let owner = 2;
const address = await listen(client => {
    const node = connect(FIRST_PORT + owner - 1, '127.0.0.1');
    for (const [from, to] of [
        [client, node],
        [node, client],
    ])
        from.on('error', () => to.destroy()).pipe(to);
});
const url = new URL(quorate('web').https_url);
[url.hostname, url.port] = ['127.0.0.1', String(address.port)];
await until('n2 serves HTTPS', () => accepts(FIRST_PORT + 1));
const { browser, page } = await open(url.href, homeWithCa());
const main = page.locator('main');
await page.locator('.who', { hasText: 'on n2' }).waitFor();

await cloudWitness();
await disksAndVolumes();
await addressMoves();
await browser.close();
address.server.close();

/** @param {(client: import('node:net').Socket) => void} [onConnection] */
async function listen(onConnection) {
    const server = createServer(onConnection).listen(0, '127.0.0.1');
    await once(server, 'listening');
    return { server, port: /** @type {import('node:net').AddressInfo} */ (server.address()).port };
}

/** @param {number} port */
function accepts(port) {
    const socket = connect(port, '127.0.0.1');
    return once(socket, 'connect').then(
        () => socket.destroy(),
        () => null,
    );
}

async function cloudWitness() {
    const { server, port } = await listen();
    await once(server.close(), 'close');
    const cloud = spawn(`${import.meta.dirname}/../../../testing/lab/fake-s3`, [String(port)], { stdio: 'ignore' });
    process.on('exit', () => cloud.kill());
    const endpoint = `http://127.0.0.1:${port}`;
    await until('the cloud is there', () => accepts(port));
    assert.ok((await fetch(`${endpoint}/votes`, { method: 'PUT' })).ok);
    await navigate(page, 'Views', 'Cluster');
    const entries = {
        Cloud: 's3://votes',
        'Aws access key id': 'id',
        'Aws secret access key': 'hunter2',
        Endpoint: endpoint,
    };
    assert.doesNotMatch(await change(page, ['Set the witness', 'S3 bucket'], entries, '--endpoint'), /hunter2/);
    await main.getByText(/The witness is .*votes/).waitFor();
    cloud.kill();
    await main.getByRole('alert').getByText('It has failed on').waitFor();
    await change(page, ['Remove the witness'], {}, '--none');
    await main.getByText('There is no witness').waitFor();
}

async function disksAndVolumes() {
    const paths = ['n1', 'n2', 'n3'].map(node => ({ node, device: '/dev/sdb', obstacle: null }));
    /** @type {DiskView} */
    const disk = {
        id: 'naa.6001',
        model: 'Array',
        size_bytes: 2e12,
        available: true,
        paths,
        file_systems: [],
        reserved_by: null,
        resource: null,
        takes_reservations: true,
    };
    const nodes = [{ node: 'n3', state: 'paused', reason: 'it is not mounted', users: null }];
    const volume = {
        name: 'Data',
        folder: '/srv/data',
        disk: 'naa.6002',
        coordinator: 'n1',
        maintenance: false,
        nodes,
    };
    await page.route('**/api/v1/disks', route => route.fulfill({ json: [disk] }));
    await page.route('**/api/v1/volumes', route => route.fulfill({ json: [volume] }));
    await navigate(page, 'Views', 'Storage');
    await main.getByRole('row', { name: /^Array naa.6001 2.0 TB .*n3 \/dev\/sdb.*available/ }).waitFor();
    await main.getByRole('row', { name: /^Data \/srv\/data .*paused n3: it is not mounted/ }).waitFor();
    await checkAccess(page, 'disks and volumes');

    // The real service gets the requests. It knows neither object, and has to say so.
    /** @type {[string, Record<string, string>, RegExp][]} */
    const forms = [
        ['Add to a group', {}, /naa.6001/],
        ['Share as a volume', { Name: 'More' }, /naa.6001/],
        ['Move: Data', {}, /Data/],
        ['Grow: Data', {}, /Data/],
        ['Begin maintenance: Data', {}, /Data/],
        ['Stop sharing: Data', {}, /Data/],
    ];
    for (const [button, entries, refusal] of forms) await expectRefusal([button], entries, refusal);
    await navigate(page, 'Views', 'Cluster');
    await expectRefusal(['Set the witness', 'Disk witness'], { Disk: disk.id ?? '' }, /naa.6001/);

    // With a plan and an answer as from a node that sees the disk, the form ends in a success.
    const plan = {
        ...quorate('cluster', 'set', 'Description=x', '--plan'),
        command: 'quorate quorum set --disk naa.6001',
    };
    await page.route('**/api/v1/quorum/witness?*', route => {
        const done = { code: 0, message: `The witness is ${route.request().postDataJSON().disk}` };
        return route.fulfill({ json: route.request().url().includes('plan=true') ? { ...plan, notes: [] } : done });
    });
    for (const button of ['Set the witness', 'Disk witness']) await press(page, button);
    await fill(page, { Disk: 'naa.6001' });
    await apply(page, '--disk naa.6001');
    await outcome(page, 'good', 'The witness is naa.6001');
}

/** @param {string[]} buttons @param {Record<string, string>} entries @param {RegExp} text */
async function expectRefusal(buttons, entries, text) {
    for (const button of buttons) await press(page, button);
    await fill(page, entries);
    const refusal = String(await page.locator('dialog .refused').textContent());
    assert.match(refusal, text);
    assert.doesNotMatch(refusal, /parameter/, 'the form sends what the route takes');
    await page.keyboard.press('Escape');
}

/** The login holds on the node that gets the address. */
async function addressMoves() {
    await navigate(page, 'Views', 'Nodes');
    const { pid } = quorate('node', 'show', 'n2');
    process.kill(pid, 'SIGSTOP');
    try {
        await page.getByText('The service of n2 does not answer').waitFor();
        owner = 3;
        await page.locator('.who', { hasText: 'on n3' }).waitFor();
        await main.getByRole('row', { name: /^n2 Down/ }).waitFor();
    } finally {
        process.kill(pid, 'SIGCONT');
    }
}
