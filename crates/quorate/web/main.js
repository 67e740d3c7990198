// The page layout, and the routing from the URL to a view.

import { ChangeDialog } from './change.js';
import { Checks } from './checks.js';
import { Detail } from './detail.js';
import * as door from './door.js';
import { Events } from './events.js';
import { Groups } from './groups.js';
import { Login } from './login.js';
import { Networks } from './networks.js';
import { Nodes } from './nodes.js';
import { Overview } from './overview.js';
import { h, render } from './preact.js';
import { cluster, forget, lose, problems, silence, take, watch } from './state.js';
import { Storage } from './storage.js';
import { counted, time } from './words.js';

/** The views: URL key, title, component and count. @type {[string, string, any, (() => number) | null][]} */
const VIEWS = [
    ['overview', 'Overview', Overview, null],
    ['groups', 'Groups', Groups, () => cluster.groups.size],
    ['nodes', 'Nodes', Nodes, () => cluster.nodes.size],
    ['checks', 'Checks', Checks, null],
    ['networks', 'Networks', Networks, () => cluster.networks.length],
    ['storage', 'Storage', Storage, null],
    ['events', 'Events', Events, null],
];

const root = document.body.appendChild(document.createElement('div'));
const news = document.body.appendChild(document.createElement('div'));
root.id = 'page';
news.className = 'unseen';
news.setAttribute('role', 'status');

let isIn = false;
/** The text in the search field. */
let sought = '';
let isDrawing = false;

/** The address is `#/view/kind/name`. */
function place() {
    const [, view, kind, ...name] = location.hash.split('/');
    const found = VIEWS.find(([key]) => key === view) ?? VIEWS[0];
    return { view: found, kind, name: decodeURIComponent(name.join('/')) };
}

/** @param {string} kind @param {string} name */
export function show(kind, name) {
    location.hash = `#/${place().view[0]}/${kind}/${encodeURIComponent(name)}`;
}

function close() {
    location.hash = `#/${place().view[0]}`;
    /** @type {HTMLElement | null} */ (document.querySelector('main [tabindex]'))?.focus();
}

/** Schedules one render for the next animation frame. */
export function draw() {
    if (isDrawing) return;
    isDrawing = true;
    requestAnimationFrame(() => {
        isDrawing = false;
        render(isIn ? page() : h(Login, { enter }), root);
        const wrong = problems().length;
        document.title = [wrong > 0 ? `(${wrong})` : '', cluster.service?.cluster ?? '', 'Quorate']
            .filter(Boolean)
            .join(' ');
    });
}

function page() {
    const { view, kind, name } = place();
    const [key, title, View] = view;
    return [
        h('a', { class: 'skip', href: '#main', onClick: toMain }, 'Skip to the list'),
        header(),
        silence && lost(),
        h(
            'div',
            { class: name ? 'with-detail' : '' },
            h(
                'main',
                { id: 'main', tabIndex: -1 },
                h('h1', { class: 'unseen' }, title),
                h(View, { key, sought, shown: name, show }),
            ),
            name && h(Detail, { key: `${kind}/${name}`, kind, name, close }),
        ),
        h(ChangeDialog, null),
    ];
}

/** @param {Event} event */
function toMain(event) {
    event.preventDefault();
    document.getElementById('main')?.focus();
}

function header() {
    const { service } = cluster;
    const [current] = place().view;
    const tabs = VIEWS.map(([key, title, , count]) =>
        h(
            'a',
            { href: `#/${key}`, 'aria-current': key === current ? 'page' : undefined },
            title,
            count && h('span', { class: 'count' }, ` ${count().toLocaleString('en')}`),
        ),
    );
    const seek = (/** @type {any} */ event) => {
        sought = event.target.value;
        if (sought && current !== 'events') location.hash = '#/groups';
        draw();
    };
    return h(
        'header',
        null,
        h('strong', { class: 'cluster' }, service?.cluster),
        h('nav', { 'aria-label': 'Views' }, tabs),
        h('input', {
            id: 'search',
            type: 'search',
            placeholder: 'Search (Ctrl K)',
            'aria-label': 'Search',
            value: sought,
            onInput: seek,
        }),
        h('span', { class: 'who' }, `${service?.account ?? ''} on ${service?.node ?? ''}`),
        h('button', { type: 'button', onClick: leave }, 'Log out'),
    );
}

function lost() {
    const { why, since } = /** @type {{ why: string, since: Date }} */ (silence);
    const node = cluster.service?.node ?? 'the node';
    return h(
        'p',
        { class: 'lost' },
        h('strong', null, `The service of ${node} does not answer: ${why}. `),
        'This page shows the state as of ',
        time(since.toISOString()),
        ' and reconnects automatically. To use another node, run this there: ',
        h('code', null, 'quorate web'),
    );
}

function leave() {
    door.logOut();
    location.reload();
}

/** @param {{ ticket: string } | { token: string }} asked */
async function enter(asked) {
    await door.logIn(asked);
    isIn = true;
    draw();
    door.follow(take, lose).then(() => {
        isIn = false;
        forget();
        draw();
    });
}

/** @type {string[]} */
let sentences = [];
watch(draw, sentence => {
    if (sentences.length === 0) {
        // Batch the announcements, because each one interrupts a screen reader.
        setTimeout(() => {
            news.textContent = sentences.length > 4 ? counted(sentences.length, 'change') : sentences.join('. ');
            sentences = [];
        }, 500);
    }
    sentences.push(sentence);
});
addEventListener('hashchange', draw);
addEventListener('keydown', event => {
    const isCommand = event.ctrlKey || event.metaKey;
    if (isCommand && event.key === 'k') document.getElementById('search')?.focus();
    // A reload would end the login, and the page is always up to date.
    else if (!(isIn && (event.key === 'F5' || (isCommand && event.key === 'r')))) return;
    event.preventDefault();
});

const ticket = location.hash.match(/^#ticket=(\w+)$/)?.[1];
if (ticket) {
    history.replaceState(null, '', '#/overview');
    enter({ ticket }).catch(error => {
        render(h(Login, { enter, refusal: door.refusalOf(error) }), root);
    });
} else {
    draw();
}
