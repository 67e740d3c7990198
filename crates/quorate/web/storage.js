// Shared disks and volumes. They are loaded only when the view opens, because each query makes all nodes scan their
// disks.

import { ask, refusalOf } from './door.js';
import { refused } from './explanation.js';
import { table } from './grid.js';
import { Component, h } from './preact.js';
import { size, statesByNode } from './words.js';

/** @type {import('./grid.js').Column<Disk>[]} */
const DISKS = [
    { name: 'Disk', cell: disk => [disk.model, ' ', h('span', { class: 'quiet' }, disk.id)] },
    { name: 'Size', cell: disk => size(disk.size_bytes) },
    {
        name: 'Content',
        cell: disk => disk.file_systems.map(it => [it.type, it.label].filter(Boolean).join(' ')).join(', '),
    },
    { name: 'Nodes', cell: disk => disk.paths.map(({ node, device }) => `${node} ${device}`).join(', ') },
    { name: 'Resource', cell: disk => disk.resource },
    { name: 'Reserved by', cell: disk => disk.reserved_by },
    { name: 'Why unavailable', class: 'text', cell: disk => disk.paths.find(({ obstacle }) => obstacle)?.obstacle },
];

/** @type {import('./grid.js').Column<Volume>[]} */
const VOLUMES = [
    // The link leads to the group of the volume, where it can be moved.
    {
        name: 'Volume',
        cell: ({ name }) => h('a', { href: `#/storage/group/${encodeURIComponent(name)}` }, name),
    },
    { name: 'Path', cell: volume => volume.folder },
    { name: 'Disk', cell: volume => volume.disk },
    {
        name: 'Coordinator',
        cell: ({ coordinator, maintenance }) => (maintenance ? `${coordinator}, in maintenance mode` : coordinator),
    },
    { name: 'State by node', class: 'text', cell: volume => statesByNode(volume.nodes) },
    {
        name: 'In use by',
        class: 'text',
        cell: ({ nodes }) => nodes.flatMap(({ node, users }) => (users ? `${users} on ${node}` : [])).join(', '),
    },
];

/**
 * One row for each table: title, command, columns, and the text for an empty result.
 * @type {[string, string[], import('./grid.js').Column<any>[], string][]}
 */
const TABLES = [
    ['Disks', ['disk', 'list'], DISKS, 'No shared disks.'],
    ['Shared volumes', ['volume', 'list'], VOLUMES, 'No shared volumes. To add one, see quorate volume add --help'],
];

/** @typedef {{ answers: (any[] | Refusal | null)[] }} State */

/** @extends {Component<{}, State>} */
export class Storage extends Component {
    constructor() {
        super();
        this.state = { answers: TABLES.map(() => null) };
    }

    componentDidMount() {
        this.look();
    }

    /** Each answer is shown when it comes: a disk that hangs does not delay the volumes. */
    look() {
        this.setState({ answers: TABLES.map(() => null) });
        for (const [nth, [, words]] of TABLES.entries()) {
            const show = (/** @type {any[] | Refusal} */ answer) =>
                this.setState(({ answers }) => ({ answers: answers.with(nth, answer) }));
            ask(...words).then(show, error => show(refusalOf(error)));
        }
    }

    render() {
        const part = (/** @type {any[] | Refusal | null} */ answer, /** @type {number} */ nth) => {
            const [title, , columns, none] = TABLES[nth];
            const content =
                answer === null
                    ? h('p', { class: 'quiet' }, 'Querying all nodes …')
                    : !Array.isArray(answer)
                      ? refused(answer)
                      : answer.length > 0
                        ? table(title, columns, answer)
                        : h('p', { class: 'none' }, none);
            return [h('h2', null, title), content];
        };
        return h(
            'div',
            { class: 'tables' },
            h('button', { type: 'button', onClick: () => this.look() }, 'Refresh'),
            this.state.answers.map(part),
        );
    }
}
