// The login form.

import { IS_HTTPS } from '../api/session.js';
import { errorBox } from '../components/messages.js';
import { h } from '../vendor/preact.js';

/** @param {{ start: (credentials: Credentials) => void, error: Refusal | null }} props */
export function Login({ start, error }) {
    const onSubmit = (/** @type {any} */ event) => {
        event.preventDefault();
        start({ token: event.target.elements.token.value });
    };
    const onChange = async (/** @type {any} */ event) => start({ token: (await event.target.files[0]?.text()) ?? '' });
    return h(
        'main',
        { class: 'login' },
        h('h1', null, 'Quorate'),
        error && errorBox(error),
        h('p', null, 'Run this command on a node, and open the link that it prints:'),
        h('pre', null, 'quorate web'),
        h(
            'p',
            null,
            'You have the same rights here as on the node.',
            !IS_HTTPS && ' After a reload you need a new link.',
        ),
        h(
            'form',
            { onSubmit },
            h('h2', null, 'Log in with a token'),
            h(
                'p',
                null,
                'Use the output of ',
                h('code', null, 'quorate access token'),
                '. The browser discards it as soon as you are logged in.',
            ),
            h('label', null, 'Choose the file ', h('input', { type: 'file', onChange })),
            h('label', null, 'or paste it ', h('input', { name: 'token', type: 'password', autocomplete: 'off' })),
            h('button', { type: 'submit' }, 'Log in'),
        ),
    );
}
