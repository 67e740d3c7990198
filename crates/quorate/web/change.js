// The dialog for a change: shows the plan first, and then applies exactly that plan.

import { ask, refusalOf } from './door.js';
import { refused } from './explanation.js';
import { table } from './grid.js';
import { Component, h } from './preact.js';
import { commandLine, counted, lasting } from './words.js';

/** The maximum number of rows shown for a plan. */
const ROWS_MAX = 200;

/**
 * A command line without `quorate`, and an optional choice, whose value is appended to it.
 * @typedef {{ title: string, words: string[], choice?: { label: string, of: [string, string][] } }} Change
 */

/** @type {ChangeDialog | null} */
let dialog = null;

/** Shows the plan of a change, and applies it on confirmation. @param {Change} asked */
export const change = asked => dialog?.begin(asked);

/**
 * @typedef {object} State
 * @property {Change | null} asked
 * @property {string} chosen
 * @property {string} reason
 * @property {Plan | null} plan
 * @property {Refusal | null} refusal
 * @property {boolean} isBusy
 * @property {boolean} isOutdated
 */
/** @type {State} */
const CLOSED = { asked: null, chosen: '', reason: '', plan: null, refusal: null, isBusy: false, isOutdated: false };

/** @extends {Component<{}, State>} */
export class ChangeDialog extends Component {
    constructor() {
        super();
        this.state = CLOSED;
        /** @type {HTMLDialogElement | null} */
        this.element = null;
        /** Counts the plan requests, so that a late response to an earlier one is dropped. */
        this.asked = 0;
    }

    componentDidMount() {
        dialog = this;
    }

    componentWillUnmount() {
        dialog = null;
    }

    componentDidUpdate() {
        // Open the dialog only after it has content that can take the focus.
        if (this.state.asked && !this.element?.open) this.element?.showModal();
    }

    /** @param {Change} asked */
    begin(asked) {
        this.setState({ ...CLOSED, asked });
        this.plan(asked, asked.choice?.of[0][0] ?? '');
    }

    /** @param {Change} asked @param {string} chosen */
    words(asked, chosen) {
        return chosen ? [...asked.words, chosen] : asked.words;
    }

    /** @param {Change} asked @param {string} chosen */
    async plan(asked, chosen) {
        this.asked += 1;
        const question = this.asked;
        this.setState({ chosen, plan: null, refusal: null });
        /** @type {Partial<State>} */
        let answer;
        try {
            answer = { plan: await ask('--plan', ...this.words(asked, chosen)) };
        } catch (error) {
            answer = { refusal: refusalOf(error) };
        }
        if (question === this.asked) this.setState(answer);
    }

    /** @param {Event} event */
    async carryOut(event) {
        event.preventDefault();
        const { asked, chosen, reason, plan, isBusy } = this.state;
        if (!asked || !plan?.token || isBusy) return;
        this.setState({ isBusy: true, refusal: null });
        const why = reason ? [`--reason=${reason}`] : [];
        try {
            await ask(`--if-unchanged=${plan.token}`, ...why, ...this.words(asked, chosen));
            this.element?.close();
        } catch (error) {
            const refusal = refusalOf(error);
            const isOutdated = refusal.name === 'ERROR_REVISION_MISMATCH';
            this.setState({ refusal, isBusy: false, isOutdated });
            if (isOutdated) this.plan(asked, chosen);
        }
    }

    render() {
        const { asked, chosen, reason, plan, refusal, isBusy, isOutdated } = this.state;
        const choice = asked?.choice;
        const choose = (/** @type {any} */ event) => asked && this.plan(asked, event.target.value);
        const options = choice?.of.map(([value, name]) => h('option', { value, selected: value === chosen }, name));
        const content = asked && [
            h('h2', { id: 'change-title' }, asked.title),
            choice && h('label', null, `${choice.label} `, h('select', { onChange: choose }, options)),
            isOutdated &&
                h('p', { role: 'alert' }, 'The cluster has changed, so nothing was done. This is the new plan:'),
            h('section', { 'aria-live': 'polite', 'aria-busy': !plan && !refusal }, this.outcome(plan, refusal)),
            h(
                'label',
                null,
                'Reason (recorded in the event) ',
                h('input', {
                    value: reason,
                    maxLength: 512,
                    onInput: (/** @type {any} */ event) => this.setState({ reason: event.target.value }),
                }),
            ),
            h('pre', null, commandLine(this.words(asked, chosen))),
            h(
                'p',
                { class: 'buttons' },
                h('button', { type: 'submit', class: 'do', disabled: !plan?.token || isBusy }, 'Apply'),
                h('button', { type: 'button', onClick: () => this.element?.close() }, 'Cancel'),
            ),
        ];
        return h(
            'dialog',
            {
                'aria-labelledby': 'change-title',
                ref: (/** @type {HTMLDialogElement | null} */ element) => {
                    this.element = element;
                },
                onClose: () => this.setState(CLOSED),
            },
            h('form', { onSubmit: (/** @type {Event} */ event) => this.carryOut(event) }, content),
        );
    }

    /** @param {Plan | null} plan @param {Refusal | null} refusal */
    outcome(plan, refusal) {
        if (refusal) return refused(refusal);
        return plan ? planned(plan) : h('p', { class: 'quiet' }, 'Calculating the plan …');
    }
}

/** Renders a plan. @param {Plan} plan */
export function planned(plan) {
    const { groups, quorum_lost: isLost, duration_ms: duration, at_rest: atRest } = plan;
    const stops = groups.filter(({ effect }) => ['stops', 'goes', 'deleted'].includes(effect));
    const columns = [
        { name: 'Group', cell: (/** @type {PlannedGroup} */ it) => it.name },
        { name: 'Effect', cell: (/** @type {PlannedGroup} */ it) => (it.effect === 'goes' ? 'stops' : it.effect) },
        {
            name: 'Node',
            cell: (/** @type {PlannedGroup} */ it) => (it.from === it.to ? it.to : `${it.from ?? ''} → ${it.to ?? ''}`),
        },
        {
            name: 'Downtime',
            cell: (/** @type {PlannedGroup} */ it) => (it.effect === 'changes' ? '' : lasting(it.lasts_ms)),
        },
        { name: 'Reason', class: 'text', cell: (/** @type {PlannedGroup} */ it) => it.because },
    ];
    if (groups.length === 0 && !isLost) return h('p', null, 'No group moves, stops or starts.');
    return [
        isLost &&
            h('p', { class: 'bad' }, h('strong', null, 'The remaining nodes have no majority, so everything stops.')),
        h(
            'p',
            null,
            h('strong', null, `${counted(groups.length, 'group')} would change`),
            stops.length > 0 && h('strong', { class: 'bad' }, `, ${stops.length} would stop`),
            atRest && duration != null ? `. Estimated time: ${lasting(duration)}.` : '.',
        ),
        table('Plan', columns, [...stops, ...groups.filter(it => !stops.includes(it))].slice(0, ROWS_MAX)),
        groups.length > ROWS_MAX && h('p', { class: 'quiet' }, `and ${groups.length - ROWS_MAX} more`),
    ];
}
