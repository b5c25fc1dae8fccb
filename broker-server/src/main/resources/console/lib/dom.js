// SPDX-License-Identifier: Apache-2.0
// Elements as functions: td({ class: 'number' }, lag). Strings always become text nodes; the console never parses HTML.

import { h, isValidElement } from '../vendor/preact.js';

/**
 * @template {keyof import('preact').JSX.IntrinsicElements} Name
 * @param {Name} name
 * @returns {(first?: ElementProps<Name> | Child, ...children: Child[]) => import('preact').VNode<object>}
 */
function element(name) {
  return (first, ...children) => {
    const isProps = typeof first === 'object' && first !== null && !Array.isArray(first) && !isValidElement(first);
    return h(String(name), /** @type {object} */ (isProps ? first : {}), ...(isProps ? children : [first, ...children]));
  };
}

export const a = element('a');
export const button = element('button');
export const code = element('code');
export const dd = element('dd');
export const details = element('details');
export const dialog = element('dialog');
export const div = element('div');
export const dl = element('dl');
export const dt = element('dt');
export const footer = element('footer');
export const form = element('form');
export const g = element('g');
export const h1 = element('h1');
export const h2 = element('h2');
export const h3 = element('h3');
export const header = element('header');
export const img = element('img');
export const input = element('input');
export const kbd = element('kbd');
export const label = element('label');
export const li = element('li');
export const main = element('main');
export const mark = element('mark');
export const nav = element('nav');
export const option = element('option');
export const p = element('p');
export const path = element('path');
export const pre = element('pre');
export const progress = element('progress');
export const section = element('section');
export const select = element('select');
export const small = element('small');
export const span = element('span');
export const strong = element('strong');
export const summary = element('summary');
export const svg = element('svg');
export const table = element('table');
export const tbody = element('tbody');
export const td = element('td');
export const textarea = element('textarea');
export const tfoot = element('tfoot');
export const th = element('th');
export const thead = element('thead');
export const tr = element('tr');
export const ul = element('ul');
