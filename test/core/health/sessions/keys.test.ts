import { beforeEach, describe, expect, it } from 'vitest';
import { Keyring } from '../../../../drivers/keyring.js';
import {
  createInsecureCipher,
  createInsecureAuthenticator,
} from '../../../../drivers/simulator/daemon/plain-cipher.js';
import { setRecurringParts } from '../../../../src/core/health/health.js';
import {
  keyForReply,
  keysStatus,
  keyForPeer,
  keyForMulticast,
  acceptedKeys,
} from '../../../../src/core/health/sessions/keys.js';
import { KEY_ID } from '../../../no-cipher.js';
import { HeartbeatNetwork, type HeartbeatNode } from '../heartbeat-network.js';

const A = KEY_ID;
const B = 'b1b1b1b1';
const C = 'c2c2c2c2';
const NODES = ['alpha', 'beta', 'gamma'];

const ring = new Keyring();
let wire: HeartbeatNetwork;
let alpha: HeartbeatNode;

const keyNumber = (key: string): number => parseInt(key, 16);

function read(node: string, keys: string[], trouble?: string): void {
  for (const key of keys) {
    ring.add(key, () => ({
      seal: createInsecureAuthenticator(keyNumber(key)),
      cipher: createInsecureCipher(keyNumber(key)),
    }));
  }
  wire.peers[node]!.handleInput({ kind: 'keys-read', keys, ...(trouble !== undefined && { trouble }) });
}

const keyEvents = (node: string): string[] =>
  wire.peers[node]!.journal.filter(({ event }) => event === 'keys').map(({ cause }) => cause);
const drops = (): string[] =>
  NODES.flatMap((node) => Object.keys(wire.peers[node]!.state.dropped).map((reason) => `${node} ${reason}`)).filter(
    (it) => /key|seal/.test(it),
  );

beforeEach(() => {
  wire = new HeartbeatNetwork({ nodes: NODES });
  for (const node of NODES) {
    Object.assign(wire.peers[node]!.env, { cipher: ring.cipher });
    read(node, [A]);
  }
  wire.run(3000);
  alpha = wire.peers['alpha']!;
});

it('every heartbeat carries the key status even when it is nearly full, so that the old key is kept for a node that is offline', () => {
  wire.peers['gamma']!.off = true;
  wire.run(2000);
  for (const node of ['alpha', 'beta']) {
    setRecurringParts(wire.peers[node]!.state, [{ kind: 16, bytes: new Uint8Array(900) }]);
    read(node, [A, B]);
  }
  for (let i = 0; i < 50; i++) {
    wire.peers['beta']!.sendHeartbeat('alpha', [{ kind: 18, bytes: new Uint8Array(900) }]);
    wire.run(200);
  }
  for (const node of ['alpha', 'beta']) expect(acceptedKeys(wire.peers[node]!.state)).toEqual([A, B]);
});

describe('changes to the key file', () => {
  it.each<[string, string[], string | undefined, boolean]>([
    ['the same key', [A], undefined, false],
    ['an additional key', [A, B], undefined, true],
    ['an additional key listed first', [B, A], undefined, true],
    ['only unknown keys', [B, C], undefined, false],
    ['no keys', [], undefined, false],
    ['no keys because of a read error', [], 'others may read it', false],
  ])('a reloaded key file is accepted only if it includes the current key (it has %s)', (_, keys, trouble, isTaken) => {
    read('alpha', keys, trouble);
    expect(alpha.state.keys.file).toEqual(isTaken ? keys : [A]);
    expect(acceptedKeys(alpha.state)).toEqual(isTaken ? keys : [A]);
    expect(keyEvents('alpha')).toEqual(isTaken ? ['key-file'] : []);
    wire.run(1000);
    const isWrong = keys.length === 0 || !keys.includes(A);
    expect(alpha.alarms()).toEqual(isWrong ? ['key-file'] : []);
    read('alpha', [A]);
    wire.run(1000);
    expect(alpha.alarms()).toEqual([]);
  });

  it('a key that was removed from the key file is still accepted for ten seconds', () => {
    read('alpha', [A, B]);
    read('alpha', [B]);
    expect(acceptedKeys(alpha.state)).toEqual([B, A]);
    wire.run(9900);
    expect(acceptedKeys(alpha.state)).toEqual([B, A]);
    wire.run(400);
    expect(acceptedKeys(alpha.state)).toEqual([B]);
  });

  it('when the key file changes rapidly, at most four removed keys are still accepted, and an alarm is raised', () => {
    let last = A;
    for (let i = 1; i <= 12; i++) {
      const next = `${i}`.padStart(8, 'e');
      read('alpha', [last, next]);
      read('alpha', [next]);
      ring.keepOnly([A, ...acceptedKeys(alpha.state)]);
      expect(acceptedKeys(alpha.state).length).toBeLessThanOrEqual(6);
      expect(acceptedKeys(alpha.state)).toContain(next);
      wire.run(500);
      expect(alpha.alarms().includes('key-file')).toBe(i > 4);
      last = next;
    }
    read('alpha', [last, A]);
    wire.run(11_000);
    expect(alpha.alarms()).not.toContain('key-file');
  });
});

describe('the key used for messages to a peer', () => {
  type Row = [string, string[], string[], 'alive' | 'suspect' | 'lost', string];
  it.each<Row>([
    ['the only key if there is just one', [A], [A], 'alive', A],
    ['the old key while the peer accepts no other', [A, B], [A], 'alive', A],
    ['the new key once the peer accepts it', [A, B], [A, B], 'alive', B],
    ['the new key if the peer accepts only that key', [A, B], [B], 'suspect', B],
  ])(
    'messages to a peer are encrypted with a cluster key that it accepts, namely %s',
    (_, taken, known, health, key) => {
      const peer = alpha.state.peers['beta']!;
      Object.assign(alpha.state.keys, { file: taken, taken });
      Object.assign(peer, { keys: known, health });
      expect(keyForPeer(alpha.state, peer)).toBe(key);
      peer.sequence++;
      expect(keyForPeer(alpha.state, peer)).toBe(key);
    },
  );

  it.each<[string, object, string]>([
    ['is offline', { health: 'lost', keys: [A, B] }, ''],
    ['has never reported its keys', { health: 'alive', keys: [] }, ''],
    ['may have restarted', { health: 'alive', keys: [A, B] }, 'aaaaaaaaaaaaaaaa'],
  ])('messages alternate between both keys for a peer that %s', (_, change, claimed) => {
    const peer = Object.assign(alpha.state.peers['beta']!, change);
    Object.assign(alpha.state.keys, { file: [A, B], taken: [A, B] });
    alpha.state.sessions['beta']!.claimed = claimed;
    const used = [0, 1, 2, 3].map((sequence) => keyForPeer(alpha.state, Object.assign(peer, { sequence })));
    expect(used).toEqual([A, B, A, B]);
  });

  it('messages to a peer keep using the key that it accepts after messages from an exited daemon were replayed (seed 3108960)', () => {
    const peer = Object.assign(alpha.state.peers['beta']!, { keys: [A], health: 'alive' });
    Object.assign(alpha.state.keys, { file: [A, B], taken: [A, B] });
    Object.assign(alpha.state.sessions['beta']!, { claimed: 'aaaaaaaaaaaaaaaa', livesBeside: true });
    const used = [0, 1].map((sequence) => keyForPeer(alpha.state, Object.assign(peer, { sequence })));
    expect(used).toEqual([A, A]);
  });

  it('a reply uses the key of the message that it answers, if that key is still accepted', () => {
    const peer = Object.assign(alpha.state.peers['beta']!, { keys: [A, B], sealedWith: A });
    Object.assign(alpha.state.keys, { file: [A, B], taken: [A, B] });
    expect(keyForReply(alpha.state, peer)).toBe(A);
    alpha.state.keys.taken = [B];
    expect(keyForReply(alpha.state, peer)).toBe(B);
  });
});

it.each<[string, Record<string, [string, string[]]>, string]>([
  ['all peers accept the new key', { beta: ['alive', [A, B]], gamma: ['alive', [B]] }, B],
  ['one peer lacks the new key', { beta: ['alive', [A, B]], gamma: ['alive', [A]] }, A],
  ['the peer that lacks the new key is offline', { beta: ['alive', [A, B]], gamma: ['lost', [A]] }, B],
  [
    'one peer accepts only the old key and another only the new key',
    { beta: ['alive', [A]], gamma: ['alive', [B]] },
    B,
  ],
  ['all peers are offline', { beta: ['lost', [A]], gamma: ['lost', [A, B]] }, A],
])('multicast frames use the key that suits the online peers when %s', (_, peers, key) => {
  Object.assign(alpha.state.keys, { file: [A, B], taken: [A, B] });
  for (const [node, [health, keys]] of Object.entries(peers)) Object.assign(alpha.state.peers[node]!, { health, keys });
  expect(keyForMulticast(alpha.state)).toBe(key);
});

describe('retiring the old key', () => {
  const both = (...nodes: string[]): void => nodes.forEach((node) => read(node, [A, B]));

  it('all nodes retire the old key one second after each knows that all have the new key, and no message is dropped', () => {
    both('alpha', 'beta');
    wire.run(5000);
    expect(keyEvents('alpha')).toEqual(['key-file']);
    expect(keysStatus(alpha.state)).toMatchObject({
      file: [A, B],
      taken: [A, B],
      speaks: A,
      lacking: ['gamma'],
      unheard: [],
      peers: [
        { node: 'beta', takes: [A, B], sends: B, spokenTo: B },
        { node: 'gamma', takes: [A], sends: A, spokenTo: A },
      ],
    });
    both('gamma');
    wire.run(900);
    expect(NODES.map(keyEvents).flat()).not.toContain('given-up');
    wire.run(2000);
    for (const node of NODES) {
      expect(keyEvents(node)).toEqual(['key-file', 'all-know', 'given-up']);
      expect(acceptedKeys(wire.peers[node]!.state)).toEqual([B]);
      expect(wire.peers[node]!.events('peer-health').filter((it) => /suspect|lost/.test(it))).toEqual([]);
    }
    for (const node of NODES) read(node, [B]);
    wire.run(15_000);
    expect(drops()).toEqual([]);
    expect(NODES.flatMap((node) => wire.peers[node]!.alarms())).toEqual([]);
  });

  it('the old key is not retired while an offline node is not known to have the new key', () => {
    wire.peers['gamma']!.off = true;
    both('alpha', 'beta');
    wire.run(20_000);
    expect(keyEvents('alpha')).toEqual(['key-file']);
    expect(keysStatus(alpha.state).lacking).toEqual(['gamma']);
  });

  it('a node retires the old key when a peer has already retired it, even if a third node is unreachable', () => {
    wire.loses = (from, to) => from === 'gamma' || to === 'gamma';
    wire.run(3000);
    both('alpha', 'beta');
    wire.run(1000);
    Object.assign(wire.peers['beta']!.state.keys, { taken: [B] });
    wire.run(3000);
    expect(keyEvents('alpha')).toContain('given-up');
    expect(alpha.peer('beta').health).toBe('alive');
  });
});

describe('an outdated key file', () => {
  it('an outdated key file raises alarms on both sides after ten seconds, and they clear once the new file is copied', () => {
    read('alpha', [A, B]);
    read('beta', [A, B]);
    wire.run(9000);
    expect(alpha.alarms()).toEqual([]);
    wire.run(2000);
    expect(alpha.alarms()).toEqual(['key-old']);
    expect(wire.peers['gamma']!.alarms()).toEqual(['key-newer', 'key-newer']);
    read('gamma', [A, B]);
    wire.run(2000);
    expect(NODES.flatMap((node) => wire.peers[node]!.alarms())).toEqual([]);
  });
});
