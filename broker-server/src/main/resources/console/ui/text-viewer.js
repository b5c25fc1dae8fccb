// SPDX-License-Identifier: Apache-2.0
// Shows bytes as JSON, text or hex. Large content is shown in parts, so that it never freezes the page.

import { hexDump, lenientText, readableText, revealInvisible, strictText, withoutPrefix } from '../lib/bytes.js';
import { button, div, pre, span } from '../lib/dom.js';
import { foldedJson, indentJson, isJson, withLetters } from '../lib/json.js';
import { useMemo, useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { inRow, muted } from './layout.js';

const PART_CHARS = 64 * 1024;
const PART_HEX_BYTES = 8 * 1024;
/** Colours cost an element per token. */
const COLORED_CHARS_MAX = 12_000;

/**
 * The browser lays out only the blocks of lines that are in view.
 * @param {string} text
 */
const inBlocks = (text) => text.match(/(?:[^\n]*\n|[^\n]+){1,100}/g)?.map((lines) => span({ class: 'lines' }, lines));

/**
 * @param {string} text
 * @param {number} part
 */
function textPart(text, part) {
  /**
   * Keeps the halves of a surrogate pair together.
   * @param {number} at
   */
  const boundary = (at) => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at);
  const end = boundary((part + 1) * PART_CHARS);
  return { content: revealInvisible(text.slice(boundary(part * PART_CHARS), end)), more: text.length > end };
}

/**
 * @param {Uint8Array} bytes
 * @param {string} view
 * @param {number} part
 * @returns {{content: Child, more: boolean}}
 */
function partOf(bytes, view, part) {
  if (view === 'hex') {
    const end = (part + 1) * PART_HEX_BYTES;
    return { content: inBlocks(hexDump(bytes, part * PART_HEX_BYTES, end)), more: bytes.length > end };
  }
  const text = lenientText(view === 'json' ? withoutPrefix(bytes) : bytes);
  const { content, more } = textPart(view !== 'text' ? indentJson(withLetters(text), (part + 1) * PART_CHARS) : text, part);
  const colored = view !== 'text' && part === 0 && content.length <= COLORED_CHARS_MAX;
  return { content: colored ? foldedJson(content) : inBlocks(content), more };
}

/**
 * The views that show these bytes without loss, the best first.
 * @param {Uint8Array} bytes
 * @returns {Record<string, string>}
 */
export function viewsOf(bytes) {
  const text = readableText(bytes);
  if (text !== undefined) return { ...(isJson(text) && { json: 'JSON' }), text: 'Text', hex: 'Hex' };
  return {
    ...(isJson(readableText(withoutPrefix(bytes)) ?? '') && { json: 'JSON' }),
    hex: 'Hex',
    ...(strictText(bytes) !== undefined && { text: 'Text' }),
  };
}

/** @param {{title: string, bytes: Uint8Array, view: string}} props */
export function TextViewer({ title, bytes, view }) {
  const [part, setPart] = useState(0);
  const { content, more } = useMemo(() => partOf(bytes, view, part), [bytes, view, part]);
  return div(
    { class: 'viewer' },
    pre({ key: part, tabIndex: 0, role: 'group', 'aria-label': title }, content),
    (more || part > 0) &&
      inRow(
        muted(`Part ${part + 1}`),
        button({ type: 'button', class: 'small', disabled: part === 0, onClick: () => setPart(part - 1) }, 'Previous part'),
        button({ type: 'button', class: 'small', disabled: !more, onClick: () => setPart(part + 1) }, 'Next part'),
      ),
  );
}

/**
 * @param {string} title
 * @param {string} json
 */
export const jsonViewer = (title, json) => h(TextViewer, { title, bytes: new TextEncoder().encode(json), view: 'json' });
