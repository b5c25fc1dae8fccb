// SPDX-License-Identifier: Apache-2.0
// The dialog of every change. It shows the plan and the equal command first, and sends only the request that it has planned.

import { ApiError, asError, delay } from '../lib/api.js';
import { button, div, form, h3, p } from '../lib/dom.js';
import { formatCount } from '../lib/format.js';
import { may, roleFor, security } from '../lib/login.js';
import { refreshAll, useQuery } from '../lib/query.js';
import { hrefOf } from '../lib/router.js';
import { apiAccess, disconnected } from '../lib/session.js';
import { actionButton, commandBox, FormField } from '../ui/controls.js';
import { muted, notice, stack } from '../ui/layout.js';
import { closeDialogs, focusFirstField, openDialog, showToast } from '../ui/overlays.js';
import { errorNotice, whenLoaded } from '../ui/problems.js';
import { dataTable } from '../ui/table.js';
import { useLayoutEffect, useRef, useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';

const PLAN_DELAY_MS = 150;
const PREPARE_TIMEOUT_MS = 10_000;
const PLAN_ROWS_MAX = 8;

/**
 * @param {string} text
 * @param {() => Order} order
 */
export function orderButton(text, order, style = '') {
  const onClick = () => {
    const opened = order();
    openDialog(opened.title, h(opened.prepare ? PreparedForm : OrderForm, { order: opened }));
  };
  const needs = security.get() && order().needs;
  const denial =
    needs && !may(...needs) ? `This needs the ${roleFor(needs[0])} role${needs[2] && needs[1] ? ' with --subject' : ''}` : undefined;
  const title = apiAccess.get() === 'read' ? 'This console is read-only (http-api: read)' : denial;
  return button(
    { type: 'button', class: style, title, disabled: apiAccess.get() !== 'on' || disconnected.get() || Boolean(denial), onClick },
    text,
  );
}

/**
 * The first rows of a plan.
 * @template T
 * @param {T[]} rows
 * @param {Column<T>[]} columns
 */
export const planTable = (rows, columns) =>
  rows.length > 0 && [
    dataTable(rows.slice(0, PLAN_ROWS_MAX), columns),
    rows.length > PLAN_ROWS_MAX && muted(`and ${formatCount(rows.length - PLAN_ROWS_MAX)} more`),
  ];

/** @param {Error} error */
const failureNotice = (error) => [
  errorNotice(error),
  error instanceof ApiError &&
    error.outcomeUnknown &&
    notice('warn', 'The change may or may not have been made. Check before you try again.'),
];

/**
 * The last plan stays in view while the next one loads, so that typing does not make the dialog jump.
 * @param {Query<Plan | undefined>} planned
 * @param {Field | undefined} missing
 */
function planView({ data, previous, error }, missing) {
  /** @param {Plan} plan */
  const draw = (plan) => [p(plan.effect), plan.detail, plan.command && commandBox(plan.command)];
  return div(
    { class: 'plan', 'aria-live': 'polite', 'aria-busy': !(data || error || missing) },
    h3('Plan'),
    missing ? muted(`Fill in “${missing.label}” to see the plan.`) : whenLoaded({ data: data ?? previous, error }, draw),
  );
}

/**
 * The form also works if its preparation fails.
 * @param {{order: Order}} props
 */
function PreparedForm({ order }) {
  const query = useQuery(
    async (signal) => order.prepare?.(AbortSignal.any([signal, AbortSignal.timeout(PREPARE_TIMEOUT_MS)])).catch(asError),
    [],
    0,
  );
  return whenLoaded(query, (prepared) =>
    prepared instanceof Error
      ? stack(notice('warn', `The form could not be filled in for you. ${prepared.message}`), h(OrderForm, { order }))
      : h(OrderForm, { order: { ...order, ...prepared } }),
  );
}

/** @param {{order: Order}} props */
function OrderForm({ order }) {
  const { fields = [], confirmation = '' } = order;
  const [values, setValues] = useState(
    Object.fromEntries(fields.map((field) => [field.name, field.initial ?? field.choices?.[0]?.[0] ?? ''])),
  );
  const [typed, setTyped] = useState('');
  const [attempt, setAttempt] = useState(/** @type {{running?: boolean, error?: Error}} */ ({}));
  const ref = useRef(/** @type {HTMLFormElement | null} */ (null));
  useLayoutEffect(() => focusFirstField(ref.current), []);
  const shown = fields.filter((field) => field.when?.(values) ?? true);
  const missing = shown.find((field) => field.required && !values[field.name]);
  const planned = useQuery(
    async (signal) => {
      if (fields.length > 0) await delay(PLAN_DELAY_MS);
      return missing || signal.aborted ? undefined : order.plan(values);
    },
    [values],
    0,
  );
  const run = !attempt.running && !planned.error && typed === confirmation && planned.data?.run;

  /** @param {Event} event */
  async function onSubmit(event) {
    event.preventDefault();
    if (!run) return;
    setAttempt({ running: true });
    const dialog = ref.current?.closest('dialog');
    /** @type {GoTo} */
    const goTo = (segments) => {
      if (dialog?.open) location.hash = hrefOf(segments);
    };
    try {
      showToast(await run(goTo));
      dialog?.close();
    } catch (thrown) {
      if (ref.current) setAttempt({ error: asError(thrown) });
      else openDialog(order.title, stack(failureNotice(asError(thrown))));
    }
    refreshAll();
  }

  return form(
    { class: 'stack', ref, onSubmit },
    shown.length > 0 &&
      div(
        { class: 'fields' },
        shown.map((field) =>
          h(FormField, {
            key: field.name,
            field,
            value: values[field.name],
            onChange: (value) => setValues((last) => ({ ...last, [field.name]: value })),
          }),
        ),
      ),
    planView(planned, missing),
    confirmation &&
      h(FormField, { field: { name: 'confirmation', label: `Type ${confirmation} to confirm` }, value: typed, onChange: setTyped }),
    attempt.error && failureNotice(attempt.error),
    div(
      { class: 'row end' },
      actionButton('Cancel', closeDialogs),
      button({ class: order.dangerous ? 'danger' : 'primary', disabled: !run }, attempt.running ? 'Working…' : order.verb),
    ),
  );
}
