import { unescape } from 'node:querystring';
import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { textWithoutSecrets } from '../../src/config/redaction/redacted-config.js';
import { listCredentials } from '../../src/config/redaction/secrets.js';
import { twoNodeConfigWith } from './two-nodes.js';

const fileWith = (proxy: string): string =>
  `${twoNodeConfigWith([])}\nnotify: [{ webhook: { url: 'https://hook/', proxy: '${proxy}' } }]\n`;

function proxyOf(text: string): string {
  const [receiver] = parseCluster(text).notify;
  if (receiver?.kind !== 'webhook') throw new Error('the file has no webhook');
  return receiver.proxy!;
}

test.each(['a#b', 'a/b?c', '12\\b', 'p@ss:w/rd@', '100% sure', 'ä[$]&'])(
  'the proxy password %s can be written as it is, and stays secret',
  (password) => {
    const text = fileWith(`http://me:${password}@proxy:3128`);
    const url = new URL(proxyOf(text));
    expect([url.host, url.username, unescape(url.password)]).toEqual(['proxy:3128', 'me', password]);
    expect(listCredentials(parseCluster(text)).map(({ secret }) => secret)).toContain(password);
    expect(proxyOf(textWithoutSecrets(text))).toBe('http://***@proxy:3128');
  },
);

test('a proxy URL that is already valid stays as it is', () => {
  for (const url of ['http://me:a%23b@proxy:3128/', 'http://proxy:3128/', 'http://[::1]:3128']) {
    expect(proxyOf(fileWith(url))).toBe(url);
  }
});
