// The dialog for every change: a form, the plan of what it says, the command, and a button that applies that plan.

import { isDestructive, operations, sendRequest } from '../api/operations.js';
import { hasLateEffects, prepareToFollow } from '../api/outcome.js';
import { usePlan } from '../api/query.js';
import { refusalOf } from '../api/session.js';
import { refreshQueries } from '../state.js';
import { useEffect, useLayoutEffect, useRef, useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { actionBar } from './actions.js';
import { button, hint } from './elements.js';
import { FormField, labelOf, parameterOf } from './form.js';
import { errorBox, whenLoaded } from './messages.js';
import { planSummary } from './plan.js';
import { newToast } from './toasts.js';

/** Time after the last keystroke at which the form is planned, which also validates it. */
const TYPING_PAUSE_MS = 300;
/** ERROR_IO_PENDING */
const PENDING = 997;
/** @type {Field} */
const REASON = { name: 'reason', type: 'string', help: 'Recorded with the change' };

/** @type {(change: Change) => void} */
let show = () => {};

/** @param {Change} change */
export const openChange = change => show(change);

export function ChangeDialog() {
    const [change, setChange] = useState(/** @type {Change | null} */ (null));
    const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
    show = setChange;
    useLayoutEffect(() => {
        if (!change) return;
        if (!element.current?.open) element.current?.showModal();
        /** @type {HTMLElement | null} */ (
            element.current?.querySelector(':is(input, select, textarea, button):not(details *)')
        )?.focus();
    }, [change]);
    const close = () => {
        element.current?.close();
        setChange(null);
    };
    const content = change && [
        h('h2', { id: 'change-title' }, change.title),
        change.alternatives ? chooser(change.alternatives, close) : h(ChangeForm, { key: change, change, close }),
    ];
    const onClose = () => element.current?.open || setChange(null);
    return h('dialog', { 'aria-labelledby': 'change-title', ref: element, onClose }, content);
}

/** @param {Change[]} changes @param {() => void} close */
function chooser(changes, close) {
    const card = (/** @type {Change} */ change) =>
        h(
            'button',
            { type: 'button', onClick: () => show(change) },
            h('strong', null, change.title),
            ' ',
            h('span', { class: 'quiet' }, change.summary),
        );
    return [h('div', { class: 'chooser' }, changes.map(card)), button('Cancel', () => close())];
}

/** @param {Change} change @param {Operation} operation @param {Values} values @returns {Field[]} */
function fieldsOf({ form, fixed = {}, only, primary = only ?? [], fields }, operation, values) {
    const offered = operation.fields.filter(({ name }) => !(name in fixed) && (only?.includes(name) ?? true));
    const all =
        form ??
        offered.map(field => ({
            ...field,
            resourceType: field.type === 'object' ? values.type : undefined,
            ...fields?.[field.name],
        }));
    return all.toSorted((a, b) => primary.indexOf(a.name) - primary.indexOf(b.name));
}

/**
 * In the edit of an object, a field that the user has emptied or unticked is a change too.
 * @param {Change} change @param {Operation} operation @param {Field} field @param {any} value
 */
function enteredValue(change, operation, field, value) {
    const entered = parameterOf(field, value);
    const wasSet = operation.method === 'PATCH' && parameterOf(field, change.values?.[field.name]) !== undefined;
    if (entered !== undefined || !wasSet || change.form) return entered;
    return field.type === 'boolean' ? false : field.type === 'string' ? '' : null;
}

/**
 * Sends the request, and reports in a message how it goes. Returns the notes that were not in the plan.
 * @param {Change} change @param {Values} request @param {Values} options @param {PlanView} plan @param {() => boolean} isOpen
 */
async function applyPlan({ title, operation }, request, options, plan, isOpen) {
    const follow = await prepareToFollow(title, operation, request, plan);
    const result = await (await sendRequest(operation, { ...request, ...options })).json();
    // A new note may have a password that is never shown again.
    /** @type {string[]} */
    const notes = result.notes?.filter((/** @type {string} */ note) => !plan.notes.includes(note)) ?? [];
    // An operation that creates an object answers with that object, even while it is starting.
    const isStarting = Boolean(result.state?.endsWith('Pending'));
    const isPending = isStarting || result.code === PENDING || hasLateEffects(operation, plan);
    const message = result.message ?? (isStarting ? `Starting ${result.name}` : 'The change was applied');
    const outdated = operation === 'apply' || operation === 'revert' ? result.to_restart : [];
    const remarks = [
        ...(outdated.length > 0 ? [`${outdated.join(', ')} must be restarted for the change to take effect`] : []),
        ...(isOpen() ? [] : notes),
    ];
    const notify = newToast();
    const good = outdated.length > 0 ? 'warning' : 'good';
    notify([message, ...remarks].join('. '), isPending ? 'busy' : good);
    if (isPending)
        follow().then(({ text, isFailure }) => notify([text, ...remarks].join('. '), isFailure ? 'bad' : good));
    return notes;
}

/** @param {{ change: Change, close: () => void }} props */
function ChangeForm({ change, close }) {
    const operation = /** @type {Operation} */ (operations.get(change.operation));
    const [values, setValues] = useState(change.values ?? {});
    const [reason, setReason] = useState('');
    const [attempt, setAttempt] = useState(/** @type {{ isBusy?: boolean, error?: Refusal, notes?: string[] }} */ ({}));
    // The user may close the dialog while the change is being applied, and still has to learn how it ended.
    const form = useRef(/** @type {HTMLFormElement | null} */ (null));
    const fields = fieldsOf(change, operation, values);
    const entered = Object.fromEntries(
        fields.map(field => [field.name, enteredValue(change, operation, field, values[field.name])]),
    );
    const missing = fields.filter(field => field.isRequired && entered[field.name] === undefined);
    const request = { ...change.fixed, ...(change.toRequest?.(entered) ?? entered) };
    // The plan is not refreshed behind the user's back. It is made again after a failed attempt.
    const isPlannable = missing.length === 0 && !attempt.isBusy && !attempt.notes;
    const delayMs = Object.keys(values).length === 0 || values === change.values ? 0 : TYPING_PAUSE_MS;
    const planned = usePlan(operation.id, isPlannable ? request : null, { isCostly: true, delayMs });
    const plan = planned.data;

    const isDanger = isDestructive(operation.id, request);
    // The request for which Enter was pressed before its plan had arrived.
    const [early, setEarly] = useState('');

    const submit = async (/** @type {PlanView} */ plan) => {
        setEarly('');
        setAttempt({ isBusy: true });
        try {
            const options = {
                if_unchanged: plan.token,
                reason: reason || undefined,
                no_wait: !operation.command.includes('--no-wait') || undefined,
            };
            const notes = await applyPlan(change, request, options, plan, () => form.current !== null);
            if (form.current && notes.length > 0) setAttempt({ notes });
            else if (form.current) close();
            change.onApplied?.(request);
        } catch (error) {
            if (form.current) setAttempt({ error: refusalOf(error) });
            else newToast()(`${change.title} has failed: ${refusalOf(error).message}`, 'bad');
        }
        refreshQueries();
    };
    const onSubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        if (plan) submit(plan);
        // A destructive plan has to be seen, and so has the one that replaces a refused plan.
        else if (isPlannable && !isDanger && !attempt.error) setEarly(JSON.stringify(request));
    };
    useEffect(() => {
        if (!early || !(plan || planned.error)) return;
        if (plan && early === JSON.stringify(request)) submit(plan);
        else setEarly('');
    }, [early, plan, planned.error]);
    if (attempt.notes) return [h('pre', { role: 'alert' }, attempt.notes.join('\n')), button('Close', () => close())];

    const input = (/** @type {Field} */ field) =>
        h(FormField, {
            key: field.name,
            field,
            value: values[field.name],
            onChange: value => setValues(old => ({ ...old, [field.name]: value })),
        });
    const isPrimary = (/** @type {Field} */ it) =>
        it.isRequired || change.form || change.only || change.primary?.includes(it.name);
    const others = fields.filter(field => !isPrimary(field));
    const waitsFor = attempt.isBusy
        ? 'Applying …'
        : missing.length > 0 && `The plan needs: ${missing.map(labelOf).join(', ')}`;
    return h(
        'form',
        { onSubmit, ref: form },
        h(
            'div',
            { class: 'fields' },
            change.title !== operation.summary && !change.form && hint(change.summary ?? operation.summary),
            !change.summary && !change.only && !change.form && operation.description && hint(operation.description),
            fields.filter(isPrimary).map(input),
            others.length > 0 && h('details', null, h('summary', null, 'More options'), others.map(input)),
            h(FormField, { field: REASON, value: reason, onChange: setReason }),
        ),
        h(
            'div',
            { class: 'plan', role: 'group', tabIndex: 0, 'aria-label': 'Plan', 'aria-live': 'polite' },
            attempt.error && failedAttempt(attempt.error),
            waitsFor ? hint(waitsFor) : whenLoaded(planned, planWithCommand),
        ),
        actionBar(
            isDanger && h('strong', { id: 'change-danger', class: 'bad' }, 'This change is destructive.'),
            h(
                'button',
                {
                    key: 'apply',
                    type: 'submit',
                    class: isDanger ? 'primary danger' : 'primary',
                    'aria-disabled': !plan,
                    'aria-describedby': isDanger ? 'change-danger' : undefined,
                },
                'Apply',
            ),
            button('Cancel', () => close()),
        ),
    );
}

/** @param {PlanView} plan */
const planWithCommand = plan => [
    planSummary(plan),
    h('pre', null, plan.command?.replace(` --if-unchanged ${plan.token}`, '')),
];

/** @param {Refusal} error */
function failedAttempt(error) {
    if (error.name === 'ERROR_REVISION_MISMATCH')
        return h('p', { role: 'alert' }, 'The cluster has changed, so nothing was done. This is the new plan:');
    return [
        errorBox(error),
        error.outcome !== 'refused' && h('p', null, 'Some or all of the change may have been made.'),
    ];
}
