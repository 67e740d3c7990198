// The fields of a form. Their values are texts, lists of texts or booleans until they become a request.

import { useQuery } from '../api/query.js';
import { toLabel } from '../format.js';
import { groupsByName, nodeNames } from '../state.js';
import { h } from '../vendor/preact.js';

const SUGGESTIONS_MAX = 100;
const SECRET_NAMES = /^(secret$|aws_secret|azure_)/;

/** @typedef {{ field: Field, value: any, onChange: (value: any) => void }} Props */

/** Binary values, such as the health faults and the access list, are internal. @param {PropertyView} property */
export const isBinary = ({ syntax }) => syntax === 'BINARY' || syntax === 'SECURITY_DESCRIPTOR';

/** @param {PropertyView} property */
export const isEditable = property => !property.read_only && !isBinary(property);

/** Returns the parameter for a request, or undefined for an empty field. @param {Field} field @param {any} value */
export function parameterOf({ name, type, mayBeEmpty, isPositional, valueName }, value) {
    const isName = typeof value === 'string' && (isPositional || name === 'name') && valueName !== 'TEXT';
    const given = Array.isArray(value) ? value.filter(item => item.trim()) : isName ? value.trim() : value;
    if (!given || given.length === 0) return mayBeEmpty ? given : undefined;
    // The service explains what is wrong with any other text.
    if (type === 'integer' && /^\d+$/.test(given)) return Number(given);
    if (type !== 'object') return given;
    const byName = Map.groupBy(/** @type {string[]} */ (given), item => item.split('=')[0]);
    const join = (/** @type {string[]} */ values) => (values.length > 1 ? values : values[0]);
    return Object.fromEntries(
        [...byName].map(([name, items]) => [name.trim(), join(items.map(item => item.slice(name.length + 1)))]),
    );
}

/** @param {Props} props */
export function FormField(props) {
    const { field, value } = props;
    const id = `field-${field.name}`;
    const properties = useQuery(
        'resource-type-properties',
        field.resourceType ? { resource_type: field.resourceType, private: true } : null,
        { isCostly: true },
    );
    const known = properties.data?.filter(isEditable) ?? [];
    const typed = String([value ?? ''].flat().at(-1)).toLowerCase();
    const all = suggestionsFor(field);
    const suggested =
        all.length > SUGGESTIONS_MAX
            ? all.filter(it => it.toLowerCase().includes(typed)).slice(0, SUGGESTIONS_MAX)
            : all;
    const options = [
        ...suggested.map(value => h('option', { value })),
        ...known.map(it => h('option', { value: `${it.name}=` }, it.meaning)),
    ];
    const attributes = {
        id,
        'aria-describedby': `${id}-help`,
        'aria-required': field.isRequired,
        list: options.length > 0 ? `${id}-list` : undefined,
    };
    return h(
        'div',
        { class: 'field' },
        h('label', { for: id }, labelOf(field), field.isRequired && h('span', { 'aria-hidden': 'true' }, ' *')),
        h(
            'div',
            null,
            control(props, attributes),
            h('datalist', { id: `${id}-list` }, options),
            h('small', { id: `${id}-help`, class: 'quiet' }, helpOf(field)),
        ),
    );
}

/** @param {Field} field */
export const labelOf = field => field.label ?? toLabel(field.name);

/** The help of a command names options, where a form has fields. @param {Field} field */
const helpOf = ({ help = '' }) =>
    help
        .replace(/ \[default: (.*)\]/, '. Default: $1')
        .replace(/--([a-z-]+)/g, (_, name) => toLabel(name))
        .replaceAll('`', '');

/** @param {Field} field */
function suggestionsFor({ suggestions, valueName = '' }) {
    if (suggestions) return suggestions;
    if (valueName.startsWith('NODE')) return nodeNames();
    return valueName.startsWith('GROUP') ? groupsByName().map(group => group.name) : [];
}

/** @param {(text: string) => void} onLoad */
function fileChooser(onLoad) {
    const onChange = async (/** @type {any} */ { target }) => {
        const bytes = await target.files[0]?.bytes();
        // Windows PowerShell saves UTF-16, with a byte order mark.
        const encoding = { 255: 'utf-16le', 254: 'utf-16be' }[Number(bytes?.[0])];
        if (bytes) onLoad(new TextDecoder(encoding).decode(bytes));
    };
    return h('input', { type: 'file', 'aria-label': 'Choose a file', onChange });
}

/** @param {Props} props @param {Record<string, any>} attributes */
function control({ field, value, onChange }, attributes) {
    const onInput = (/** @type {any} */ event) =>
        onChange(field.type === 'boolean' ? event.target.checked : event.target.value);
    const text = {
        ...attributes,
        value: value ?? '',
        onInput,
        placeholder: field.fallback?.toString(),
        autocomplete: 'off',
        spellcheck: false,
    };
    if (field.choices) {
        const blank = !(field.isRequired && value) && h('option', { value: '' }, field.fallback);
        const choices = field.choices
            .filter(it => it !== field.fallback)
            .map(it => h('option', { value: it }, field.choiceLabels?.[it] ?? it));
        return h('select', { ...attributes, list: undefined, value: value ?? '', onChange: onInput }, blank, choices);
    }
    if (field.type === 'boolean')
        return h('input', { ...attributes, type: 'checkbox', checked: Boolean(value), onChange: onInput });
    if (field.type === 'text') return [h('textarea', { ...text, rows: 8 }), field.isFile && fileChooser(onChange)];
    if (field.type !== 'array' && field.type !== 'object')
        return h(
            'input',
            /** @type {any} */ ({
                ...text,
                type: SECRET_NAMES.test(field.name) && !field.isPositional ? 'password' : 'text',
            }),
        );
    // A list always ends with an empty input for one more item.
    const items = /** @type {string[]} */ (value?.at(-1) === '' ? value : [...(value ?? []), '']);
    return items.map((item, nth) =>
        h('input', {
            ...text,
            ...(nth > 0 && { id: undefined, 'aria-required': false, 'aria-label': `${labelOf(field)} ${nth + 1}` }),
            placeholder: field.type === 'object' ? 'Name=value' : nth > 0 ? 'one more' : '',
            value: item,
            onInput: (/** @type {any} */ event) => onChange(items.with(nth, event.target.value)),
        }),
    );
}
