import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createCipher } from '../../../drivers/cipher.js';
import { createFrameHmac } from '../../../drivers/frame-hmac.js';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { labDirectory } from '../../../drivers/namespaces/names.js';
import { CryptoCallRecorder, parseRecordingLine, formatRecordingLine } from '../../../src/core/io/recording.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';
import { KEY_ID } from '../../no-cipher.js';

const folder = directoryForSuite('recording');

describe('a recorded line', () => {
  it('a recorded input keeps its binary data when written and read back', () => {
    const input = {
      at: 1.5,
      input: { kind: 'frame-received' as const, nic: 'eth0', bytes: new Uint8Array([0, 255, 16]) },
    };
    expect(parseRecordingLine(formatRecordingLine(input).trim())).toEqual(input);
  });
});

describe('recorded results of keyed functions', () => {
  it('the results of HMAC and decryption calls are captured in order and returned once', () => {
    const calls = new CryptoCallRecorder();
    const hmac = calls.seal(createFrameHmac(new Uint8Array(32)));
    const cipher = calls.cipher(createCipher(new Uint8Array(32)));
    const none = new Uint8Array(0);
    const sealed = cipher.seal('a', 1, new Uint8Array([1, 2]), none, KEY_ID);
    expect(calls.takeRecorded()).toEqual({});
    expect(cipher.open('a', 2, sealed, none, KEY_ID)).toBeNull();
    expect(cipher.open('a', 1, sealed, none, KEY_ID)).toEqual(new Uint8Array([1, 2]));
    expect(hmac(none, KEY_ID)).toHaveLength(16);
    expect(calls.takeRecorded()).toEqual({ seals: [expect.stringMatching(/^[0-9a-f]{32}$/)], opened: [null, '0102'] });
    expect(calls.takeRecorded()).toEqual({});
  });
});

describe('invalid recordings', () => {
  it.each([
    ['an empty file', '', /is empty/],
    ['other JSON', '{"a":1}\n', /is not a baton recording: its first line/],
    ['no JSON', 'hello\n', /:1: this file is not a baton recording/],
  ])('replay rejects %s with a clear error', async (_, text, message) => {
    const path = join(folder, 'wrong.jsonl');
    writeFileSync(path, text);
    await expect(replayRecordings([path])).rejects.toThrow(message);
  });

  it('replay rejects a file that does not exist', async () => {
    await expect(replayRecordings([join(folder, 'none.jsonl')])).rejects.toThrow(/ENOENT/);
  });
});

const scenario = parseScenario(
  `
title: recorded
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes: { alpha: { eth0: left, eth1: right }, beta: { eth0: left, eth1: right } }
  clients: { client: { switch: left, addresses: [10.77.0.254/24] } }
cluster:
  timing: fast
  record: true
  nets: { public: { heartbeat: public, targets: [10.77.0.254], upDelay: 200ms } }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
    beta: { public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] } }
  quorum: none
steps: []
until: 1s
`,
  'recorded.yaml',
);

const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`a recording made on the kernel ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  let recording = '';

  beforeAll(async () => {
    const cut = { fault: 'cut', at: { node: 'alpha', nic: 'eth0' } } as const;
    await lab.build(scenario);
    await lab.startDaemon('alpha');
    await lab.startDaemon('beta');
    lab.begin();
    const on = (nic: string) => async () =>
      (await lab.kernelState('alpha')).addresses[nic]?.includes('10.77.0.1/24') ?? false;
    await vi.waitUntil(async () => (await lab.status('alpha'))?.nics.every((nic) => nic.health === 'up'), {
      timeout: 15_000,
    });
    await lab.injectFault(cut);
    await vi.waitUntil(on('eth1'), { timeout: 15_000 });
    await lab.clearFault(cut);
    await vi.waitUntil(on('eth0'), { timeout: 15_000 });
    await lab.injectFault({ fault: 'stop', node: 'alpha' });
    const state = join(labDirectory(lab.namespaceOf('').slice(0, -1)), 'alpha', 'state');
    const file = readdirSync(state).find((name) => name.startsWith('recording-'))!;
    recording = join(folder, 'alpha.jsonl');
    writeFileSync(recording, readFileSync(join(state, file)));
  });
  afterAll(() => lab.destroy());

  it('a recording from the kernel replays to an identical event log', async () => {
    const report = await replayRecordings([recording]);
    expect(report.violation).toBeUndefined();
    expect(report.recordings[0]!.differs).toBeUndefined();
    expect(report.recordings[0]!.inputs).toBeGreaterThan(100);
    expect(report.timeline.map(({ entry }) => entry.event)).toEqual(
      expect.arrayContaining(['switch-started', 'switch-done', 'nic-health']),
    );
  });

  it('a recording with a truncated last line replays up to that line and reports the truncation', async () => {
    const cut = join(folder, 'cut.jsonl');
    writeFileSync(cut, readFileSync(recording, 'utf8').slice(0, -20));
    expect((await replayRecordings([cut])).recordings).toMatchObject([{ cutShort: true, node: 'alpha' }]);
  });

  it('a recording contains the decrypted heartbeats, so that replay sees the peers', async () => {
    expect(readFileSync(recording, 'utf8')).toMatch(/"kind":"datagram-received".*"opened":\["[0-9a-f]{40}/);
    const { timeline } = await replayRecordings([recording]);
    const events = timeline.filter(({ entry }) => entry.event === 'peer-health');
    expect(events.map(({ entry: { peer, to } }) => `${peer} ${to}`)).toContain('beta alive');
  });

  it('a recording does not contain the cluster key', () => {
    const key = readFileSync(
      join(labDirectory(lab.namespaceOf('').slice(0, -1)), 'alpha', 'cluster.key'),
      'utf8',
    ).trim();
    expect(readFileSync(recording, 'utf8')).not.toContain(key);
  });

  it('replay reports where the state machine diverges from a modified recording', async () => {
    const changed = join(folder, 'changed.jsonl');
    writeFileSync(changed, readFileSync(recording, 'utf8').replace('"state":"down"', '"state":"up"'));
    expect((await replayRecordings([changed])).recordings[0]!.differs).toBeDefined();
  });
});
