// Buttons that change something. One that the user has no right to, or that cannot work now, is left out.

import { isDestructive, isPermitted } from '../api/operations.js';
import { cluster, outage } from '../state.js';
import { h } from '../vendor/preact.js';
import { openChange } from './change-dialog.js';
import { button, destructive } from './elements.js';

/**
 * @param {string} text
 * @param {string} operation
 * @param {Values} [fixed] parameters that are not in the form; the first one names the object
 * @param {Partial<Change>} [options]
 */
export function action(text, operation, fixed = {}, options = {}) {
    if (!isPermitted(operation) || !cluster.quorum?.quorum || outage) return null;
    const title = options.title ?? [text, ...Object.values(fixed).slice(0, 1)].join(': ');
    const attributes = isDestructive(operation, fixed) ? destructive(title) : { 'aria-label': title };
    return button(`${text} …`, () => openChange({ operation, fixed, ...options, title }), attributes);
}

/** @param {string} kind @param {string} name @param {boolean} [isOn] */
export const maintenanceAction = (kind, name, isOn) =>
    action(isOn ? 'End maintenance' : 'Begin maintenance', `${kind}-maintenance`, {
        [kind]: name,
        mode: isOn ? 'off' : 'on',
    });

/** There is none if no node could take over. @param {string} kind @param {string} name @param {string[]} nodes */
export const moveAction = (kind, name, nodes) =>
    nodes.length > 0 &&
    action(
        'Move',
        `${kind}-move`,
        { [kind]: name },
        { primary: ['node'], fields: { node: { choices: nodes, fallback: 'the best available node', help: '' } } },
    );

/** @param {Content[]} buttons */
export const actionBar = (...buttons) => h('div', { class: 'actions' }, buttons);
