// SPDX-License-Identifier: Apache-2.0
// The dialog of every change. It shows the plan and the equal command first, and sends only the request that it has planned.
// Before it sends, it makes the plan again, and asks again if more is at stake now.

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
/** On a busy topic each plan removes more than the last. So a repeated question announces and allows this much growth. */
const REPEATED_GROWTH_MAX = 2;
const PLAN_CHANGED = 'Nothing was done, because the plan has changed. Read it again before you confirm.';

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

/**
 * Whether the confirmation of one plan also holds for a later one.
 * @param {Plan} confirmed
 * @param {Plan} fresh
 * @param {number} growthMax
 */
const covers = (confirmed, fresh, growthMax) =>
  fresh.run && Object.entries(fresh.stakes ?? {}).every(([name, amount]) => amount <= growthMax * (confirmed.stakes?.[name] ?? 0));

/** @param {Plan} plan */
const changedNotice = ({ run, stakes }) =>
  notice(
    'warn',
    PLAN_CHANGED,
    run && Boolean(stakes?.records) && ' Records that arrive meanwhile count too. You are asked again if the number more than doubles.',
  );

/**
 * The second half of a double click would confirm a changed plan unread.
 * @param {MouseEvent} event
 */
function ignoreSecondClick(event) {
  if (event.detail > 1) event.preventDefault();
}

/** @param {{order: Order}} props */
function OrderForm({ order }) {
  const { fields = [], confirmation = '' } = order;
  const [values, setValues] = useState(
    Object.fromEntries(fields.map((field) => [field.name, field.initial ?? field.choices?.[0]?.[0] ?? ''])),
  );
  const [typed, setTyped] = useState('');
  const [attempt, setAttempt] = useState(/** @type {{running?: boolean, failure?: Child}} */ ({}));
  const [revised, setRevised] = useState(/** @type {{values: Values, plan: Plan} | undefined} */ (undefined));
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
  const revisedPlan = revised?.values === values ? revised.plan : undefined;
  const plan = revisedPlan ?? planned.data;
  const run = !attempt.running && !planned.error && typed === confirmation && plan?.run;
  const isDangerous = order.dangerous || plan?.dangerous;

  /** @param {Child} failure */
  function fail(failure) {
    if (ref.current) setAttempt({ failure });
    else openDialog(order.title, stack(failure));
  }

  /**
   * Makes the plan again. Shows the new one unless the confirmed one covers it.
   * @param {Plan} confirmed
   */
  async function stillHolds(confirmed) {
    try {
      const fresh = await order.plan(values);
      if (covers(confirmed, fresh, revisedPlan ? REPEATED_GROWTH_MAX : 1)) return true;
      setRevised({ values, plan: fresh });
      fail(changedNotice(fresh));
    } catch (thrown) {
      fail(errorNotice(asError(thrown)));
    }
    return false;
  }

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const isInField = event.target instanceof HTMLInputElement || event.target instanceof HTMLSelectElement;
    if (event.key === 'Enter' && isInField && isDangerous && !confirmation) event.preventDefault();
  }

  /**
   * @param {string} name
   * @param {string} value
   */
  function change(name, value) {
    setValues((last) => ({ ...last, [name]: value }));
    setAttempt(({ running }) => ({ running }));
  }

  /** @param {Event} event */
  async function onSubmit(event) {
    event.preventDefault();
    if (!run || !plan) return;
    setAttempt({ running: true });
    const dialog = ref.current?.closest('dialog');
    /** @type {GoTo} */
    const goTo = (segments) => {
      if (dialog?.open) location.hash = hrefOf(segments);
    };
    try {
      if (await stillHolds(plan)) {
        showToast(await run(goTo));
        dialog?.close();
      }
    } catch (thrown) {
      fail(failureNotice(asError(thrown)));
    }
    refreshAll();
  }

  return form(
    { class: 'stack', ref, onSubmit, onKeyDown },
    shown.length > 0 &&
      div(
        { class: 'fields' },
        shown.map((field) =>
          h(FormField, {
            key: field.name,
            field,
            value: values[field.name],
            onChange: (value) => change(field.name, value),
          }),
        ),
      ),
    planView({ ...planned, data: plan }, missing),
    confirmation &&
      h(FormField, { field: { name: 'confirmation', label: `Type ${confirmation} to confirm` }, value: typed, onChange: setTyped }),
    attempt.failure,
    div(
      { class: 'row end' },
      actionButton('Cancel', closeDialogs),
      button(
        { class: isDangerous ? 'danger' : 'primary', disabled: !run, onClick: ignoreSecondClick },
        attempt.running ? 'Working…' : order.verb,
      ),
    ),
  );
}
