/** Tests that a link monitor's verdicts and advice claim no more than it knows. */

import { expect, test } from 'vitest';
import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import { diagnoseHost } from '../../src/cli/doctor/diagnose.js';
import type { NodeStatus } from '../../src/core/status.js';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { summarizeFaults } from '../../src/render/text/fault-summary.js';
import { SimulatedNotifiers } from '../companion/notify/simulated-delivery.js';
import { buildLab, startLab } from '../kit/simulator.js';
import { takeSteps } from '../render/diagnosis/outages.js';
import { healthyEvidence } from './healthy-host.js';
import { daemonOf, FOUR_HOSTS, monitorLayout } from './monitor-lab.js';

async function statusAfter(scenario: Scenario, steps: string[], node = 'alpha'): Promise<NodeStatus> {
  const lab = await startLab(scenario);
  await takeSteps(lab, ['wait 10', ...steps]);
  return (await lab.status(node))!;
}

/** Each host has a subnet of its own. `silent` is a ping target of beta that stands for a router that ignores pings. */
function routedSite(silent?: string, packages?: object): Scenario {
  const hosts = ['alpha', 'beta', 'gamma'];
  const each = (of: (n: number) => unknown): object => Object.fromEntries(hosts.map((host, i) => [host, of(i + 1)]));
  const targetOf = (n: number): string => (n === 2 && silent) || `10.77.${n}.254`;
  const parsed = scenarioSchema.parse({
    title: 'three subnets',
    topology: {
      switches: ['r1', 'r2', 'r3'],
      nodes: each((n) => ({ eth0: `r${n}` })),
      routes: each((n) => [`default via 10.77.${n}.254 dev eth0`]),
      router: { ports: Object.fromEntries([1, 2, 3].map((n) => [`r${n}`, [`10.77.${n}.254/24`]])) },
      clients: {},
    },
    cluster: {
      nets: { net1: { heartbeat: 'public', routed: true } },
      nodes: each((n) => ({ net1: { primary: 'eth0', address: `10.77.${n}.${n}/24`, targets: [targetOf(n)] } })),
      ...(packages && { packages }),
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'subnets' };
}

const VIP = { vip: { nodes: ['alpha', 'beta'], resources: [{ address: '10.99.0.100', net: 'net1' }] } };

test.each([
  { why: 'heartbeats from another subnet excuse it in a monitor', packages: undefined, health: 'up' },
  { why: 'they do not prove the way to the clients of a package', packages: VIP, health: 'down' },
])('a silent ping target on a routed network: $why', async ({ packages, health }) => {
  const { nics } = await statusAfter(routedSite('10.77.2.253', packages), ['wait 10'], 'beta');
  expect(nics[0]!.health).toBe(health);
});

test('a router that forwards nothing is critical', async () => {
  const status = await statusAfter(routedSite(), ['router-off', 'wait 20']);
  expect(diagnose(status).find(({ severity }) => severity === 'critical')?.kind).toBe('no-way-out');
});

test('below a split, the doctor names neither a filter nor each heartbeat path', async () => {
  const lab = await startLab(monitorLayout());
  const cluster = lab.clusterOf('alpha');
  const findingsAfter = async (steps: string[]): Promise<string[]> => {
    await takeSteps(lab, steps);
    const daemon = daemonOf((await lab.status('alpha'))!);
    const found = diagnoseHost({ ...healthyEvidence, cluster, self: cluster.nodes[0]!, daemon });
    return found.map(({ what }) => what).filter((what) => ['paths-dead', 'path', 'fabric'].includes(what));
  };
  expect(await findingsAfter(['wait 10', 'trunk a2-b2', 'wait 20'])).toEqual(['paths-dead']);
  expect(await findingsAfter(['heal trunk a2-b2', 'wait 20', 'cut beta.eth1', 'wait 10'])).toEqual(['path']);
});

test.each([
  { fault: 'trunk a2-b2', advice: 'the uplink of that switch', wrong: 'direction' },
  { fault: 'drop in gamma.eth1', advice: 'inbound direction', wrong: 'uplink' },
])(
  'after $fault, the advice for a host that is alone on its switch names $advice',
  async ({ fault, advice, wrong }) => {
    const status = await statusAfter(monitorLayout({ hosts: ['alpha', 'beta', 'gamma'] }), [fault, 'wait 20']);
    const text = summarizeFaults(status)
      .map((it) => it.text)
      .join(' ');
    expect(text).toContain(advice);
    expect(text).not.toContain(wrong);
  },
);

test.each([
  { why: 'nothing can move', layout: {}, movesAddresses: false },
  { why: 'it has a standby', layout: { hasStandby: 'alpha' }, movesAddresses: true },
])(
  'the alarm about a flapping interface speaks of addresses only if it should: $why',
  async ({ layout, movesAddresses }) => {
    const outage = ['cut alpha.eth0', 'wait 2', 'heal cut alpha.eth0', 'wait 8'];
    const { alarms } = await statusAfter(monitorLayout(layout), Array.from({ length: 4 }, () => outage).flat());
    expect(alarms.find(({ what }) => what === 'flapping')!.text.includes('addresses')).toBe(movesAddresses);
  },
);

test.each([
  { loss: 'loss 10% a1-b1', death: 'trunk a1-b1', recovery: 'No path on net1 loses frames' },
  { loss: 'loss 10% beta.eth0 out', death: 'cut beta.eth0', recovery: 'has stopped losing frames' },
])('$death does not resolve $loss, but the repair does', async ({ loss, death, recovery }) => {
  const lab = await buildLab(monitorLayout());
  const { delivered } = new SimulatedNotifiers(lab, FOUR_HOSTS);
  for (const host of FOUR_HOSTS) await lab.startDaemon(host);
  lab.begin();
  const recoveries = (): number => delivered.program.filter(({ text }) => text.includes(recovery)).length;
  await takeSteps(lab, ['wait 10', loss, 'wait 30', death, 'wait 25', `heal ${death}`, 'wait 25']);
  expect(recoveries()).toBe(0);
  await takeSteps(lab, [death, 'wait 10', `heal ${loss}`, `heal ${death}`, 'wait 60']);
  expect(recoveries()).toBe(1);
});

test('a slow host that is taken out for repair does not hide the next slow link', async () => {
  const lab = await buildLab(monitorLayout({ networks: 1 }));
  const { delivered } = new SimulatedNotifiers(lab, FOUR_HOSTS);
  for (const host of FOUR_HOSTS) await lab.startDaemon(host);
  lab.begin();
  const repair = ['delay 80ms beta.eth0', 'wait 30', 'power-off beta', 'wait 40'];
  await takeSteps(lab, ['wait 10', ...repair, 'delay 80ms delta.eth0', 'wait 50']);
  const warnings = delivered.program.filter(({ event, state }) => event === 'path-slow' && state === 'raised');
  expect(warnings.map(({ text }) => /beta|delta/.exec(text)?.[0])).toEqual(['beta', 'delta']);
});

test.each([
  { nicPrefix: 'eth', command: '`baton why eth0`' },
  { nicPrefix: 'lan;', command: "`baton why 'lan;0'`" },
])('the advice about $nicPrefix can be pasted into a shell', async ({ nicPrefix, command }) => {
  const status = await statusAfter(monitorLayout({ nicPrefix }), [`cut alpha.${nicPrefix}0`, 'wait 3']);
  expect(diagnose(status)[0]!.action).toContain(command);
});
