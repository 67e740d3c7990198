// The Nodes view.

import { Grid } from '../components/grid.js';
import { nodeBadge } from '../format.js';
import { currentRoute, openPanel } from '../router.js';
import { cluster, groupsByName } from '../state.js';
import { h } from '../vendor/preact.js';

export function NodesView() {
    /** @type {Map<string | null, GroupRow[]>} */
    const own = Map.groupBy(groupsByName(), group => group.owner);
    const count = (/** @type {NodeRow} */ { name }, /** @type {(group: GroupRow) => boolean} */ which) =>
        (own.get(name) ?? []).filter(which).length.toLocaleString('en');
    const problemOf = (/** @type {NodeRow} */ { name }) =>
        cluster.problems.find(it => it.kind === 'node' && it.name === name);
    /** @type {Column<NodeRow>[]} */
    const columns = [
        { name: 'Node', class: 'name', cell: node => node.name },
        { name: 'State', class: 'now', cell: node => nodeBadge(node.state) },
        { name: 'Groups', class: 'number', cell: node => count(node, () => true) },
        { name: 'Problems', class: 'number', cell: node => count(node, group => Boolean(group.problem)) },
        { name: 'Vote', class: 'now', cell: node => (node.is_leader ? 'leader' : node.is_voter ? 'voter' : '') },
        { name: 'Reason', class: 'text reason', cell: node => problemOf(node)?.cause ?? node.held?.how },
        { name: 'Address', class: 'text more', cell: node => node.address },
        { name: 'Version', class: 'now more', cell: node => node.version },
    ];
    const rows = [...cluster.nodes.values()];
    return h(
        'div',
        { class: 'list' },
        h(/** @type {typeof Grid<NodeRow>} */ (Grid), {
            label: 'Nodes',
            columns,
            rows,
            keyOf: node => node.name,
            open: node => openPanel('node', node.name),
            shown: currentRoute().name,
        }),
    );
}
