// Pictures of the past: which group ran where, and where each failover spent its time.

import { duration, timestamp } from '../format.js';
import { panelLink } from '../router.js';
import { findNode } from '../state.js';
import { h } from '../vendor/preact.js';
import { hint } from './elements.js';
import { ruleLink } from './messages.js';

/** What happens until each phase is reached. @type {Record<string, string>} */
const STAGES = {
    lease_end: 'lease runs out',
    decided: 'decision',
    committed: 'commit',
    started: 'dispatch',
    online: 'start',
};
const SPAN_MIN_MS = 10_000;
/** Neither red nor green, which stand for states. */
const NODE_HUES = [60, 218, 280, 182, 38, 315, 248, 198];

/** @param {number} fraction */
const percent = fraction => `${(100 * fraction).toFixed(2)}%`;

/** @param {string} node */
export const nodeColour = node => ({ '--hue': String(NODE_HUES[(findNode(node)?.id ?? 0) % NODE_HUES.length]) });

/** @param {PeriodView[]} periods @param {number} [spanMs] by default, since the oldest start */
export function timelineChart(periods, spanMs) {
    const starts = periods.flatMap(({ start }) => (start ? Date.parse(start) : []));
    // The browser's clock may be behind that of the cluster.
    const now = Math.max(Date.now(), ...starts);
    const span = spanMs ?? Math.max(SPAN_MIN_MS, 1.05 * (now - Math.min(now, ...starts)));
    const position = (/** @type {string} */ time) => Math.max(0, Math.min(1, 1 - (now - Date.parse(time)) / span));
    const bar = (/** @type {PeriodView} */ { node, start, end, cause }) => {
        const [from, to] = [start ? position(start) : 0, end ? position(end) : 1];
        const style = { right: percent(1 - to), width: percent(to - from), ...nodeColour(node) };
        const times = h(
            'span',
            { class: 'unseen' },
            start && [' from ', timestamp(start)],
            end && [' until ', timestamp(end)],
        );
        return to > 0 && h('li', { style, title: cause ?? node }, node, times);
    };
    const rows = [...Map.groupBy(periods, period => period.group_id)].map(([id, own]) => [
        panelLink('group', own[0].group, id),
        h('ol', null, own.map(bar)),
    ]);
    const ticks = [3, 2, 1].map(thirds => timestamp(new Date(now - (span * thirds) / 3).toISOString()));
    return rows.length === 0
        ? hint('No run is recorded.')
        : h('div', { class: 'timeline' }, rows, h('div', { class: 'axis quiet' }, ticks, h('span', null, 'now')));
}

/** The latest moves and failures, each with its cause, downtime and phases. @param {PeriodView[]} periods @param {number} limit */
export function failoverList(periods, limit) {
    const moves = periods
        .map((it, nth) => ({ ...it, down: periods[nth - 1]?.group_id === it.group_id ? periods[nth - 1].end : null }))
        .filter(period => period.cause)
        .toSorted((a, b) => Date.parse(b.start ?? '') - Date.parse(a.start ?? ''));
    const item = (/** @type {(typeof moves)[0]} */ { down, start, cause, rule, phases }) =>
        h(
            'li',
            null,
            timestamp(down ?? start),
            ` ${cause}`,
            down && start && ` It was down for ${duration(Date.parse(start) - Date.parse(down))}.`,
            ruleLink(rule),
            phaseBar(phases),
        );
    return h('ol', { class: 'failovers' }, moves.slice(0, limit).map(item));
}

/** @param {Record<string, number>} phases milliseconds since the first one */
export function phaseBar(phases) {
    const points = Object.entries(phases);
    if (points.length < 2) return null;
    const stages = points.slice(1).map(([phase, ms], nth) => ({
        phase,
        // After a request, the group stops before it gets a new owner.
        name: points[nth][0] === 'requested' ? 'stop' : (STAGES[phase] ?? phase),
        ms: ms - points[nth][1],
    }));
    return h(
        'div',
        { class: 'phases' },
        h(
            'div',
            { class: 'bar' },
            stages.map(({ phase, ms }) => h('span', { 'data-phase': phase, style: { flexGrow: ms } })),
        ),
        h('strong', null, duration(points.at(-1)?.[1])),
        stages.map(({ phase, name, ms }) => h('small', { 'data-phase': phase }, ` ${name} ${duration(ms)}`)),
    );
}
