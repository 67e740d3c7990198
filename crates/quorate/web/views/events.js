// The events, newest first. The search field filters them.

import { useQuery } from '../api/query.js';
import { actionBar } from '../components/actions.js';
import { button, dropdown } from '../components/elements.js';
import { errorBox, eventList } from '../components/messages.js';
import { cluster } from '../state.js';
import { useState } from '../vendor/hooks.js';

/** The number of events shown at first, and added by each click on the button. */
const PAGE_SIZE = 200;
const LEVELS = ['All events', 'Warnings and errors'];

/** @param {{ search: string }} props */
export function EventsView({ search }) {
    const [level, setLevel] = useState(LEVELS[0]);
    const [limit, setLimit] = useState(PAGE_SIZE);
    const retained = useQuery('events', limit > PAGE_SIZE ? { limit: 0 } : null, { isCostly: true });
    const oldest = cluster.events.at(-1)?.sequence ?? 0;
    const older = retained.data?.filter(it => it.sequence < oldest).toReversed() ?? [];
    const matches = (/** @type {EventView} */ it) =>
        (level === LEVELS[0] || it.level !== 'Information') &&
        `${it.text} ${it.subject_name} ${it.account}`.toLowerCase().includes(search.toLowerCase());
    const events = [...cluster.events, ...older].filter(matches);
    return [
        actionBar(dropdown('Level', LEVELS, level, setLevel)),
        eventList(events.slice(0, limit)),
        retained.error && errorBox(retained.error),
        ((!retained.data && oldest > 1) || events.length > limit) &&
            button('Show older events', () => setLimit(limit + PAGE_SIZE)),
    ];
}
