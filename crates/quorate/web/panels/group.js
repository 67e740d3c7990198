// The panel of a group.

import { isPermitted } from '../api/operations.js';
import { MOVE_IS_QUEUED } from '../api/outcome.js';
import { usePlan, useQuery } from '../api/query.js';
import { action, actionBar, maintenanceAction, moveAction } from '../components/actions.js';
import { dependencyGraph } from '../components/dependency-graph.js';
import { facts, listSection, section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { editProperty, Properties } from '../components/properties.js';
import { failoverList, timelineChart } from '../components/timeline.js';
import { workloadBadge } from '../format.js';
import { closePanel, openPanel, panelLink } from '../router.js';
import { findGroup } from '../state.js';
import { h } from '../vendor/preact.js';
import { HistoryView } from '../views/history.js';
import { diagnosis, ObjectEvents, panelTitle, statement, tabs } from './parts.js';

/** @param {PanelProps} props */
export function GroupPanel({ name, tab }) {
    const shown = useQuery('group-show', { group: name });
    const explained = useQuery('explain', { name, kind: 'group' });
    const properties = useQuery('group-properties', { group: name }).data ?? [];
    // The stream of changes is faster than a query.
    const live = findGroup(shown.data?.id ?? name);
    const url = shown.data?.url;
    const link = url && [
        ' ',
        /^https?:/.test(url) ? h('a', { href: url, rel: 'noreferrer', target: '_blank' }, url) : url,
    ];
    return [
        panelTitle(
            live?.name ?? name,
            live && workloadBadge(live.state),
            live?.owner && !shown.data?.copies && [' on ', panelLink('node', live.owner)],
            link,
        ),
        whenLoaded(shown, group => [
            explained.data &&
                properties.length > 0 &&
                h(GroupActions, { group: { ...group, ...live }, explained: explained.data, properties }),
            tabs(tab, {
                summary: () => h(GroupSummary, { group, explained }),
                placement: () => h(GroupPlacement, { group, explained, properties }),
                properties: () => h(Properties, { kind: 'group', object: { group: group.name } }),
                events: () => h(ObjectEvents, { object: `group:${group.id}`, explained }),
                history: () => h(HistoryView, { name: group.name }),
            }),
        ]),
    ];
}

/** @param {{ group: GroupDetailView & Standing, explained: ExplanationView, properties: PropertyView[] }} props */
function GroupActions({ group, explained, properties }) {
    const { name, state } = group;
    const object = { group: name };
    const isSet = (/** @type {string} */ name) => properties.some(it => it.name === name && it.value);
    const [isPinned, isCopy, hasResources] = [isSet('LockedFromMoving'), isSet('CopyOf'), group.resources.length > 0];
    const isMovable = !group.copies && !isCopy;
    const targets = explained.nodes.flatMap(it => (it.possible && it.node && it.node !== group.owner ? it.node : []));
    // Only the plan tells whether a pending group is moving or merely starting.
    const mayBeMoving = state === 'Pending' || (group.status_information & MOVE_IS_QUEUED) !== 0;
    const cancellation = usePlan('group-cancel', mayBeMoving && isPermitted('group-cancel') ? object : null);
    return actionBar(
        isMovable && !isPinned && state !== 'Pending' && moveAction('group', name, targets),
        hasResources &&
            ['Offline', 'Failed', 'PartialOnline'].includes(state) &&
            action('Bring online', 'group-online', object),
        (state !== 'Offline' || group.persistent_state === 1) && action('Take offline', 'group-offline', object),
        state === 'Online' && hasResources && action('Restart', 'group-restart', object),
        cancellation.data && action('Cancel the move', 'group-cancel', object),
        hasResources && maintenanceAction('group', name, group.maintenance),
        isMovable && (isPinned ? action('Unpin', 'group-unpin', object) : action('Pin', 'group-pin', object)),
        !isCopy &&
            action('Rename', 'group-rename', object, {
                values: { name },
                onApplied: () => openPanel('group', group.id),
            }),
        !isCopy &&
            !group.core &&
            action('Delete', 'group-delete', { ...object, force: hasResources }, { onApplied: closePanel }),
    );
}

/** @param {{ group: GroupDetailView, explained: Query<ExplanationView> }} props */
function GroupSummary({ group, explained }) {
    const periods = useQuery('timeline', { group: group.id }, { pollMs: 5_000 });
    const types = useQuery('resource-type-list', isPermitted('resource-create') ? {} : null, { isCostly: true });
    const fields = { type: { suggestions: types.data?.map(it => it.name) } };
    return [
        whenLoaded(explained, diagnosis),
        section(
            'Resources',
            dependencyGraph(group.resource_details),
            action('Add a resource', 'resource-create', { group: group.name }, { primary: ['properties'], fields }),
        ),
        group.copies
            ? section(
                  'Copies',
                  table('Copies', group.copies, {
                      Copy: it => panelLink('group', it.name, it.id),
                      State: it => workloadBadge(it.state),
                  }),
              )
            : section(
                  'Where it ran',
                  whenLoaded(periods, all => [timelineChart(all), failoverList(all, 3)]),
              ),
    ];
}

/** @param {{ group: GroupDetailView, explained: Query<ExplanationView>, properties: PropertyView[] }} props */
function GroupPlacement({ group, explained, properties }) {
    const [checks, rules] = [useQuery('node-check-list'), useQuery('affinity-list')];
    const object = { group: group.name };
    const { preferred_owners: preferred, forbidden_nodes: forbidden, depends_on: providers } = group;
    const checksProperty = properties.find(it => it.name === 'NodeChecks');
    const ruleNames = (/** @type {boolean} */ isMember) =>
        rules.data?.filter(it => it.groups.includes(group.name) === isMember).map(it => it.name) ?? [];
    const [memberOf, otherRules] = [ruleNames(true), ruleNames(false)];
    const names = (/** @type {string[]} */ list) => list.join(', ') || 'none';
    return [
        facts([
            [
                'Preferred owners',
                names(preferred),
                action('Edit', 'group-owners', object, {
                    title: 'Edit preferred owners',
                    only: ['nodes'],
                    fields: { nodes: { help: 'The most preferred first' } },
                    values: { nodes: preferred },
                    toRequest: ({ nodes }) => ({ nodes, clear: !nodes }),
                }),
            ],
            [
                'Forbidden nodes',
                names(forbidden),
                action('Forbid', 'group-forbid', object),
                forbidden.length > 0 && action('Allow', 'group-allow', object, { values: { nodes: forbidden } }),
            ],
            [
                'Node checks',
                names(group.node_checks ?? []),
                checksProperty &&
                    editProperty(
                        'group',
                        object,
                        checksProperty,
                        checks.data?.map(it => it.name),
                    ),
            ],
            [
                'Starts after',
                names(providers.concat(group.depends_on_set ?? [])),
                action('Edit', 'group-depend', object, {
                    title: 'Edit dependencies',
                    primary: ['add', 'remove'],
                    fields: { remove: { choices: providers } },
                }),
            ],
            [
                'Affinity rules',
                names(memberOf),
                otherRules.length > 0 &&
                    action(
                        'Join',
                        'affinity-add',
                        { groups: [group.name] },
                        { fields: { rule: { choices: otherRules } } },
                    ),
                memberOf.length > 0 &&
                    action('Leave', 'affinity-remove', object, { fields: { rule: { choices: memberOf } } }),
            ],
        ]),
        whenLoaded(explained, ({ placed, nodes }) => [
            listSection('Why it is on this node', placed ? [statement(placed)] : []),
            listSection('Other nodes', nodes.map(statement)),
        ]),
    ];
}
