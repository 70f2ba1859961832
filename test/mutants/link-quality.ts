/** Planted bugs in the measurement of loss, and in what it moves. */

import type { Mutant } from './mutant.js';

export const LINK_QUALITY_MUTANTS: readonly Mutant[] = [
  {
    name: 'own-clients-ignored',
    plants: 'an interface is blamed once its peer hears another host, although it receives frames itself',
    edits: [
      {
        file: 'src/core/health/interfaces/other-hosts.ts',
        find: 'heardAt > silentFrom',
        replace: 'heardAt !== nic.hostHeardAt',
      },
      {
        file: 'src/core/health/interfaces/other-hosts.ts',
        find: '= isRefuted(context, nic)',
        replace: '= !isAlone(context, nic)',
      },
    ],
    caughtBy: ['S10'],
    aim: 'no-targets',
    seed: 8,
  },
  {
    name: 'saturation-blamed',
    plants: 'frames that a full queue drops count against the interface',
    edits: [
      {
        file: 'src/core/health/quality/reception.ts',
        find: 'sample.queued++;',
        replace: 'sample.queued += 0;',
      },
    ],
    caughtBy: ['S26'],
    aim: 'lossy-links',
    seed: 54,
  },
  {
    name: 'blamed-without-comparison',
    plants: 'an interface is blamed if all its paths lose frames, although all other paths do too',
    edits: [{ file: 'src/core/health/quality/blame.ts', find: 'if (!isConfirmedByPeers &&', replace: 'if (false &&' }],
    caughtBy: ['S26'],
    aim: 'lossy-links',
    seed: 3,
  },
  {
    name: 'likeliest-place-only',
    plants: 'the locator names only the likeliest place, although others explain the same paths',
    edits: [
      {
        file: 'src/core/health/quality/locate.ts',
        find: 'others.map(({ place }) => place)',
        replace: 'others.flatMap(() => [])',
      },
    ],
    caughtBy: ['S26'],
    aim: 'faulty-paths',
    seed: 3,
  },
  {
    name: 'ping-limit-blamed',
    plants: 'the pings that a router refuses because of its rate limit count as loss',
    edits: [
      {
        file: 'src/core/health/targets/target-loss.ts',
        find: 'if (test.score >= SCORE.proven && isAboveThreshold)',
        replace: 'if (echo.lost > 0)',
      },
      {
        file: 'src/core/health/targets/target-loss.ts',
        find: 'const isLimited = !routed &&',
        replace: 'const isLimited = false &&',
      },
    ],
    caughtBy: ['S26'],
    aim: 'faulty-paths',
    seed: 2,
  },
  {
    name: 'lossy-interface-kept',
    plants: 'a lossy interface is blamed, but keeps its addresses beside a clean standby',
    edits: [
      {
        file: 'src/core/takeover/switch/nic-selection.ts',
        find: 'if (cleaner.length === 0 ||',
        replace: 'if (true ||',
      },
    ],
    caughtBy: ['L13'],
    aim: 'lossy-links',
    seed: 4,
  },
  {
    name: 'package-stays-on-lossy-link',
    plants: 'a node never reports that it has no clean interface, so its packages stay',
    edits: [
      {
        file: 'src/core/health/quality/lossy-nets.ts',
        find: 'const isLossy = nics.every((nic) => ongoingAvoidance(nic) !== null);',
        replace: 'const isLossy = false;',
      },
    ],
    caughtBy: ['L13'],
    aim: 'lossy-links',
    seed: 1,
  },
];
