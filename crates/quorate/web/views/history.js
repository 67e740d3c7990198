// The changes to the configuration, newest first, each with a button that undoes it.

import { useQuery } from '../api/query.js';
import { action } from '../components/actions.js';
import { button, hint } from '../components/elements.js';
import { requester, whenLoaded } from '../components/messages.js';
import { changeList } from '../components/plan.js';
import { timestamp } from '../format.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';

const PAGE_SIZE = 30;

/** @param {{ name?: string }} props the object, or none for the whole cluster */
export function HistoryView({ name }) {
    const [limit, setLimit] = useState(PAGE_SIZE);
    return whenLoaded(useQuery('history', { name, limit }), changes => [
        changes.length === 0
            ? hint('No changes are recorded.')
            : h('ol', { class: 'history' }, changes.toReversed().map(entry)),
        (changes[0]?.number ?? 0) > 1 &&
            (!name || changes.length === limit) &&
            button('Show older changes', () => setLimit(2 * limit)),
    ]);
}

/** @param {ChangeView} change */
const entry = change =>
    h(
        'li',
        { key: change.number },
        h(
            'div',
            { class: 'heading' },
            h('span', null, h('strong', null, `#${change.number} `), timestamp(change.time), ` ${requester(change)}`),
            !change.cut &&
                action('Undo', 'revert', { change: String(change.number) }, { title: `Undo change ${change.number}` }),
        ),
        changeList(change.objects),
    );
