// The picture of the cluster: each node with its groups, and the votes.

import { badge, counted, nodeBadge, tone, workloadBadge } from '../format.js';
import { panelLink, panelUrl } from '../router.js';
import { byName, cluster, isQuorumLost, isStateStale, outage } from '../state.js';
import { h } from '../vendor/preact.js';
import { nodeColour } from './timeline.js';

/** With more nodes than this, each has a bar in place of the names of its groups. */
const CARDS_MAX = 9;
const GROUPS_PER_CARD = 8;

export function nodeMap() {
    const byOwner = Map.groupBy(cluster.complete ? cluster.groups.values() : [], group => group.owner);
    const isCompact = cluster.nodes.size > CARDS_MAX;
    const most = Math.max(1, ...[...byOwner.values()].map(groups => groups.length));
    const item = (/** @type {NodeRow} */ node) => {
        const groups = byOwner.get(node.name) ?? [];
        return h(
            'li',
            {
                key: node.id,
                'data-tone': outage ? 'off' : tone(node.state),
                style: isCompact ? undefined : nodeColour(node.name),
            },
            isCompact ? tile(node, groups, most) : card(node, groups),
        );
    };
    return h('ul', { class: isCompact ? 'node-map compact' : 'node-map' }, [...cluster.nodes.values()].map(item));
}

/** @param {NodeRow} node */
function votesOf({ name, is_voter: isVoter, is_leader: isLeader }) {
    const votes = cluster.quorum?.second_vote === name ? '2 votes' : '1 vote';
    return isVoter ? `${isLeader ? 'leader, ' : ''}${votes}` : 'no vote';
}

/** @param {NodeRow} node @param {GroupRow[]} groups */
function card(node, groups) {
    const rank = (/** @type {GroupRow} */ group) => (group.problem ? 0 : group.core ? 2 : 1);
    const visible = groups
        .filter(group => !group.core || group.resources.length > 0)
        .toSorted((a, b) => rank(a) - rank(b) || byName(a, b));
    const chip = (/** @type {GroupRow} */ group) =>
        h('li', { key: group.id }, panelLink('group', group.name, group.id), workloadBadge(group.state));
    return [
        h(
            'div',
            { class: 'title' },
            h('strong', null, panelLink('node', node.name)),
            nodeBadge(node.state),
            h('small', { class: 'quiet' }, votesOf(node)),
        ),
        h('ul', { class: 'node-groups' }, visible.slice(0, GROUPS_PER_CARD).map(chip)),
        visible.length > GROUPS_PER_CARD &&
            h('a', { href: panelUrl('node', node.name, 'groups') }, `and ${visible.length - GROUPS_PER_CARD} more`),
    ];
}

/** @param {NodeRow} node @param {GroupRow[]} groups @param {number} most */
function tile(node, groups, most) {
    const byTone = Map.groupBy(groups, group => (group.problem ? 'bad' : isStateStale() ? 'off' : tone(group.state)));
    const failed = byTone.get('bad')?.length;
    const count = cluster.complete ? counted(groups.length, 'group') : '…';
    return h(
        'a',
        { href: panelUrl('node', node.name), title: votesOf(node) },
        h('strong', null, node.name),
        h('small', null, node.is_leader ? ' leader' : node.is_voter && ' voter'),
        h(
            'div',
            { class: 'quiet' },
            node.state !== 'Up' ? nodeBadge(node.state) : failed ? badge(counted(failed, 'problem')) : count,
        ),
        h(
            'div',
            { class: 'bar' },
            [...byTone].map(([name, same]) =>
                h('span', { 'data-tone': name, style: { width: `${(100 * same.length) / most}%` } }),
            ),
        ),
    );
}

/** One box for each voter. @param {QuorumView} quorum */
export function voteBar({
    votes,
    votes_needed: needed,
    voters,
    voters_up: up,
    second_vote: second,
    witness,
    decisive,
}) {
    const box = (/** @type {string} */ name) =>
        h(
            'span',
            { 'data-tone': outage ? 'off' : up.includes(name) ? 'good' : 'bad' },
            name,
            name === second && ' (2 votes)',
            !up.includes(name) && ' down',
        );
    return h(
        'p',
        { class: 'votes' },
        voters.map(box),
        witness?.failure
            ? h('span', { 'data-tone': 'bad', title: witness.failure }, 'witness failed')
            : witness?.votes && h('span', { 'data-tone': outage ? 'off' : 'good', title: witness.place }, 'witness'),
        ` Quorum needs ${needed} of ${counted(votes, 'vote')}.`,
        !isQuorumLost() && decisive.length > 0 && h('strong', null, ` Losing ${decisive.join(' or ')} would break it.`),
    );
}
