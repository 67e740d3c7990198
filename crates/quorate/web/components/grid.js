// A long list, of which only the visible rows are drawn. The list itself keeps the focus, so a row that changes or goes
// never takes it away.

import { Component, h } from '../vendor/preact.js';

const ROW_PX = 30;
/** Extra rows rendered above and below the visible ones. */
const SPARE_ROWS = 6;
const HEAD_PX = 30;

/**
 * @template T
 * @typedef {object} GridProps
 * @property {string} label
 * @property {Column<T>[]} columns
 * @property {T[]} rows
 * @property {(row: T) => string | number} keyOf
 * @property {(row: T) => void} open
 * @property {string | number | null} [shown] the key of the open row
 * @property {string} [none] the text for an empty list
 */

/** @typedef {{ top: number, height: number, at: string | number | null }} State */

/**
 * @template T
 * @extends {Component<GridProps<T>, State>}
 */
export class Grid extends Component {
    /** @type {HTMLElement | null} */
    element = null;

    constructor() {
        super();
        this.state = { top: 0, height: 600, at: null };
        this.sized = new ResizeObserver(() => this.measure());
    }

    measure() {
        if (this.element) this.setState({ top: this.element.scrollTop, height: this.element.clientHeight });
    }

    componentDidMount() {
        if (this.element) this.sized.observe(this.element);
    }

    componentWillUnmount() {
        this.sized.disconnect();
    }

    /** The index of the current row. It stays current when the order changes. */
    position() {
        const { rows, keyOf } = this.props;
        const found = rows.findIndex(row => keyOf(row) === this.state.at);
        return found < 0 && rows.length > 0 ? 0 : found;
    }

    /** @param {number} to */
    go(to) {
        const { rows, keyOf } = this.props;
        const row = rows[Math.max(0, Math.min(to, rows.length - 1))];
        if (!row || !this.element) return;
        const top = rows.indexOf(row) * ROW_PX;
        const { scrollTop, clientHeight } = this.element;
        if (top < scrollTop) this.element.scrollTop = top;
        if (top + ROW_PX + HEAD_PX > scrollTop + clientHeight)
            this.element.scrollTop = top + ROW_PX + HEAD_PX - clientHeight;
        this.setState({ at: keyOf(row) });
        this.measure();
    }

    /** @param {KeyboardEvent} event */
    onKey(event) {
        const page = Math.max(1, Math.floor(this.state.height / ROW_PX) - 2);
        const at = this.position();
        /** @type {Record<string, number>} */
        const steps = {
            ArrowDown: at + 1,
            ArrowUp: at - 1,
            PageDown: at + page,
            PageUp: at - page,
            Home: 0,
            End: Infinity,
        };
        if (event.key in steps) this.go(steps[event.key]);
        else if (event.key === 'Enter' || event.key === ' ') this.open(this.props.rows[at]);
        else return;
        event.preventDefault();
    }

    /** @param {T | undefined} row */
    open(row) {
        if (row === undefined) return;
        this.setState({ at: this.props.keyOf(row) });
        this.props.open(row);
    }

    render() {
        const { label, columns, rows, keyOf, shown, none } = this.props;
        const { top, height } = this.state;
        const at = this.position();
        const first = Math.max(0, Math.floor(top / ROW_PX) - SPARE_ROWS);
        const visible = rows.slice(first, Math.ceil((top + height) / ROW_PX) + SPARE_ROWS);
        const id = (/** @type {T} */ row) => `row-${keyOf(row)}`;
        const isDrawn = at >= first && at < first + visible.length;
        const drawn = visible.map((row, nth) =>
            h(
                'div',
                {
                    key: keyOf(row),
                    id: id(row),
                    role: 'row',
                    class: `row ${first + nth === at ? 'at' : ''}`,
                    'aria-rowindex': first + nth + 2,
                    'aria-selected': keyOf(row) === shown,
                    style: { top: `${(first + nth) * ROW_PX}px` },
                    onClick: () => this.open(row),
                },
                columns.map(column => h('div', { role: 'gridcell', class: column.class }, column.cell(row))),
            ),
        );
        const heads = columns.map(column => h('div', { role: 'columnheader', class: column.class }, column.name));
        return h(
            'div',
            {
                class: 'grid',
                role: 'grid',
                tabIndex: 0,
                'aria-label': label,
                'aria-rowcount': rows.length + 1,
                'aria-activedescendant': isDrawn ? id(rows[at]) : undefined,
                ref: (/** @type {HTMLElement | null} */ element) => {
                    this.element = element;
                },
                onScroll: () => this.measure(),
                onKeyDown: (/** @type {KeyboardEvent} */ event) => this.onKey(event),
            },
            h(
                'div',
                { role: 'rowgroup', class: 'head' },
                h('div', { role: 'row', class: 'row', 'aria-rowindex': 1 }, heads),
            ),
            rows.length > 0
                ? h('div', { role: 'rowgroup', class: 'rows', style: { height: `${rows.length * ROW_PX}px` } }, drawn)
                : h('div', { role: 'row' }, h('div', { role: 'gridcell', class: 'none' }, none ?? 'No entries.')),
        );
    }
}
