// Charts of lease margins and replication lag. Each series has a small chart, and those of one kind share their axes.

import { useQuery } from '../api/query.js';
import { byteSize, duration } from '../format.js';
import { h } from '../vendor/preact.js';
import { hint } from './elements.js';
import { whenLoaded } from './messages.js';
import { nodeColour } from './timeline.js';

const SAMPLE_INTERVAL_MS = 10_000;
const MEASURES = {
    lease_margin_ms: { format: duration, worst: Math.min, worstName: 'lowest' },
    replication_lag_bytes: { format: byteSize, worst: Math.max, worstName: 'highest' },
};

/** @param {{ measure: keyof TrendsView, node?: string }} props */
export function TrendCharts({ measure, node }) {
    const { format, worst, worstName } = MEASURES[measure];
    const query = useQuery('trends', {}, { pollMs: SAMPLE_INTERVAL_MS / 2, isCostly: true });
    return whenLoaded(measure === 'lease_margin_ms' && !node ? query : { ...query, note: null }, trends => {
        const all = trends[measure].filter(it => it.samples.length > 0 && (!node || it.node === node));
        const [times, values] = [0, 1].map(axis => all.flatMap(series => series.samples.map(sample => sample[axis])));
        const [from, to, top] = [Math.min(...times) - SAMPLE_INTERVAL_MS, Math.max(...times), Math.max(0, ...values)];
        const x = (/** @type {number} */ time) => ((100 * (time - from)) / (to - from)).toFixed(2);
        // Each sample covers the interval before it, so a time without samples stays empty.
        const column = (/** @type {number[]} */ [time, value]) =>
            `M${x(time - 1.02 * SAMPLE_INTERVAL_MS)} 100V${(98 - (98 * value) / (top || 1)).toFixed(1)}H${x(time)}V100Z`;
        const chart = (/** @type {SeriesView} */ { node, resource, samples }) =>
            h(
                'figure',
                { style: nodeColour(node) },
                h(
                    'figcaption',
                    null,
                    h('strong', null, resource ? `${resource} on ${node}` : node),
                    ` ${worstName} ${format(worst(...samples.map(([, value]) => value)))}`,
                ),
                h(
                    'svg',
                    { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
                    h('path', { d: samples.map(column).join('') }),
                ),
            );
        if (all.length === 0) return hint('No samples yet.');
        return [
            h('div', { class: 'charts' }, all.map(chart)),
            hint(`The last ${duration(to - from)}, on a scale from 0 to ${format(top)}.`),
        ];
    });
}
