/**
 * Plays single and double faults, repairs and flapping links at every site, and requires that the client is served whenever a node can serve it,
 * and that the hosts keep their routes.
 * `BATON_SEED` selects another sample, and `BATON_REPEAT` a larger one.
 */

import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { repetitions } from '../repetitions.js';
import { SEED } from '../seed.js';
import { documentedOutage, nodesThatCanServe } from './judge.js';
import { playCase } from './play.js';
import {
  describeHistory,
  faultSequences,
  flappingHistories,
  lastingFaults,
  repairHistories,
  SITES,
  type History,
} from './sites.js';

/** In these cases, baton once acted on old or indirect evidence. They are part of every sample. */
const REGRESSIONS: Record<string, string[]> = {
  cable: [
    'close-port beta, cut alpha.eth0',
    'close-port alpha, drop both alpha.eth0',
    'drop both beta.eth0, drop both alpha.eth0, repair drop both beta.eth0',
    'flap alpha.eth0',
  ],
  plain: ['drop out beta.eth0, power-off alpha, repair drop out beta.eth0', 'flap alpha.eth0'],
  standby: ['trunk, cut alpha.eth0'],
  'other-vlan': ['cut alpha.eth0', 'router-off, cut beta.eth0'],
  filtered: ['cut alpha.eth0, trunk'],
  suppression: ['power-cut beta', 'cut alpha.eth0, trunk', 'drop out beta.eth0, power-cut beta'],
  gateway: ['close-port beta, cut alpha.eth0'],
};

/**
 * This outage at the site `gateway` is a known fault, which docs/reference/guarantees.md states. alpha already receives nothing
 * from beta when its own port dies, so it keeps its diagnosis of a one-way link, and never suspects that port.
 */
const KNOWN_GATEWAY_OUTAGE = 'drop out beta.eth0, drop both alpha.eth0, repair drop out beta.eth0';

const rank = (name: string): string => createHash('sha256').update(`${SEED} ${name}`).digest('hex');

describe.each(Object.entries(SITES))('at the site %s', (siteName, site) => {
  const mustServe = (history: History): boolean =>
    nodesThatCanServe(site, lastingFaults(history)).length > 0 &&
    documentedOutage(site, lastingFaults(history)) === null;
  const sampleOf = (histories: History[], count: number): string[] =>
    histories
      .filter(mustServe)
      .map(describeHistory)
      .filter((name) => siteName !== 'gateway' || name !== KNOWN_GATEWAY_OUTAGE)
      .sort((a, b) => rank(siteName + a).localeCompare(rank(siteName + b)))
      .slice(0, repetitions(count));
  const lasting = faultSequences(site).map((faults) => ({ faults }));
  // A repair matters most if no node could serve before it.
  const endedOutages = repairHistories(site).filter(({ faults }) => nodesThatCanServe(site, faults).length === 0);
  const changing = [...endedOutages, ...flappingHistories(site)];
  const cases = new Map<string, History>([...lasting, ...changing].map((it) => [describeHistory(it), it]));

  test.each([...new Set([...(REGRESSIONS[siteName] ?? []), ...sampleOf(lasting, 2), ...sampleOf(changing, 1)])])(
    'the client is served after: %s',
    async (name) => {
      const result = await playCase(site, cases.get(name)!);
      expect(result).toMatchObject({ isServed: true, hostDamage: [], ...(site.quorum && { twoHoldersMs: 0 }) });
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
  expect(await playCase(SITES['plain']!, { faults })).toMatchObject({ isServed: false, holders: ['alpha'] });
});

test('the known outage of a gateway still occurs, so that its exception ends with its fix', async () => {
  const history = repairHistories(SITES['gateway']!).find((it) => describeHistory(it) === KNOWN_GATEWAY_OUTAGE)!;
  expect(await playCase(SITES['gateway']!, history)).toMatchObject({ isServed: false, holders: ['alpha'] });
});
