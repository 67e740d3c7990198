// The recent past: where the groups ran, the phases of their failovers, and the lease margins.

import { useQuery } from '../api/query.js';
import { dropdown, hint, section } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { failoverList, timelineChart } from '../components/timeline.js';
import { TrendCharts } from '../components/trends.js';
import { cluster } from '../state.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';

const GROUPS_MAX = 30;
const FAILOVERS_MAX = 50;
/** @type {Record<string, number | undefined>} */
const SPANS_MS = {
    'All retained events': undefined,
    'Last 5 minutes': 300_000,
    'Last hour': 3_600_000,
    'Last day': 86_400_000,
};

export function TimelineView() {
    const [span, setSpan] = useState(Object.keys(SPANS_MS)[0]);
    const periods = useQuery('timeline', { limit: GROUPS_MAX }, { pollMs: 5_000 });
    return [
        section(
            'Where groups ran',
            whenLoaded(periods, all => timelineChart(all, SPANS_MS[span])),
            dropdown('Time span', Object.keys(SPANS_MS), span, setSpan),
        ),
        cluster.groups.size > GROUPS_MAX &&
            hint(
                `These are up to ${GROUPS_MAX} groups that have changed last. Each group has its own timeline in its panel.`,
            ),
        section('Lease margins', [
            hint('The time that was left on each lease when it was renewed. At 0, a node stops its groups.'),
            h(TrendCharts, { measure: 'lease_margin_ms' }),
        ]),
        periods.data?.some(it => it.cause) && section('Failovers and moves', failoverList(periods.data, FAILOVERS_MAX)),
    ];
}
