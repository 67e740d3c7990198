// The node checks, with their results on each node.

import { ask, refusalOf } from './door.js';
import { refused } from './explanation.js';
import { table } from './grid.js';
import { Component, h } from './preact.js';
import { lasting, statesByNode } from './words.js';

/** Results are not in the stream of changes, so the view polls while it is open. */
const POLL_INTERVAL_MS = 1_000;

/** @type {import('./grid.js').Column<NodeCheck>[]} */
const COLUMNS = [
    { name: 'Check', cell: check => check.name },
    { name: 'Probe', class: 'text', cell: check => `${check.invert ? 'not ' : ''}${check.probe} ${check.target}` },
    { name: 'Interval', cell: check => lasting(check.interval_ms) },
    { name: 'Groups', class: 'text', cell: check => check.groups.join(', ') },
    { name: 'Result by node', class: 'text', cell: check => statesByNode(check.results) },
];

/** @typedef {{ checks?: NodeCheck[] | Refusal }} State */

/** @extends {Component<{}, State>} */
export class Checks extends Component {
    isOpen = true;

    async componentDidMount() {
        while (this.isOpen) {
            this.setState({ checks: await ask('node-check', 'list').catch(refusalOf) });
            await new Promise(resolve => setTimeout(resolve, POLL_INTERVAL_MS));
        }
    }

    componentWillUnmount() {
        this.isOpen = false;
    }

    render() {
        const { checks } = this.state;
        if (!checks) return null;
        if (!Array.isArray(checks)) return refused(checks);
        const none = h('p', { class: 'none' }, 'No node checks. To add one, see quorate node-check create --help');
        return h('div', { class: 'tables' }, checks.length > 0 ? table('Node checks', COLUMNS, checks) : none);
    }
}
