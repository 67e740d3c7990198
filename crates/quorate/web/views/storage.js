// Replicas, shared disks and shared volumes.

import { useQuery } from '../api/query.js';
import { action, actionBar, maintenanceAction, moveAction } from '../components/actions.js';
import { button, section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { TrendCharts } from '../components/trends.js';
import { byteSize, statesByNode, workloadBadge } from '../format.js';
import { panelLink } from '../router.js';
import { groupsByName, nodeNames, refreshQueries } from '../state.js';
import { h } from '../vendor/preact.js';

/** CLUSGROUP_TYPE of the group of the disks that no role uses. */
const AVAILABLE_STORAGE = 2;

export function StorageView() {
    // Each query of the disks makes all nodes scan theirs.
    const disks = useQuery('disk-list', {}, { isCostly: true });
    const [volumes, replicas] = [
        useQuery('volume-list', {}, { pollMs: 10_000 }),
        useQuery('replica-list', {}, { pollMs: 2_000 }),
    ];
    return [
        section('Replicas', whenLoaded(replicas, replicaTable)),
        Boolean(replicas.data?.length) &&
            section('Replication lag', h(TrendCharts, { measure: 'replication_lag_bytes' })),
        section('Shared volumes', whenLoaded(volumes, volumeTable)),
        section(
            'Disks',
            whenLoaded(disks, diskTable),
            button('Scan again', () => refreshQueries()),
        ),
    ];
}

/** @param {ReplicaView[]} replicas */
const replicaTable = replicas =>
    table(
        'Replicas',
        replicas,
        {
            Resource: it => panelLink('resource', it.resource),
            Node: it => it.node,
            Role: it => workloadBadge(it.role),
            Timeline: it => it.timeline,
            Lag: it => it.lag_bytes !== null && byteSize(it.lag_bytes),
            Activity: it => it.problem ?? it.activity,
        },
        'No replicas. A database role can have them.',
    );

/** @param {DiskView} disk */
function diskActions({ id: disk, resource, available }) {
    const group = resource ? groupsByName().find(it => it.resources.includes(resource)) : null;
    const isFree = available || group?.group_type === AVAILABLE_STORAGE;
    return actionBar(
        isFree && action('Add to a group', 'disk-add', { disk }, { primary: ['group', 'mount'] }),
        isFree && action('Share as a volume', 'volume-add', { disk }, { primary: ['name'] }),
        group?.state.endsWith('Online') &&
            action('Grow', 'disk-grow', { disk: resource }, { primary: ['volume', 'size'] }),
    );
}

/** @param {DiskView[]} disks */
const diskTable = disks =>
    table(
        'Disks',
        disks,
        {
            Disk: it => [it.model, ' ', h('span', { class: 'quiet' }, it.id)],
            Size: it => byteSize(it.size_bytes),
            Content: it => it.file_systems.map(({ type, label }) => [type, label].filter(Boolean).join(' ')).join(', '),
            Nodes: it => it.paths.map(({ node, device }) => `${node} ${device}`).join(', '),
            'Reserved by': it => it.reserved_by,
            Use: it =>
                it.resource
                    ? panelLink('resource', it.resource)
                    : (it.paths.find(path => path.obstacle)?.obstacle ?? (it.available && 'available')),
            Actions: diskActions,
        },
        'No shared disks.',
    );

/** @param {VolumeView[]} volumes */
const volumeTable = volumes =>
    table(
        'Shared volumes',
        volumes,
        {
            Volume: it => panelLink('group', it.name),
            Path: it => it.folder,
            Disk: it => it.disk,
            Coordinator: it => (it.maintenance ? `${it.coordinator}, in maintenance mode` : it.coordinator),
            'State by node': it => statesByNode(it.nodes),
            'In use by': it => it.nodes.flatMap(({ node, users }) => (users ? `${users} on ${node}` : [])).join(', '),
            Actions: ({ name: volume, coordinator, maintenance, nodes }) =>
                actionBar(
                    moveAction(
                        'volume',
                        volume,
                        nodeNames(it => it.state === 'Up' && it.name !== coordinator),
                    ),
                    coordinator && action('Grow', 'volume-grow', { volume }, { primary: ['size'] }),
                    maintenanceAction('volume', volume, maintenance),
                    nodes.every(it => !it.users) && action('Stop sharing', 'volume-remove', { volume }),
                ),
        },
        'No shared volumes.',
    );
