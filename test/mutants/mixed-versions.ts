/** Builds an explorer in which each start of a daemon runs, at random, today's state machine or that of the last release. */
import { dirname, join } from 'node:path';
import { buildRelease, RELEASES } from '../release.js';
import type { Mutant } from './mutant.js';

/** These invariants need state that the last release lacks, or promise more than it did. */
const NEWER_INVARIANTS = ['S23', 'S24', 'S25', 'S26', 'S27', 'L12', 'L13'];

export function mixedVersions(): Pick<Mutant, 'name' | 'edits'> {
  const released = join(dirname(buildRelease(RELEASES.at(-1))), '../dist/src/core/node.js');
  const nodeImport = "import { Node } from '../../src/core/node.js';";
  return {
    name: 'mixed-versions',
    edits: [
      {
        file: 'drivers/simulator/daemon.ts',
        find: nodeImport,
        replace: `${nodeImport}\nimport { Node as ReleasedNode } from ${JSON.stringify(released)};`,
      },
      { file: 'drivers/simulator/daemon.ts', find: 'new Node(', replace: 'new (seed % 2 ? ReleasedNode : Node)(' },
      {
        file: 'drivers/simulator/daemon.ts',
        find: 'version: VERSION }',
        replace: `version: seed % 2 ? '${RELEASES.at(-1)}' : VERSION }`,
      },
      {
        file: 'src/simulation/invariant/scene.ts',
        find: 'allInvariants(this, options)',
        replace: `allInvariants(this, options).filter(({ name }) => !${JSON.stringify(NEWER_INVARIANTS)}.includes(name))`,
      },
      // S5 compares a state machine with a twin, which must be of the same version.
      { file: 'src/simulation/invariant/inert-input.ts', find: 'new Node(', replace: 'new machine.constructor(' },
      { file: 'src/simulation/invariant/client-experience.ts', find: 'this.#listeners.push(listener);', replace: '' },
    ],
  };
}
