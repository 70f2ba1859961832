/** Tests that a real neighbor table learns from baton's announcements immediately, even if its entry is fresh. */

import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { isProgramInPath } from '../../../../drivers/program.js';
import { encodeArp, gratuitousArpReply, gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { encodeEthernet, ETHERTYPE_ARP } from '../../../../src/core/wire/ethernet.js';
import { unsolicitedAdvertisement } from '../../../../src/core/wire/ndp.js';
import { asRoot } from '../../../drivers/linux/inside.js';
import { addNamespace, deleteNamespace } from '../../../kit/namespace.js';

const OLD = '02:00:00:00:00:aa';
const NEW = '02:00:00:00:00:bb';
const HOST = `bt-ann-${process.pid}-host`;
const CLIENT = `bt-ann-${process.pid}-client`;

function run(command: string, ...words: string[]): string {
  const { status, stdout, stderr } = spawnSync(command, words, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${words.join(' ')}: ${stderr}`);
  return stdout;
}

const HEARD_WITHIN_MS = 500;

const SEND = 'import socket, sys; s = socket.socket(17, 3); s.bind(("eth0", 0)); s.send(bytes.fromhex(sys.argv[1]))';

/** Sends the frame while the client's neighbor entry is fresh, and returns the MAC that the client has afterwards. */
async function macAfterFrame(address: string, frame: Uint8Array): Promise<string> {
  run('ip', '-n', CLIENT, 'neigh', 'replace', address, 'lladdr', OLD, 'dev', 'eth0', 'nud', 'reachable');
  run('ip', 'netns', 'exec', HOST, 'python3', '-c', SEND, Buffer.from(frame).toString('hex'));
  await vi
    .waitUntil(() => cachedMac(address) !== OLD, { timeout: HEARD_WITHIN_MS, interval: 20 })
    .catch(() => undefined);
  return cachedMac(address);
}

function cachedMac(address: string): string {
  const [entry] = JSON.parse(run('ip', '-n', CLIENT, '-j', 'neigh', 'show', address, 'dev', 'eth0')) as {
    lladdr: string;
  }[];
  return entry?.lladdr ?? '';
}

const cannot = !asRoot || !isProgramInPath('python3');

describe.skipIf(cannot)('announcements at a Linux client (needs root for namespaces, and python3)', () => {
  beforeAll(() => {
    addNamespace(HOST);
    addNamespace(CLIENT);
    run('ip', 'link', 'add', 'eth0', 'netns', HOST, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', CLIENT);
    run('ip', '-n', HOST, 'link', 'set', 'eth0', 'up');
    run('ip', '-n', CLIENT, 'link', 'set', 'eth0', 'up');
    run('ip', '-n', CLIENT, 'addr', 'add', '10.77.0.9/24', 'dev', 'eth0');
    run('ip', '-n', CLIENT, 'addr', 'add', 'fd77::9/64', 'dev', 'eth0', 'nodad');
    // The locktime, in hundredths of a second, keeps entries fresh for a minute, so that a slow machine tests the same
    // thing.
    run('ip', 'netns', 'exec', CLIENT, 'sh', '-c', 'echo 6000 > /proc/sys/net/ipv4/neigh/eth0/locktime');
  });

  afterAll(() => {
    for (const name of [HOST, CLIENT]) deleteNamespace(name);
  });

  test('a gratuitous ARP request updates a fresh neighbor entry on a Linux client', async () => {
    expect(await macAfterFrame('10.77.0.1', gratuitousArpRequest(NEW, '10.77.0.1'))).toBe(NEW);
  });

  test('a gratuitous ARP reply updates a fresh neighbor entry on a Linux client', async () => {
    expect(await macAfterFrame('10.77.0.1', gratuitousArpReply(NEW, '10.77.0.1'))).toBe(NEW);
  });

  test('an unsolicited neighbor advertisement updates a fresh neighbor entry on a Linux client', async () => {
    expect(await macAfterFrame('fd77::1', unsolicitedAdvertisement(NEW, 'fd77::1', false))).toBe(NEW);
  });

  test.each(['00:00:00:00:00:00', 'ff:ff:ff:ff:ff:ff'])(
    'a Linux client ignores an ARP reply with the target MAC %s, so baton must not send that form',
    async (tha) => {
      const payload = encodeArp({ op: 'reply', sha: NEW, spa: '10.77.0.1', tha, tpa: '10.77.0.1' });
      const frame = encodeEthernet({
        destination: 'ff:ff:ff:ff:ff:ff',
        source: NEW,
        etherType: ETHERTYPE_ARP,
        payload,
      });
      expect(await macAfterFrame('10.77.0.1', frame)).toBe(OLD);
    },
  );
});
