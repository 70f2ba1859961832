/** Tests when a node knows that it cannot send to a peer, which keeps its packages from leaving for that peer. */

import { expect, test } from 'vitest';
import { isOutOfReach } from '../../../../src/core/health/health.js';
import { FLAPPING_WINDOW_MS } from '../../../../src/core/health/quality/flapping.js';
import { HeartbeatNetwork, type HeartbeatNetworkOptions, type HeartbeatNode } from '../heartbeat-network.js';

const ONE_CABLE: HeartbeatNetworkOptions = { nets: { public: 'public' } };

function settledNode(options: HeartbeatNetworkOptions): HeartbeatNode {
  const wire = new HeartbeatNetwork(options);
  wire.run(5000);
  return wire.peers['alpha']!;
}

function setCarrier(node: HeartbeatNode, nic: string, carrier: boolean, forMs: number): void {
  node.host[nic] = { ...node.host[nic]!, carrier };
  node.observe();
  node.wire.run(forMs);
}

test('a peer is out of reach while the only cable is out, and in reach as soon as it is back', () => {
  const alpha = settledNode(ONE_CABLE);
  expect(isOutOfReach(alpha.state, 'beta')).toBe(false);
  setCarrier(alpha, 'eth0', false, 300);
  expect(alpha.peer('beta').health).toBe('alive');
  expect(isOutOfReach(alpha.state, 'beta')).toBe(true);
  expect(isOutOfReach(alpha.state, 'alpha')).toBe(false);
  setCarrier(alpha, 'eth0', true, 0);
  expect(isOutOfReach(alpha.state, 'beta')).toBe(false);
});

test('a peer that has lost its own cable is only silent, and not out of reach', () => {
  const alpha = settledNode(ONE_CABLE);
  alpha.wire.loses = () => true;
  setCarrier(alpha.wire.peers['beta']!, 'eth0', false, 5000);
  expect(alpha.peer('beta').health).toBe('lost');
  expect(isOutOfReach(alpha.state, 'beta')).toBe(false);
});

test.each<{ path: string; options: HeartbeatNetworkOptions }>([
  { path: 'a heartbeat cable', options: { nets: { public: 'public', private: 'private' } } },
  { path: 'a serial line', options: { ...ONE_CABLE, serial: 115_200 } },
])('$path keeps a peer in reach', ({ options }) => {
  const alpha = settledNode(options);
  setCarrier(alpha, 'eth0', false, 300);
  expect(alpha.path('beta', 'public')).toBe('down');
  expect(isOutOfReach(alpha.state, 'beta')).toBe(false);
});

test.each([
  { why: 'a second pull may be a flapping cable', pauseMs: 10_000, expected: false },
  { why: 'a pull counts as the first once the last is forgotten', pauseMs: FLAPPING_WINDOW_MS + 5000, expected: true },
])('$why', ({ pauseMs, expected }) => {
  const alpha = settledNode(ONE_CABLE);
  setCarrier(alpha, 'eth0', false, 700);
  setCarrier(alpha, 'eth0', true, pauseMs);
  setCarrier(alpha, 'eth0', false, 300);
  expect(isOutOfReach(alpha.state, 'beta')).toBe(expected);
});
