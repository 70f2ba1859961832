/** A pair of servers whose clients use port 443, for the tests of downtime. */

import { scenarioFor } from '../own-cluster/fixture.js';

const ADDRESS = '{ address: 10.77.0.100, net: public }';

/** The check needs 1.5 to 2 s to notice a dead service. */
export const CHECKED = `ports: [443], checks: [{ tcp: 443, every: 500ms, fall: 4 }], resources: [${ADDRESS}]`;
export const WITH_UNIT = `exclusive: false, resources: [{ systemd: { unit: shop.service, restarts: 1 } }, ${ADDRESS}]`;

export const pairWith = (keys: string): string => `cluster: shop
key: /no/such/key
quorum: none
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  lb-01: { public: { primary: eno1, address: 10.77.0.1/24 } }
  lb-02: { public: { primary: eno1, address: 10.77.0.2/24 } }
packages: { web: { nodes: [lb-01, lb-02], ${keys} } }
`;

export const scenarioWith = (keys: string, until: string, steps: readonly string[], more = '') =>
  scenarioFor(pairWith(keys), `until: ${until}\nsteps: [${steps.map((step) => `{ ${step} }`).join(', ')}]\n${more}`);
