// The properties of any object, each with its help and a button that edits it.

import { useQuery } from '../api/query.js';
import { valueText } from '../format.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { action, actionBar } from './actions.js';
import { section } from './elements.js';
import { isBinary, isEditable } from './form.js';
import { whenLoaded } from './messages.js';

/** What the cluster shows in place of a password. */
const MASK = '(secret)';

/** What somebody has set comes first, and what nobody can set last. @param {PropertyView} property */
const rank = property => (isEditable(property) ? Number(property.is_default) : 2);

/** @param {PropertyView} property */
const shownValue = property => (isBinary(property) ? '(binary)' : valueText(property.value));

/** @param {{ kind: string, object: Values }} props `object` has the parameter that names it */
export function Properties({ kind, object }) {
    const [filter, setFilter] = useState('');
    const id = /** @type {'group-properties'} */ (`${kind}-properties`);
    const [specific, common] = [useQuery(id, { ...object, private: true }), useQuery(id, object)];
    const matches = (/** @type {PropertyView} */ it) =>
        `${it.name} ${it.meaning} ${shownValue(it)}`.toLowerCase().includes(filter.toLowerCase());
    const list = (
        /** @type {string} */ title,
        /** @type {Query<PropertyView[]>} */ query,
        /** @type {Values} */ fixed,
    ) =>
        whenLoaded(
            query,
            all =>
                all.some(matches) &&
                section(
                    title,
                    h(
                        'ul',
                        { class: 'properties' },
                        all
                            .filter(matches)
                            .toSorted((a, b) => rank(a) - rank(b))
                            .map(it => row(kind, fixed, it)),
                    ),
                ),
        );
    const onInput = (/** @type {any} */ event) => setFilter(event.target.value);
    return [
        actionBar(
            h('input', { 'aria-label': 'Filter properties', placeholder: 'Filter', value: filter, onInput }),
            action('Set several', `${kind}-set`, object, { primary: ['private'] }),
        ),
        !common.error && list('Private properties', specific, { ...object, private: true }),
        list('Common properties', common, object),
    ];
}

/** @param {string} kind @param {Values} fixed @param {PropertyView} property */
function row(kind, fixed, property) {
    const { name, unit, meaning, is_default: isDefault } = property;
    const text = shownValue(property);
    const shown = namedValues(property)[text] ?? (text && [text, unit].filter(Boolean).join(' '));
    return h(
        'li',
        { key: name },
        h('span', null, name),
        h('code', { class: isDefault ? 'quiet' : 'changed' }, shown),
        actionBar(
            isEditable(property) && editProperty(kind, fixed, property),
            isEditable(property) &&
                !isDefault &&
                action(
                    'Reset',
                    `${kind}-set`,
                    { ...fixed, properties: { [name]: null } },
                    { title: `Reset ${name}`, form: [] },
                ),
        ),
        h('small', { class: 'quiet' }, meaning),
    );
}

/** The values that a range such as `0 (prevent) or 1 (allow)` names. @param {PropertyView} property */
const namedValues = ({ range }) =>
    Object.fromEntries([...(range ?? '').matchAll(/(\w+) \([^)]*\)/g)].map(([text, value]) => [value, text]));

/** @param {string} kind @param {Values} fixed @param {PropertyView} property @param {string[]} [suggestions] */
export function editProperty(kind, fixed, property, suggestions) {
    const { name, syntax, value, range, unit, meaning } = property;
    const choiceLabels = namedValues(property);
    const isNumber = syntax.endsWith('WORD');
    const isChoice = isNumber && valueText(value) in choiceLabels && !/^\w+ to /.test(range ?? '');
    const help = [
        meaning,
        range !== 'any number' && range,
        unit && `in ${unit}`,
        `default: ${valueText(property.default) || 'none'}`,
    ];
    // Applying the mask would overwrite the password with it.
    const isMasked = [value].flat().includes(MASK);
    /** @type {Field} */
    const field = {
        name: 'value',
        label: name,
        type: syntax === 'MULTI_SZ' ? 'array' : String(value).includes('\n') ? 'text' : 'string',
        help: help.filter(Boolean).join(' · '),
        isRequired: isNumber || isMasked,
        mayBeEmpty: !isNumber && !isMasked,
        choices: isChoice ? Object.keys(choiceLabels) : undefined,
        choiceLabels,
        suggestions,
    };
    const values = isMasked ? {} : { value: field.type === 'array' ? (value ?? []) : valueText(value) };
    return action('Edit', `${kind}-set`, fixed, {
        title: `Edit ${name}`,
        form: [field],
        values,
        toRequest: ({ value }) => ({ properties: { [name]: value } }),
    });
}
