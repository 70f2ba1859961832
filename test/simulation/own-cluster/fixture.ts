import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

export const PAIR = `cluster: shop
key: /no/such/key
quorum: none
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
  sync: { heartbeat: private }
nodes:
  lb-01: { public: { primary: eno1.20, address: 10.77.0.1/24 }, sync: { primary: eno2, address: 10.78.0.1/24 } }
  lb-02: { public: { primary: eno1.20, address: 10.77.0.2/24 }, sync: { primary: eno2, address: 10.78.0.2/24 } }
packages:
  vip:
    nodes: [lb-01, lb-02]
    resources:
      - address: 10.77.0.100
`;

export const DIRECT_CABLE = `topology:
  switches: [rack-1, rack-2, sync]
  trunks: [rack-1-rack-2]
  cables: [sync]
  nodes: { lb-01: { eno1.20: rack-1, eno2: sync }, lb-02: { eno1.20: rack-2, eno2: sync } }
  clients: { router: { switch: rack-2, addresses: [10.77.0.254/24], probes: [10.77.0.100] } }
steps:
  - { at: 3s, fault: power-off lb-01, expect: { within: 5s, health: { lb-02.eno2: down carrier } } }
  - { at: 6s, heal: power-off lb-01, expect: { within: 15s, health: { lb-02.eno2: up } } }
until: 21s`;

function newFolder() {
  const folder = createTempDirectory('own');
  onTestFinished(() => removeDirectory(folder));
  return folder;
}

/** Loads a scenario that names a file with this configuration. `rest` has the scenario's other keys, and `next` is in next.yaml. */
export function scenarioFor(configuration: string, rest = 'steps: []\nuntil: 1s', next = configuration) {
  const folder = newFolder();
  writeFileSync(join(folder, 'cluster.yaml'), configuration);
  writeFileSync(join(folder, 'next.yaml'), next);
  writeFileSync(join(folder, 'own.yaml'), `title: our own cluster\ncluster: ./cluster.yaml\n${rest}\n`);
  return loadScenario(join(folder, 'own.yaml'));
}

export const SAMPLES = readdirSync('docs/samples', { recursive: true, encoding: 'utf8' }).filter((name) =>
  name.endsWith('.yaml'),
);

/** The node that runs the first package of the sample loses its power. */
export function powerLossIn(sample: string) {
  const text = readFileSync(resolve('docs/samples', sample), 'utf8');
  const { name, nodes } = parseCluster(text, sample).packages[0]!;
  const steps = [
    `{ at: 1s, expect: { within: 7s, served: [${name}] } }`,
    `{ at: 8s, fault: power-off ${nodes[0]!}, expect: { within: 6s, peers: { ${nodes[1]!}.${nodes[0]!}: lost } } }`,
  ];
  return scenarioFor(text, `steps: [${steps.join(', ')}]\nuntil: 14s`);
}
