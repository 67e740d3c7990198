// Formatting of states, times, numbers and command lines.

import { h } from './preact.js';

/** What a state means; each meaning has a colour and a sign. @type {Record<string, string>} */
const MEANINGS = {
    Online: 'good',
    Up: 'good',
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
export const meaning = state => MEANINGS[state] ?? 'bad';

/** The state is always written out, never shown by colour alone. @param {string} name */
export const state = name => h('span', { class: `state ${meaning(name)}` }, name);

/**
 * One line for all nodes with the same state and reason.
 * @param {{ node: string, state: string, reason: string | null }[]} nodes
 */
export const statesByNode = nodes =>
    [...Map.groupBy(nodes, it => `${it.state}: ${it.reason ?? ''}`).values()].map(same => {
        const [{ state: now, reason }] = same;
        return h('div', null, state(now), ` ${same.map(({ node }) => node).join(', ')}`, reason && `: ${reason}`);
    });

/** @param {string | null | undefined} iso RFC 3339 */
export function time(iso) {
    if (!iso) return null;
    const at = new Date(iso);
    const clock = at.toLocaleTimeString('sv');
    const isToday = at.toDateString() === new Date().toDateString();
    return h('time', { dateTime: iso, title: iso }, isToday ? clock : `${at.toLocaleDateString('sv')} ${clock}`);
}

/** @param {number | null | undefined} ms */
export function lasting(ms) {
    if (ms == null) return 'unknown';
    if (ms < 10_000) return `${(ms / 1000).toFixed(1)} s`;
    return ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;
}

/** @param {number} count @param {string} noun */
export const counted = (count, noun) => `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** @param {number} bytes */
export function size(bytes) {
    const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
    const step = bytes > 0 ? Math.min(Math.floor(Math.log10(bytes) / 3), units.length - 1) : 0;
    return `${(bytes / 1000 ** step).toFixed(step && bytes / 1000 ** step < 10 ? 1 : 0)} ${units[step]}`;
}

/** Adds names to a command line, so that none is read as an option. @param {string[]} words @param {string[]} names */
export const withNames = (words, ...names) => [
    ...words,
    ...(names.some(it => it.startsWith('-')) ? ['--'] : []),
    ...names,
];

/** The command line as one would type it. @param {string[]} words */
export function commandLine(words) {
    const quote = (/** @type {string} */ word) =>
        /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
    return ['quorate', ...words].map(quote).join(' ');
}

/**
 * The words of a command line that the cluster has written, without `quorate`. Empty if it is for another program.
 * @param {string} line
 */
export function wordsOf(line) {
    const words = [...line.matchAll(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g)].map(([word]) =>
        word.replace(/'([^']*)'|"([^"]*)"|\\(.)/g, (_, single, double, plain) => single ?? double ?? plain),
    );
    return words[0] === 'quorate' ? words.slice(1) : [];
}
