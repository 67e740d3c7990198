// The panel of a resource.

import { isPermitted } from '../api/operations.js';
import { useQuery } from '../api/query.js';
import { action, actionBar, maintenanceAction } from '../components/actions.js';
import { facts, hint } from '../components/elements.js';
import { ResourceLog } from '../components/log.js';
import { whenLoaded } from '../components/messages.js';
import { Properties } from '../components/properties.js';
import { byteSize, duration, workloadBadge } from '../format.js';
import { openPanel, panelLink } from '../router.js';
import { findGroup, nodeNames } from '../state.js';
import { h } from '../vendor/preact.js';
import { HistoryView } from '../views/history.js';
import { diagnosis, ObjectEvents, panelTitle, tabs } from './parts.js';

/** @param {PanelProps} props */
export function ResourcePanel({ name, tab }) {
    const shown = useQuery('resource-show', { resource: name });
    const explained = useQuery('explain', { name, kind: 'resource' });
    const { data } = shown;
    return [
        panelTitle(
            data?.name ?? 'Resource',
            data && [
                workloadBadge(data.state),
                data.owner && [' on ', panelLink('node', data.owner)],
                ' in ',
                panelLink('group', data.group, data.group_id),
            ],
        ),
        whenLoaded(shown, resource => [
            resourceActions(resource),
            tabs(tab, {
                summary: () => [
                    whenLoaded(explained, it =>
                        diagnosis(it, resource.state === 'Online' && resource.status_code !== 0),
                    ),
                    settings(resource),
                ],
                properties: () => h(Properties, { kind: 'resource', object: { resource: resource.name } }),
                log: isPermitted('resource-log') && (() => h(ResourceLog, { resource: resource.id })),
                events: () => h(ObjectEvents, { object: `resource:${resource.id}`, explained }),
                history: () => h(HistoryView, { name: resource.name }),
            }),
        ]),
    ];
}

/** @param {ResourceDetailView} resource */
function resourceActions({ id, name, type, state, maintenance, core, group_id: group }) {
    const object = { resource: name };
    const [isOnline, isStopped] = [state === 'Online', state === 'Offline' || state === 'Failed'];
    return actionBar(
        isStopped && action('Bring online', 'resource-online', object),
        !state.startsWith('Offline') && action('Take offline', 'resource-offline', object),
        isOnline && action('Restart', 'resource-restart', object),
        isOnline && type === 'Scheduled Task' && action('Run now', 'task-run', { task: name }),
        isOnline && action('Simulate a failure', 'resource-fail', object),
        maintenanceAction('resource', name, maintenance),
        action('Rename', 'resource-rename', object, { values: { name }, onApplied: () => openPanel('resource', id) }),
        isStopped &&
            !core &&
            action('Delete', 'resource-delete', object, { onApplied: () => openPanel('group', group) }),
    );
}

/** @param {ResourceDetailView} resource */
function settings({ name, type, group, group_id: groupId, core, dependencies, possible_owners: owners, usage }) {
    const object = { resource: name };
    const siblings = findGroup(groupId)?.resources.filter(it => it !== name) ?? [];
    const among = (/** @type {boolean} */ isProvider) =>
        siblings.filter(it => Boolean(dependencies?.includes(`[${it}]`)) === isProvider);
    const editDependencies = action('Edit', 'resource-depend', object, {
        title: 'Edit dependencies',
        primary: ['add', 'remove'],
        fields: { add: { choices: among(false) }, remove: { choices: among(true) }, on: { label: 'Expression' } },
    });
    const key = (/** @type {string} */ node) => `node-${node}`;
    const editOwners = action('Edit', 'resource-owners', object, {
        title: 'Edit possible owners',
        form: nodeNames().map(node => ({ name: key(node), label: node, type: 'boolean' })),
        values: Object.fromEntries(owners.map(node => [key(node), true])),
        toRequest: checked => ({
            add: nodeNames().filter(it => checked[key(it)] && !owners.includes(it)),
            remove: owners.filter(it => !checked[key(it)]),
        }),
    });
    return [
        facts([
            ['Type', type],
            [
                'Group',
                group,
                !core && action('Change', 'resource-move-to-group', object, { title: 'Change the group' }),
            ],
            ['Depends on', dependencies ?? 'nothing', siblings.length > 0 && editDependencies],
            ['Possible owners', owners.join(', '), editOwners],
        ]),
        usage &&
            hint(
                `It uses ${byteSize(usage.memory_bytes)} of memory, and has used ${duration(usage.cpu_ms)} of CPU time.`,
            ),
    ];
}
