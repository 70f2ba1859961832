/** Cluster files for tests of foresight. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { TWO_NODES as README_NODES } from '../../config/two-nodes.js';
import { situationOfFile, type Situation } from '../../../src/drill/foresight/situation.js';

const SWITCHES = 'switches: { left: [alpha.eth0, beta.eth0], right: [alpha.eth1, beta.eth1] }';

/** README's, and its NICs are on two switches. */
export const TWO_NODES = README_NODES.replace('packages:', `${SWITCHES}\npackages:`);

/** `changes`: what stands there → what is to stand there. */
export function situation(text = TWO_NODES, ...changes: [string | RegExp, string][]): Situation {
  const changed = changes.reduce((before, [from, to]) => before.replace(from, to), text);
  return situationOfFile(changed, 'cluster.yaml');
}

/** One that comes with the manual. */
export function sample(name: string): Situation {
  const path = fileURLToPath(new URL(`../../../docs/samples/${name}.yaml`, import.meta.url));
  return situationOfFile(readFileSync(path, 'utf8'), path);
}
