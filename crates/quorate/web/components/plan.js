// Renders a plan, and changes to the configuration.

import { counted, duration, valueText } from '../format.js';
import { h } from '../vendor/preact.js';
import { ROWS_MAX, remainder, table } from './elements.js';

const ACCESS_LIST = 'Security Descriptor';
/** @type {Record<string, string>} */
const VERBS = { made: 'New', changed: 'Change to', deleted: 'Deletion of' };

/** @param {PlanView} plan */
export const planSummary = plan => [
    plan.notes.map(note => h('p', { class: 'note' }, note)),
    changeList(plan.changes),
    effects(plan),
];

/** @param {PlanView} plan */
function effects({ groups, notes, quorum_lost: isQuorumLost, duration_ms: durationMs, at_rest: isAtRest }) {
    if (groups.length === 0 && !isQuorumLost)
        return notes.length === 0 && h('p', null, 'No group moves, stops or starts.');
    const isStopped = (/** @type {PlannedGroupView} */ it) =>
        ['stops', 'goes', 'deleted'].includes(it.effect) && it.state_before !== 'Offline';
    const stopped = groups.filter(isStopped);
    return [
        isQuorumLost &&
            h('p', { class: 'bad' }, h('strong', null, 'The remaining nodes have no majority, so everything stops.')),
        h(
            'p',
            null,
            h('strong', null, `${counted(groups.length, 'group')} would change`),
            stopped.length > 0 && h('strong', { class: 'bad' }, `, ${stopped.length} would stop`),
            isAtRest && durationMs ? `. Estimated time: ${duration(durationMs)}.` : '.',
        ),
        table('Groups in the plan', [...stopped, ...groups.filter(it => !isStopped(it))].slice(0, ROWS_MAX), {
            Group: it => it.name,
            Effect: it => [
                it.effect === 'goes' ? 'moves without running' : it.effect,
                it.because && `, because ${it.because}`,
            ],
            Node: it => [...new Set([it.from, it.to])].filter(Boolean).join(' → '),
            Downtime: it => ['moves', 'restarts'].includes(it.effect) && duration(it.lasts_ms),
        }),
        remainder(groups),
    ];
}

/** @param {ChangedObjectView[]} objects */
export function changeList(objects) {
    const shown = (/** @type {unknown} */ value) => valueText(value) || 'none';
    const item = (/** @type {ChangedObjectView} */ { kind, name, fate, values }) =>
        h(
            'li',
            { class: fate },
            `${VERBS[fate]} ${kind.replace('_', ' ')} `,
            h('strong', null, name),
            fate !== 'deleted' &&
                values.map(({ name, text, ...value }) => {
                    // Only the text has the accounts of an access list.
                    const [before, after] = name === ACCESS_LIST ? text.split(' -> ') : [value.before, value.after];
                    return h(
                        'div',
                        null,
                        `${name}: `,
                        fate === 'changed' && [h('del', null, shown(before)), ' → '],
                        h('ins', null, shown(after)),
                    );
                }),
        );
    return [h('ul', { class: 'changes' }, objects.slice(0, ROWS_MAX).map(item)), remainder(objects)];
}
