// The overview, for an administrator who has just been paged: what is wrong, what runs where, and what has moved.

import { useQuery } from '../api/query.js';
import { hint, listSection, section } from '../components/elements.js';
import { suggestion, whenLoaded } from '../components/messages.js';
import { nodeMap, voteBar } from '../components/node-map.js';
import { failoverList, timelineChart } from '../components/timeline.js';
import { badge, counted, timestamp, toLabel } from '../format.js';
import { currentRoute, panelLink } from '../router.js';
import { allHeld, allProblems, cluster, isStateStale } from '../state.js';
import { h } from '../vendor/preact.js';

const PROBLEMS_MAX = 8;
const TIMELINE_GROUPS = 6;

export function OverviewView() {
    const { quorum, findings, complete } = cluster;
    const periods = useQuery('timeline', complete ? { limit: TIMELINE_GROUPS } : null, { pollMs: 5_000 });
    if (!quorum) return hint('Loading …');
    const problems = allProblems();
    // The groups arrive last, and there may be thousands, so the nodes are shown without waiting for them.
    return [
        complete
            ? !isStateStale() && verdict(quorum, problems.length)
            : h('p', { class: 'verdict', 'data-tone': 'off' }, 'Loading the groups …'),
        h('ul', { class: 'problems' }, problems.slice(0, PROBLEMS_MAX).map(problem)),
        problems.length > PROBLEMS_MAX && moreProblems(problems.slice(PROBLEMS_MAX)),
        section('Nodes', [nodeMap(), voteBar(quorum)]),
        section(
            'Where groups ran',
            whenLoaded(periods, all => [timelineChart(all), failoverList(all, 2)]),
        ),
        listSection(
            'Paused, locked or in maintenance',
            allHeld().map(it => [nameOf(it), ` is ${it.how}`, it.since && [' since ', timestamp(it.since)]]),
        ),
        findings.length > 0 &&
            h(
                'details',
                null,
                h('summary', null, counted(findings.length, 'recommendation')),
                h(
                    'ul',
                    null,
                    findings.map(it =>
                        h('li', null, it.node && h('strong', null, `${it.node}: `), `${it.text} `, suggestion(it.next)),
                    ),
                ),
            ),
    ];
}

/** @param {QuorumView} quorum @param {number} problems */
function verdict({ losses_left: left }, problems) {
    const margin =
        left === 0 ? 'Losing a node may break quorum.' : `The cluster can lose ${counted(left, 'more node')}.`;
    const headline = problems === 0 ? 'Everything is running as expected' : counted(problems, 'problem');
    return h(
        'p',
        { class: 'verdict', 'data-tone': problems === 0 ? 'good' : 'bad' },
        h('strong', null, `${headline}. `),
        margin,
    );
}

/** @param {{ kind: string, name: string }} object */
const nameOf = ({ kind, name }) => (['group', 'node', 'resource'].includes(kind) ? panelLink(kind, name) : name);

/** The cause of the open object is in its panel. @param {Problem} it */
function problem(it) {
    const { kind, name } = currentRoute();
    const isOpen = kind === it.kind && (cluster.groups.get(name)?.name ?? name) === it.name;
    return h(
        'li',
        null,
        badge(toLabel(it.state)),
        ' ',
        h('strong', null, nameOf(it)),
        it.cause && !isOpen && ` ${it.cause}`,
    );
}

/** Groups have a view that can list thousands. @param {Problem[]} problems */
function moreProblems(problems) {
    const others = problems.filter(it => it.kind !== 'group');
    const groups = problems.length - others.length;
    return h(
        'details',
        null,
        h('summary', null, `${problems.length} more`),
        h('ul', null, others.map(problem)),
        groups > 0 && h('a', { href: '#/groups' }, counted(groups, 'more group')),
    );
}
