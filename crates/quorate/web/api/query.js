// Keeps the result of a request up to date while a component shows it.

import { cluster, nextChange } from '../state.js';
import { useEffect, useState } from '../vendor/hooks.js';
import { sendRequest } from './operations.js';
import { refusalOf } from './session.js';
import { sleep } from './stream.js';

const REFRESH_GAP_MS = 200;
/** The pause after a request as a multiple of its duration, so that a slow one does not keep the service busy. */
const SLOWDOWN = 3;
const RETRY_MS = 3_000;

/**
 * Repeats the request whenever the cluster has changed. With `pollMs` it also does so regularly, and with `isCostly`
 * only after the user's own changes. No request is made while `values` is null.
 * @template {keyof Results} Id
 * @param {Id} id
 * @param {Values | null} [values]
 * @param {{ pollMs?: number, isCostly?: boolean, delayMs?: number }} [options]
 * @returns {Query<Results[Id]>}
 */
export function useQuery(id, values = {}, { pollMs, isCostly, delayMs } = {}) {
    const key = JSON.stringify([id, values]);
    const [result, setResult] = useState({ key: '' });
    useEffect(() => {
        const abort = new AbortController();
        const poll = async (/** @type {Values} */ values) => {
            if (delayMs) await sleep(delayMs);
            while (!abort.signal.aborted) {
                const [changed, begun] = [nextChange(isCostly), performance.now()];
                const loaded = await load(id, values, abort.signal);
                if (!abort.signal.aborted) setResult({ key, ...loaded });
                const elapsed = performance.now() - begun;
                await Promise.race([
                    nextChange(true),
                    sleep(isCostly ? 0 : Math.max(REFRESH_GAP_MS, SLOWDOWN * elapsed)),
                ]);
                const waitMs = loaded.error ? RETRY_MS : pollMs;
                await Promise.race(waitMs ? [changed, sleep(waitMs)] : [changed]);
            }
        };
        if (values) poll(values);
        return () => {
            abort.abort();
            setResult({ key: '' });
        };
    }, [key]);
    return /** @type {Query<any>} */ (result.key === key ? result : {});
}

/**
 * Any change answers with its plan instead of its result if it is asked to.
 * @param {string} id
 * @param {Values | null} values
 * @param {Parameters<typeof useQuery>[2]} [options]
 */
export const usePlan = (id, values, options) =>
    /** @type {Query<PlanView>} */ (
        useQuery(/** @type {keyof Results} */ (id), values && { ...values, plan: true }, options)
    );

/** @param {string} id @param {Values} values @param {AbortSignal} signal @returns {Promise<Query<any>>} */
async function load(id, values, signal) {
    const local = (cluster.quorum?.quorum === false && !values.plan) || undefined;
    try {
        const response = await sendRequest(id, { ...values, local }, signal);
        const data = await response.json();
        return { data, note: data.notes?.join('. ') ?? response.headers.get('Quorate-Note') };
    } catch (error) {
        return { error: refusalOf(error) };
    }
}
