// Operates the console with the keyboard alone.

import assert from 'node:assert/strict';
import { until } from './browser.js';

/** @typedef {import('playwright-core').Page} Page @typedef {import('playwright-core').Locator} Locator */

const TABS_MAX = 300;

/** Presses Tab, or Shift and Tab, until the element has the focus. @param {Locator} target */
export async function tabTo(target) {
    for (let presses = 0; presses < TABS_MAX; presses += 1) {
        const key = await target.first().evaluate(element => {
            const position = document.activeElement?.compareDocumentPosition(element) ?? 0;
            return position && (position & Node.DOCUMENT_POSITION_PRECEDING ? 'Shift+Tab' : 'Tab');
        });
        if (!key) return;
        await target.page().keyboard.press(key);
    }
    assert.fail(`${target} cannot be reached by Tab`);
}

/** @param {Locator} target */
export async function activate(target) {
    await tabTo(target);
    await target.page().keyboard.press('Enter');
}

/** @param {Page} page @param {string} start of the button's name */
export const press = (page, start) => activate(page.getByRole('button', { name: new RegExp(`^${start}`) }));

/** @param {Page} page @param {'Views' | 'Details'} navigation @param {string} name */
export async function navigate(page, navigation, name) {
    const link = page.getByRole('navigation', { name: navigation }).getByRole('link', { name });
    await activate(link);
    await link.and(page.locator('[aria-current]')).waitFor();
}

/** Replaces the text of fields, or chooses options by their first letters. @param {Page} page @param {Record<string, string>} entries */
export async function fill(page, entries) {
    for (const [label, text] of Object.entries(entries)) {
        await tabTo(page.getByRole('dialog').getByLabel(new RegExp(`^${label}( \\*)?$`)));
        const isText = await page.evaluate(() =>
            document.activeElement?.matches('textarea, input:not([type=checkbox])'),
        );
        if (isText) await page.keyboard.press('Control+A');
        await (isText ? page.keyboard.insertText(text) : page.keyboard.type(text));
    }
}

/** Waits for a plan with this text, and returns its command. @param {Page} page @param {string | RegExp} text */
export async function readPlan(page, text) {
    return String(await page.locator('dialog .plan', { hasText: text }).locator('pre').textContent());
}

/** @param {Page} page @param {string | RegExp} text what the plan has to say */
export async function apply(page, text) {
    const command = await readPlan(page, text);
    const button = page.getByRole('button', { name: 'Apply', exact: true, disabled: false });
    // This repeats if the cluster changes after the plan was made.
    await until(`${command} is applied`, async () => {
        assert.deepEqual(await page.locator('dialog .refused').allTextContents(), [], command);
        if (await button.isVisible()) await activate(button);
        return (await page.locator('dialog[open] form').count()) === 0;
    });
    // A warning that was not in the plan keeps the dialog open, such as one about a node's late report.
    const close = page.getByRole('dialog').getByRole('button', { name: 'Close', exact: true });
    if (await close.isVisible()) await activate(close);
    console.log(`by keyboard: ${command}`);
    return command;
}

/** Waits until the message of an action has ended like this. @param {Page} page @param {'good' | 'bad'} tone @param {string | RegExp} text */
export async function outcome(page, tone, text) {
    const toast = page.locator(`.toast[data-tone=${tone}]`, { hasText: text }).last();
    await toast.waitFor();
    if (tone === 'bad') await activate(toast.getByRole('button', { name: 'Dismiss' }));
}

/** Opens a form, fills it in and applies it. @param {Page} page @param {string[]} buttons @param {Record<string, string>} entries @param {string | RegExp} plan */
export async function change(page, buttons, entries, plan) {
    for (const name of buttons) await press(page, name);
    await fill(page, entries);
    return await apply(page, plan);
}

/** @param {Page} page @param {string[]} path the view, a row of its list, and optionally a resource of that group */
export async function openObject(page, [view, name, resource]) {
    const title = (/** @type {string} */ text) =>
        page.locator('#panel-title').and(page.getByText(text, { exact: true }));
    await navigate(page, 'Views', view);
    await page.locator('aside').waitFor({ state: 'hidden' });
    await tabTo(page.getByRole('grid', { name: view }));
    await until(`${name} is open`, async () => {
        await page.keyboard.press('Home');
        const row = (await page.locator('[role=gridcell].name').allTextContents()).indexOf(name);
        for (let nth = 0; nth < row; nth += 1) await page.keyboard.press('ArrowDown');
        return (await page.locator('.at .name').textContent()) === name;
    });
    await page.keyboard.press('Enter');
    await title(name).waitFor();
    if (!resource) return;
    await activate(page.locator('.drawing').getByRole('link', { name: resource, exact: true }));
    await page.getByText('Possible owners').waitFor();
}
