/** Declares the tests of a cluster on one of Debian's kernels. They share one guest, which runs guest/client.ts. */

import { beforeAll, describe, expect, it } from 'vitest';
import { withVmFixture } from './fixture.js';
import type { Observations, Transition } from './guest/client.js';
import type { KernelVersion } from './kernel.js';

/** The machine's own time limits end a stuck run sooner, and with a better message. */
const SETUP_WITHIN_MS = 3_600_000;

const inBothFamilies = <T>(value: T): T[] => [value, value];

const handover = (from: string, to: string): Transition => ({
  before: inBothFamilies(from),
  after: inBothFamilies(to),
  owners: inBothFamilies([from, to]),
  overlaps: [],
});

export function describeClusterOn(version: KernelVersion): void {
  describe(`a cluster on Linux ${version}, on a VLAN over a bond, with IPv4 and IPv6`, () => {
    let seen: Observations;
    /** CI prints only both ends of a long message and no difference, so the observation precedes the logs. */
    const explain = (observed: unknown): string => `${JSON.stringify(observed)}\n${seen.diagnostics}`;

    beforeAll(async () => {
      const output = await withVmFixture(version, async (fixture) => {
        const machine = await fixture.boot('guest');
        return machine.runOrThrow('node dist/test/vm/guest/client.js');
      });
      seen = JSON.parse(output.trimEnd().split('\n').at(-1)!) as Observations;
      expect(seen.release.split('.', 2).join('.')).toBe(version);
    }, SETUP_WITHIN_MS);

    it('a planned move loses no ping', () => {
      expect(seen.move, explain(seen.move)).toMatchObject({
        ...handover('alpha', 'beta'),
        pings: inBothFamilies({ lost: 0, duplicated: 0 }),
      });
      for (const { answered } of seen.move!.pings) expect(answered).toBeGreaterThan(2000);
    });

    it('a drain keeps established connections on the old node, while new ones reach the new node', () => {
      expect(seen.drain, explain(seen.drain)).toEqual({
        ...handover('alpha', 'beta'),
        fresh: inBothFamilies('beta'),
        established: inBothFamilies('alpha'),
      });
    });

    it('the active and the backup port of the bond have their own speed, counters and switch port', () => {
      const port = (name: string): object => ({ speedMbps: 10_000, errors: { rxCrc: 0 }, neighbor: { port: name } });
      expect(seen.link?.ports, explain(seen.link?.ports)).toMatchObject({
        eth0: port('alpha-eth0'),
        eth1: port('alpha-eth1'),
      });
    });

    it('the active node counts the clients that a port answers', () => {
      expect(seen.countedAddresses, explain(seen.countedAddresses)).toEqual(['10.77.0.100', 'fd77::100']);
    });

    it('S1: another node takes over from a hung daemon, and two nodes never answer at once', () => {
      expect(seen.hang, explain(seen.hang)).toEqual({
        ...handover('beta', 'alpha'),
        whileHung: inBothFamilies('alpha'),
        stillConfigured: inBothFamilies(true),
      });
    });
  });
}
