// A secret that an application prints appears on no view and in no metric.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { goTo, quorate } from './browser.js';

/** @param {import('playwright-core').Page} page */
export async function secretStaysHidden(page) {
    const value = crypto.randomUUID();
    execFileSync(String(process.env.QUORATE), ['secret', 'set', 'db'], { input: value });
    quorate('group', 'create', 'Leaky');
    const properties = [
        'Shell=/bin/sh',
        'CommandLine=echo bad $PW >&2',
        `Environment=PW=\${secret:db}`,
        'RestartAction=0',
    ];
    quorate('resource', 'create', 'leaky', '--group', 'Leaky', '--type', 'Generic Application', ...properties);
    quorate('group', 'online', 'Leaky', '--no-wait');
    await goTo(page, 'Events');
    await page.getByText('bad (secret)').first().waitFor();
    for (const view of ['Overview', 'Groups', 'Nodes', 'Networks', 'Storage', 'History', 'Cluster', 'Events']) {
        await goTo(page, view);
        assert.ok(!(await page.content()).includes(value), view);
    }
    const metrics = await (await fetch(new URL('/metrics', page.url()))).text();
    assert.match(metrics, /^quorate_failovers_total\{group="Web"\} 0$/m);
    assert.ok(!metrics.includes(value));
    quorate('group', 'delete', 'Leaky', '--force');
}
