// Responses that have one line of JSON for each item, and the stream of changes that keeps the page up to date.

import { distrustService, HttpError, signedFetch } from './session.js';

/** The service sends a keepalive every two seconds. After this much silence, the page says that it may be stale. */
const LATE_MS = 4_000;
/** After this much, the connection counts as lost. */
const SILENCE_TIMEOUT_MS = 7_000;
const RETRY_MS = 500;
const RETRY_MAX_MS = 5_000;

/** @param {number} ms */
export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/** Yields the items that arrive together. @param {Response} response @returns {AsyncGenerator<any[]>} */
export async function* readBatches(response) {
    const reader = /** @type {ReadableStream} */ (response.body).getReader();
    const decoder = new TextDecoder();
    let rest = '';
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
        const lines = decoder.decode(chunk.value, { stream: true }).split('\n');
        lines[0] = rest + lines[0];
        rest = lines.pop() ?? '';
        yield lines.filter(Boolean).map(line => JSON.parse(line));
    }
}

/**
 * Follows the changes until the session ends, and returns why it has.
 * @param {(update: Update) => void} onUpdate
 * @param {(why: string) => void} onDisconnect
 */
export async function followUpdates(onUpdate, onDisconnect) {
    for (let delay = RETRY_MS; ; delay = Math.min(2 * delay, RETRY_MAX_MS)) {
        const abort = new AbortController();
        const startTimers = () => [
            setTimeout(() => onDisconnect('it has sent nothing for some seconds'), LATE_MS),
            setTimeout(() => abort.abort(), SILENCE_TIMEOUT_MS),
        ];
        let timers = startTimers();
        try {
            for await (const updates of readBatches(await signedFetch('GET', '/live', '', abort.signal))) {
                timers.forEach(clearTimeout);
                timers = startTimers();
                updates.forEach(onUpdate);
                delay = RETRY_MS;
            }
            onDisconnect('it closed the connection');
        } catch (error) {
            if (error instanceof HttpError && error.status === 401) return error.refusal;
            onDisconnect(abort.signal.aborted ? 'the connection timed out' : /** @type {Error} */ (error).message);
        } finally {
            timers.forEach(clearTimeout);
            distrustService();
        }
        await sleep(delay);
    }
}
