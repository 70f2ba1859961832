/** Tests a real pair whose firewall blocks a port on the primary interface of alpha. The tests continue from each other. */

import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { parseScenario } from '../../src/simulation/load.js';
import { waitUntil } from '../kit/wait.js';

const VIP = '10.77.0.100';
const ALPHA = '10.77.0.1';
const CUT = parseFault('cut alpha.eth0');
const scenario = parseScenario(
  `
title: a rule for the primary
topology:
  switches: [lan]
  nodes:
    alpha: { eth0: lan, eth1: lan }
    beta: { eth0: lan }
  clients:
    client: { switch: lan, addresses: [10.77.0.254/24], probes: [${VIP}] }
cluster:
  quorum: none
  timing: { nodeTimeout: 2s }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 200ms }
  nodes:
    alpha: { public: { primary: eth0, address: ${ALPHA}/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web: { nodes: [alpha, beta], resources: [{ address: ${VIP}, net: public }] }
steps: []
until: 1s
`,
  'standby-firewall.yaml',
);
const reason = kernelLabUnavailableReason(scenario);

describe.skipIf(reason !== null)(`a firewall rule for the primary alone ${reason ?? ''}`, { timeout: 90_000 }, () => {
  const lab = new NamespacesLab();
  let server: ChildProcess | undefined;
  const on = (host: string): string[] => ['netns', 'exec', lab.namespaceOf(host)];
  const setRule = (rule: string): unknown =>
    execFileSync('ip', [...on('alpha'), 'nft', '-f', '-'], {
      input: `flush ruleset\ntable inet filter { chain input { type filter hook input priority 0; ${rule}; }; }`,
    });
  const isPortOpen = (): boolean =>
    spawnSync('ip', [...on('client'), 'timeout', '1', 'bash', '-c', `: > /dev/tcp/${ALPHA}/5432`]).status === 0;
  const alarms = async (): Promise<string[] | undefined> =>
    (await lab.status('alpha'))?.alarms.filter(({ what }) => what === 'standby-firewall').map(({ text }) => text);
  const apply = async (): Promise<string> => {
    const { code, stdout, stderr } = await lab.runCommand('alpha', ['apply']);
    return `exit code ${code}: ${stdout} ${stderr}`.replace(/\s+/g, ' ');
  };
  const servedBy = (node: string): Promise<unknown> =>
    waitUntil(`${node} serves`, async () => lab.currentOwner(VIP) === node && (await lab.reaches('client', VIP)));

  beforeAll(async () => {
    await lab.build(scenario);
    const listen = "require('net').createServer((it) => it.destroy()).listen(5432)";
    server = spawn('ip', [...on('alpha'), process.execPath, '-e', listen], { stdio: 'ignore' });
    await Promise.all(['alpha', 'beta'].map((node) => lab.startDaemon(node)));
    lab.begin();
    await servedBy('alpha');
    await waitUntil('the port is open', isPortOpen);
  }, 90_000);
  afterAll(async () => {
    server?.kill();
    await lab.destroy();
  });

  it('baton apply refuses a new standby if the rule blocks, and otherwise only warns', async () => {
    const file = lab.pathOf('alpha', 'cluster.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^( *)primary: eth0$/m, '$&\n$1standby: [eth1]'));
    setRule('iifname eth0 tcp dport 5432 drop');
    expect(await apply()).toMatch(/^exit code 1:.*blocks packets on eth0 but not on eth1/s);
    setRule('iifname eth0 tcp dport 22 accept');
    expect(await apply()).toMatch(/^exit code 0:.*applies to eth0 but not to eth1/s);
  });

  it('after a later rule, a pulled cable moves the package and opens no port', async () => {
    setRule('iifname eth0 tcp dport 5432 drop');
    await expect.poll(alarms, { timeout: 30_000 }).toEqual([expect.stringContaining('baton does not use eth1')]);
    appendFileSync(lab.pathOf('alpha', 'cluster.yaml'), 'record: true\n');
    expect(await lab.runCommand('alpha', ['plan']), 'other changes remain possible').toMatchObject({ code: 0 });
    await lab.injectFault(CUT);
    await servedBy('beta');
    expect(isPortOpen()).toBe(false);
  });

  it('with a twin rule, the standby is used again', async () => {
    setRule('iifname eth0 tcp dport 5432 drop; iifname eth1 tcp dport 5432 drop');
    await waitUntil('alpha answers on its standby', () => lab.reaches('client', ALPHA));
    expect([await alarms(), isPortOpen()]).toEqual([[], false]);
  });
});
