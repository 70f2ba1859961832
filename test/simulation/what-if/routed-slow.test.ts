import { describe, expect, it } from 'vitest';
import type { NodeStatus } from '../../../src/core/status.js';
import { runAuditCase } from '../../../src/simulation/what-if/audit-case.js';
import { listComponents } from '../../../src/simulation/what-if/components.js';
import { findSinglePointsOfFailure } from '../../../src/simulation/what-if/finding.js';
import { buildSimulationModel } from '../../../src/simulation/what-if/model.js';
import { reproduceClusterState } from '../../../src/simulation/what-if/reproduce-state.js';
import { buildWhatIfScenario } from '../../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromStatus, type WhatIfSituation } from '../../../src/simulation/what-if/situation.js';
import { validateUserFault } from '../../../src/simulation/what-if/user-faults.js';
import { collectAuditWarnings } from '../../../src/simulation/what-if/warnings.js';
import { buildLab } from '../../kit/simulator.js';
import { sampleSituation } from './sample.js';

const ROUTED = `
cluster: edge
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, routed: true }
nodes:
  alpha: { public: { primary: eth0, address: 10.0.1.1/31, targets: [10.0.1.0] } }
  beta: { public: { primary: eth0, address: 10.0.2.1/31, targets: [10.0.2.0] } }
quorum: { arbiter: { etcd: { endpoints: ['http://10.9.9.9:2379'] } } }
packages:
  web:
    nodes: [alpha, beta]
    resources: [{ address: 192.0.2.100, net: public }]
`;
const ELASTIC_IP = ROUTED.replace(
  /resources: .*/,
  'providerAddresses: [{ address: 203.0.113.10, provider: aws-elastic-ip, ids: { alpha: eni-0a, beta: eni-0b } }]',
);

const kindsOf = (situation: WhatIfSituation): string[] => [
  ...new Set(listComponents(situation).map(({ kind }) => kind)),
];

/** Simulates the audit's case that begins with this fault. */
async function audited(situation: WhatIfSituation, fault: string) {
  const part = listComponents(situation).find(({ ways }) => ways.some(([first]) => first === fault))!;
  const result = await runAuditCase(situation, { parts: [part], faults: [fault] });
  expect([result.broken, ...result.trouble]).toEqual([undefined]);
  const findings = findSinglePointsOfFailure(situation, [result]).filter(({ kind }) => kind === part.kind);
  return { ...result.effects[0]!, result, findings };
}

describe('what-if and audit on a routed network', () => {
  const routed = sampleSituation(ROUTED);

  it('no shared switch is assumed, and the assumed routing delay is stated', () => {
    expect(kindsOf(routed)).toEqual(['NIC', 'node', 'daemon', 'routing daemon', 'target', 'arbiter']);
    expect(buildSimulationModel(routed).assumed.join()).toContain('the routers to follow a change within 20ms');
    expect(() => validateUserFault(routed, 'switch-off public')).toThrow('unknown switch');
    expect(() => validateUserFault(routed, 'provider-fail')).toThrow(
      'no package in this cluster has providerAddresses',
    );
  });

  it('the outage of an orderly stop includes the routing update', async () => {
    const { after, ms } = await audited(routed, 'stop alpha');
    expect(after).toBe('beta');
    expect(ms).toBeGreaterThan(20);
    expect(ms).toBeLessThan(100);
  });

  it('a failed interface is no single point of failure, and no standby interface is recommended', async () => {
    const { after, findings, result } = await audited(routed, 'cut alpha.eth0');
    expect([after, findings, collectAuditWarnings(routed, [result])]).toEqual(['beta', [], []]);
  });

  it('a switch that the configuration lists for both nodes is a single point of failure', async () => {
    const shared = sampleSituation(`${ROUTED}switches: { top: [alpha.eth0, beta.eth0] }\n`);
    const { findings } = await audited(shared, 'switch-off top');
    expect(findings.map(({ cure }) => cure)).toEqual([expect.stringContaining('to different switches')]);
  });

  it('a routing daemon is a single point of failure unless a probe or a health check notices its failure', async () => {
    expect(await audited(routed, 'bgp-off alpha')).toMatchObject({ after: 'beta', forGood: false });
    const unprobed = sampleSituation(`${ROUTED}    reachability: false\n`);
    expect((await audited(unprobed, 'bgp-off alpha')).findings).toMatchObject([{ subjects: ['web'] }]);
    const checked = sampleSituation(`${ROUTED}    checks: [{ process: bird }]\n`);
    expect(collectAuditWarnings(checked, [])).toEqual([expect.stringContaining('BGP sessions are down')]);
    expect(await audited(checked, 'bgp-off alpha')).toMatchObject({ after: 'beta', forGood: false, findings: [] });
  });

  it('a package behind a load balancer needs no routing daemon', () => {
    const balanced = sampleSituation(`${ROUTED}    probePort: 61000\n`);
    expect(kindsOf(balanced)).not.toContain('routing daemon');
    expect(buildSimulationModel(balanced).assumed.join()).toContain('the load balancer of web');
  });
});

describe('what-if and audit with a provider', () => {
  const cloud = sampleSituation(ELASTIC_IP);

  it('the outage of a failover lasts until the provider has moved the address', async () => {
    const { before, after, ms } = await audited(cloud, 'power-off alpha');
    expect([before, after]).toEqual(['alpha', 'beta']);
    expect(ms).toBeGreaterThan(2800);
    expect(ms).toBeLessThan(4200);
  });

  it('a failing API alone causes no outage', async () => {
    expect(await audited(cloud, 'provider-fail')).toMatchObject({ after: 'alpha', ms: 0, findings: [] });
  });

  it('a failover leaves the package down if the status shows that the API is failing', async () => {
    const lab = await buildLab(buildWhatIfScenario(cloud, []).scenario);
    for (const node of ['alpha', 'beta']) await lab.startDaemon(node);
    await reproduceClusterState(lab, cloud);
    await lab.injectFault({ fault: 'provider-fail' });
    await lab.runUntil(lab.now() + 8000);
    const live = whatIfInputFromStatus(ELASTIC_IP, 'cluster.yaml', (await lab.status('beta')) as NodeStatus);
    const { forGood, findings } = await audited(live, 'power-off alpha');
    expect(forGood).toBe(true);
    expect(findings.map(({ cure }) => cure)).toEqual([expect.stringContaining("Restore access to the provider's API")]);
  });
});
