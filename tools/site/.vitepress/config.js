// SPDX-License-Identifier: Apache-2.0
const fs = require('node:fs');
const path = require('node:path');

const TOP = path.resolve(__dirname, '../../..');
const STYLE = `
html:root { --vp-c-brand-1: #0f766e; --vp-c-brand-2: #115e59; --vp-code-font-size: 0.8125em; }
html.dark { --vp-c-brand-1: #5eead4; --vp-c-brand-2: #2dd4bf; }
#app .VPDoc .content-container { max-width: 860px; }
#app .VPDoc > .container > .content { padding-inline: 0; }
/* The button would copy prompts and output too. */
.vp-doc .language-console > button.copy { display: none; }
.vp-doc pre:not(.shiki) { overflow-x: auto; padding: 20px 24px; border-radius: 8px; font-size: 13px; background: var(--vp-code-block-bg); }`;

/** The sections and items of the manual's index. */
function sidebar() {
  const [, ...sections] = fs.readFileSync(path.join(TOP, 'docs/README.md'), 'utf8').split('\n## ');
  return sections.map((section, index) => ({
    text: section.split('\n')[0],
    collapsed: index > 0,
    items: [...section.matchAll(/^- \[(.*?)\]\((.*?)\.md\)/gm)].map(([, text, page]) => ({
      text,
      link: path.join('/docs', page).replace(/README$/, ''),
    })),
  }));
}

/**
 * Makes the same anchors as GitHub, so that one link works in both places.
 * @param {string} heading
 */
function slugify(heading) {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

module.exports = {
  title: 'Almadia',
  description: 'An event-streaming broker with a Raft group for each partition',
  base: process.env.SITE_BASE ?? '/',
  srcDir: 'target/pages',
  cacheDir: 'target/cache',
  outDir: path.join(TOP, 'target/site'),
  metaChunk: true,
  head: [
    ['style', {}, STYLE],
    ['link', { rel: 'icon', href: 'data:,' }],
  ],
  markdown: { anchor: { slugify }, attrs: { disable: true }, linkify: false },
  themeConfig: {
    nav: [
      { text: 'Tutorial', link: '/docs/tutorial' },
      { text: 'All pages', link: '/docs/' },
    ],
    sidebar: sidebar(),
    search: { provider: 'local' },
  },
};
