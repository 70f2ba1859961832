/** Configuration files for the tests of what-if analysis. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { whatIfInputFromConfig, type WhatIfSituation } from '../../../src/simulation/what-if/situation.js';
import { TWO_NODE_CONFIG as PLAIN_NODES } from '../../config/two-nodes.js';

const SWITCHES = 'switches: { left: [alpha.eth0, beta.eth0], right: [alpha.eth1, beta.eth1] }';

/** The two-node cluster, with its interfaces on two switches. */
export const TWO_SWITCH_CONFIG = PLAIN_NODES.replace('packages:', `${SWITCHES}\npackages:`);

/** Builds a cluster situation from a configuration. Each of `changes` is a pair of the text to find and its replacement. */
export function sampleSituation(text = TWO_SWITCH_CONFIG, ...changes: [string | RegExp, string][]): WhatIfSituation {
  const changed = changes.reduce((before, [from, to]) => before.replace(from, to), text);
  return whatIfInputFromConfig(changed, 'cluster.yaml');
}

/** Builds a cluster situation from one of the manual's sample files. */
export function situationFromSample(name: string): WhatIfSituation {
  const path = fileURLToPath(new URL(`../../../docs/samples/${name}.yaml`, import.meta.url));
  return whatIfInputFromConfig(readFileSync(path, 'utf8'), path);
}
