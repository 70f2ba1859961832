import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createPlainServer, type AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { EtcdArbiter } from '../../../drivers/arbiter/etcd.js';
import { isProgramInPath } from '../../../drivers/program.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { asRoot, Namespace } from '../linux/inside.js';
import { sampleArbiterRecord } from './sample-record.js';

const hasAll = ['etcd', 'etcdctl', 'openssl'].every(isProgramInPath);

describe.skipIf(!asRoot || !hasAll)(
  "Debian's etcd as the arbiter (needs root, etcd-server, etcd-client and openssl)",
  () => {
    const module = new URL('./inside.ts', import.meta.url);
    let ns: Namespace;
    let folder: string;
    beforeAll(() => {
      ns = new Namespace('etcd', 'a');
      folder = createTempDirectory('etcd');
    });
    afterAll(() => {
      ns.remove();
      removeDirectory(folder);
    });
    const call = (name: string): Promise<Record<string, unknown>> => ns.call(module, name, folder);

    it('A6: the etcd arbiter updates one key by compare-and-swap, reports a missing key as missing, and creates it only if it does not exist', async () => {
      const said = await call('register');
      expect(said).toMatchObject({
        'read of none': 'missing',
        'write of none': 'missing',
        create: { outcome: 'done', record: sampleArbiterRecord(1) },
        'create again': 'refused 1',
        write: 'done 2',
        'late write': 'refused 2',
        read: { outcome: 'done', record: sampleArbiterRecord(2) },
        'same stamp': true,
        'foreign cluster': 'missing',
        'on disk': { ...sampleArbiterRecord(2), writtenAt: expect.any(String) as string },
        dead: 'unknown',
        restarted: true,
        frozen: 'unknown',
        // The write that timed out may or may not have been applied. In either case, only one of the two writes
        // succeeds.
        thawed: expect.stringMatching(/^(?:done 4|refused 3)$/) as string,
        garbage: {
          outcome: 'unknown',
          text: 'the etcd key /baton/shop/voter contains a value that baton did not write: garbage',
        },
        'refused by garbage': 'unknown',
        deleted: 'missing',
        'made anew': true,
        'only modified agrees': 'refused 6',
      });
      expect(said['frozenMs']).toBeGreaterThanOrEqual(299);
    }, 60_000);

    it('the etcd client tries the next endpoint after a failure, and compares the stored value as well as its revisions', async () => {
      expect(await call('endpoints')).toEqual({
        'past a dead one': 'done 1',
        'on the next': 'done 1',
        'same revisions': true,
        frozen: 'unknown',
        // The result is `unknown` on a machine so slow that the second endpoint timed out together with the first. The
        // write does not count in either case.
        'another etcd of the same revisions': expect.stringMatching(/^(?:refused 8|unknown)$/) as string,
        remembered: 'done 8',
        // The frozen endpoint may process its copy of the write when it resumes.
        round: expect.stringMatching(/^done [12]$/) as string,
        'none left': 'unknown',
      });
    }, 60_000);

    it('the etcd client uses mutual TLS authentication and reloads renewed certificates', async () => {
      expect(await call('tls')).toEqual({
        good: 'missing',
        'other ca': expect.stringMatching(/^unknown: .*certificate/) as string,
        'no ca': expect.stringMatching(/^unknown: .*certificate/) as string,
        'no certificate': expect.stringMatching(/^unknown: /) as string,
        'certificate of a stranger': expect.stringMatching(/^unknown: /) as string,
        'other name': expect.stringMatching(/^unknown: .*altnames/) as string,
        'no file': expect.stringMatching(/^unknown: .*none\.key/) as string,
        before: 'unknown',
        renewed: 'missing',
        'half renewed': 'unknown',
        'all renewed': 'missing',
      });
    }, 60_000);

    it('the host check reports the cause and the fix for each kind of misconfigured etcd', async () => {
      const said = (text: string): unknown =>
        expect.stringContaining(`error: the etcd arbiter cannot be reached: URL: ${text}`);
      const gatewayOff = said(
        'HTTP 404: the JSON gateway of etcd is disabled, which is the default when etcd uses a configuration file; add "enable-grpc-gateway: true"',
      );
      expect(await call('refusals')).toEqual({
        well: '',
        'certificate for both': '',
        'certificate for servers only': said(
          'HTTP 503: the certificate of etcd is valid for servers only, but the JSON gateway also uses it as a client certificate; give etcd a certificate with extendedKeyUsage = serverAuth, clientAuth',
        ),
        'no certificate shown': said(
          "etcd rejected this node's client certificate, or none was sent; set cert and key",
        ),
        'http to TLS': said(
          'the server closed the connection without responding; if etcd uses TLS, change the endpoint to https://',
        ),
        'https to plain': said(
          'the server closed the connection during the TLS handshake; if etcd does not use TLS, change the endpoint to http://',
        ),
        'configuration file': gatewayOff,
        'configuration file with its gateway': '',
        'gateway off': gatewayOff,
        'with users': said(
          'etcd has user authentication enabled, and its JSON gateway cannot take the user name from a certificate; to disable user authentication, run: etcdctl auth disable',
        ),
        'nothing there': said('connection refused (ECONNREFUSED); start etcd and add this address'),
      });
    }, 90_000);
  },
);

describe('the etcd client with a server that does not behave like etcd', () => {
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) {
      server.closeAllConnections();
      server.close();
    }
  });

  const serve = async (listener: RequestListener): Promise<string> => {
    const server = createServer(listener);
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const askAt = async (endpoints: string[], request: Parameters<EtcdArbiter['ask']>[0], withinMs = 2000) => {
    const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints } });
    const answer = await etcd.ask(request, withinMs);
    etcd.close();
    return answer;
  };
  const write = { ask: 'write', expect: { created: '2', modified: '3' }, record: sampleArbiterRecord(1) } as const;
  const kv = {
    create_revision: '2',
    mod_revision: '3',
    value: Buffer.from(JSON.stringify(sampleArbiterRecord(1))).toString('base64'),
  };

  it.each<[string, string]>([
    ['a web page', '<html>'],
    ['an empty object', '{}'],
    ['null', 'null'],
    ['a list', '[]'],
    ['a key without a creation revision', JSON.stringify({ header: {}, kvs: [{ ...kv, create_revision: undefined }] })],
    ['a key with a numeric revision', JSON.stringify({ header: {}, kvs: [{ ...kv, mod_revision: 3 }] })],
    ['a key with revision zero', JSON.stringify({ header: {}, kvs: [{ ...kv, mod_revision: '0' }] })],
    ['a key with a numeric value', JSON.stringify({ header: {}, kvs: [{ ...kv, value: 7 }] })],
    ['two keys', JSON.stringify({ header: {}, kvs: [kv, kv] })],
    ['a key without a value', JSON.stringify({ header: {}, kvs: [{ ...kv, value: undefined }] })],
  ])('the outcome of an etcd request is unknown if the response body is %s', async (_, body) => {
    const url = await serve((__, answer) => answer.end(body));
    expect((await askAt([url], { ask: 'read' })).outcome).toBe('unknown');
    expect((await askAt([url], write)).outcome).toBe('unknown');
  });

  it.each<[string, RequestListener, RegExp]>([
    [
      'returns an error',
      (_, answer) => answer.writeHead(503).end('{"error":"etcdserver: no leader"}'),
      /HTTP 503.*no leader/,
    ],
    ['returns a redirect', (_, answer) => answer.writeHead(307, { location: 'http://127.0.0.1:1/' }).end(), /HTTP 307/],
    [
      'closes the connection mid-response',
      (_, answer) => (answer.writeHead(200, { 'content-length': 100 }).write('{'), answer.destroy()),
      /./,
    ],
    ['never responds', () => undefined, /no answer within 200 ms/],
    ['never finishes its response', (_, answer) => void answer.write('{'), /no answer within 200 ms/],
    ['sends an oversized response', (_, answer) => void answer.end('x'.repeat(5 << 20)), /larger than 4 MB/],
  ])('the outcome of an etcd write is unknown if the server %s', async (_, listener, text) => {
    const url = await serve(listener);
    const withinMs = text.source.includes('200 ms') ? 200 : 10_000;
    expect(await askAt([url], write, withinMs)).toEqual({
      outcome: 'unknown',
      text: expect.stringMatching(text) as string,
    });
  });

  it('the etcd client retries a read on the next endpoint', async () => {
    const asked: string[] = [];
    const broken = await serve((question, answer) => (asked.push(`first ${question.url}`), void answer.destroy()));
    const sound = await serve((question, answer) => {
      asked.push(`second ${question.url}`);
      answer.end(JSON.stringify({ header: {}, kvs: [kv] }));
    });
    expect((await askAt([broken, sound], { ask: 'read' })).outcome).toBe('done');
    expect(asked).toEqual(['first /v3/kv/range', 'second /v3/kv/range']);
  });

  it.each([
    ['its own first copy', true, 'done'],
    ['another write', false, 'refused'],
  ])('A9: a write that is repeated on the next endpoint finds the value of %s', async (_, isOwn, outcome) => {
    const frozen = await serve(() => undefined);
    const sound = await serve((question, answer) => {
      void json(question).then((body) => {
        const { value } = (body as { success: [{ request_put: { value: string } }] }).success[0].request_put;
        const range = { header: {}, kvs: [isOwn ? { ...kv, value } : kv] };
        answer.end(JSON.stringify({ header: {}, responses: [{ response_range: range }] }));
      });
    });
    expect((await askAt([frozen, sound], write, 4000)).outcome).toBe(outcome);
  });

  it('the etcd client also sends a read to the next endpoint while one is silent, and then prefers the endpoint that responded', async () => {
    const asked: string[] = [];
    const frozen = await serve(() => void asked.push('frozen'));
    const sound = await serve((_, answer) => {
      asked.push('sound');
      answer.end(JSON.stringify({ header: {}, kvs: [kv] }));
    });
    const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [frozen, frozen, sound] } });
    expect((await etcd.ask({ ask: 'read' }, 4000)).outcome).toBe('done');
    expect((await etcd.ask({ ask: 'read' }, 4000)).outcome).toBe('done');
    etcd.close();
    expect(asked).toEqual(['frozen', 'frozen', 'sound', 'sound']);
  });

  it.each([
    ['http', 'end', 'if etcd uses TLS, change the endpoint to https://'],
    ['http', 'reset', 'if etcd uses TLS, change the endpoint to https://'],
    ['https', 'end', 'if etcd does not use TLS, change the endpoint to http://'],
    ['https', 'reset', 'if etcd does not use TLS, change the endpoint to http://'],
  ])(
    'if an %s endpoint closes the connection (%s), the error suggests the other URL scheme',
    async (scheme, how, advice) => {
      const server = createPlainServer((socket) => {
        socket.on('error', () => undefined);
        socket.once('data', () => (how === 'end' ? socket.end() : socket.resetAndDestroy()));
      });
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      const answer = await askAt([`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`], { ask: 'read' });
      server.close();
      expect(answer).toEqual({ outcome: 'unknown', text: expect.stringContaining(advice) as string });
    },
  );

  it('the error does not suggest another URL scheme if the endpoint responded earlier on the connection that it closed', async () => {
    let asked = 0;
    const url = await serve((question, answer) => {
      if (asked++ === 0) answer.end(JSON.stringify({ header: {}, kvs: [kv] }));
      else question.socket.destroy();
    });
    const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [url] } });
    expect((await etcd.ask({ ask: 'read' }, 2000)).outcome).toBe('done');
    expect(await etcd.ask(write, 2000)).toEqual({
      outcome: 'unknown',
      text: expect.not.stringContaining('https://') as string,
    });
    etcd.close();
  });

  it('the outcome of an etcd request is unknown if the host name does not resolve', async () => {
    const answer = await askAt(['http://arbiter.invalid:2379'], { ask: 'read' });
    expect(answer.outcome).toBe('unknown');
  });

  it('the etcd client reuses one connection for all requests', async () => {
    const url = await serve((_, answer) => answer.end(JSON.stringify({ header: {}, kvs: [kv] })));
    let connections = 0;
    servers[0]!.on('connection', () => connections++);
    const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [url] } });
    for (let i = 0; i < 5; i++) expect((await etcd.ask({ ask: 'read' }, 2000)).outcome).toBe('done');
    etcd.close();
    expect(connections).toBe(1);
  });
});
