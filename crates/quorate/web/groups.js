// All groups, those with problems first.

import { Grid } from './grid.js';
import { Component, h } from './preact.js';
import { groupsByName } from './state.js';
import { state } from './words.js';

/** The state filters: label and predicate. @type {[string, (group: Group) => boolean][]} */
const CHOICES = [
    ['All states', () => true],
    ['With a problem', group => group.problem !== null],
    ['Online', group => group.state === 'Online'],
    ['Offline', group => group.state === 'Offline'],
    ['In progress', group => group.state === 'Pending'],
];

/** @type {import('./grid.js').Column<Group>[]} */
const COLUMNS = [
    { name: 'Group', class: 'name', cell: group => group.name },
    { name: 'State', class: 'now', cell: group => state(group.state) },
    { name: 'Node', class: 'node', cell: group => group.owner },
    { name: 'Reason', class: 'text', cell: group => group.problem?.cause ?? group.waiting ?? group.failback },
    { name: 'Resources', class: 'text more', cell: group => group.resources.join(', ') },
];

/** @typedef {{ sought: string, shown: string, show: (kind: string, name: string) => void }} Props */

/** @typedef {{ choice: number }} State */

/** @extends {Component<Props, State>} */
export class Groups extends Component {
    constructor() {
        super();
        this.state = { choice: 0 };
    }

    render() {
        const { sought, shown, show } = this.props;
        const { choice } = this.state;
        const words = sought.toLowerCase().split(/\s+/).filter(Boolean);
        const text = (/** @type {Group} */ group) =>
            [group.name, group.owner, ...group.resources].join('\n').toLowerCase();
        const isSought = (/** @type {Group} */ group) =>
            words.length === 0 || words.every(word => text(group).includes(word));
        const found = groupsByName().filter(group => CHOICES[choice][1](group) && isSought(group));
        const rows = [...found.filter(group => group.problem), ...found.filter(group => !group.problem)];
        const choose = (/** @type {any} */ event) => this.setState({ choice: event.target.selectedIndex });
        return h(
            'div',
            { class: 'list' },
            h(
                'p',
                { class: 'filter' },
                h(
                    'select',
                    { 'aria-label': 'State', onChange: choose },
                    CHOICES.map(([name], nth) => h('option', { selected: nth === choice }, name)),
                ),
                h('span', { class: 'quiet', role: 'status' }, ` ${rows.length.toLocaleString('en')} shown`),
            ),
            h(/** @type {typeof Grid<Group>} */ (Grid), {
                label: 'Groups',
                columns: COLUMNS,
                rows,
                keyOf: group => group.id,
                open: group => show('group', group.id),
                shown,
                none: 'No matching groups.',
            }),
        );
    }
}
