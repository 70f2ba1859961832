import { expect, test } from 'vitest';
import { statusText } from '../../src/cli/output/status-text.js';
import type { PackageStatus, PeerStatus } from '../../src/core/status.js';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../src/render/text/colors.js';
import { createChangeFixture } from '../core/reconfig/fixture.js';

const FAILING = { passes: false, fails: 'tcp 80' };

test.each([
  { why: 'fails its check', result: FAILING, health: 'alive', isShown: true },
  { why: 'passes', result: { passes: true }, health: 'alive', isShown: false },
  { why: 'is a replica', result: { ...FAILING, isReplica: true }, health: 'alive', isShown: false },
  { why: 'failed before it went offline', result: FAILING, health: 'lost', isShown: false },
] as const)('the status of three nodes, of which one standby $why', async ({ result, health, isShown }) => {
  const healthy = await (await createChangeFixture({})).status('alpha');
  const checks = { alpha: { passes: true }, beta: { passes: true }, gamma: result };
  const status = {
    ...healthy,
    packages: healthy.packages.map((pkg): PackageStatus => ({ ...pkg, checks })),
    peers: healthy.peers.map((peer): PeerStatus => (peer.node === 'gamma' ? { ...peer, health } : peer)),
  };
  const daemon = {
    version: '1',
    pid: 1,
    uptimeMs: 0,
    lateness: { p99Ms: 0, maxMs: 0 },
    shadow: false,
    inputs: 0,
    status,
  };
  expect(statusText(daemon, noColors).includes('The health check of web (tcp 80) is failing on gamma.')).toBe(isShown);
  // `baton status --check` fails only for a problem.
  if (health === 'alive') expect(diagnose(status)).toEqual([]);
});
