// SPDX-License-Identifier: Apache-2.0
// The screen of an empty topic: how to write the first record and read it.

import { BASE_URL } from '../lib/api.js';
import { security } from '../lib/login.js';
import { param, setParams } from '../lib/router.js';
import { almadiaLine, curlTo, serverEndpoint } from '../lib/shell.js';
import { orderButton } from '../orders/order.js';
import { produceRecord } from '../orders/record-orders.js';
import { commandBox, segmented } from '../ui/controls.js';
import { emptyState } from '../ui/layout.js';

const LANGUAGES = { shell: 'Command', curl: 'curl', java: 'Java', python: 'Python', node: 'Node.js' };

/**
 * Topic names need no escaping in any of these languages.
 * @param {string} topic
 * @returns {Record<string, string[]>}
 */
function examples(topic) {
  const url = `${BASE_URL}v1/topics/${topic}/records`;
  const tls = security.get()?.tls;
  const server = tls ? `ClientOptions.of("${serverEndpoint()}").withCerts(Path.of("CERTS"))` : `"${serverEndpoint()}"`;
  return {
    shell: [`echo hello | ${almadiaLine('produce', [topic])}`, almadiaLine('consume', [topic], { offset: 'start', 'until-end': true })],
    curl: [`${curlTo(url)} -d hello`, curlTo(`${url}?from=-5`)],
    java: [
      `try (var client = AlmadiaClient.connect(${server});`,
      `    var subscription = client.subscribe("${topic}", List.of(new Stretch(0, 0, Stretch.NO_END)))) {`,
      '  while (!subscription.isDone()) { // follows partition 0',
      '    var chunk = subscription.poll(Duration.ofSeconds(1));',
      '    if (chunk != null) chunk.records().forEach(r -> System.out.println(r.valueText()));',
      '  }',
      '}',
    ],
    python: [
      tls
        ? 'from urllib.request import build_opener\nopener = build_opener()\nopener.addheaders = [("authorization", "Bearer TOKEN")]\nurlopen = opener.open'
        : 'from urllib.request import urlopen',
      `url = ${JSON.stringify(url)}`,
      'urlopen(url, data=b"hello")',
      'print(urlopen(url + "?from=-5").read().decode())',
    ],
    node: [
      `const url = ${JSON.stringify(url)};`,
      ...(tls ? ['const headers = { authorization: "Bearer TOKEN" };'] : []),
      `await fetch(url, { method: "POST", body: "hello"${tls ? ', headers' : ''} });`,
      `console.log(await (await fetch(url + "?from=-5"${tls ? ', { headers }' : ''})).text());`,
    ],
  };
}

/** @param {Api.Topic} topic */
export function firstRecordAdvice(topic) {
  const language = Object.hasOwn(LANGUAGES, param('language')) ? param('language') : 'shell';
  return emptyState(
    'No records yet',
    'New records appear here as they arrive.',
    orderButton('Send the first record', () => produceRecord(topic)),
    segmented('Language', LANGUAGES, language, (chosen) => setParams({ language: chosen })),
    commandBox(examples(topic.topic ?? '')[language].join('\n')),
  );
}
