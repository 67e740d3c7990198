// Formatting of states, times and values.

import { isStateStale, outage } from './state.js';
import { h } from './vendor/preact.js';

/** The tone of a state, which gives it a colour and a sign. @type {Record<string, string>} */
const TONES = {
    Online: 'good',
    Up: 'good',
    Primary: 'good',
    Standby: 'good',
    Enabled: 'good',
    Delivered: 'good',
    Succeeded: 'good',
    Running: 'busy',
    Disabled: 'off',
    Stopped: 'off',
    Silenced: 'held',
    Passed: 'good',
    Passing: 'good',
    direct: 'good',
    redirected: 'good',
    paused: 'held',
    Information: 'off',
    Offline: 'off',
    Paused: 'held',
    Pending: 'busy',
    OnlinePending: 'busy',
    OfflinePending: 'busy',
    Joining: 'busy',
    Initializing: 'busy',
    Warning: 'warning',
};

/** @param {string} state */
export const tone = state => TONES[state] ?? 'bad';

/** The state is always written out, never shown by colour alone. @param {string} name */
export const badge = name => h('span', { class: `state ${tone(name)}` }, name);

/** The state of a group or resource. A stale state is shown in the past tense. @param {string} name */
export const workloadBadge = name => (isStateStale() ? h('span', { class: 'state off' }, `was ${name}`) : badge(name));

/** The state of a node. A service without quorum still knows which nodes answer. @param {string} name */
export const nodeBadge = name => (outage ? workloadBadge(name) : badge(name));

/**
 * One line for all nodes with the same state and reason.
 * @param {{ node: string, state: string, reason: string | null }[]} nodes
 */
export const statesByNode = nodes =>
    [...Map.groupBy(nodes, it => `${it.state}: ${it.reason ?? ''}`).values()].map(same => {
        const [{ state: now, reason }] = same;
        return h('div', null, badge(now), ` ${same.map(({ node }) => node).join(', ')}`, reason && `: ${reason}`);
    });

/** @param {string | null | undefined} iso RFC 3339 */
export function timestamp(iso) {
    if (!iso) return null;
    const at = new Date(iso);
    const clock = at.toLocaleTimeString('sv');
    const isToday = at.toDateString() === new Date().toDateString();
    return h('time', { dateTime: iso, title: iso }, isToday ? clock : `${at.toLocaleDateString('sv')} ${clock}`);
}

/** @param {number | null | undefined} ms */
export function duration(ms) {
    if (ms == null) return 'unknown';
    if (ms < 1_000) return `${ms} ms`;
    if (ms < 10_000) return `${(ms / 1000).toFixed(1)} s`;
    return ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;
}

/** @param {number} count @param {string} noun */
export const counted = (count, noun) => `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** @param {number} bytes */
export function byteSize(bytes) {
    const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
    const step = bytes > 0 ? Math.min(Math.floor(Math.log10(bytes) / 3), units.length - 1) : 0;
    return `${(bytes / 1000 ** step).toFixed(step && bytes / 1000 ** step < 10 ? 1 : 0)} ${units[step]}`;
}

/** Turns `lease_end` or `file-server` into a label. @param {string} name */
export const toLabel = name => name.replace(/[_-]/g, ' ').replace(/^./, first => first.toUpperCase());

/** @param {unknown} value of a property */
export function valueText(value) {
    if (value === 0xffffffff) return '0xFFFFFFFF';
    if (Array.isArray(value)) return value.join(', ');
    return value && typeof value === 'object' ? JSON.stringify(value) : String(value ?? '');
}
