// Renders the explanations, refusals and events that the cluster sends.

import { change } from './change.js';
import { table } from './grid.js';
import { h } from './preact.js';
import { mayChange } from './state.js';
import { canBeDone } from './verbs.js';
import { lasting, time, wordsOf } from './words.js';

/**
 * A command that the cluster suggests. It is a button if the page can run it.
 * @param {string | null | undefined} line
 */
export function next(line) {
    if (!line) return null;
    const words = wordsOf(line);
    if (mayChange() && canBeDone(words)) {
        return h(
            'button',
            { key: line, type: 'button', class: 'next', onClick: () => change({ title: line, words }) },
            h('code', null, line),
            ' …',
        );
    }
    return h('code', { class: 'next' }, line);
}

/** @param {Refusal} refusal */
export const refused = ({ message, code, name, next: command }) =>
    h(
        'div',
        { class: 'refused', role: 'alert' },
        h('strong', null, message.replace(/\.?$/, '.')),
        code ? ` (${code} ${name})` : '',
        command && h('p', null, 'Next: ', next(command)),
    );

/** @param {Statement} said */
const statement = said =>
    h(
        'li',
        { key: said.text },
        said.text,
        said.in_ms != null ? ` (in ${lasting(said.in_ms)})` : '',
        rule(said.rule),
        next(said.next),
    );

/** @param {string | null} name */
const rule = name => name && h('span', { class: 'rule' }, ` ${name}`);

/** A section, unless it is empty. @param {string} title @param {unknown[]} of @param {any} content */
const part = (title, of, content) => of.length > 0 && h('section', null, h('h3', null, title), content);

/** The summary, obstacles and suggested commands of an explanation. @param {Explanation} explained */
export const help = ({ summary, obstacles, ahead, next: commands }) => [
    h('p', { class: 'summary' }, summary),
    part('What is blocking it', obstacles, h('ul', null, obstacles.map(statement))),
    part(
        'What to try',
        commands,
        h(
            'ul',
            { class: 'commands' },
            commands.map(line => h('li', { key: line }, next(line))),
        ),
    ),
    part('What happens next', ahead, h('ul', null, ahead.map(statement))),
];

/** @type {import('./grid.js').Column<Statement>[]} */
const NODES = [
    { name: 'Node', cell: it => it.node },
    { name: 'Could run it', cell: it => (it.possible ? 'yes' : 'no') },
    { name: 'Reason', class: 'text', cell: it => [it.text, rule(it.rule)] },
];

/** The placement and history of an explanation. @param {Explanation} explained */
export const background = ({ placed, nodes, chain, not_recorded: gaps }) => [
    placed && part('Why it is on this node', [placed], h('ul', null, statement(placed))),
    part('Other nodes', nodes, table('Other nodes', NODES, nodes)),
    part('What led to this', chain, h('ol', { class: 'events' }, chain.map(event))),
    gaps.map(gap => h('p', { class: 'quiet' }, gap)),
];

/** The duration of each phase of a failover. @param {Record<string, number>} phases */
const way = phases =>
    Object.entries(phases)
        .map(([phase, ms]) => `${phase.replaceAll('_', ' ')} ${ms} ms`)
        .join(' → ');

/** @param {ClusterEvent} it */
export const event = it => {
    const more = [
        way(it.phases),
        it.account && `by ${it.account} on ${it.machine}`,
        it.reason && `“${it.reason}”`,
        ...it.refused.map(({ node, reason }) => `not ${node}: ${reason}`),
    ];
    const isNews = it.level !== 'Information';
    return h(
        'li',
        { key: it.sequence, class: it.level.toLowerCase() },
        time(it.time),
        isNews && h('strong', null, ` ${it.level}:`),
        ` ${it.text}`,
        h('div', { class: 'quiet' }, more.filter(Boolean).join(' · ')),
    );
};
