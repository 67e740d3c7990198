// The panel of a rule that an event cites, with the others of its section. The texts are those of the manual.

import { refusalOf, signedFetch } from '../api/session.js';
import { button, hint, listSection } from '../components/elements.js';
import { whenLoaded } from '../components/messages.js';
import { useEffect, useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { panelTitle } from './parts.js';

/** A row of docs/rules.md, or a numbered paragraph of docs/decisions/0002-leases.md. */
const RULE = /^\| ([\d.]+) \| (.*) \| \d* \|$|^(\d+)\. (.*(?:\n+ +.*)*)/gm;

/** @param {PanelProps} props */
export function RulePanel({ name }) {
    const [book, number] = name.split(' ');
    const [manual, setManual] = useState(/** @type {Query<string>} */ ({}));
    useEffect(() => {
        signedFetch('GET', book === 'leases' ? '/leases.md' : '/policies.md', '')
            .then(response => response.text())
            .then(
                data => setManual({ data }),
                error => setManual({ error: refusalOf(error) }),
            );
    }, [book]);
    return [
        panelTitle(
            name,
            button('Back', () => history.back()),
        ),
        whenLoaded(manual, text => ruleInContext(text, number)),
    ];
}

/** @param {string} manual @param {string} number */
function ruleInContext(manual, number) {
    for (const chapter of manual
        .replace(/\[([^\]]*)\]\([^)]*\)|\*\*|`/g, '$1')
        .replaceAll('*Chosen:* ', '')
        .split(/^## /m)) {
        const rules = new Map([...chapter.matchAll(RULE)].map(found => [found[1] ?? found[3], found[2] ?? found[4]]));
        // An event may also cite a whole section.
        if (!rules.has(number) && !chapter.startsWith(`${number} `)) continue;
        const others = [...rules]
            .filter(([other]) => other !== number)
            .map(([other, text]) => [h('strong', null, other), ` ${text}`]);
        return [
            rules.has(number) && h('p', { class: 'cause', 'data-tone': 'busy' }, rules.get(number)),
            listSection(chapter.split('\n')[0], others),
        ];
    }
    return hint('This release does not know that rule.');
}
