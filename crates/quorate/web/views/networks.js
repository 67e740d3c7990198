// The networks, and each node's interface on them.

import { section, table } from '../components/elements.js';
import { badge } from '../format.js';
import { panelLink } from '../router.js';
import { cluster, nodeNames } from '../state.js';
import { h } from '../vendor/preact.js';

/** CLUSTER_NETWORK_ROLE. */
const ROLES = ['not used', 'nodes', 'clients', 'nodes and clients'];

export function NetworksView() {
    const { networks, interfaces } = cluster;
    const column = (/** @type {string} */ network) => (/** @type {string} */ node) =>
        interfaces
            .filter(it => it.node === node && it.network === network)
            .map(it =>
                h(
                    'div',
                    null,
                    badge(it.state),
                    ` ${it.adapter} `,
                    h('span', { class: 'quiet' }, it.addresses.join(', ')),
                ),
            );
    return [
        section(
            'Networks',
            table(
                'Networks',
                networks,
                {
                    Network: it => panelLink('network', it.name, it.id),
                    State: it => badge(it.state),
                    'Used for': it => ROLES[it.role],
                    Subnets: it => it.subnets.join(', '),
                },
                'No networks.',
            ),
        ),
        networks.length > 0 &&
            section(
                'Interfaces',
                table('Interfaces', nodeNames(), {
                    Node: node => node,
                    ...Object.fromEntries(networks.map(({ name }) => [`On ${name}`, column(name)])),
                }),
            ),
    ];
}
