// Alerts, their latest deliveries, and the health faults that monitors have reported.

import { useQuery } from '../api/query.js';
import { action, actionBar } from '../components/actions.js';
import { section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { badge, timestamp } from '../format.js';

const DELIVERIES_MAX = 50;
/** The fields of each delivery method. @type {Record<string, string[]>} */
const METHODS = { webhook: ['webhook', 'secret', 'text'], mail: ['mail'], command: ['command', 'user'] };
const LABELS = {
    alert: { label: 'Name' },
    on: {
        label: 'Events',
        help: 'Keywords or event numbers. Default: warning',
        suggestions: [
            'all',
            'warning',
            'error',
            'failover',
            'node-down',
            'node-up',
            'resource-failed',
            'group-failed',
            'quorum',
            'health',
        ],
    },
    for: { label: 'Objects' },
    text: { label: 'Text only' },
};

/** @param {string} method */
const fieldNames = method => ['alert', ...METHODS[method], 'on', 'for', 'at_most'];

export function AlertsView() {
    const [alerts, deliveries, faults] = [
        // The end of a silence causes no event.
        useQuery('alert-list', {}, { pollMs: 5_000 }),
        useQuery('alert-log', {}, { pollMs: 5_000 }),
        useQuery('health-list'),
    ];
    const alternatives = Object.keys(METHODS).map(method => ({
        title: `Alert by ${method}`,
        operation: 'alert-create',
        only: fieldNames(method),
        fields: { ...LABELS, [method]: { isRequired: true } },
    }));
    return [
        section(
            'Alerts',
            whenLoaded(alerts, alertTable),
            action('Create an alert', 'alert-create', {}, { alternatives }),
        ),
        section('Deliveries', whenLoaded(deliveries, deliveryTable)),
        section('Health faults', whenLoaded(faults, faultTable)),
    ];
}

/** @param {AlertView} it */
function alertActions(it) {
    const object = { alert: it.name };
    // The cluster shows only a part of a webhook's URL, so that field starts empty, and keeps its value.
    const values = {
        command: it.command,
        user: it.user,
        mail: it.mail,
        text: it.text_only,
        on: it.events,
        for: it.objects,
        at_most: `${it.at_most}`,
    };
    const fields = { ...LABELS, webhook: { fallback: 'unchanged' } };
    return actionBar(
        action('Edit', 'alert-set', object, { only: fieldNames(it.way), fields, values }),
        it.enabled && action('Test', 'alert-test', object),
        it.enabled &&
            (it.silenced_until
                ? action('End the silence', 'alert-silence', { ...object, for: '0' })
                : action('Silence', 'alert-silence', object, { values: { for: '1h' } })),
        action(it.enabled ? 'Disable' : 'Enable', 'alert-set', { ...object, enable: !it.enabled }, { form: [] }),
        action('Delete', 'alert-delete', object),
    );
}

/** @param {AlertView[]} alerts */
const alertTable = alerts =>
    table(
        'Alerts',
        alerts,
        {
            Alert: it => it.name,
            State: it =>
                it.enabled && it.silenced_until
                    ? [badge('Silenced'), ' until ', timestamp(it.silenced_until)]
                    : badge(it.enabled ? 'Enabled' : 'Disabled'),
            Events: it => [it.events.join(', '), it.objects.length > 0 && ` of ${it.objects.join(', ')}`],
            Destination: it => it.command ?? it.webhook ?? it.mail.join(', '),
            Actions: alertActions,
        },
        'No alerts, so nobody is told of a failover.',
    );

/** @param {DeliveryView[]} deliveries */
const deliveryTable = deliveries =>
    table(
        'Deliveries',
        deliveries.slice(-DELIVERIES_MAX).toReversed(),
        {
            Time: it => timestamp(it.time),
            Alert: it => it.alert,
            Result: it => (it.failure ? [badge('Failed'), ` ${it.failure}`] : badge('Delivered')),
            Message: it => it.text,
        },
        'Nothing was sent yet.',
    );

/** @param {HealthFaultView[]} faults */
const faultTable = faults =>
    table(
        'Health faults',
        faults,
        {
            Fault: it => it.id,
            Description: it => it.description,
            Actions: ({ id }) => action('Clear', 'health-remove', { id }),
        },
        'No health faults.',
    );
