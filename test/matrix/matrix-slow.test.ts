/**
 * Plays single and double faults at every site, and requires that the client is served whenever a node can serve it.
 * `BATON_SEED` selects another sample, and `BATON_REPEAT` a larger one.
 */
import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { repetitions } from '../repetitions.js';
import { SEED } from '../seed.js';
import { documentedOutage, nodesThatCanServe } from './judge.js';
import { playCase } from './play.js';
import { describeFault, faultSequences, SITES } from './sites.js';

/** In these cases, baton once acted on old or indirect evidence. They are part of every sample. */
const REGRESSIONS: Record<string, string[]> = {
  cable: ['close-port beta, cut alpha.eth0', 'close-port alpha, drop both alpha.eth0'],
  standby: ['trunk, cut alpha.eth0'],
  'other-vlan': ['cut alpha.eth0', 'router-off, cut beta.eth0'],
  filtered: ['cut alpha.eth0, trunk'],
  suppression: ['power-cut beta', 'cut alpha.eth0, trunk', 'drop out beta.eth0, power-cut beta'],
  gateway: ['close-port beta, cut alpha.eth0'],
};

const rank = (name: string): string => createHash('sha256').update(`${SEED} ${name}`).digest('hex');

describe.each(Object.entries(SITES))('at the site %s', (siteName, site) => {
  const cases = new Map(
    faultSequences(site)
      .filter((faults) => nodesThatCanServe(site, faults).length > 0 && documentedOutage(site, faults) === null)
      .map((faults) => [faults.map(describeFault).join(', '), faults]),
  );
  const sample = [...cases.keys()].sort((a, b) => rank(siteName + a).localeCompare(rank(siteName + b)));

  test.each([...new Set([...(REGRESSIONS[siteName] ?? []), ...sample.slice(0, repetitions(2))])])(
    'the client is served after: %s',
    async (name) => {
      const result = await playCase(site, cases.get(name)!);
      expect(result).toMatchObject({ isServed: true, ...(site.quorum && { twoHoldersMs: 0 }) });
    },
  );
});

test('the check notices an outage, such as the documented one with blocked heartbeats and a dead service', async () => {
  const faults = [
    { kind: 'close-port', node: 'beta' },
    { kind: 'service-off', node: 'alpha' },
  ] as const;
  expect(nodesThatCanServe(SITES['plain']!, faults)).toEqual(['beta']);
  expect(documentedOutage(SITES['plain']!, faults)).not.toBeNull();
  expect(await playCase(SITES['plain']!, faults)).toMatchObject({ isServed: false, holders: ['alpha'] });
});
