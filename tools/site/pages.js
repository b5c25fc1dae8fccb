// SPDX-License-Identifier: Apache-2.0
// Collects the site's pages: the README, and all that its links lead to. A linked source file or folder gets a page too.
const fs = require('node:fs');
const path = require('node:path');

const TOP = path.resolve(__dirname, '../..');
const PAGES = path.join(__dirname, 'target/pages');
const IMAGE = /\.(svg|webp|png)$/;
/** Code is matched too, so that nothing in it is taken for a link. */
const CODE_OR_LINK = /^```[\s\S]*?^```$|`[^`\n]*`|\]\((?![a-z]+:)([^)\s#]+)(#[^)\s]*)?\)/gm;
/** Search leaves out design pages and source files. */
const SEARCHED = /^(README\.md|docs\/.*\.md|(clients\/\w+|deploy)\/README\.md)$/;
const HIGHLIGHTED = ['go', 'java', 'js', 'proto', 'py', 'yaml'];

/** Paths below the top. Iterating it also visits those that are added meanwhile. */
const sources = new Set(['README.md']);

/** @param {string} source */
const isFolder = (source) => fs.statSync(path.join(TOP, source)).isDirectory();

/** @param {string} source */
function pageOf(source) {
  // VitePress ignores folders named dist.
  const name = source.replace('/dist/', '/distribution/');
  if (isFolder(source)) return path.join(name, 'index.md');
  if (name.endsWith('.md') || IMAGE.test(name)) return name.replace(/README\.md$/, 'index.md');
  return `${name.replaceAll('.', '_')}.md`;
}

/**
 * Adds the target of a link to the sources, and returns the link to its page.
 * @param {string} source
 * @param {string} link
 */
function follow(source, link) {
  const folder = isFolder(source) ? source : path.dirname(source);
  const target = [path.join(folder, link, 'README.md'), path.join(folder, link)].find((each) => fs.existsSync(path.join(TOP, each)));
  if (!target || target.startsWith('..')) {
    console.error(`${source}: dead link: ${link}`);
    process.exitCode = 1;
    return link;
  }
  sources.add(target);
  return `./${path.relative(path.dirname(pageOf(source)), pageOf(target))}`;
}

/** @param {string} source */
function listingOf(source) {
  const names = fs.readdirSync(path.join(TOP, source)).filter((name) => !/^(\.|(target|node_modules|__pycache__)$)/.test(name));
  // Only the API's files and the examples are worth a page each.
  const isLinked = /^(proto|examples)\//.test(source);
  return `# ${source}\n\n${names.map((name) => (isLinked ? `- [${name}](${name})` : `- \`${name}\``)).join('\n')}`;
}

/** @param {string} source */
function markdownOf(source) {
  const text = isFolder(source) ? listingOf(source) : fs.readFileSync(path.join(TOP, source), 'utf8');
  if (isFolder(source) || source.endsWith('.md')) {
    return text.replace(CODE_OR_LINK, (all, link, anchor = '') => (link ? `](${follow(source, link)}${anchor})` : all));
  }
  const language = HIGHLIGHTED.find((each) => source.endsWith(`.${each}`)) ?? 'text';
  return `# ${path.basename(source)}\n\n\`${source}\`\n\n~~~~${language}\n${text.trimEnd()}\n~~~~`;
}

fs.rmSync(PAGES, { recursive: true, force: true });
for (const source of sources) {
  const page = path.join(PAGES, pageOf(source));
  fs.mkdirSync(path.dirname(page), { recursive: true });
  if (IMAGE.test(source)) {
    fs.copyFileSync(path.join(TOP, source), page);
  } else {
    // Without v-pre, Vue would evaluate double braces in the text.
    fs.writeFileSync(page, `---\nsearch: ${SEARCHED.test(source)}\n---\n<div v-pre>\n\n${markdownOf(source)}\n\n</div>\n`);
  }
}
