// The networks, and each node's interface on them.

import { table } from './grid.js';
import { h } from './preact.js';
import { cluster } from './state.js';
import { state } from './words.js';

/** CLUSTER_NETWORK_ROLE. */
const ROLES = ['not used', 'nodes', 'clients', 'nodes and clients'];

export function Networks() {
    const { networks, interfaces, nodes } = cluster;
    /** @type {import('./grid.js').Column<Network>[]} */
    const columns = [
        { name: 'Network', cell: network => network.name },
        { name: 'State', cell: network => state(network.state) },
        { name: 'Used for', cell: network => ROLES[network.role] },
        { name: 'Subnets', cell: network => network.subnets.join(', ') },
    ];
    const at = (/** @type {ClusterNode} */ node, /** @type {Network} */ network) =>
        interfaces.filter(it => it.node === node.name && it.network === network.name);
    const cell = (/** @type {Interface} */ { state: now, adapter, addresses }) =>
        h(
            'div',
            { title: addresses.join(', ') },
            state(now),
            ` ${adapter} `,
            h('span', { class: 'quiet' }, addresses[0]),
        );
    /** @type {import('./grid.js').Column<ClusterNode>[]} */
    const ofNodes = [
        { name: 'Node', cell: node => node.name },
        ...networks.map(network => ({
            name: network.name,
            cell: (/** @type {ClusterNode} */ node) => at(node, network).map(cell),
        })),
    ];
    return h(
        'div',
        { class: 'tables' },
        table('Networks', columns, networks),
        networks.length > 0 && [h('h2', null, 'Interfaces'), table('Interfaces', ofNodes, [...nodes.values()])],
    );
}
