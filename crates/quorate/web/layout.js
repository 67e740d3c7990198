// The frame of the console: header, navigation, the current view and its panel.

import { logOut } from './api/session.js';
import { ChangeDialog } from './components/change-dialog.js';
import { createRoleButton } from './components/create-role.js';
import { button } from './components/elements.js';
import { Toasts } from './components/toasts.js';
import { timestamp, toLabel } from './format.js';
import { Panel } from './panels/panel.js';
import { currentRoute } from './router.js';
import { cluster, isQuorumLost, isStateStale, outage } from './state.js';
import { useState } from './vendor/hooks.js';
import { h } from './vendor/preact.js';
import { AlertsView } from './views/alerts.js';
import { ClusterView } from './views/cluster.js';
import { EventsView } from './views/events.js';
import { GroupsView } from './views/groups.js';
import { HistoryView } from './views/history.js';
import { NetworksView } from './views/networks.js';
import { NodesView } from './views/nodes.js';
import { OverviewView } from './views/overview.js';
import { PlacementView } from './views/placement.js';
import { SearchView } from './views/search.js';
import { StorageView } from './views/storage.js';
import { TasksView } from './views/tasks.js';
import { TimelineView } from './views/timeline.js';

/** The component of each view, and the number beside its name. @type {Record<string, [any, (() => number)?]>} */
const VIEWS = {
    overview: [OverviewView],
    groups: [GroupsView, () => cluster.groups.size],
    nodes: [NodesView, () => cluster.nodes.size],
    tasks: [TasksView],
    placement: [PlacementView],
    networks: [NetworksView],
    storage: [StorageView],
    timeline: [TimelineView],
    events: [EventsView],
    history: [HistoryView],
    alerts: [AlertsView],
    cluster: [ClusterView],
};

export function Layout() {
    const [search, setSearch] = useState('');
    const route = currentRoute();
    const view = Object.hasOwn(VIEWS, route.view) ? route.view : 'overview';
    const isSearching = search.trim() !== '' && view !== 'events';
    const toMain = (/** @type {Event} */ event) => {
        event.preventDefault();
        document.querySelector('main')?.focus();
    };
    const links = Object.entries(VIEWS).map(([key, [, count]]) =>
        h(
            'a',
            {
                href: `#/${key}`,
                'aria-current': key === view && !isSearching ? 'page' : undefined,
                onClick: () => setSearch(''),
            },
            toLabel(key),
            count && h('span', { class: 'quiet' }, ` ${count().toLocaleString('en')}`),
        ),
    );
    return [
        h('a', { class: 'skip', href: '#main', onClick: toMain }, 'Skip to the content'),
        header(search, setSearch),
        outage ? outageBanner(outage) : isQuorumLost() ? noQuorumBanner() : staleBanner(cluster.freshness),
        h(
            'div',
            { class: route.name ? 'columns with-panel' : 'columns' },
            h('nav', { class: 'views', 'aria-label': 'Views' }, links),
            h(
                'main',
                { id: 'main', tabIndex: 0 },
                h('h1', { class: 'unseen' }, isSearching ? 'Search' : toLabel(view)),
                h(isSearching ? SearchView : VIEWS[view][0], { search }),
            ),
            route.name && h(Panel, { key: `${route.kind}/${route.name}`, ...route }),
        ),
        h(ChangeDialog, null),
        h(Toasts, null),
    ];
}

/** @param {string} search @param {(text: string) => void} setSearch */
function header(search, setSearch) {
    const { service } = cluster;
    const leave = async () => {
        await logOut();
        location.reload();
    };
    const onInput = (/** @type {any} */ event) => setSearch(event.target.value);
    return h(
        'header',
        null,
        h('strong', { class: 'cluster' }, service?.cluster),
        h('input', {
            id: 'search',
            type: 'search',
            placeholder: 'Search names, addresses and values (Ctrl K)',
            'aria-label': 'Search',
            value: search,
            onInput,
        }),
        createRoleButton(),
        h(
            'span',
            { class: 'who quiet' },
            service && `${service.account} on ${service.node}${service.access === 1 ? ', read-only' : ''}`,
        ),
        button('Log out', leave),
    );
}

/** @param {{ why: string, since: Date }} outage */
const outageBanner = ({ why, since }) =>
    h(
        'p',
        { class: 'outage' },
        h('strong', null, `The service of ${cluster.service?.node ?? 'the node'} does not answer: ${why}. `),
        'This page shows the state as of ',
        timestamp(since.toISOString()),
        ' and reconnects automatically. To use another node, run this there: ',
        h('code', null, 'quorate web'),
    );

const noQuorumBanner = () =>
    h(
        'p',
        { class: 'outage', role: 'alert' },
        h('strong', null, `${cluster.service?.node} has no quorum. `),
        'This page shows its last known state, and cannot change anything. Start or reconnect the missing nodes, or see ',
        h('code', null, 'quorate quorum --help'),
    );

/** @param {Freshness | null} freshness */
const staleBanner = freshness =>
    freshness &&
    isStateStale() &&
    h(
        'p',
        { class: 'outage', role: 'alert' },
        h('strong', null, 'The states may be out of date: '),
        `${freshness.reason}.`,
    );
