// The detail panel of a group, resource or node: its state, the explanation, its actions and its resources.

import { change, planned } from './change.js';
import { ask, refusalOf } from './door.js';
import { drawing } from './drawing.js';
import { background, help, refused } from './explanation.js';
import { Component, h } from './preact.js';
import { findGroup, findNode, groupsByName, mayChange } from './state.js';
import { verbsOf } from './verbs.js';
import { counted, state, withNames } from './words.js';

/** Changes come in bursts, so the explanation is reloaded only this long after the last one. */
const SETTLE_MS = 150;

/** @typedef {{ kind: string, name: string, close: () => void }} Props */
/**
 * @typedef {object} State
 * @property {Explanation | null} explained
 * @property {GroupDetail | Resource | null} shown
 * @property {Plan | null} loss
 * @property {Refusal | null} refusal
 * @property {boolean} isOld
 */

/** @extends {Component<Props, State>} */
export class Detail extends Component {
    constructor() {
        super();
        /** @type {State} */
        this.state = { explained: null, shown: null, loss: null, refusal: null, isOld: false };
        /** @type {Group | ClusterNode | undefined} */
        this.seen = undefined;
        this.timer = 0;
    }

    /** The group or node, or the group of the resource. The service pushes changes to these. */
    found() {
        const { kind, name } = this.props;
        const { shown } = this.state;
        if (kind === 'node') return findNode(name);
        return findGroup(kind === 'resource' && shown && 'group_id' in shown ? shown.group_id : name);
    }

    componentDidMount() {
        this.seen = this.found();
        this.look();
    }

    componentDidUpdate() {
        const [before, found] = [this.seen, this.found()];
        this.seen = found;
        if (!before || found === before) return;
        this.setState({ isOld: true });
        clearTimeout(this.timer);
        this.timer = window.setTimeout(() => this.look(), SETTLE_MS);
    }

    componentWillUnmount() {
        clearTimeout(this.timer);
    }

    async look() {
        const { kind, name } = this.props;
        const words = withNames(['explain', `--kind=${kind}`], name);
        try {
            const [explained, shown] = await Promise.all([
                ask(...words),
                kind === 'node' ? null : ask(...withNames([kind, 'show'], name)),
            ]);
            this.setState({ explained, shown, refusal: null, isOld: false });
        } catch (error) {
            this.setState({ refusal: refusalOf(error) });
        }
    }

    async lose() {
        try {
            this.setState({ loss: await ask(...withNames(['plan', 'node-loss'], this.props.name)) });
        } catch (error) {
            this.setState({ refusal: refusalOf(error) });
        }
    }

    render() {
        const { kind, name, close } = this.props;
        const { explained, shown, loss, refusal, isOld } = this.state;
        const now = kind === 'resource' ? shown : (this.found() ?? shown);
        const title = now?.name ?? name;
        const owner = now && 'owner' in now ? now.owner : null;
        const url = now && 'url' in now ? String(now.url) : '';
        const isPage = /^https?:/.test(url);
        return h(
            'aside',
            {
                'aria-labelledby': 'detail-title',
                onKeyDown: (/** @type {any} */ event) => event.key === 'Escape' && close(),
            },
            h('button', { type: 'button', class: 'close', onClick: close, 'aria-label': `Close ${title}` }, '×'),
            h('p', { class: 'quiet' }, kind, now && 'group' in now && [' of ', link('group', now.group)]),
            h('h2', { id: 'detail-title', tabIndex: -1, ref: focusOnce }, title),
            h(
                'p',
                null,
                now && state(now.state),
                owner && [' on ', link('node', owner)],
                url && [' ', isPage ? h('a', { href: url, rel: 'noreferrer', target: '_blank' }, url) : url],
            ),
            refusal && refused(refusal),
            verbs(kind, title, now),
            kind === 'node' && this.load(title, now?.state ?? '', loss),
            isOld && h('p', { class: 'quiet' }, 'The state has changed. Refreshing …'),
            explained ? help(explained) : !refusal && h('p', { class: 'quiet' }, 'Loading the explanation …'),
            shown &&
                'resource_details' in shown &&
                h('section', null, h('h3', null, 'Resources'), drawing(shown.resource_details)),
            explained && background(explained),
        );
    }

    /**
     * The groups of a node, and the effect of its failure.
     * @param {string} node
     * @param {string} now
     * @param {Plan | null} loss
     */
    load(node, now, loss) {
        const own = groupsByName().filter(group => group.owner === node);
        return h(
            'section',
            null,
            h('p', null, h('a', { href: '#/groups' }, counted(own.length, 'group')), ' on this node'),
            loss
                ? h('div', null, h('h3', null, `If ${node} failed now`), planned(loss))
                : now !== 'Down' &&
                      h('button', { type: 'button', onClick: () => this.lose() }, `What if ${node} failed?`),
        );
    }
}

/** @param {'group' | 'node'} kind @param {string} name */
const link = (kind, name) => h('a', { href: `#/${kind}s/${kind}/${encodeURIComponent(name)}` }, name);

/** @param {HTMLElement | null} element */
function focusOnce(element) {
    if (!element || element.dataset.seen) return;
    element.dataset.seen = 'yes';
    element.focus({ preventScroll: true });
}

/** @param {string} kind @param {string} name @param {import('./verbs.js').Now | null | undefined} now */
function verbs(kind, name, now) {
    if (!now) return null;
    if (!mayChange()) {
        return h('p', { class: 'quiet' }, 'You have read-only access. See ', h('code', null, 'quorate access grant'));
    }
    const button = (/** @type {import('./verbs.js').Verb} */ [verb, words, choice]) =>
        h(
            'button',
            {
                // The key keeps the focus on the same action when a state change adds or removes buttons.
                key: verb,
                type: 'button',
                onClick: () => change({ title: `${verb}: ${name}`, words: withNames(words, name), choice }),
            },
            `${verb} …`,
        );
    const all = verbsOf(kind, now).map(button);
    return h('div', { class: 'verbs', role: 'group', 'aria-label': `Change ${name}` }, all);
}
