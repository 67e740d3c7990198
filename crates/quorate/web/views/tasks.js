// Scheduled tasks with their last results.

import { useQuery } from '../api/query.js';
import { action, actionBar } from '../components/actions.js';
import { section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { badge, counted, timestamp, workloadBadge } from '../format.js';
import { panelLink } from '../router.js';
import { h } from '../vendor/preact.js';

/** The result of a run causes no event. */
const POLL_INTERVAL_MS = 2_000;
const FIELDS = { properties: { resourceType: 'Scheduled Task' } };
/** Any other result says why the run has failed. @type {Record<string, string>} */
const RESULTS = { running: 'Running', succeeded: 'Succeeded' };

export function TasksView() {
    return section(
        'Scheduled tasks',
        whenLoaded(useQuery('task-list', {}, { pollMs: POLL_INTERVAL_MS }), taskTable),
        action('Schedule a task', 'task-create', {}, { fields: FIELDS }),
    );
}

/** @param {RunView} run */
const runLine = ({ started, node, result }) =>
    h(
        'div',
        null,
        badge(RESULTS[result] ?? 'Failed'),
        ' ',
        timestamp(started),
        ` on ${node}`,
        !RESULTS[result] && `: ${result}`,
    );

/** @param {TaskView} task */
function lastResults({ runs }) {
    const [last, ...earlier] = runs.toReversed().map(runLine);
    return [
        last ?? 'No runs yet',
        earlier.length > 0 && h('details', null, h('summary', null, counted(earlier.length, 'earlier run')), earlier),
    ];
}

/** @param {TaskView} task */
const taskActions = ({ name: task, state, schedule, command, runs }) =>
    actionBar(
        state === 'Online' && runs.at(-1)?.result !== 'running' && action('Run now', 'task-run', { task }),
        action(
            'Edit',
            'task-set',
            { task },
            { primary: ['schedule', 'command'], fields: FIELDS, values: { schedule, command } },
        ),
        action('Delete', 'task-delete', { task }),
    );

/** @param {TaskView[]} tasks */
const taskTable = tasks =>
    table(
        'Scheduled tasks',
        tasks,
        {
            Task: it => panelLink('resource', it.name),
            Schedule: it => h('code', null, it.schedule),
            Command: it => h('code', null, it.command),
            // Online would look like a good result.
            Owner: it => [it.owner, it.state !== 'Online' && [' ', workloadBadge(it.state)]],
            'Last results': lastResults,
            Actions: taskActions,
        },
        'No tasks. A task runs a command on one node, on a schedule.',
    );
