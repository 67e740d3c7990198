// Renders what the cluster says: refusals, suggested commands, rules and events.

import { isDestructive, isPermitted, parseCommand } from '../api/operations.js';
import { timestamp } from '../format.js';
import { panelLink, panelUrl } from '../router.js';
import { outage } from '../state.js';
import { h } from '../vendor/preact.js';
import { openChange } from './change-dialog.js';
import { button, destructive, hint } from './elements.js';
import { phaseBar } from './timeline.js';

/** A suggested command, as a button or a link if the console can do the same. @param {string | null} line */
export function suggestion(line) {
    if (!line) return null;
    const { operation, values = {} } = parseCommand(line) ?? {};
    const code = h('code', { class: 'next' }, line);
    if (!operation || !isPermitted(operation.id)) return code;
    if (operation.id === 'resource-log')
        return h(
            'a',
            { class: 'next', href: panelUrl('resource', values.resource, 'log') },
            `Log of ${values.resource}`,
        );
    const change = { title: operation.summary, operation: operation.id, values, primary: Object.keys(values) };
    const attributes = isDestructive(operation.id, values) ? destructive(line, 'next') : { class: 'next' };
    return operation.method === 'GET' ? code : button(`${line} …`, () => openChange(change), attributes);
}

/** @param {Refusal} refusal */
export const errorBox = ({ message, code, name, next, notes }) =>
    h(
        'div',
        { class: 'refused', role: 'alert' },
        h('strong', null, message.replace(/([^.?])$/, '$1.')),
        code ? ` (${code} ${name})` : '',
        notes?.map(note => h('p', null, note)),
        next && !next.endsWith('--help') && h('p', null, 'Next: ', suggestion(next)),
    );

/**
 * Renders the result of a query once there is one.
 * @template T
 * @param {Query<T>} query
 * @param {(data: T) => Content} content
 */
export function whenLoaded({ data, error, note }, content) {
    if (error) return outage ? hint('Not available while the service does not answer.') : errorBox(error);
    return data === undefined ? hint('Loading …') : [content(data), note && hint(note)];
}

/** @param {string | null} rule such as `policies 5.2` */
export const ruleLink = rule =>
    rule && [' ', h('span', { class: 'rule' }, /^(policies|leases) /.test(rule) ? panelLink('rule', rule) : rule)];

/** @param {{ account: string | null, machine: string | null, reason: string | null }} request */
export const requester = ({ account, machine, reason }) =>
    [account && `by ${account} on ${machine}`, reason && `“${reason}”`].filter(Boolean).join(': ');

/** @param {EventView[]} events */
export const eventList = events => h('ol', { class: 'events' }, events.map(eventItem));

/** @param {EventView} event */
function eventItem(event) {
    const details = [requester(event), ...event.refused.map(({ node, reason }) => `not ${node}: ${reason}`)];
    return h(
        'li',
        { key: event.sequence, class: event.level.toLowerCase() },
        timestamp(event.time),
        event.level !== 'Information' && h('strong', null, ` ${event.level}:`),
        ` ${event.text}`,
        ruleLink(event.rule),
        h('div', { class: 'quiet' }, details.filter(Boolean).join(' · ')),
        phaseBar(event.phases),
    );
}
