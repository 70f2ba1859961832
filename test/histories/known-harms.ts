/**
 * Lists the histories that are worse than staying put, but no worse than with the last release. An entry excuses one kind of
 * harm in one history, whereas a trade-off that covered it would also hide harmful rules in all others.
 */

import type { ContenderName } from './contenders.js';
import type { HarmKind } from './judge.js';

export interface KnownHarm {
  seed: number;
  kind: HarmKind;
  cause: string;
}

export const KNOWN_HARMS: readonly KnownHarm[] = [
  {
    seed: 2126,
    kind: 'moved-to-worse-node',
    cause:
      'A port is blocked on two nodes, and the link of the third flaps. Its package bounces among them, and settles on the third 6 s later.',
  },
  {
    seed: 2193,
    kind: 'needless-disruption',
    cause:
      'A port is blocked on both nodes. The packages leave a dead LACP member, fail their trial and return, which resets connections twice.',
  },
  {
    seed: 2300,
    kind: 'stayed-on-worse-node',
    cause:
      'A port is blocked on one node, while the link of the other and the switch flap. A package leaves the blocked node 13 s later.',
  },
  {
    seed: 61_902_882,
    kind: 'moved-to-worse-node',
    cause:
      'The packages leave a blocked service for a node with a dead LACP member. They stay there after the first node is repaired.',
  },
  {
    seed: 61_902_902,
    kind: 'moved-to-worse-node',
    cause:
      'Nothing listens on either node, and the first has a dead LACP member. The move off it is undone, and the package stays there after the second is repaired.',
  },
  {
    seed: 66_683_590,
    kind: 'moved-to-worse-node',
    cause:
      'Nothing listens on either node. A package leaves a dead LACP member, fails its trial and returns, and stays there after the other node is repaired.',
  },
  {
    seed: 66_683_594,
    kind: 'moved-to-worse-node',
    cause:
      'A package leaves a bond that loses multicast for one whose LACP member has just died, before that is detected. It stays, because both nodes then lose frames.',
  },
  {
    seed: 129_934_637,
    kind: 'needless-disruption',
    cause:
      'A different port is blocked on each node. With reachability.failover, the package moves three times, and no move helps.',
  },
  {
    seed: 149_709_506,
    kind: 'moved-to-worse-node',
    cause:
      'The service is blocked on both nodes, and the first has lost IPv6. The move off it is undone, and the package stays there after the second is repaired.',
  },
  {
    seed: 149_709_524,
    kind: 'same-node-serves-worse',
    cause:
      'The packages leave a link that has flapped for a node that has just booted, and whose link loses 5% of its frames. One is still there 21 s later.',
  },
  {
    seed: 201_464_963,
    kind: 'moved-to-worse-node',
    cause:
      'A package leaves a flapping link, and the link of its new node then flaps for longer. It returns only after that has ended.',
  },
  {
    seed: 250_832_918,
    kind: 'moved-to-worse-node',
    cause:
      'A package leaves a link that loses 20% of its frames, and the link of its new node then loses 40%. It is still there 35 s later.',
  },
  {
    seed: 250_832_958,
    kind: 'moved-to-worse-node',
    cause:
      'A package leaves a dead LACP member for a node on which its port is blocked. The first node loses power before the move is undone.',
  },
];

/** Nothing is excused against a release, so a listed history still reveals a regression. */
export function findKnownHarm(seed: number, kind: string, reference: ContenderName): KnownHarm | undefined {
  return reference === 'staying-put' ? KNOWN_HARMS.find((it) => it.seed === seed && it.kind === kind) : undefined;
}
