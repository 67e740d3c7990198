// The cluster itself: quorum and witness, rolling updates, secrets and properties.

import { isPermitted, sendRequest } from '../api/operations.js';
import { useQuery } from '../api/query.js';
import { refusalOf } from '../api/session.js';
import { action, actionBar } from '../components/actions.js';
import { button, facts, hint, section, table } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { voteBar } from '../components/node-map.js';
import { Properties } from '../components/properties.js';
import { newToast } from '../components/toasts.js';
import { counted, timestamp } from '../format.js';
import { cluster, nodeNames } from '../state.js';
import { h } from '../vendor/preact.js';

/** The fields of each kind of witness; the first one is required. */
const WITNESSES = {
    'File share': ['file_share'],
    'S3 bucket': ['cloud', 'aws_access_key_id', 'aws_secret_access_key', 'aws_region', 'endpoint'],
    'Azure container': ['cloud', 'azure_storage_key', 'azure_storage_sas_token', 'endpoint'],
    Disk: ['disk'],
};

export function ClusterView() {
    const secrets = useQuery('secret-list');
    return [
        cluster.quorum && quorumSection(cluster.quorum),
        h(RollingUpdate, null),
        section(
            'Secrets',
            whenLoaded(secrets, secretTable),
            action('Add a secret', 'secret-set', {}, { fields: { secret: { label: 'Name' } } }),
        ),
        section(
            'Settings',
            h(Properties, { kind: 'cluster', object: {} }),
            isPermitted('export') && button('Download the configuration', download),
            action(
                'Apply a file',
                'apply',
                {},
                { primary: ['prune', 'restart'], fields: { content: { isFile: true } } },
            ),
        ),
    ];
}

/** JSON is YAML, so `quorate apply` reads the file too. */
async function download() {
    try {
        const file = await (await sendRequest('export', {})).blob();
        const link = document.createElement('a');
        link.href = URL.createObjectURL(file);
        link.download = `${cluster.service?.cluster}.json`;
        link.click();
        URL.revokeObjectURL(link.href);
    } catch (error) {
        newToast()(`The download has failed: ${refusalOf(error).message}`, 'bad');
    }
}

/** @param {QuorumView} quorum */
function quorumSection(quorum) {
    const { witness } = quorum;
    const alternatives = Object.entries(WITNESSES).map(([kind, only]) => ({
        title: `${kind} witness`,
        operation: 'quorum-set',
        only,
        fields: { [only[0]]: { isRequired: true } },
    }));
    const description = witness
        ? `The witness is ${witness.place}${witness.votes ? '' : '; it votes only beside an even number of nodes'}.`
        : 'There is no witness.';
    return section(
        'Quorum',
        [
            voteBar(quorum),
            h('p', null, description),
            witness?.failure && h('p', { class: 'refused', role: 'alert' }, `It has failed on ${witness.failure}`),
        ],
        action('Set the witness', 'quorum-set', {}, { alternatives }),
        witness &&
            action('Remove the witness', 'quorum-set', { none: true }, { title: 'Remove the witness', form: [] }),
    );
}

function RollingUpdate() {
    const status = useQuery('cluster-update-status', {}, { pollMs: 1_000 });
    const error = status.data?.error;
    const isRunning = Boolean(status.data?.step) && !error;
    // The update stays as it is after an acknowledgement, which only clears its health fault.
    const isReported = Boolean(error) && cluster.problems.some(it => it.kind === 'health' && it.name === error);
    const mayStart = !isRunning && nodeNames(node => !['Up', 'Paused'].includes(node.state)).length === 0;
    const content =
        status.error?.name === 'ERROR_FILE_NOT_FOUND'
            ? hint('An update drains, updates and resumes one node after the other. It needs all nodes up.')
            : whenLoaded(status, updateProgress);
    return section(
        'Rolling update',
        content,
        mayStart &&
            action(
                'Start an update',
                'cluster-update',
                {},
                { primary: ['reboot'], fields: { command: { isRequired: true } } },
            ),
        isRunning && action('Cancel the update', 'cluster-update-cancel'),
        isReported && action('Acknowledge', 'cluster-update-cancel'),
    );
}

/** @param {UpdateView} update */
function updateProgress({ done, pending, step, steps, error, output }) {
    const nodes = [...done, ...pending];
    const completed = done.length * steps.length + (step ? steps.indexOf(step) : 0);
    const stepOf = (/** @type {number} */ node) => (/** @type {string} */ name, /** @type {number} */ nth) => {
        const ahead = node * steps.length + nth - completed;
        return h('span', { class: `state step ${ahead < 0 ? 'good' : ahead === 0 ? 'busy' : 'off'}` }, name);
    };
    return [
        error && h('p', { class: 'refused', role: 'alert' }, error),
        output && h('pre', { tabindex: 0 }, output),
        h(
            'p',
            { role: 'status' },
            h('progress', {
                value: completed,
                max: nodes.length * steps.length,
                'aria-label': 'Progress of the update',
            }),
            ` ${done.length} of ${counted(nodes.length, 'node')} updated`,
            error && pending.length > 0 && `; not updated: ${pending.join(', ')}`,
            step && `; ${pending[0]} is at the step “${step}”`,
        ),
        step && facts(nodes.map((node, nth) => [node, steps.map(stepOf(nth))])),
    ];
}

/** @param {SecretView[]} secrets */
const secretTable = secrets =>
    table(
        'Secrets',
        secrets,
        {
            Secret: it => it.name,
            Changed: it => timestamp(it.changed),
            Actions: ({ name: secret }) =>
                actionBar(action('Replace', 'secret-set', { secret }), action('Delete', 'secret-delete', { secret })),
        },
        'No secrets.',
    );
