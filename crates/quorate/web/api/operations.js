// Calls the HTTP API. Its routes, parameters and help texts all come from its OpenAPI description.

import { cluster } from '../state.js';
import { HttpError, signedFetch } from './session.js';

const BASE_PATH = '/api/v1';
/** The access bits, any of which gives a right. @type {Record<string, number>} */
const RIGHTS = { read: 0x1, operate: 0x4002, full: 0x2 };
/** The operations that lose something, or that can corrupt data if the user is wrong. */
const DESTRUCTIVE =
    /-(delete|evict|fail|confirm-off|confirm-stopped|force-promotion)$|^(replica-rebuild|volume-remove|access-remove|access-block)$/;

/** The operations by their IDs; empty until they are loaded. @type {Map<string, Operation>} */
export const operations = new Map();
/** @type {Promise<void> | null} */
let loading = null;

export function loadOperations() {
    loading ??= signedFetch('GET', `${BASE_PATH}/openapi.json`, '')
        .then(response => response.json())
        .then(({ paths }) => {
            for (const [path, methods] of Object.entries(paths)) {
                for (const [method, described] of Object.entries(methods))
                    operations.set(described.operationId, parseOperation(method, path, described));
            }
        })
        .catch(error => {
            loading = null;
            throw error;
        });
    return loading;
}

/** @param {string} method @param {string} path @param {any} described @returns {Operation} */
function parseOperation(method, path, described) {
    const content = described.requestBody?.content ?? {};
    const body = content['application/json']?.schema;
    const toField = (/** @type {string} */ name) => {
        const parameter = described.parameters.find((/** @type {any} */ it) => it.name === name);
        const schema = parameter?.schema ?? body.properties[name];
        return {
            name,
            location: parameter?.in ?? 'body',
            type: [schema.type].flat()[0],
            help: schema.description,
            choices: schema.enum,
            fallback: schema.default,
            isRequired: parameter?.required ?? body.required.includes(name),
            isPositional: schema['x-positional'],
            valueName: schema['x-value-name'],
        };
    };
    /** @type {Field[]} */
    const fields = described['x-arguments'].map(toField);
    if (content['text/plain']) fields.push({ name: 'content', location: 'input', type: 'text', isRequired: true });
    const { operationId: id, summary, description, 'x-command': command, 'x-rights': rights } = described;
    return { id, method: method.toUpperCase(), path, summary, description, command, rights, fields };
}

/** @param {string} id */
export const isPermitted = id => ((cluster.service?.access ?? 0) & RIGHTS[operations.get(id)?.rights ?? '']) !== 0;

/** Removing the witness and pruning are options of otherwise harmless operations. @param {string} id @param {Values} values */
export const isDestructive = (id, values) => DESTRUCTIVE.test(id) || Boolean(values.none || values.prune);

/** @param {string} id @param {Values} values @param {AbortSignal} [signal] */
export async function sendRequest(id, values, signal) {
    await loadOperations();
    const { method, path, fields } = /** @type {Operation} */ (operations.get(id));
    const given = Object.entries(values).filter(([, value]) =>
        Array.isArray(value) ? value.length > 0 : value !== undefined,
    );
    const byLocation = Object.groupBy(given, ([name]) => fields.find(it => it.name === name)?.location ?? 'query');
    const query = new URLSearchParams(
        byLocation.query?.flatMap(([name, value]) => [value].flat().map(item => [name, item])),
    );
    const url =
        BASE_PATH +
        path.replace(/\{(\w+)\}/g, (_, name) => pathSegment(values[name])) +
        (query.size ? `?${query}` : '');
    const body = byLocation.body ? JSON.stringify(Object.fromEntries(byLocation.body)) : (values.content ?? '');
    return await signedFetch(method, url, body, signal);
}

/** A browser would resolve these names, and so send the request to another route. @param {string} name */
function pathSegment(name) {
    if (name !== '.' && name !== '..') return encodeURIComponent(name);
    throw new HttpError(
        {
            code: 0,
            name: '',
            message: `The name "${name}" works only on the command line`,
            next: '',
            outcome: 'refused',
        },
        400,
    );
}

/**
 * Finds the operation of a command that the cluster suggests. There is none if any word is left over.
 * @param {string} line
 */
export function parseCommand(line) {
    const [program, ...words] = [...line.matchAll(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g)].map(([word]) =>
        word.replace(/'([^']*)'|"([^"]*)"|\\(.)/g, (_, single, double, plain) => single ?? double ?? plain),
    );
    const operation = [...operations.values()].find(it =>
        it.command.split(' ').every((word, nth) => words[nth] === word),
    );
    if (program !== 'quorate' || !operation) return null;
    const rest = words.slice(operation.command.split(' ').length);
    /** @type {Values} */
    const values = {};
    const isList = (/** @type {Field} */ it) => it.type === 'array' || it.type === 'object';
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
        const option = word.match(/^--(.*)/)?.[1].replaceAll('-', '_');
        const field = operation.fields.find(it =>
            option === undefined ? it.isPositional && (isList(it) || !(it.name in values)) : it.name === option,
        );
        if (!field) return null;
        const value = field.type === 'boolean' || (option ? rest.shift() : word);
        values[field.name] = isList(field) ? [...(values[field.name] ?? []), value] : value;
    }
    return { operation, values };
}
