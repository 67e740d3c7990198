// Search results: groups by name, node and resources at once, and the values of properties from the service.

import { useQuery } from '../api/query.js';
import { section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { toLabel } from '../format.js';
import { hasPanel } from '../panels/panel.js';
import { panelLink } from '../router.js';
import { groupsByName } from '../state.js';
import { h } from '../vendor/preact.js';
import { groupGrid } from './groups.js';

const TYPING_PAUSE_MS = 300;

/** @param {{ search: string }} props */
export function SearchView({ search }) {
    const matches = useQuery('search', { text: search }, { isCostly: true, delayMs: TYPING_PAUSE_MS });
    const words = search.toLowerCase().split(/\s+/);
    const groups = groupsByName().filter(group => {
        const text = [group.name, group.owner, ...group.resources].join('\n').toLowerCase();
        return words.every(word => text.includes(word));
    });
    const results = (/** @type {MatchView[]} */ all) =>
        table(
            'Matches',
            all,
            {
                Kind: it => toLabel(it.kind),
                Name: it => (hasPanel(it.kind) ? panelLink(it.kind, it.name, it.id) : it.name),
                Property: it => it.property,
                Value: it => h('code', null, it.value),
            },
            'No name or value matches.',
        );
    return h(
        'div',
        { class: 'list' },
        groups.length > 0 && groupGrid(groups),
        section('Names and values', whenLoaded(matches, results)),
    );
}
