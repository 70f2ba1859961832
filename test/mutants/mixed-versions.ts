/** Builds an explorer in which each start of a daemon runs, at random, today's state machine or that of the last release. */
import { dirname, join } from 'node:path';
import { buildRelease, RELEASES } from '../release.js';
import type { Mutant, SourceEdit } from './mutant.js';

/**
 * The last release fences a node too early (S27), activates a rejected file (S28), makes an older file a revision (S29),
 * and has no alarm `ran-twice` (L14).
 */
const NEWER_INVARIANTS = ['S27', 'S28', 'S29', 'L14'];

/** The known faults of the last release in the quorum rules, as changes to what the invariants expect. */
const KNOWN_QUORUM_FAULTS: readonly SourceEdit[] = [
  // Every stopping node gives up its vote, and gets it back only when it returns.
  {
    file: 'src/simulation/invariant/voter-history.ts',
    find: '[...this.#departing].some(mayLend) ? [this.#setOf(staying, { isLoan: true })] : []',
    replace: '[this.#setOf(staying)]',
  },
  // The only voter elects itself after a boot, even if the others were forced to run without it.
  {
    file: 'src/simulation/invariant/forced-quorum.ts',
    find: 'isCutOff && before.some((set) => canElect(returned, set, voters))',
    replace:
      'before.some((set) => (isCutOff || set.hasBooted) && canElect(returned, { ...set, hasBooted: false }, voters))',
  },
  // A forced node does not announce its addresses again when a second quorum gives them up.
  {
    file: 'src/simulation/invariant/forced-quorum.ts',
    find: 'includes(name) && this.isWaiting()',
    replace: "includes(name) && (this.isWaiting() || (name === 'S9' && this.#reunitedBy !== null))",
  },
];

export function mixedVersions(): Pick<Mutant, 'name' | 'edits'> {
  const released = join(dirname(buildRelease(RELEASES.at(-1))), '../dist/src/core/node.js');
  const nodeImport = "import { Node } from '../../src/core/node.js';";
  return {
    name: 'mixed-versions',
    edits: [
      // The outage that follows a rejected file on the last release would violate L1.
      { file: 'src/simulation/explorer/aim/files-left.ts', find: 'share: 0.03,', replace: 'isByNameOnly: true,' },
      // The last release does not count a port's clients.
      { file: 'src/simulation/explorer/aim/service-ports.ts', find: 'share: 0.05,', replace: 'isByNameOnly: true,' },
      {
        file: 'drivers/simulator/daemon.ts',
        find: nodeImport,
        replace: `${nodeImport}\nimport { Node as ReleasedNode } from ${JSON.stringify(released)};
import { upgradeStatus } from '../../src/client/released-status.js';`,
      },
      {
        file: 'drivers/simulator/daemon.ts',
        find: 'this.#run.node.status(this.#run.driver.now())',
        replace: 'upgradeStatus(this.#run.node.status(this.#run.driver.now()))',
      },
      { file: 'drivers/simulator/daemon.ts', find: 'new Node(', replace: 'new (seed % 2 ? ReleasedNode : Node)(' },
      {
        file: 'drivers/simulator/daemon.ts',
        find: 'version: VERSION }',
        replace: `version: seed % 2 ? '${RELEASES.at(-1)}' : VERSION }`,
      },
      {
        file: 'src/simulation/invariant/scene.ts',
        find: 'this.#violated = violated;',
        replace: `this.#violated = (name, text) => ${JSON.stringify(NEWER_INVARIANTS)}.includes(name) || violated(name, text);`,
      },
      // The last release expects a text with each failed check.
      { file: 'drivers/simulator/local-check.ts', find: "'fails', failure,", replace: "'fails', failure, text: ''," },
      // S5 and S23 compare a state machine with a twin, which must be of the same version.
      { file: 'src/simulation/invariant/inert-input.ts', find: 'new Node(', replace: 'new machine.constructor(' },
      { file: 'src/simulation/invariant/checked-shortcuts.ts', find: 'new Node(', replace: 'new machine.constructor(' },
      ...KNOWN_QUORUM_FAULTS,
    ],
  };
}
