// SPDX-License-Identifier: Apache-2.0
// Buttons and form fields.

import { delay } from '../lib/api.js';
import { button, code, div, input, label, option, select, small, span, textarea } from '../lib/dom.js';
import { fromTimeInput, toTimeInput, zoneName } from '../lib/format.js';
import { currentPath, param, setParams } from '../lib/router.js';
import { useId, useLayoutEffect, useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { icon } from './icons.js';
import { muted } from './layout.js';

const TYPING_PAUSE_MS = 250;
const COMMAND_CHARS_MAX = 2000;
const COMMAND_LINES_MAX = 10;

/**
 * @param {Child} text
 * @param {() => void} onClick
 */
export const actionButton = (text, onClick, style = '') => button({ type: 'button', class: style, onClick }, text);

/**
 * @param {IconName} name
 * @param {string} title
 * @param {() => void} onClick
 */
export const iconButton = (name, title, onClick) =>
  button({ type: 'button', class: 'icon-button', 'aria-label': title, title, onClick }, icon(name));

/**
 * One choice of a few.
 * @param {string} title
 * @param {Record<string, string>} choices texts by value
 * @param {string} chosen
 * @param {(value: string) => void} choose
 */
export const segmented = (title, choices, chosen, choose) =>
  div(
    { class: 'segmented', role: 'group', 'aria-label': title },
    Object.entries(choices).map(([value, text]) =>
      button({ type: 'button', 'aria-pressed': value === chosen, onClick: () => choose(value) }, text),
    ),
  );

/** @param {{field: Field, value: string, onChange: (value: string) => void}} props */
export function FormField({ field, value, onChange }) {
  const id = useId();
  /** @param {{currentTarget: {value: string}}} event */
  const onInput = (event) => onChange(event.currentTarget.value);
  const common = { id, value, onInput, 'aria-describedby': field.help && `${id}-help` };
  const typed = { ...common, placeholder: field.placeholder, spellcheck: false, autocomplete: 'off' };
  const control = () => {
    if (field.choices)
      return select(
        common,
        field.choices.map(([choice, text]) => option({ value: choice }, text)),
      );
    if (field.rows) return textarea({ ...typed, rows: field.rows });
    if (field.type === 'time') return input({ ...common, type: 'datetime-local', step: 1 });
    if (field.type === 'password') return input({ ...typed, type: 'password' });
    return field.type === 'search' ? input({ ...typed, type: 'search' }) : input(typed);
  };
  return div(
    { class: `field ${field.size ?? ''}` },
    label({ for: id }, field.type === 'time' ? `${field.label} (${zoneName()})` : field.label),
    control(),
    field.help && small({ id: `${id}-help` }, field.help),
  );
}

/** @type {Set<() => void>} Each applies the text of a field whose typing pause has not ended. */
const drafts = new Set();

/** Ends all typing pauses, for an action that must see the filters as they are shown. */
export function applyDrafts() {
  for (const apply of drafts) apply();
}

/**
 * A field whose value is a parameter of the address. A change also leaves the current page and record.
 * @param {Field} field
 */
export function ParamField(field) {
  const [draft, setDraft] = useState(/** @type {string | undefined} */ (undefined));
  const stored = param(field.name);
  const isTime = field.type === 'time';
  useLayoutEffect(() => {
    if (draft === undefined) return undefined;
    const path = currentPath();
    const cancel = () => {
      clearTimeout(timer);
      drafts.delete(apply);
    };
    const apply = () => {
      cancel();
      // The browser may have gone to another screen, which is not drawn yet.
      if (path === currentPath()) setParams({ [field.name]: isTime ? fromTimeInput(draft) : draft, page: '', record: '' });
      setDraft(undefined);
    };
    const timer = setTimeout(apply, field.choices ? 0 : TYPING_PAUSE_MS);
    drafts.add(apply);
    return cancel;
  }, [draft]);
  const value = draft ?? (isTime && stored ? toTimeInput(Date.parse(stored)) : stored);
  return h(FormField, { field, value, onChange: setDraft });
}

/** @param {string} title */
export const filterField = (title) => h(ParamField, { name: 'filter', label: title, placeholder: title, type: 'search', size: 'bare' });

/** @param {string} text */
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // Browsers offer the clipboard API only on HTTPS and localhost.
  /** @param {ClipboardEvent} event */
  const supply = (event) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', supply);
  const copied = document.execCommand('copy');
  document.removeEventListener('copy', supply);
  if (!copied) throw new Error('The browser refused to copy.');
}

/** @param {{text: () => string, caption?: string}} props */
export function CopyButton({ text, caption }) {
  const [symbol, setSymbol] = useState(/** @type {IconName} */ ('copy'));
  const onClick = async () => {
    await copy(text()).then(
      () => setSymbol('check'),
      () => setSymbol('warning'),
    );
    await delay(1500);
    setSymbol('copy');
  };
  if (!caption) return iconButton(symbol, 'Copy', onClick);
  return button({ type: 'button', class: 'small', 'aria-label': `Copy ${caption}`, onClick }, icon(symbol), caption);
}

/**
 * Browsers would wrap a line after the dashes of an option.
 * @param {string} line
 */
const unbrokenOptions = (line) => line.split(/(--[a-z-]{1,30})/).map((part, i) => (i % 2 ? span({ class: 'option' }, part) : part));

/** @param {string} line */
export function commandBox(line) {
  const shown = line.slice(0, COMMAND_CHARS_MAX).split('\n', COMMAND_LINES_MAX).join('\n');
  return div(
    { class: 'command' },
    code(unbrokenOptions(shown), shown !== line && muted(' … (copy to get all)')),
    h(CopyButton, { text: () => line }),
  );
}

/**
 * @param {BlobPart[]} parts
 * @param {string} name
 */
export async function download(parts, name) {
  const href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  await delay(10_000);
  URL.revokeObjectURL(href);
}
