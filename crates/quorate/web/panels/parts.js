// What the panels have in common: title, tabs, and the explanation of an object's state.

import { parseCommand } from '../api/operations.js';
import { useQuery } from '../api/query.js';
import { actionBar } from '../components/actions.js';
import { hint, section } from '../components/elements.js';
import { eventList, ruleLink, suggestion, whenLoaded } from '../components/messages.js';
import { duration, toLabel, tone } from '../format.js';
import { currentRoute, panelUrl } from '../router.js';
import { h } from '../vendor/preact.js';

/** @param {string} title @param {Content[]} status */
export const panelTitle = (title, ...status) => [
    h('h2', { id: 'panel-title', tabIndex: -1 }, title),
    h('p', null, status),
];

/** @param {string} wanted @param {Record<string, (() => Content) | false>} all */
export function tabs(wanted, all) {
    const { kind, name } = currentRoute();
    const offered = Object.entries(all).filter(([, content]) => content);
    const [current, content] = offered.find(([tab]) => tab === wanted) ?? offered[0];
    const links = offered.map(([tab]) =>
        h(
            'a',
            { key: tab, href: panelUrl(kind, name, tab), 'aria-current': tab === current ? 'page' : undefined },
            toLabel(tab),
        ),
    );
    return [
        h('nav', { class: 'tabs', 'aria-label': 'Details' }, links),
        h('div', { key: current }, content ? content() : null),
    ];
}

/** @param {StatementView} it */
export const statement = it => [it.text, it.in_ms ? ` (in ${duration(it.in_ms)})` : '', ruleLink(it.rule)];

/** The panels already show what the commands that only read would print. @param {string} command */
function isWorthShowing(command) {
    const operation = parseCommand(command)?.operation;
    return operation?.method !== 'GET' || operation.id === 'resource-log';
}

/**
 * Why the object is not as it should be, and what helps. The summary and the events repeat the first obstacle, so only
 * that is shown here.
 * @param {ExplanationView} explained
 * @param {boolean} [hasProblem] whatever the state, such as an online task whose last run has failed
 */
export function diagnosis({ state, summary, obstacles, ahead, next }, hasProblem) {
    const sentences = (/** @type {string} */ text) => text.split(/(?<=\.) (?=[A-Z])/);
    const [first, ...others] = obstacles;
    // The first sentence of a summary only gives the state.
    const [cause, ...rest] = first ? sentences(first.text) : sentences(summary).slice(1);
    const details = [...(rest.length > 0 ? [rest.join(' ')] : []), ...[...others, ...ahead].map(statement)];
    const commands = new Set([...obstacles, ...ahead].flatMap(it => it.next ?? []).concat(next));
    return [
        cause &&
            h(
                'p',
                { class: 'cause', 'data-tone': hasProblem ? 'bad' : tone(state ?? '') },
                cause,
                ruleLink(first?.rule),
            ),
        details.length > 0 &&
            h(
                'details',
                null,
                h('summary', null, cause ? 'Details' : 'What happens next'),
                h(
                    'ul',
                    null,
                    details.map(it => h('li', null, it)),
                ),
            ),
        actionBar([...commands].filter(isWorthShowing).map(suggestion)),
    ];
}

/** @param {{ object: string, explained: Query<ExplanationView> }} props `object` is KIND:NAME */
export function ObjectEvents({ object, explained }) {
    const events = useQuery('events', { object });
    const { chain = [], not_recorded: gaps = [] } = explained.data ?? {};
    const isOther = (/** @type {EventView} */ event) => chain.every(it => it.sequence !== event.sequence);
    return [
        chain.length > 0 && section('What led to this', eventList(chain)),
        gaps.map(hint),
        whenLoaded(
            events,
            all => all.some(isOther) && section('Recent events', eventList(all.filter(isOther).toReversed())),
        ),
    ];
}
