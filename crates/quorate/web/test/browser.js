// Shared functions of the browser tests: Chromium, axe and the command line.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import axe from 'axe-core';
import { chromium } from 'playwright-core';

/** The screenshots of the manual. They are always taken, and written only if UPDATE_DOCS is set. */
const PICTURES = fileURLToPath(new URL('../../../../docs/images', import.meta.url));
const FLAGS = [
    '--disable-quic',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
];
const PATIENCE_MS = 120_000;

/** @param {string} url @param {string} [home] where Chromium finds the CAs that its user trusts */
export async function open(url, home = process.env.HOME) {
    const browser = await chromium.launch({
        executablePath: process.env.CHROMIUM,
        args: FLAGS,
        env: { ...process.env, HOME: home },
    });
    const context = await browser.newContext({ viewport: { width: 1360, height: 720 }, colorScheme: 'light' });
    const page = await context.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    /** @type {string[]} */
    const complaints = [];
    page.on('pageerror', error => complaints.push(String(error)));
    page.on('console', said => said.type() === 'error' && complaints.push(said.text()));
    const session = await page.context().newCDPSession(page);
    await session.send('Performance.enable');
    /** The time that the browser has spent on the page's tasks. */
    const workMs = async () => {
        const { metrics } = await session.send('Performance.getMetrics');
        return Math.round(1000 * Number(metrics.find(({ name }) => name === 'TaskDuration')?.value));
    };
    const begun = Date.now();
    await page.goto(url);
    return { browser, page, complaints, begun, workMs };
}

/** Runs `quorate -o json`, and parses its output. @param {string[]} words */
export const quorate = (...words) => {
    const text = execFileSync(String(process.env.QUORATE), ['-o', 'json', ...words], {
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'inherit'],
    });
    return text ? JSON.parse(text) : null;
};

/** Returns a home directory whose user trusts the cluster's CA. */
export function homeWithCa() {
    const store = `${process.env.QUORATE_CLUSTER}/home/.pki/nssdb`;
    mkdirSync(store, { recursive: true });
    execFileSync('certutil', ['-d', `sql:${store}`, '-N', '--empty-password']);
    execFileSync('certutil', ['-d', `sql:${store}`, '-A', '-a', '-t', 'C,,', '-n', 'cluster'], {
        input: quorate('web', 'ca-certificate').certificate,
    });
    return `${process.env.QUORATE_CLUSTER}/home`;
}

/**
 * Fails if axe has a serious finding, in light or dark.
 * @param {import('playwright-core').Page} page
 * @param {string} where
 */
export async function checkAccess(page, where) {
    for (const colorScheme of /** @type {const} */ (['dark', 'light'])) {
        await page.emulateMedia({ colorScheme });
        await page.evaluate(axe.source);
        const found = await page.evaluate(() => /** @type {any} */ (window).axe.run());
        const serious = found.violations.filter((/** @type {any} */ it) => ['serious', 'critical'].includes(it.impact));
        const told = serious.map(
            (/** @type {any} */ it) =>
                `${it.id}: ${it.nodes.map((/** @type {any} */ node) => `${node.html} ${node.failureSummary}`).join('\n  ')}`,
        );
        assert.deepEqual(told, [], `${where}, ${colorScheme}`);
        console.log(
            `axe: ${where}, ${colorScheme}: ${found.passes.length} rules passed, ${found.violations.length} minor findings`,
        );
    }
}

/** @param {import('playwright-core').Page} page @param {string} name */
export async function picture(page, name) {
    const isWanted = process.env.UPDATE_DOCS !== undefined;
    if (isWanted) mkdirSync(PICTURES, { recursive: true });
    await page.screenshot({ path: isWanted ? `${PICTURES}/${name}.png` : undefined });
}

/** @param {import('playwright-core').Page} page @param {string} view */
export async function goTo(page, view) {
    const link = page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: view });
    await link.click();
    // The previous view stays until the next frame.
    await link.and(page.locator('[aria-current]')).waitFor();
}

/** @template T @param {string} what @param {() => T | Promise<T>} look @returns {Promise<NonNullable<T>>} */
export async function until(what, look) {
    for (
        const begun = Date.now();
        Date.now() - begun < PATIENCE_MS;
        await new Promise(resolve => setTimeout(resolve, 20))
    ) {
        const found = await look();
        if (found) return found;
    }
    return assert.fail(`${what}: not within ${PATIENCE_MS} ms`);
}
