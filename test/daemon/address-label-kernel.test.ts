/**
 * Follows the label of a virtual IP through everything that makes real daemons add the address again.
 *
 * In CI, test/core/takeover/address-label-slow.test.ts covers this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { parseScenario } from '../../src/simulation/load.js';

const PATIENTLY = { timeout: 20_000 };
const packages = (label: string): string =>
  `packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100/24, net: public${label} }] } }`;
const scenario = parseScenario(
  `
title: labels
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
    beta: { ens3: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 200ms }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
    beta: { public: { primary: ens3, address: 10.77.0.2/24 } }
  ${packages(", label: 'eth0:1'")}
files:
  renamed: { ${packages(', label: web')} }
steps: []
until: 1s
`,
  'labels.yaml',
);
const reason = kernelLabUnavailableReason(scenario);

it.skipIf(reason !== null)(
  `a label survives an interface failover, a restart and a planned move, and apply changes it ${reason ?? ''}`,
  { timeout: 120_000 },
  async () => {
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    const labels = (): string[] =>
      ['alpha', 'beta'].flatMap((node) => {
        const text = execFileSync('ip', ['-n', lab.namespaceOf(node), '-o', 'address'], { encoding: 'utf8' });
        return [...text.matchAll(/10\.77\.0\.100\/24 .* (\S+)\\/g)].map(([, label]) => `${node} ${label}`);
      });
    const succeeds = (...words: string[]): Promise<void> =>
      expect.poll(() => lab.runCommand('alpha', words), PATIENTLY).toMatchObject({ code: 0 });
    lab.watchOnly([]);
    await lab.build(scenario);
    await Promise.all(['alpha', 'beta'].map((node) => lab.startDaemon(node)));
    await expect.poll(labels, PATIENTLY).toEqual(['alpha eth0:1']);
    await lab.injectFault(parseFault('cut alpha.eth0'));
    await expect.poll(labels, PATIENTLY).toEqual(['alpha eth1:1']);
    await succeeds('package', 'move', 'web', '--to', 'beta');
    await expect.poll(labels, PATIENTLY).toEqual(['beta ens3:1']);
    await lab.injectFault(parseFault('restart beta'));
    await expect.poll(labels, PATIENTLY).toEqual(['beta ens3:1']);
    await succeeds('apply', 'renamed');
    await expect.poll(labels, PATIENTLY).toEqual(['beta web']);
    expect(await lab.reaches('client', '10.77.0.100')).toBe(true);
    expect(JSON.stringify(lab.journal())).not.toContain('-by-other');
  },
);
