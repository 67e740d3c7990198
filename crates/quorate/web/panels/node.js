// The panel of a node.

import { useQuery } from '../api/query.js';
import { action, actionBar } from '../components/actions.js';
import { facts, ROWS_MAX, remainder, section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { planSummary } from '../components/plan.js';
import { Properties } from '../components/properties.js';
import { TrendCharts } from '../components/trends.js';
import { counted, nodeBadge, workloadBadge } from '../format.js';
import { closePanel, panelLink } from '../router.js';
import { findNode, groupsByName, nodeNames } from '../state.js';
import { h } from '../vendor/preact.js';
import { diagnosis, ObjectEvents, panelTitle, tabs } from './parts.js';

/** @param {PanelProps} props */
export function NodePanel({ name, tab }) {
    const node = findNode(name);
    const explained = useQuery('explain', { name, kind: 'node' });
    if (!node) return [panelTitle(name), whenLoaded(explained, diagnosis)];
    const object = { node: node.name };
    const groups = groupsByName().filter(group => group.owner === node.name);
    const mayDrain = node.state === 'Up' || (node.state === 'Paused' && groups.length > 0);
    const targets = nodeNames(it => it.state === 'Up' && it !== node);
    return [
        panelTitle(node.name, nodeBadge(node.state), `, ${counted(groups.length, 'group')} on this node`),
        actionBar(
            mayDrain &&
                targets.length > 0 &&
                action('Drain', 'node-drain', object, { fields: { target: { choices: targets } } }),
            node.state === 'Up' && action('Pause', 'node-pause', object),
            node.state === 'Paused' && action('Resume', 'node-resume', object, { primary: ['failback'] }),
            node.state === 'Down' && action('Evict', 'node-evict', object, { onApplied: closePanel }),
        ),
        tabs(tab, {
            summary: () => [
                whenLoaded(explained, diagnosis),
                facts([
                    ['Address', node.address],
                    ['Version', node.version ?? 'unknown'],
                ]),
                node.state !== 'Down' &&
                    section('Lease margin', h(TrendCharts, { measure: 'lease_margin_ms', ...object })),
            ],
            'if-it-fails': node.state !== 'Down' && (() => h(NodeLoss, object)),
            groups: () => [
                table(
                    'Its groups',
                    groups.slice(0, ROWS_MAX),
                    { Group: it => panelLink('group', it.name, it.id), State: it => workloadBadge(it.state) },
                    'No groups.',
                ),
                remainder(groups),
            ],
            properties: () => h(Properties, { kind: 'node', object }),
            events: () => h(ObjectEvents, { object: `node:${node.id}`, explained }),
        }),
    ];
}

/** @param {{ node: string }} props */
const NodeLoss = ({ node }) => whenLoaded(useQuery('plan-node-loss', { node }), planSummary);
