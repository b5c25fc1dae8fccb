// SPDX-License-Identifier: Apache-2.0
// Checks the links of the built site. VitePress itself checks neither anchors nor the sidebar.
const fs = require('node:fs');
const path = require('node:path');
const { base, outDir } = require('./.vitepress/config.js');

const ORIGIN = 'http://site';

const names = fs.readdirSync(outDir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.html'));
const pages = new Map(names.map((name) => [base + name, fs.readFileSync(path.join(outDir, name), 'utf8')]));
for (const [address, html] of pages) {
  for (const [, link] of html.matchAll(/<a [^>]*?href="([^"]*)"/g)) {
    const { origin, pathname, hash } = new URL(link, ORIGIN + address);
    const target = pages.get(pathname.replace(/\/$/, '/index.html'));
    if (origin === ORIGIN && !(target && (!hash || target.includes(` id="${decodeURIComponent(hash.slice(1))}"`)))) {
      console.error(`${address}: dead link: ${link}`);
      process.exitCode = 1;
    }
  }
}
if (!process.exitCode) console.log(`target/site has ${pages.size} pages, and no dead link.`);
