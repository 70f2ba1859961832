/**
 * Tests real daemons against Debian's lldpd, which runs on the switch and on one node.
 *
 * In CI, test/drivers/linux/link-details/lldp-neighbors.test.ts covers this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { SWITCH_BRIDGE_NAME } from '../../drivers/namespaces/topology.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { parseScenario } from '../../src/simulation/load.js';
import { whatIfInputFromStatus } from '../../src/simulation/what-if/situation.js';
import { collectAuditWarnings } from '../../src/simulation/what-if/warnings.js';
import { LLDPD, startLldpd } from './lldpd.js';

const PATIENTLY = { timeout: 20_000, interval: 200 };
const scenario = parseScenario(
  `
title: lldp
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
    beta: { eth0: left }
cluster:
  nets:
    public: { heartbeat: public }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
steps: []
until: 1s
`,
  'lldp.yaml',
);
const reason = kernelLabUnavailableReason(scenario) ?? (existsSync(LLDPD) ? null : '(needs lldpd)');

it.skipIf(reason !== null)(
  `the switch ports come from the switch's lldpd, and not from one on the node ${reason ?? ''}`,
  { timeout: 120_000 },
  async () => {
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    const ip = (name: string, line: string): string =>
      execFileSync('ip', ['-n', lab.namespaceOf(name), ...line.split(' ')], { encoding: 'utf8' });
    const switches = async (): Promise<unknown> =>
      (await lab.status('alpha'))?.nics.map(({ link }) => link?.neighbor?.switch);
    lab.watchOnly([]);
    await lab.build(scenario);
    // The bridge forwards LLDP like an unmanaged switch, so that alpha hears its own lldpd.
    ip('left', `link set ${SWITCH_BRIDGE_NAME} type bridge group_fwd_mask 0x4000`);
    const onSwitch = startLldpd(lab.namespaceOf('left'), 'sw-a');
    await Promise.all(['alpha', 'beta'].map((node) => lab.startDaemon(node)));
    await expect.poll(switches, PATIENTLY).toEqual(['sw-a', 'sw-a']);
    expect(ip('alpha', 'maddress show dev eth1')).toContain('01:80:c2:00:00:0e');
    const onNode = startLldpd(lab.namespaceOf('alpha'), 'server');

    const status = (await lab.status('alpha'))!;
    const neighbor = { switch: 'sw-a', port: 'p1' };
    expect(status.nics[0]!.link).toMatchObject({ speedMbps: 10_000, duplex: 'full', errors: { rxCrc: 0 }, neighbor });
    await expect
      .poll(async () => (await lab.status('beta'))?.peers[0]?.links, PATIENTLY)
      .toMatchObject({ eth0: { neighbor, isActive: true }, eth1: { neighbor: { port: 'p2' } } });
    const warning = 'eth0 and its standby eth1 are plugged into the same switch (sw-a, ports p1, p2)';
    expect(JSON.stringify(await lab.runCommand('alpha', ['doctor']))).toContain(warning);
    const file = readFileSync(lab.pathOf('alpha', 'cluster.yaml'), 'utf8');
    expect(collectAuditWarnings(whatIfInputFromStatus(file, 'cluster.yaml', status), []).join()).toContain(warning);
    await expect.poll(onNode.neighbors, PATIENTLY).toMatch(/SysName: +sw-a/);

    await lab.injectFault(parseFault('cut beta.eth0'));
    await expect.poll(async () => (await lab.status('beta'))?.nics[0]?.link, PATIENTLY).not.toHaveProperty('neighbor');
    await onSwitch.stop();
    await expect.poll(switches, PATIENTLY).toEqual([undefined, undefined]);
  },
);
