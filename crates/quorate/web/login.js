// The login form.

import { refusalOf } from './door.js';
import { refused } from './explanation.js';
import { Component, h } from './preact.js';

/** @typedef {{ enter: (asked: { token: string }) => Promise<void>, refusal?: Refusal }} Props */

/** @typedef {{ refusal: Refusal | null }} State */

/** @extends {Component<Props, State>} */
export class Login extends Component {
    /** @param {Props} props */
    constructor(props) {
        super(props);
        this.state = { refusal: props.refusal ?? null };
    }

    /** @param {string} token */
    async enter(token) {
        try {
            await this.props.enter({ token });
        } catch (error) {
            this.setState({ refusal: refusalOf(error) });
        }
    }

    render() {
        const { refusal } = this.state;
        const typed = (/** @type {any} */ event) => {
            event.preventDefault();
            this.enter(event.target.elements.token.value);
        };
        const chosen = async (/** @type {any} */ event) => this.enter((await event.target.files[0]?.text()) ?? '');
        return h(
            'main',
            { class: 'login' },
            h('h1', null, 'Quorate'),
            refusal && refused(refusal),
            h('p', null, 'Run this command on a node, and open the link that it prints:'),
            h('pre', null, 'quorate web'),
            h('p', null, 'You have the same rights here as on the node. After a reload you need a new link.'),
            h(
                'form',
                { onSubmit: typed },
                h('h2', null, 'Log in with a token'),
                h(
                    'p',
                    null,
                    'Use the token file from ',
                    h('code', null, 'quorate access token'),
                    '. The browser discards it as soon as you are logged in.',
                ),
                h('label', null, 'Choose the file ', h('input', { type: 'file', onChange: chosen })),
                h('label', null, 'or paste it ', h('input', { name: 'token', type: 'password', autocomplete: 'off' })),
                h('button', { type: 'submit' }, 'Log in'),
            ),
        );
    }
}
