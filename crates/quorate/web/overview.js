// The Overview: problems, their causes and remedies, for an administrator who has just been paged.

import { event, next } from './explanation.js';
import { h } from './preact.js';
import { cluster, held, problems } from './state.js';
import { counted, meaning, state, time } from './words.js';

/** Further problems are behind a link. */
const PROBLEMS_MAX = 50;
const EVENTS = 12;

/** @param {{ show: (kind: string, name: string) => void }} props */
export function Overview({ show }) {
    const { quorum, findings, complete } = cluster;
    if (!quorum) return h('p', { class: 'quiet' }, 'Loading …');
    // The groups arrive last, and there may be thousands, so the nodes are shown without waiting for them.
    const wrong = problems();
    return h(
        'div',
        { class: 'overview' },
        complete || !quorum.quorum
            ? verdict(quorum, wrong.length)
            : h('p', { class: 'verdict' }, 'Loading the groups …'),
        wrong.length > 0 &&
            list(
                'Problems',
                wrong.slice(0, PROBLEMS_MAX).map(it => problem(it, show)),
            ),
        wrong.length > PROBLEMS_MAX && h('p', null, h('a', { href: '#/groups' }, `All ${wrong.length} problems`)),
        nodes(),
        list(
            'Paused, locked or in maintenance',
            held().map(it =>
                h('li', null, link(it.kind, it.name), ` is ${it.how}`, it.since && [' since ', time(it.since)]),
            ),
        ),
        list(
            'Potential problems',
            findings.map(it => h('li', null, it.node && h('strong', null, `${it.node}: `), it.text, next(it.next))),
        ),
        votes(quorum),
        h(
            'section',
            null,
            h('h2', null, 'Latest events'),
            h('ol', { class: 'events' }, cluster.events.slice(0, EVENTS).map(event)),
        ),
    );
}

/** @param {Quorum} quorum @param {number} wrong */
function verdict({ quorum, losses_left: left }, wrong) {
    if (!quorum) {
        return h(
            'p',
            { class: 'verdict bad' },
            h('strong', null, 'The cluster has no quorum. '),
            'Nothing can be changed, and this page may be out of date. Start the nodes that are down, or see ',
            h('code', null, 'quorate quorum --help'),
        );
    }
    const spare = left === 0 ? 'Losing a node may break quorum' : `The cluster can lose ${counted(left, 'more node')}`;
    const sentence = wrong === 0 ? 'Everything is running as expected' : `${counted(wrong, 'problem')}`;
    return h(
        'p',
        { class: `verdict ${wrong === 0 ? 'good' : 'bad'}` },
        h('strong', null, `${sentence}. `),
        `${spare}.`,
    );
}

/** @param {string} title @param {any[]} items */
const list = (title, items) =>
    items.length > 0 && h('section', null, h('h2', null, title), h('ul', { class: 'problems' }, items));

/** @param {string} kind @param {string} name */
const link = (kind, name) =>
    ['group', 'node', 'resource'].includes(kind)
        ? h('a', { href: `#/overview/${kind}/${encodeURIComponent(name)}` }, name)
        : name;

/** @param {Problem} it @param {(kind: string, name: string) => void} show */
function problem({ kind, name, state: now, cause }, show) {
    const canBeExplained = ['group', 'node'].includes(kind);
    return h(
        'li',
        { key: `${kind} ${name}` },
        state(now),
        h('strong', null, ` ${['health', 'degraded'].includes(kind) ? '' : kind} ${name}`),
        cause && `: ${cause}`,
        canBeExplained &&
            h(
                'button',
                { type: 'button', onClick: () => show(kind, name), 'aria-label': `Why is ${name} ${now}?` },
                'Why?',
            ),
    );
}

/** With more nodes than this, the tiles are smaller. */
const LARGE_TILES = 12;

/** Each node with the number of its groups. */
function nodes() {
    /** @type {Map<string | null, number>} */
    const loads = new Map();
    for (const { owner } of cluster.groups.values()) loads.set(owner, (loads.get(owner) ?? 0) + 1);
    const isMany = cluster.nodes.size > LARGE_TILES;
    const load = (/** @type {number} */ count) =>
        isMany ? [count.toLocaleString('en'), h('span', { class: 'unseen' }, ' groups')] : counted(count, 'group');
    const tile = (/** @type {ClusterNode} */ { id, name, state: now }) =>
        h(
            'li',
            { key: id },
            h(
                'a',
                { class: `tile ${meaning(now)}`, href: `#/overview/node/${encodeURIComponent(name)}` },
                h('strong', null, name),
                state(now),
                h('span', { class: 'quiet' }, cluster.complete ? load(loads.get(name) ?? 0) : '…'),
            ),
        );
    return h(
        'section',
        null,
        h('h2', null, 'Nodes'),
        h('ul', { class: isMany ? 'tiles many' : 'tiles' }, [...cluster.nodes.values()].map(tile)),
    );
}

/** @param {Quorum} quorum */
function votes({ votes, votes_needed: needed, voters, voters_up: up, second_vote: second, witness, decisive }) {
    const away = voters.filter(name => !up.includes(name));
    const leader = [...cluster.nodes.values()].find(node => node.is_leader);
    return h(
        'section',
        null,
        h('h2', null, 'Votes'),
        h(
            'p',
            null,
            `${needed} of ${votes} votes are needed. Voting: ${up.join(', ')}`,
            away.length > 0 && `; down: ${away.join(', ')}`,
            second && `; ${second} has two votes`,
            witness && `; witness ${witness.resource} (${witness.place})${witness.votes ? '' : ', not voting now'}`,
            '. ',
            leader && `${leader.name} is the leader. `,
            decisive.length > 0 && h('strong', null, `Losing ${decisive.join(' or ')} would break quorum.`),
        ),
    );
}
