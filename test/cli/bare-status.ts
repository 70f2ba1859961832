/** The status of a single node with nothing to report. Tests add the fields that they need. */

import type { NodeStatus } from '../../src/core/status.js';

export const emptyNodeStatus: NodeStatus = {
  cluster: 'shop',
  node: 'alpha',
  peers: [],
  paths: [],
  configuredNics: [],
  membership: null,
  gate: 'off',
  packages: [],
  roles: {},
  keys: {
    file: ['ab12cd34'],
    taken: ['ab12cd34'],
    speaks: 'ab12cd34',
    lacking: [],
    unheard: [],
    leaving: [],
    peers: [],
  },
  halted: [],
  now: 0,
  alarms: [],
  nics: [],
  nets: [],
  decisions: [],
  dropped: {},
};
