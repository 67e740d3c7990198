// The panel beside a view, which shows one object on several tabs.

import { button } from '../components/elements.js';
import { Properties } from '../components/properties.js';
import { badge, toLabel } from '../format.js';
import { closePanel } from '../router.js';
import { cluster } from '../state.js';
import { useLayoutEffect } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { GroupPanel } from './group.js';
import { NodePanel } from './node.js';
import { panelTitle } from './parts.js';
import { ResourcePanel } from './resource.js';
import { RulePanel } from './rule.js';

/** @type {Record<string, (props: PanelProps) => Content>} */
const PANELS = { group: GroupPanel, resource: ResourcePanel, node: NodePanel, network: NetworkPanel, rule: RulePanel };

/** @param {string} kind */
export const hasPanel = kind => Object.hasOwn(PANELS, kind);

/** @param {PanelProps & { kind: string }} props */
export function Panel({ kind, name, tab }) {
    useLayoutEffect(() => document.getElementById('panel-title')?.focus({ preventScroll: true }), []);
    const onKeyDown = (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && closePanel();
    return (
        hasPanel(kind) &&
        h(
            'aside',
            { 'aria-labelledby': 'panel-title', onKeyDown },
            button('×', closePanel, { class: 'close', 'aria-label': 'Close the panel' }),
            h('small', { class: 'quiet' }, toLabel(kind)),
            h(PANELS[kind], { name, tab }),
        )
    );
}

/** @param {PanelProps} props */
function NetworkPanel({ name }) {
    const network = cluster.networks.find(it => it.id === name || it.name === name);
    return [
        panelTitle(network?.name ?? name, network && badge(network.state)),
        h(Properties, { kind: 'network', object: { network: network?.name ?? name } }),
    ];
}
