// The Events view, newest first.

import { ask, refusalOf } from './door.js';
import { event, refused } from './explanation.js';
import { Component, h } from './preact.js';
import { cluster } from './state.js';

/** The number of events shown at first, and added by each click on the button. */
const SHOWN = 200;

/** @typedef {{ level: string, older: ClusterEvent[], shown: number, refusal: Refusal | null }} State */

/** @typedef {{ sought: string }} Props */

/** @extends {Component<Props, State>} */
export class Events extends Component {
    constructor() {
        super();
        /** @type {State} */
        this.state = { level: '', older: [], shown: SHOWN, refusal: null };
    }

    /** Shows more events, and loads all retained events the first time. */
    async more() {
        const { shown, older } = this.state;
        this.setState({ shown: shown + SHOWN });
        if (older.length > 0) return;
        try {
            this.setState({ older: (await ask('events', '--limit', '0')).toReversed() });
        } catch (error) {
            this.setState({ refusal: refusalOf(error) });
        }
    }

    render() {
        const { level, older, shown, refusal } = this.state;
        const last = cluster.events.at(-1)?.sequence ?? 0;
        const all = [...cluster.events, ...older.filter(it => it.sequence < last)];
        const sought = this.props.sought.toLowerCase();
        const isWanted = (/** @type {ClusterEvent} */ it) =>
            (level === '' || it.level !== 'Information') &&
            `${it.text} ${it.subject_name} ${it.account}`.toLowerCase().includes(sought);
        const rows = all.filter(isWanted);
        const choose = (/** @type {any} */ event) => this.setState({ level: event.target.value });
        return h(
            'div',
            { class: 'tables' },
            h(
                'p',
                { class: 'filter' },
                h(
                    'select',
                    { 'aria-label': 'Level', onChange: choose },
                    h('option', { value: '' }, 'All events'),
                    h('option', { value: 'Warning' }, 'Warnings and errors'),
                ),
            ),
            refusal && refused(refusal),
            h('ol', { class: 'events' }, rows.slice(0, shown).map(event)),
            (older.length === 0 || rows.length > shown) &&
                h('button', { type: 'button', onClick: () => this.more() }, 'Show older events'),
        );
    }
}
