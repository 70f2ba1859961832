/** Sends the locks of `baton cutover` through a simulated cluster, and reads them on another node. */

import { expect, test } from 'vitest';
import { handBackLock, isHandBackLock, readyLock, readyPackages } from '../../src/cli/cutover/locks.js';
import type { OperatorRequest } from '../../src/core/request.js';
import type { LockStatus, NodeStatus } from '../../src/core/status.js';
import { parseControlRequest } from '../../src/daemon/control/control-request.js';
import { createChangeFixture, THREE_NODES } from '../core/reconfig/fixture.js';

/** Neither node is the coordinator, so the request is forwarded and the lock is replicated. */
async function lockSeenByPeer(
  makeRequest: (status: NodeStatus) => OperatorRequest,
  peerVersion = '0.4.0',
): Promise<LockStatus> {
  const fixture = await createChangeFixture({});
  const coordinator = await fixture.coordinator();
  const [writer, reader] = THREE_NODES.filter((node) => node !== coordinator) as [string, string];
  const status = await fixture.status(writer);
  const request = makeRequest({ ...status, peers: status.peers.map((peer) => ({ ...peer, version: peerVersion })) });
  expect(parseControlRequest({ id: 1, ask: 'operator', request })).toMatchObject({ request });
  fixture.lab.network.daemons.get(writer)!.ask(request, () => undefined);
  await fixture.pass(500);
  return (await fixture.status(reader)).locks![0]!;
}

const ready = (status: NodeStatus): OperatorRequest => readyLock(status, ['web', 'mail'], 10_000);

test('a master tells the others which packages it is ready to adopt, whatever the reason of its lock says', async () => {
  const lock = { ...(await lockSeenByPeer(ready)), reason: 'reworded' };
  expect(readyPackages(lock)).toEqual(['web', 'mail']);
  expect(isHandBackLock(lock)).toBe(false);
});

test('while a node runs 0.3.0, the lock of a master has the form that this version writes and reads', async () => {
  const lock = await lockSeenByPeer(ready, '0.3.0');
  expect(lock).toMatchObject({ owner: 'baton cutover', reason: 'baton cutover is ready to adopt web, mail' });
  expect(lock).not.toHaveProperty('adopts');
  expect(readyPackages(lock)).toEqual(['web', 'mail']);
});

test('the lock of a hand-back is the same as in 0.3.0, and is recognized without its reason', async () => {
  const lock = await lockSeenByPeer(() => handBackLock('gamma'));
  const reason = 'the virtual IPs were handed back to keepalived';
  expect(lock).toEqual({ what: 'node', name: 'gamma', owner: 'baton cutover', reason });
  expect(isHandBackLock({ ...lock, reason: 'reworded' })).toBe(true);
  expect(readyPackages(lock)).toEqual([]);
});

test("an operator's lock is not mistaken for a cutover's because of its reason", () => {
  const lock = { what: 'node', name: 'beta', owner: 'root' } as const;
  expect(isHandBackLock({ ...lock, reason: 'the virtual IPs were handed back to keepalived' })).toBe(false);
  expect(readyPackages({ ...lock, reason: 'baton cutover is ready to adopt web', until: 1 })).toEqual([]);
});

test.each([['web'], [[1]], [null]])('the control socket refuses a lock whose packages are %j', (adopts) => {
  const request = { ...handBackLock('beta'), adopts };
  expect(parseControlRequest({ id: 1, ask: 'operator', request })).toBe('request: adopts must be a list of strings');
});
