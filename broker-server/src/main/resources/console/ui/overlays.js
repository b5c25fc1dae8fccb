// SPDX-License-Identifier: Apache-2.0
// Dialogs and toasts. The browser's dialog element traps the focus, restores it, and closes on Escape.

import { delay } from '../lib/api.js';
import { dialog, div, h2, span } from '../lib/dom.js';
import { shared } from '../lib/state.js';
import { useLayoutEffect, useRef } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { iconButton } from './controls.js';

const TOAST_MS = 6000;

/** @typedef {{title: string, content: Child}} DialogProps */

const dialogs = shared(/** @type {DialogProps[]} */ ([]));
const toast = shared(/** @type {{content: Child} | undefined} */ (undefined));

/**
 * @param {string} title
 * @param {Child} content
 */
export const openDialog = (title, content) => dialogs.set([...dialogs.get(), { title, content }]);

export function closeDialogs() {
  for (const each of document.querySelectorAll('dialog')) each.close();
}

/** @param {Child} content */
export async function showToast(content) {
  const shown = { content };
  toast.set(shown);
  await delay(TOAST_MS);
  if (toast.get() === shown) toast.set(undefined);
}

/** @param {Element | null} parent */
export function focusFirstField(parent) {
  /** @type {HTMLElement | null | undefined} */ (parent?.querySelector('input, select, textarea'))?.focus();
}

/** @param {{shown: DialogProps}} props */
function Dialog({ shown }) {
  const ref = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    ref.current?.showModal();
    focusFirstField(ref.current);
  }, []);
  return dialog(
    { ref, 'aria-label': shown.title, onClose: () => dialogs.set(dialogs.get().filter((each) => each !== shown)) },
    div(
      { class: 'dialog-head' },
      h2(shown.title),
      iconButton('close', 'Close', () => ref.current?.close()),
    ),
    shown.content,
  );
}

export const overlays = () => [
  dialogs.get().map((shown) => h(Dialog, { key: shown, shown })),
  div({ class: 'toasts', role: 'status' }, toast.get() && div({ class: 'toast' }, span(toast.get()?.content))),
];
