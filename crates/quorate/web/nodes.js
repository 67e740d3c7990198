// The Nodes view.

import { Grid } from './grid.js';
import { h } from './preact.js';
import { cluster, groupsByName } from './state.js';
import { state } from './words.js';

/** @param {{ sought: string, shown: string, show: (kind: string, name: string) => void }} props */
export function Nodes({ sought, shown, show }) {
    /** @type {Map<string | null, Group[]>} */
    const own = Map.groupBy(groupsByName(), group => group.owner);
    const count = (/** @type {ClusterNode} */ { name }, /** @type {(group: Group) => boolean} */ which) =>
        (own.get(name) ?? []).filter(which).length.toLocaleString('en');
    /** @type {import('./grid.js').Column<ClusterNode>[]} */
    const columns = [
        { name: 'Node', class: 'name', cell: node => node.name },
        { name: 'State', class: 'now', cell: node => state(node.state) },
        { name: 'Groups', class: 'number', cell: node => count(node, () => true) },
        { name: 'Problems', class: 'number', cell: node => count(node, group => group.problem !== null) },
        { name: 'Vote', class: 'now', cell: node => (node.is_leader ? 'leader' : node.is_voter ? 'voter' : '') },
        { name: 'Reason', class: 'text', cell: node => node.problem?.cause ?? node.held?.how },
        { name: 'Address', class: 'text more', cell: node => node.address },
        { name: 'Version', class: 'now more', cell: node => node.version },
    ];
    const rows = [...cluster.nodes.values()].filter(node => node.name.includes(sought));
    return h(
        'div',
        { class: 'list' },
        h(/** @type {typeof Grid<ClusterNode>} */ (Grid), {
            label: 'Nodes',
            columns,
            rows,
            keyOf: node => node.name,
            open: node => show('node', node.name),
            shown,
            none: 'No matching nodes.',
        }),
    );
}
