// All groups, those with problems first.

import { action, actionBar } from '../components/actions.js';
import { dropdown } from '../components/elements.js';
import { Grid } from '../components/grid.js';
import { workloadBadge } from '../format.js';
import { currentRoute, openPanel } from '../router.js';
import { groupsByName } from '../state.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';

/** @type {Record<string, (group: GroupRow) => boolean>} */
const FILTERS = {
    'All states': () => true,
    'With a problem': group => Boolean(group.problem),
    Online: group => group.state === 'Online',
    Offline: group => group.state === 'Offline',
    'In progress': group => group.state === 'Pending',
};

/** @type {Column<GroupRow>[]} */
const COLUMNS = [
    { name: 'Group', class: 'name', cell: group => group.name },
    { name: 'State', class: 'now', cell: group => workloadBadge(group.state) },
    { name: 'Node', class: 'node', cell: group => group.owner },
    { name: 'Reason', class: 'text reason', cell: group => group.problem?.cause ?? group.remark },
    { name: 'Resources', class: 'text more', cell: group => group.resources.join(', ') },
];

export function GroupsView() {
    const [filter, setFilter] = useState('All states');
    const groups = groupsByName().filter(FILTERS[filter]);
    return h(
        'div',
        { class: 'list' },
        actionBar(
            dropdown('State', Object.keys(FILTERS), filter, setFilter),
            action('Create an empty group', 'group-create', {}, { onApplied: ({ name }) => openPanel('group', name) }),
            h('span', { class: 'quiet', role: 'status' }, `${groups.length.toLocaleString('en')} shown`),
        ),
        groupGrid(groups),
    );
}

/** @param {GroupRow[]} groups */
export const groupGrid = groups =>
    h(/** @type {typeof Grid<GroupRow>} */ (Grid), {
        label: 'Groups',
        columns: COLUMNS,
        rows: [...groups.filter(group => group.problem), ...groups.filter(group => !group.problem)],
        keyOf: group => group.id,
        open: group => openPanel('group', group.id),
        shown: currentRoute().name,
        none: 'No matching groups.',
    });
