// Small building blocks of all views.

import { h } from '../vendor/preact.js';

/** The key keeps the focus on a button when others appear beside it. @param {string} text @param {() => unknown} onClick */
export const button = (text, onClick, attributes = {}) =>
    h('button', { key: text, type: 'button', onClick, ...attributes }, text);

/** The attributes of a destructive button. Its name says what its colour does. @param {string} label */
export const destructive = (label, classes = '') => ({
    class: `${classes} danger`.trim(),
    'aria-label': `${label} (destructive)`,
});

/** @param {Content} text */
export const hint = text => h('p', { class: 'quiet' }, text);

/** @param {string} title @param {Content} content @param {Content[]} buttons */
export const section = (title, content, ...buttons) =>
    h('section', null, h('div', { class: 'heading' }, h('h2', null, title), buttons), content);

/** @param {string} title @param {Content[]} items */
export const listSection = (title, items) =>
    items.length > 0 &&
    section(
        title,
        h(
            'ul',
            null,
            items.map(item => h('li', null, item)),
        ),
    );

/** @param {string} label @param {string[]} options @param {string} value @param {(value: string) => void} onChange */
export const dropdown = (label, options, value, onChange) =>
    h(
        'select',
        { 'aria-label': label, value, onChange: (/** @type {any} */ event) => onChange(event.target.value) },
        options.map(option => h('option', null, option)),
    );

/** Names with their values, and the buttons that change them. @param {[string, ...Content[]][]} rows */
export const facts = rows =>
    h(
        'dl',
        null,
        rows.map(([name, value, ...buttons]) => [h('dt', null, name), h('dd', null, h('span', null, value), buttons)]),
    );

/**
 * A table for a short list, with all rows rendered.
 * @template T
 * @param {string} label
 * @param {T[]} rows
 * @param {Record<string, (row: T) => Content>} columns
 * @param {string} [none] the text for an empty list
 */
export function table(label, rows, columns, none) {
    if (rows.length === 0) return none && hint(none);
    const head = Object.keys(columns).map(name => h('th', { scope: 'col' }, name));
    const body = rows.map(row =>
        h(
            'tr',
            null,
            Object.values(columns).map(cell => h('td', null, cell(row))),
        ),
    );
    return h(
        'div',
        { class: 'wide', tabIndex: 0, role: 'group', 'aria-label': label },
        h('table', null, h('thead', null, h('tr', null, head)), h('tbody', null, body)),
    );
}

/** A longer list takes seconds to draw. */
export const ROWS_MAX = 200;

/** @param {unknown[]} rows */
export const remainder = rows => rows.length > ROWS_MAX && hint(`and ${rows.length - ROWS_MAX} more`);
