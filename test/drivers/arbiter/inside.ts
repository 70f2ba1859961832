/** Test cases that etcd-kernel.test.ts runs inside a network namespace. Each starts its own etcd servers. */

import { execFileSync } from 'node:child_process';
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdArbiter } from '../../../drivers/arbiter/etcd.js';
import { serializeArbiterRecord } from '../../../drivers/arbiter/record.js';
import type { Cluster } from '../../../src/base/cluster.js';
import type { ArbiterAnswer, ArbiterCompareAndSwapToken } from '../../../src/core/membership/arbiter/arbiter-record.js';
import { clearArbiter } from '../../../src/daemon/arbiter-clearing.js';
import { checkArbiterEndpoints } from '../../../src/host/quorum/arbiter-readiness.js';
import { EtcdProcess } from './etcd-process.js';
import { sampleArbiterRecord } from './sample-record.js';

const SOON_MS = 5000;

const stampOf = (answer: ArbiterAnswer): ArbiterCompareAndSwapToken => {
  if (answer.outcome !== 'done' && answer.outcome !== 'refused') throw new Error(JSON.stringify(answer));
  return answer.stamp;
};

/** Formats a response as its outcome followed by the record's heartbeat counter, such as `refused 4`. */
const show = (answer: ArbiterAnswer): string =>
  'record' in answer ? `${answer.outcome} ${answer.record.beat}` : answer.outcome;

const control = (url: string, ...words: string[]): string =>
  execFileSync('etcdctl', ['--endpoints', url, ...words], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

export async function register(folder: string) {
  const server = await new EtcdProcess(join(folder, 'plain'), 2379).start();
  const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [server.url] } });
  const other = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [server.url] } });
  const foreign = new EtcdArbiter({ cluster: 'bank', arbiter: { kind: 'etcd', endpoints: [server.url] } });
  const key = '/baton/shop/voter';
  const said: Record<string, unknown> = {};
  const stamps: ArbiterCompareAndSwapToken[] = [];
  try {
    said['read of none'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    said['write of none'] = show(
      await etcd.ask(
        { ask: 'write', expect: { created: '5', modified: '5' }, record: sampleArbiterRecord(1) },
        SOON_MS,
      ),
    );
    const created = await etcd.ask({ ask: 'create', record: sampleArbiterRecord(1) }, SOON_MS);
    stamps.push(stampOf(created));
    said['create'] = created;
    said['create again'] = show(await other.ask({ ask: 'create', record: sampleArbiterRecord(2) }, SOON_MS));
    const written = await other.ask({ ask: 'write', expect: stamps[0]!, record: sampleArbiterRecord(2) }, SOON_MS);
    stamps.push(stampOf(written));
    said['write'] = show(written);
    said['late write'] = show(
      await etcd.ask({ ask: 'write', expect: stamps[0]!, record: sampleArbiterRecord(9) }, SOON_MS),
    );
    const read = await etcd.ask({ ask: 'read' }, SOON_MS);
    said['read'] = read;
    said['same stamp'] = JSON.stringify(stampOf(read)) === JSON.stringify(stamps[1]);
    said['foreign cluster'] = show(await foreign.ask({ ask: 'read' }, SOON_MS));
    const stored = JSON.parse(control(server.url, 'get', key, '--print-value-only')) as object;
    said['on disk'] = stored;

    server.signal('SIGKILL');
    await server.end();
    said['dead'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    await server.start();
    const restarted = await etcd.ask({ ask: 'read' }, SOON_MS);
    said['restarted'] = JSON.stringify(stampOf(restarted)) === JSON.stringify(stamps[1]);

    await server.freeze();
    const begin = performance.now();
    said['frozen'] = show(await etcd.ask({ ask: 'write', expect: stamps[1]!, record: sampleArbiterRecord(3) }, 300));
    said['frozenMs'] = performance.now() - begin;
    server.signal('SIGCONT');
    said['thawed'] = show(
      await etcd.ask({ ask: 'write', expect: stamps[1]!, record: sampleArbiterRecord(4) }, SOON_MS),
    );

    control(server.url, 'put', key, 'garbage');
    said['garbage'] = await etcd.ask({ ask: 'read' }, SOON_MS);
    said['refused by garbage'] = show(
      await etcd.ask({ ask: 'write', expect: stamps[1]!, record: sampleArbiterRecord(5) }, SOON_MS),
    );
    control(server.url, 'del', key);
    said['deleted'] = show(
      await etcd.ask({ ask: 'write', expect: stamps[1]!, record: sampleArbiterRecord(5) }, SOON_MS),
    );
    const anew = stampOf(await other.ask({ ask: 'create', record: sampleArbiterRecord(6) }, SOON_MS));
    said['made anew'] = anew.created !== stamps[1]!.created;
    const mixed = { created: stamps[1]!.created, modified: anew.modified };
    said['only modified agrees'] = show(
      await etcd.ask({ ask: 'write', expect: mixed, record: sampleArbiterRecord(7) }, SOON_MS),
    );
    return said;
  } finally {
    etcd.close();
    other.close();
    foreign.close();
    await server.end();
  }
}

/**
 * Tests dead and frozen endpoints, and two unrelated etcd servers used as endpoints of one arbiter, which is a
 * misconfiguration.
 */
export async function endpoints(folder: string) {
  const one = await new EtcdProcess(join(folder, 'one'), 2389).start();
  const two = await new EtcdProcess(join(folder, 'two'), 2399).start();
  const both = { kind: 'etcd' as const, endpoints: ['http://127.0.0.1:9', one.url, two.url] };
  const only = (url: string) => new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [url] } });
  const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: both });
  const said: Record<string, unknown> = {};
  try {
    const created = await etcd.ask({ ask: 'create', record: sampleArbiterRecord(1) }, SOON_MS);
    said['past a dead one'] = show(created);
    said['on the next'] = show(await only(one.url).ask({ ask: 'read' }, SOON_MS));
    const twin = await only(two.url).ask({ ask: 'create', record: sampleArbiterRecord(8) }, SOON_MS);
    said['same revisions'] = JSON.stringify(stampOf(twin)) === JSON.stringify(stampOf(created));
    await one.freeze();
    // This write has a stale revision, so etcd refuses it even if it is processed later.
    const late = { ask: 'write' as const, expect: { created: '1', modified: '1' }, record: sampleArbiterRecord(9) };
    said['frozen'] = show(await only(one.url).ask(late, 300));
    const write = { ask: 'write' as const, expect: stampOf(created), record: sampleArbiterRecord(2) };
    said['another etcd of the same revisions'] = show(await etcd.ask(write, SOON_MS));
    said['remembered'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    await two.end();
    one.signal('SIGCONT');
    said['round'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    await one.end();
    said['none left'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    return said;
  } finally {
    etcd.close();
    await one.end();
    await two.end();
  }
}

/** Creates a CA with server and client certificates, and a second, untrusted CA. */
function makeCertificates(folder: string): (name: string) => string {
  const at = (name: string): string => join(folder, name);
  const openssl = (...words: string[]): void => void execFileSync('openssl', words, { stdio: 'pipe' });
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  for (const ca of ['ca', 'stranger']) {
    openssl(
      'req',
      '-x509',
      ...curve,
      '-days',
      '2',
      '-subj',
      `/CN=${ca}`,
      '-keyout',
      at(`${ca}.key`),
      '-out',
      at(`${ca}.pem`),
    );
  }
  const sign = (name: string, ca: string, extensions: string): void => {
    writeFileSync(at(`${name}.ext`), extensions);
    openssl('req', ...curve, '-subj', `/CN=${name}`, '-keyout', at(`${name}.key`), '-out', at(`${name}.csr`));
    const by = ['-CA', at(`${ca}.pem`), '-CAkey', at(`${ca}.key`), '-CAcreateserial'];
    openssl(
      'x509',
      '-req',
      '-days',
      '2',
      '-in',
      at(`${name}.csr`),
      ...by,
      '-extfile',
      at(`${name}.ext`),
      '-out',
      at(`${name}.pem`),
    );
  };
  sign('server', 'ca', 'subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n');
  sign('server-only', 'ca', 'subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth\n');
  sign('client', 'ca', 'extendedKeyUsage=clientAuth\n');
  sign('intruder', 'stranger', 'extendedKeyUsage=clientAuth\n');
  return at;
}

export async function tls(folder: string) {
  const at = makeCertificates(folder);
  const server = await new EtcdProcess(join(folder, 'tls'), 2409, [
    ...['--client-cert-auth', '--trusted-ca-file', at('ca.pem')],
    ...['--cert-file', at('server.pem'), '--key-file', at('server.key')],
  ]).start();
  const ask = async (files: { ca?: string; cert?: string; key?: string }, url = server.url): Promise<string> => {
    const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints: [url], ...files } });
    const answer = await etcd.ask({ ask: 'read' }, SOON_MS);
    etcd.close();
    return answer.outcome === 'unknown' ? `unknown: ${answer.text}` : answer.outcome;
  };
  const good = { ca: at('ca.pem'), cert: at('client.pem'), key: at('client.key') };
  const said: Record<string, string> = {};
  try {
    said['good'] = await ask(good);
    said['other ca'] = await ask({ ...good, ca: at('stranger.pem') });
    said['no ca'] = await ask({ cert: good.cert, key: good.key });
    said['no certificate'] = await ask({ ca: good.ca });
    said['certificate of a stranger'] = await ask({ ...good, cert: at('intruder.pem'), key: at('intruder.key') });
    said['other name'] = await ask(good, server.url.replace('127.0.0.1', 'localhost'));
    said['no file'] = await ask({ ...good, key: at('none.key') });
    const etcd = new EtcdArbiter({
      cluster: 'shop',
      arbiter: { kind: 'etcd', endpoints: [server.url], ...good, ca: at('changing.pem') },
    });
    writeFileSync(at('changing.pem'), execFileSync('cat', [at('stranger.pem')]));
    said['before'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    writeFileSync(at('changing.pem'), execFileSync('cat', [at('ca.pem')]));
    said['renewed'] = show(await etcd.ask({ ask: 'read' }, SOON_MS));
    etcd.close();
    const half = new EtcdArbiter({
      cluster: 'shop',
      arbiter: { kind: 'etcd', endpoints: [server.url], ...good, key: at('half.key') },
    });
    copyFileSync(at('intruder.key'), at('half.key'));
    said['half renewed'] = show(await half.ask({ ask: 'read' }, SOON_MS));
    copyFileSync(at('client.key'), at('half.key'));
    said['all renewed'] = show(await half.ask({ ask: 'read' }, SOON_MS));
    half.close();
    return said;
  } finally {
    await server.end();
    rmSync(join(folder, 'tls'), { recursive: true, force: true });
  }
}

/** Returns what `check --host` and `doctor` report for etcd servers that are misconfigured in various ways. */
export async function refusals(folder: string) {
  const at = makeCertificates(folder);
  const files = { ca: at('ca.pem'), cert: at('client.pem'), key: at('client.key') };
  const said: Record<string, string> = {};
  let port = 2419;
  const ask = async (what: string, url: string, more: Partial<typeof files> = {}): Promise<void> => {
    const quorum = { arbiter: { kind: 'etcd', endpoints: [url], ...more } };
    const found = await checkArbiterEndpoints({
      name: 'shop',
      nodes: [{}],
      packages: [{}],
      quorum,
    } as unknown as Cluster);
    said[what] = found
      .map(({ severity, text, fix }) => `${severity}: ${text.replace(/127.0.0.1:\d+/, 'URL')}; ${fix}`)
      .join('\n');
  };
  const serve = async (words: string[], use: (url: string) => Promise<void>, byFile = false): Promise<void> => {
    const server = await new EtcdProcess(join(folder, `refusal-${port}`), (port += 10), words, byFile).start();
    try {
      await use(server.url);
    } finally {
      await server.end();
    }
  };
  const tls = (name: string): string[] => [
    ...['--client-cert-auth', '--trusted-ca-file', at('ca.pem')],
    ...['--cert-file', at(`${name}.pem`), '--key-file', at(`${name}.key`)],
  ];
  await serve(tls('server-only'), (url) => ask('certificate for servers only', url, files));
  await serve(tls('server'), async (url) => {
    await ask('certificate for both', url, files);
    await ask('no certificate shown', url, { ca: files.ca });
    await ask('http to TLS', url.replace('https', 'http'));
  });
  await serve([], (url) => ask('configuration file', url), true);
  await serve(['--enable-grpc-gateway', 'true'], (url) => ask('configuration file with its gateway', url), true);
  await serve(['--enable-grpc-gateway=false'], (url) => ask('gateway off', url));
  await serve([], async (url) => {
    await ask('https to plain', url.replace('http', 'https'));
    await ask('well', url);
    control(url, 'user', 'add', 'root:x');
    control(url, 'user', 'grant-role', 'root', 'root');
    control(url, 'auth', 'enable');
    await ask('with users', url);
  });
  await ask('nothing there', 'http://127.0.0.1:9');
  return said;
}

/**
 * Runs `baton arbiter clear` against etcd. For each case, returns what it did and whose record it found, or why it did
 * nothing.
 */
export async function clearing(folder: string) {
  const server = await new EtcdProcess(join(folder, 'clearing'), 2379).start();
  const arbiter = { kind: 'etcd' as const, endpoints: [server.url] };
  const key = '/baton/shop/voter';
  const said: Record<string, string> = {};
  const clear = async (what: string, how = {}): Promise<void> => {
    const all = { force: false, dryRun: false, watching: () => undefined, ...how };
    said[what] = await clearArbiter({ name: 'shop' } as Cluster, arbiter, all).then(
      ({ did, found }) => [did, ...found.map(({ nodes }) => nodes.join(' '))].join(' '),
      (error: Error) => error.message,
    );
  };
  try {
    await clear('nothing there');
    const etcd = new EtcdArbiter({ cluster: 'shop', arbiter });
    await etcd.ask({ ask: 'create', record: sampleArbiterRecord(1) }, SOON_MS);
    etcd.close();
    await clear('written just now');
    await clear('written just now, dry run', { dryRun: true });
    await clear('written just now, forced', { force: true });
    control(server.url, 'put', key, serializeArbiterRecord(sampleArbiterRecord(1), new Date('2026-01-02')));
    await clear('written long ago, dry run', { dryRun: true });
    await clear('written long ago');
    control(server.url, 'put', key, JSON.stringify(sampleArbiterRecord(1)));
    await clear('by a baton that told no time');
    control(server.url, 'put', key, 'garbage');
    await clear('not of baton');
    await clear('not of baton, forced', { force: true });
    await clear('after that');
    await server.end();
    await clear('no etcd');
    return said;
  } finally {
    await server.end();
  }
}
