/** Tests `baton notify test` against HTTPS and SMTPS servers on loopback, whose certificate comes from a private CA. */

import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttp } from 'node:http';
import { createServer, type Server } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { LabCertificates } from '../../../drivers/namespaces/certificates.js';
import { batonExecutablePath } from '../../../src/config/version.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { configWithReceivers } from './samples.js';

const reason = spawnSync('openssl', ['version']).status === 0 ? '' : '(needs the Debian package openssl)';

describe.skipIf(reason)(`notification receivers that use TLS ${reason}`, () => {
  const got: string[] = [];
  let folder: string;
  let certificates: LabCertificates;
  let https: Server;
  let smtp: SMTPServer;
  const portOf = (server: Pick<Server, 'address'>) => (server.address() as AddressInfo).port;
  const LOGIN = `Basic ${Buffer.from('me:p@ss').toString('base64')}`;
  const proxy = createHttp(({ url, headers }, response) => {
    got.push(`proxied ${url} for ${headers.host}`);
    response.writeHead(headers['proxy-authorization'] === LOGIN ? 200 : 407).end();
  }).on('connect', ({ url, headers }, socket) => {
    socket.on('error', () => {});
    if (headers['proxy-authorization'] !== LOGIN) return void socket.end('HTTP/1.1 407 No\r\n\r\n');
    got.push(`tunnel ${url!.split(':')[0]}`);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.pipe(connect(portOf(https), '127.0.0.1').on('error', () => {})).pipe(socket);
  });

  beforeAll(async () => {
    folder = createTempDirectory('tls');
    certificates = await LabCertificates.make(join(folder, 'certificates'), []);
    const [key, cert] = ['server.key', 'server.pem'].map((name) => readFileSync(certificates.path(name)));
    https = createServer({ key, cert }, (request, response) => {
      got.push(`webhook ${request.url}`);
      response.end();
    }).listen(0, '127.0.0.1');
    smtp = new SMTPServer({
      secure: true,
      key,
      cert,
      disableReverseLookup: true,
      onAuth({ username, password }, _session, done) {
        got.push(`login ${username}`);
        done(password === 'right' ? null : new Error('wrong password'), { user: username });
      },
      onData(stream, _session, done) {
        got.push('mail');
        void text(stream).then(() => done());
      },
    }).on('error', () => {});
    await Promise.all([
      once(https, 'listening'),
      once(proxy.listen(0, '127.0.0.1'), 'listening'),
      once(smtp.listen(0, '127.0.0.1'), 'listening'),
    ]);
  });
  beforeEach(() => void got.splice(0));
  afterAll(() => {
    https.close();
    smtp.close();
    proxy.close();
    removeDirectory(folder);
  });

  /** Runs `baton notify test` and returns the outcomes for the webhook and the mail. */
  async function notify(password: string, authority: string, variable = 'NODE_EXTRA_CA_CERTS') {
    const server = `server: 'smtps://127.0.0.1:${portOf(smtp.server)}', user: me, password: ${password}`;
    const receivers = [
      `webhook: 'https://127.0.0.1:${portOf(https)}/hook'`,
      `mail: { to: a@example.com, from: b@example.com, ${server} }`,
    ];
    return notifyReceivers(receivers, { [variable]: authority });
  }

  async function notifyReceivers(receivers: string[], variables: NodeJS.ProcessEnv) {
    writeFileSync(join(folder, 'cluster.yaml'), configWithReceivers(...receivers));
    const words = [batonExecutablePath(), 'notify', 'test', '--json', '--config', join(folder, 'cluster.yaml')];
    const env = { ...process.env, ...variables };
    const stdout = await new Promise<string>((done) => execFile(process.execPath, words, { env }, (_, it) => done(it)));
    return JSON.parse(stdout) as unknown;
  }

  test('the HTTPS webhook and the SMTPS server both accept the message, the latter after a login', async () => {
    const taken = { outcome: 'taken' };
    expect(await notify('right', certificates.path('authority.pem'))).toMatchObject([taken, taken]);
    expect(got.sort()).toEqual(['login me', 'mail', 'webhook /hook']);
  });

  test("both receivers trust the system's CA store", async () => {
    const taken = { outcome: 'taken' };
    expect(await notify('right', certificates.path('authority.pem'), 'SSL_CERT_FILE')).toMatchObject([taken, taken]);
  });

  test("webhooks pass through a proxy with a login, and the server's name is still verified", async () => {
    const through = (url: string, password = 'p%40ss'): string =>
      `webhook: { url: '${url}', proxy: 'http://me:${password}@127.0.0.1:${portOf(proxy)}' }`;
    const failed = (why: string) => ({ outcome: 'failed', why: expect.stringContaining(why) as unknown });
    const receivers = [
      through(`https://127.0.0.1:${portOf(https)}/hook`),
      through('http://hooks.invalid/plain'),
      through('https://other.invalid/hook'),
      through('https://denied.invalid/hook', 'wrong'),
    ];
    expect(await notifyReceivers(receivers, { SSL_CERT_FILE: certificates.path('authority.pem') })).toMatchObject([
      { outcome: 'taken' },
      { outcome: 'taken' },
      failed('does not match'),
      failed('the proxy responded with HTTP 407'),
    ]);
    expect(got.sort()).toEqual([
      'proxied http://hooks.invalid/plain for hooks.invalid',
      'tunnel 127.0.0.1',
      'tunnel other.invalid',
      'webhook /hook',
    ]);
  });

  test('every webhook passes through a proxy, however quickly the server answers the handshake', async () => {
    const receivers = Array.from({ length: 8 }, (_, i) => {
      const url = `https://127.0.0.1:${portOf(https)}/hook${i}`;
      return `webhook: { url: '${url}', proxy: 'http://me:p%40ss@127.0.0.1:${portOf(proxy)}' }`;
    });
    const outcomes = await notifyReceivers(receivers, { SSL_CERT_FILE: certificates.path('authority.pem') });
    expect(outcomes).toMatchObject(receivers.map(() => ({ outcome: 'taken' })));
  });

  test('a wrong SMTP password is reported as the reason for the failure', async () => {
    const failed = { outcome: 'failed', why: expect.stringContaining('wrong password') as unknown };
    expect(await notify('other', certificates.path('authority.pem'))).toMatchObject([{ outcome: 'taken' }, failed]);
  });

  test('a server with a certificate from an unknown CA receives neither the message nor the password', async () => {
    const failed = { outcome: 'failed', why: expect.stringMatching(/not trusted.*update-ca-certificates$/) as unknown };
    expect([await notify('right', '', 'SSL_CERT_FILE'), got]).toMatchObject([[failed, failed], []]);
  });
});
