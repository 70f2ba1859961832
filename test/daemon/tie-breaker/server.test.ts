/** Tests the tie-breaker together with its client, on loopback. A relay between them can hold, drop or replace frames. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { serializeArbiterRecord } from '../../../drivers/arbiter/record.js';
import { TieBreakerArbiter } from '../../../drivers/arbiter/tie-breaker/client.js';
import {
  decodeRequest,
  encodeRequest,
  FRAME_MAX_BYTES,
  FrameReader,
  randomVersion,
} from '../../../drivers/arbiter/tie-breaker/protocol.js';
import { encryptRecord } from '../../../drivers/arbiter/tie-breaker/record-cipher.js';
import type { Cluster } from '../../../src/base/cluster.js';
import { deriveTransportKey } from '../../../src/config/tie-breaker-credentials.js';
import type {
  ArbiterCompareAndSwapToken,
  ArbiterRegisterResponse,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import { clearArbiter } from '../../../src/daemon/arbiter-clearing.js';
import { CONNECTIONS_MAX } from '../../../src/daemon/tie-breaker/admission.js';
import { startTieBreaker, type RunningTieBreaker } from '../../../src/daemon/tie-breaker/server.js';
import { RECORD_FILE_NAME, RegisterStore } from '../../../src/daemon/tie-breaker/store.js';
import {
  checkRoundTrip,
  checkTieBreaker,
  prepareTieBreakerForNewKey,
} from '../../../src/host/quorum/tie-breaker-readiness.js';
import { sampleArbiterRecord } from '../../drivers/arbiter/sample-record.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const [OLD, NEW] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const HOST = '127.0.0.1';
const WITHIN_MS = 10_000;

let folder: string;
let server: RunningTieBreaker | undefined;
let port: number;
let logged: string[];
let cleanUps: (() => unknown)[];

async function restart(keys = [OLD], cluster = 'shop'): Promise<void> {
  await server?.close();
  const credentials = { cluster, host: HOST, port, keys: keys.map((key) => deriveTransportKey(key).toString('hex')) };
  server = await startTieBreaker({ credentials, stateDir: folder, listen: HOST, log: (line) => logged.push(line) });
  port = server.port;
}

async function stop(): Promise<void> {
  await server?.close();
  server = undefined;
}

beforeEach(async () => {
  folder = createTempDirectory('tie-breaker');
  [port, logged, cleanUps] = [0, [], []];
  await restart();
});

afterEach(async () => {
  for (const cleanUp of cleanUps) cleanUp();
  await stop();
  removeDirectory(folder);
});

function client({ keys = [OLD], cluster = 'shop', at = port } = {}): TieBreakerArbiter {
  const made = new TieBreakerArbiter({ cluster, address: { host: HOST, port: at }, keys: () => keys });
  cleanUps.push(() => made.close());
  return made;
}

const read = (from = client()): Promise<ArbiterRegisterResponse> => from.ask({ ask: 'read' }, WITHIN_MS);
const write = (
  to: TieBreakerArbiter,
  token: ArbiterCompareAndSwapToken,
  beat: number,
  withinMs = WITHIN_MS,
): Promise<ArbiterRegisterResponse> =>
  to.ask({ ask: 'write', expect: token, record: sampleArbiterRecord(beat) }, withinMs);
const done = (beat: number): object => ({ outcome: 'done', record: sampleArbiterRecord(beat) });
const failed = (text: RegExp): object => ({ outcome: 'unknown', text: expect.stringMatching(text) as unknown });
const recordFile = (): string => join(folder, RECORD_FILE_NAME);

async function create(on = client()): Promise<ArbiterCompareAndSwapToken> {
  expect(await read(on)).toEqual({ outcome: 'missing' });
  const answer = await on.ask({ ask: 'create', record: sampleArbiterRecord(0) }, WITHIN_MS);
  if (answer.outcome !== 'done') throw new Error(JSON.stringify(answer));
  return answer.stamp;
}

function rawConnection(): Socket {
  const socket = connect(port, HOST).on('error', () => undefined);
  cleanUps.push(() => socket.destroy());
  return socket;
}

async function sendRaw(frame: Buffer): Promise<Buffer> {
  const socket = rawConnection();
  socket.write(frame);
  return ((await once(socket, 'data')) as [Buffer])[0];
}

/** Starts a relay that passes each request through `answer`, and returns its port. A null answer is lost. */
async function relay(answer: (request: Buffer) => Promise<Buffer | null>): Promise<number> {
  const listener = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (request: Buffer) => void answer(request).then((reply) => reply && socket.write(reply)));
  });
  cleanUps.push(() => listener.close());
  await once(listener.listen(0, HOST), 'listening');
  return (listener.address() as AddressInfo).port;
}

/** Returns the configuration of a node that has these cluster keys. */
function clusterWith(keys: Buffer[]): Cluster {
  const key = join(folder, 'cluster.key');
  writeFileSync(key, keys.map((one) => `${one.toString('hex')}\n`).join(''), { mode: 0o600 });
  const quorum = { arbiter: { kind: 'baton', host: HOST, port } };
  return {
    name: 'shop',
    key,
    quorum,
    nodes: [],
    timing: { heartbeatMs: WITHIN_MS, nodeTimeoutMs: WITHIN_MS },
  } as unknown as Cluster;
}

describe('the register', () => {
  it('accepts exactly one of two competing creations and writes', async () => {
    const pair = [client(), client()];
    await Promise.all(pair.map(read));
    const created = await Promise.all(
      pair.map((one) => one.ask({ ask: 'create', record: sampleArbiterRecord(0) }, WITHIN_MS)),
    );
    expect(created.map(({ outcome }) => outcome).sort()).toEqual(['done', 'refused']);
    const { stamp: token } = created[0] as { stamp: ArbiterCompareAndSwapToken };
    const written = await Promise.all(pair.map((one, i) => write(one, token, i + 1)));
    expect(written.map(({ outcome }) => outcome).sort()).toEqual(['done', 'refused']);
    const winner = {
      stamp: { ...token, modified: '2' },
      record: sampleArbiterRecord(written[0]!.outcome === 'done' ? 1 : 2),
    };
    expect(written).toMatchObject([winner, winner]);
    expect(await write(pair[0]!, token, 9)).toEqual({ outcome: 'refused', ...winner });
  });

  it('survives a restart, after which a client reconnects within one request', async () => {
    const node = client();
    const token = await create(node);
    await restart();
    expect(await write(node, token, 1)).toMatchObject(done(1));
  });

  it('a write waits for a tie-breaker that is restarting', async () => {
    const node = client();
    const token = await create(node);
    await stop();
    const written = write(node, token, 1);
    expect(await read()).toEqual(failed(/refuses connections/));
    await restart();
    expect(await written).toMatchObject(done(1));
  });

  it.each([
    ['deleted', () => rmSync(recordFile()), null],
    ['empty', () => writeFileSync(recordFile(), ''), /is damaged and is ignored/],
    ['cut short', () => writeFileSync(recordFile(), readFileSync(recordFile()).subarray(0, 200)), /is damaged/],
    [
      'altered',
      () => writeFileSync(recordFile(), readFileSync(recordFile(), 'utf8').replace('"value":"', '$&A')),
      /is damaged/,
    ],
  ])('A6: is empty if its file is %s, and refuses writes that expect the old record', async (_, damage, message) => {
    const node = client();
    const token = await create(node);
    damage();
    await restart();
    expect(await write(node, token, 1)).toEqual({ outcome: 'missing' });
    expect(logged).toEqual(message === null ? [] : [expect.stringMatching(message)]);
    expect((await create(node)).created).not.toBe(token.created);
  });

  it('keeps its record and reports the error while it cannot write', async () => {
    const node = client();
    const token = await create(node);
    mkdirSync(`${recordFile()}.new`);
    expect(await write(node, token, 1)).toEqual(failed(/cannot save its record \(\w+\); repair its state directory/));
    expect(await read(node)).toMatchObject({ ...done(0), stamp: token });
    rmSync(`${recordFile()}.new`, { recursive: true });
    expect(await write(node, token, 2)).toMatchObject(done(2));
    expect(logged).toEqual([expect.stringMatching(/cannot vote/), 'The record can be saved again.']);
  });

  it("does not show one cluster's record to the next", async () => {
    await create();
    await restart([OLD], 'bank');
    expect(await read(client({ cluster: 'bank' }))).toEqual({ outcome: 'missing' });
  });

  it('is cleared only with --force while it may be in use', async () => {
    await create();
    const clear = (force: boolean, keys = [OLD]): Promise<unknown> =>
      clearArbiter(
        clusterWith(keys),
        { kind: 'baton', host: HOST, port },
        { force, dryRun: false, watching: () => undefined },
      );
    await expect(clear(false)).rejects.toThrow(/serves the cluster with the nodes alpha, which may still be running/);
    await restart([NEW]);
    await expect(clear(false, [NEW])).rejects.toThrow(/written with another cluster key/);
    expect(await clear(true, [NEW])).toMatchObject({ did: 'cleared' });
    await restart([NEW]);
    expect(await clear(false, [NEW])).toEqual({ found: [], did: 'nothing' });
  });
});

describe('the network', () => {
  it('a write whose answer is lost is repeated, succeeds and takes effect once', async () => {
    let lose = 0;
    const node = client({
      at: await relay((request) => sendRaw(request).then((reply) => (lose-- > 0 ? null : reply))),
    });
    const token = await create(node);
    lose = 1;
    expect(await write(node, token, 1, 3000)).toMatchObject({ ...done(1), stamp: { modified: '2' } });
    expect(await read()).toMatchObject({ ...done(1), stamp: { modified: '2' } });
  });

  it('each request takes one exchange, and replaying it later changes nothing', async () => {
    const requests: Buffer[] = [];
    const node = client({ at: await relay((request) => (requests.push(request), sendRaw(request))) });
    const first = await write(node, await create(node), 1);
    await write(node, (first as { stamp: ArbiterCompareAndSwapToken }).stamp, 2);
    expect(requests).toHaveLength(4);
    for (const request of requests) await sendRaw(request);
    expect(await read()).toMatchObject(done(2));
    rmSync(recordFile());
    await restart();
    for (const request of requests) await sendRaw(request);
    expect(await read()).toEqual({ outcome: 'missing' });
  });

  it('a replayed answer is rejected', async () => {
    await create();
    let first: Buffer | undefined;
    const node = client({ at: await relay(async (request) => (first ??= await sendRaw(request))) });
    expect(await read(node)).toMatchObject(done(0));
    expect(await read(node)).toEqual(failed(/did not send a valid answer/));
  });

  it('each failure says what to do', async () => {
    expect(await read(client({ keys: [NEW] }))).toMatchObject({
      why: 'foreign',
      ...failed(/another cluster key; .*--tie-breaker --force/),
    });
    expect(await read(client({ cluster: 'bank' }))).toMatchObject({
      why: 'foreign',
      ...failed(/another name; give each cluster its own/),
    });
    expect(logged).toEqual([
      expect.stringMatching(/another cluster key/),
      expect.stringMatching(/serves only one cluster/),
    ]);
    const silent = client({ at: await relay(() => Promise.resolve(null)) });
    expect(await silent.ask({ ask: 'read' }, 50)).toEqual(failed(/did not answer in time; .* allow TCP port \d+/));
    const web = client({ at: await relay(() => Promise.resolve(Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'))) });
    expect(await read(web)).toEqual(failed(/no other program uses TCP port/));
    await stop();
    expect(await read()).toEqual(failed(/refuses connections; check "systemctl status baton-tie-breaker"/));
  });

  it('invalid input and surplus connections are closed, and the nodes are still served', async () => {
    const node = client();
    await create(node);
    const framed = (text: string): Buffer => Buffer.concat([Buffer.from([0, 0, 0, text.length]), Buffer.from(text)]);
    const header = '"protocol":1,"cluster":"shop"';
    const texts = ['', 'null', '[', `{${header}}`, `{${header},"body":"","macs":[7,"${'e'.repeat(64)}"]}`];
    for (const bytes of [Buffer.from('GET / HTTP/1.0\r\n\r\n'), ...texts.map(framed)]) {
      const socket = rawConnection().resume();
      socket.write(bytes);
      await once(socket, 'close');
    }
    const idle = Array.from({ length: CONNECTIONS_MAX + 4 }, () => rawConnection().resume());
    await vi.waitFor(() => expect(idle.filter(({ destroyed }) => destroyed)).toHaveLength(5), 10_000);
    expect(await read(node)).toMatchObject(done(0));
    expect(await read()).toMatchObject(done(0));
  });

  it('a long frame is accepted if it is authentic, and is never parsed as a structure before that', () => {
    const identity = { cluster: 'shop', keys: [OLD, NEW] };
    const [nonce, version] = [randomVersion(), randomVersion()];
    const operation = { op: 'swap', expect: version, next: { version, value: 'A'.repeat(500_000) } } as const;
    expect(decodeRequest(identity, encodeRequest(identity, nonce, operation).subarray(4))).toEqual({
      nonce,
      operation,
    });
    const nested = '['.repeat(50_000) + ']'.repeat(50_000);
    const parse = vi.spyOn(JSON, 'parse');
    cleanUps.push(() => parse.mockRestore());
    for (const fields of [`"body":${nested}`, `"body":"","more":${nested}`, `"more":${nested},"body":""`]) {
      expect(decodeRequest(identity, Buffer.from(`{"protocol":1,"cluster":"shop",${fields},"macs":[]}`))).toBe(
        'protocol',
      );
    }
    expect(parse).toHaveBeenCalled();
    expect(parse.mock.calls.filter(([text]) => text.length > 1024 && !text.startsWith('"'))).toEqual([]);
  });

  it('a frame may arrive in any number of pieces, up to the size limit', () => {
    const frame = Buffer.concat([Buffer.from([0, 0x10, 0, 0]), randomBytes(FRAME_MAX_BYTES)]);
    const reader = new FrameReader();
    for (const [from, to] of [
      [0, 1],
      [1, 5],
      [5, 70_000],
    ]) {
      expect(reader.add(frame.subarray(from, to))).toBe('incomplete');
    }
    expect(frame.subarray(4).equals(reader.add(frame.subarray(70_000)) as Buffer)).toBe(true);
    expect(reader.add(Buffer.from([0, 0x10, 0, 1]))).toBe('invalid');
  });

  it('a round trip of more than 30% of nodeTimeout is a warning', () => {
    expect(checkRoundTrip({ host: HOST, port }, 300, 1000)).toEqual([]);
    expect(checkRoundTrip({ host: HOST, port }, 301, 1000)).toMatchObject([{ severity: 'warning' }]);
  });
});

describe('keys', () => {
  it('the tie-breaker cannot read the record, or write one that a node accepts', async () => {
    await create();
    expect(readFileSync(recordFile(), 'utf8')).not.toMatch(/alpha|placements/);
    const text = `1 1\n${serializeArbiterRecord(sampleArbiterRecord(5), new Date())}`;
    const answerAfterStoring = async (key: Buffer): Promise<ArbiterRegisterResponse> => {
      rmSync(recordFile());
      const store = new RegisterStore(folder, 'shop', () => undefined);
      const { version } = (store.apply({ op: 'get' }) as { register: { version: string } }).register;
      store.apply({
        op: 'swap',
        expect: version,
        next: { version, value: encryptRecord('shop', [key], version, text) },
      });
      await restart();
      return read();
    };
    expect(await answerAfterStoring(OLD)).toMatchObject(done(5));
    expect(await answerAfterStoring(deriveTransportKey(OLD))).toMatchObject({
      why: 'foreign',
      ...failed(/not written with this node's cluster key/),
    });
  });

  it('every step of a key rotation keeps the record readable and writable', async () => {
    const before = client();
    const token = await create(before);
    const lacking = /is not set up for the new key/;
    expect((await prepareTieBreakerForNewKey(clusterWith([OLD, NEW]), [OLD, NEW]))?.text).toMatch(lacking);
    expect(await checkTieBreaker(clusterWith([OLD, NEW]))).toMatchObject([
      { severity: 'warning', text: expect.stringMatching(lacking) as unknown },
    ]);
    await restart([OLD, NEW]);
    expect(await checkTieBreaker(clusterWith([NEW]))).toMatchObject([{ severity: 'error' }]);
    expect(await prepareTieBreakerForNewKey(clusterWith([OLD, NEW]), [OLD, NEW])).toBeNull();
    expect(await read(client({ keys: [NEW] }))).toEqual({ ...done(0), stamp: token });
    // Encrypting the record again did not invalidate what the other node had read.
    expect(await write(before, token, 1)).toMatchObject(done(1));
    // A node with both keys does the same when it reads the record.
    await read(client({ keys: [OLD, NEW] }));
    await vi.waitFor(async () => expect(await read(client({ keys: [NEW] }))).toMatchObject(done(1)), 10_000);
    await restart([NEW]);
    expect(await checkTieBreaker(clusterWith([NEW]))).toEqual([]);
    expect(await read(before)).toMatchObject(failed(/another cluster key/));
  });
});
