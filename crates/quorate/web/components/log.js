// The output of a resource from all nodes, as it is written.

import { sendRequest } from '../api/operations.js';
import { refusalOf } from '../api/session.js';
import { readBatches, sleep } from '../api/stream.js';
import { timestamp } from '../format.js';
import { outage } from '../state.js';
import { useEffect, useLayoutEffect, useRef, useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { hint } from './elements.js';
import { whenLoaded } from './messages.js';

const INITIAL_LINES = 200;
const LINES_MAX = 1_000;
const RETRY_MS = 2_000;
/** Pause between two renderings, so that a flood of output does not freeze the page. */
const BATCH_MS = 100;

/** @param {{ resource: string }} props */
export function ResourceLog({ resource }) {
    const [log, setLog] = useState(/** @type {Query<LogItem[]>} */ ({}));
    const element = useRef(/** @type {HTMLElement | null} */ (null));
    const isAtEnd = useRef(true);
    const isConnected = !outage;
    useEffect(() => {
        const abort = new AbortController();
        if (isConnected) follow(resource, setLog, abort.signal);
        return () => abort.abort();
    }, [resource, isConnected]);
    useLayoutEffect(() => {
        if (isAtEnd.current) element.current?.scrollTo(0, element.current.scrollHeight);
    }, [log]);
    const onScroll = (/** @type {any} */ { target }) => {
        isAtEnd.current = target.scrollHeight - target.scrollTop - target.clientHeight < 8;
    };
    const attributes = {
        class: 'log',
        role: 'log',
        'aria-label': 'Output',
        'aria-live': 'off',
        tabIndex: 0,
        ref: element,
        onScroll,
    };
    return whenLoaded(log, lines =>
        h('div', /** @type {any} */ (attributes), lines.length > 0 ? lines.map(line) : hint('No output yet.')),
    );
}

/** @param {LogItem} it */
const line = it =>
    h(
        'div',
        { key: it, class: it.stream ?? 'host' },
        timestamp(it.time),
        h('span', { class: 'quiet' }, ` ${it.node ?? ''} `),
        it.text ?? it.warning ?? it.error?.message,
    );

/** @param {string} resource @param {(log: Query<LogItem[]>) => void} onChange @param {AbortSignal} signal */
async function follow(resource, onChange, signal) {
    while (!signal.aborted) {
        try {
            /** @type {LogItem[]} */
            let data = [];
            for await (const batch of readBatches(
                await sendRequest('resource-log', { resource, follow: true, lines: INITIAL_LINES }, signal),
            )) {
                data = data.concat(batch).slice(-LINES_MAX);
                onChange({ data });
                await sleep(BATCH_MS);
            }
        } catch (error) {
            if (!signal.aborted) onChange({ error: refusalOf(error) });
        }
        await sleep(RETRY_MS);
    }
}
