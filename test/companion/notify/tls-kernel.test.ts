/** Tests `baton notify test` against HTTPS and SMTPS servers on loopback, whose certificate comes from a private CA. */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { LabCertificates } from '../../../drivers/namespaces/certificates.js';
import { batonExecutablePath } from '../../../src/config/version.js';
import { configWithReceivers } from './samples.js';

const reason = spawnSync('openssl', ['version']).status === 0 ? '' : '(needs the Debian package openssl)';

describe.skipIf(reason)(`notification receivers that use TLS ${reason}`, () => {
  const got: string[] = [];
  let folder: string;
  let certificates: LabCertificates;
  let https: Server;
  let smtp: SMTPServer;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'baton-tls-'));
    certificates = await LabCertificates.make(join(folder, 'certificates'), []);
    const [key, cert] = ['server.key', 'server.pem'].map((name) => readFileSync(certificates.path(name)));
    https = createServer({ key, cert }, (request, response) => {
      got.push(`webhook ${request.url}`);
      response.end();
    }).listen(0, '127.0.0.1');
    smtp = new SMTPServer({
      ...{ secure: true, key, cert, disableReverseLookup: true },
      onAuth({ username, password }, _session, done) {
        got.push(`login ${username}`);
        done(password === 'right' ? null : new Error('wrong password'), { user: username });
      },
      onData(stream, _session, done) {
        got.push('mail');
        void text(stream).then(() => done());
      },
    }).on('error', () => {});
    await Promise.all([once(https, 'listening'), once(smtp.listen(0, '127.0.0.1'), 'listening')]);
  });
  beforeEach(() => void got.splice(0));
  afterAll(() => {
    https.close();
    smtp.close();
    rmSync(folder, { recursive: true });
  });

  /** Runs `baton notify test` and returns the outcomes for the webhook and the mail. */
  async function notify(password: string, authority: string) {
    const portOf = (server: Pick<Server, 'address'>) => (server.address() as AddressInfo).port;
    const server = `server: 'smtps://127.0.0.1:${portOf(smtp.server)}', user: me, password: ${password}`;
    const receivers = [
      `webhook: 'https://127.0.0.1:${portOf(https)}/hook'`,
      `mail: { to: a@example.com, from: b@example.com, ${server} }`,
    ];
    writeFileSync(join(folder, 'cluster.yaml'), configWithReceivers(...receivers));
    const words = [batonExecutablePath(), 'notify', 'test', '--json', '--config', join(folder, 'cluster.yaml')];
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: authority };
    const stdout = await new Promise<string>((done) => execFile(process.execPath, words, { env }, (_, it) => done(it)));
    return JSON.parse(stdout) as unknown;
  }

  test('the HTTPS webhook and the SMTPS server both accept the message, the latter after a login', async () => {
    const taken = { outcome: 'taken' };
    expect(await notify('right', certificates.path('authority.pem'))).toMatchObject([taken, taken]);
    expect(got.sort()).toEqual(['login me', 'mail', 'webhook /hook']);
  });

  test('a wrong SMTP password is reported as the reason for the failure', async () => {
    const failed = { outcome: 'failed', why: expect.stringContaining('wrong password') as unknown };
    expect(await notify('other', certificates.path('authority.pem'))).toMatchObject([{ outcome: 'taken' }, failed]);
  });

  test('a server with a certificate from an unknown CA receives neither the message nor the password', async () => {
    const failed = { outcome: 'failed', why: expect.stringContaining('certificate') as unknown };
    expect([await notify('right', ''), got]).toMatchObject([[failed, failed], []]);
  });
});
