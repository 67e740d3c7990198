// The messages that say how the user's actions stand. Each action has its own, which ends as a success or a failure.

import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { button } from './elements.js';

/** Only a success disappears by itself. */
const SUCCESS_MS = 8_000;

/** @typedef {(text: string, tone: 'busy' | 'good' | 'warning' | 'bad') => void} Notify */

/** @type {(key: symbol, toast?: { text: string, tone: string }) => void} */
let update = () => {};

/** Returns the function that shows one message, and later replaces it. @returns {Notify} */
export function newToast() {
    const key = Symbol();
    return (text, tone) => {
        update(key, { text, tone });
        if (tone === 'good') setTimeout(() => update(key), SUCCESS_MS);
    };
}

export function Toasts() {
    const [toasts, setToasts] = useState(/** @type {Map<symbol, { text: string, tone: string }>} */ (new Map()));
    update = (key, toast) =>
        setToasts(old => new Map(toast ? [...old, [key, toast]] : [...old].filter(([other]) => other !== key)));
    const dismiss = (/** @type {symbol} */ key) => {
        update(key);
        document.querySelector('main')?.focus();
    };
    return h(
        'div',
        { class: 'toasts', role: 'status', 'aria-atomic': 'false' },
        [...toasts].map(([key, { text, tone }]) =>
            h(
                'p',
                { key, class: 'toast', 'data-tone': tone },
                h('span', { class: `state ${tone}` }, text),
                tone !== 'good' && button('×', () => dismiss(key), { 'aria-label': 'Dismiss the message' }),
            ),
        ),
    );
}
