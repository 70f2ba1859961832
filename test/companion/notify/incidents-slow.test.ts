/** Tests how many notifications a person and a program receive for one simulated fault, and what they contain. */

import { expect, test } from 'vitest';
import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { INCIDENT_QUIET_PERIOD_MS } from '../../../src/companion/notify/incidents.js';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { deliveriesInScenario } from './simulated-delivery.js';

const ADDRESS = { address: '10.77.0.100', net: 'public' };
const CHECKS = [{ tcp: 80, every: '1s', timeout: '500ms', fall: 3, rise: 2 }];
/** A node that has restarted needs this time to rejoin and to decide what it reports. */
const AFTERWARDS_MS = 14_000;

interface Shape {
  nodes?: string[];
  hasStandby?: boolean;
  hasPrivateNet?: boolean;
  web?: object;
  file?: object;
}
/** A fault, with the times in seconds at which it begins and ends. */
type Step = [fault: string, from: number, to?: number];

function scenarioOf(shape: Shape, faults: Step[]): Scenario {
  const { nodes = ['alpha', 'beta', 'gamma'], hasStandby, hasPrivateNet, web, file } = shape;
  const each = (of: (n: number) => object): object => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const steps = faults
    .flatMap(([fault, from, to]) => [{ at: from, fault }, ...(to === undefined ? [] : [{ at: to, heal: fault }])])
    .sort((a, b) => a.at - b.at);
  const parsed = scenarioSchema.parse({
    title: 'notifications',
    topology: {
      switches: ['left', 'back'],
      nodes: each(() => ({
        eth0: 'left',
        ...(hasStandby && { eth1: 'left' }),
        ...(hasPrivateNet && { eth2: 'back' }),
      })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'] } },
    },
    cluster: {
      nets: {
        public: { heartbeat: 'public', targets: ['10.77.0.254'] },
        ...(hasPrivateNet && { back: { heartbeat: 'private' } }),
      },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby: hasStandby ? ['eth1'] : [], address: `10.77.0.${n}/24` },
        ...(hasPrivateNet && { back: { primary: 'eth2', address: `10.78.0.${n}/24` } }),
      })),
      packages: { web: { nodes, resources: [ADDRESS], ...web } },
      ...file,
    },
    steps: steps.map((step) => ({ ...step, at: `${step.at}s` })),
    until: `${steps.at(-1)!.at + 1}s`,
  });
  return { ...parsed, name: 'notifications' };
}

async function messagesFor(
  shape: Shape,
  faults: Step[],
): Promise<{ person: NotificationMessage[]; program: NotificationMessage[] }> {
  const { person, program } = await deliveriesInScenario(
    scenarioOf(shape, faults),
    AFTERWARDS_MS,
    INCIDENT_QUIET_PERIOD_MS,
  );
  // The start of the cluster is not part of the incident.
  const later = (all: typeof person): NotificationMessage[] => all.filter(({ at }) => at >= faults[0]![1] * 1000);
  return { person: later(person), program: later(program) };
}

const PAIR: Shape = { nodes: ['alpha', 'beta'], file: { quorum: 'none' } };
const SERVICE = (restarts: number): Shape => ({
  web: { exclusive: false, resources: [{ service: { command: ['/lab/program', 'serve'], restarts } }, ADDRESS] },
});
const flapping = (node: string): Step[] => [10, 25, 40, 55].map((at) => [`service-off ${node} web`, at, at + 7]);
const ABSORBED = ['warning raised', 'warning over'];
const OUTAGE = ['critical raised', 'critical over'];

test.each<[string, Shape, Step[], string[], RegExp]>([
  [
    'the active node loses power',
    {},
    [['power-off alpha', 10, 40]],
    ABSORBED,
    /^alpha is offline.*\. web failed over from alpha to beta\. web \(10\.77\.0\.100\) is being served by beta\. Check /,
  ],
  ['the active node of a pair loses power', PAIR, [['power-off alpha', 10, 40]], ABSORBED, /served by beta/],
  ['a standby node loses power', {}, [['power-off gamma', 10, 40]], ABSORBED, /gamma is offline.*served by alpha/],
  ['the network restarts on the active node', {}, [['admin-down alpha.eth0', 10, 18]], ABSORBED, /served by beta/],
  ['the network restarts on the active node of a pair', PAIR, [['admin-down alpha.eth0', 10, 18]], ABSORBED, /beta/],
  ['the active node is cut off for over a minute', {}, [['cut alpha.eth0', 10, 75]], ABSORBED, /alpha is offline/],
  [
    'a cable is pulled, and a standby interface takes over',
    { hasStandby: true },
    [['cut alpha.eth0', 10, 30]],
    ABSORBED,
    /^Interface eth0 on alpha is down \(no carrier\)\..*served by alpha\. Check the cable/,
  ],
  ['a cable is pulled for a second', { hasStandby: true }, [['cut alpha.eth0', 10, 11]], ABSORBED, /eth0 to eth1/],
  [
    'the only public cable is pulled',
    { hasPrivateNet: true },
    [['cut alpha.eth0', 10, 30]],
    ABSORBED,
    /eth0 on alpha is down.*served by beta/,
  ],
  ['a health check flaps', { web: { checks: CHECKS } }, flapping('alpha'), ABSORBED, /\(tcp 80\) is failing on alpha/],
  [
    'a health check fails on one node and then on all',
    { ...PAIR, web: { checks: CHECKS } },
    [
      ['service-off alpha web', 10, 40],
      ['service-off beta web', 25, 40],
    ],
    ['warning raised', ...OUTAGE],
    /served by beta/,
  ],
  [
    'the active node loses power, and failover is manual',
    { web: { failover: 'manual' } },
    [['power-off alpha', 10, 30]],
    OUTAGE,
    /web \(10\.77\.0\.100\) is DOWN.*alpha is offline/,
  ],
  ['the switch fails', {}, [['switch-off left', 10, 30]], ['critical over'], /^web is up on \w+ after an outage of /],
  ['a program is restarted', SERVICE(3), [['program-die alpha web 1', 10]], ABSORBED, /program.*failed on alpha/],
  ['a program fails over', SERVICE(0), [['program-die alpha web 1', 10]], ['warning raised'], /served by beta/],
  ['a node is stopped and started', {}, [['stop alpha', 10, 30]], ['info raised', 'info over'], /served by beta/],
])(
  'related events are grouped into one incident in the notifications that a person gets when %s',
  { tags: 'release' },
  async (_, shape, faults, expected, text) => {
    const { person } = await messagesFor(shape, faults);
    expect(person.map(({ severity, state }) => `${severity} ${state}`)).toEqual(expected);
    const [first, ...later] = person;
    expect(first!.text).toMatch(text);
    for (const { ends, escalates } of later) expect(ends ?? escalates).toBe(first!.id);
  },
);

test('the end of an outage is reported even though its cause remains', async () => {
  const { person, program } = await messagesFor({}, [
    ['power-off gamma', 10],
    ['power-off beta', 20, 40],
  ]);
  expect(person.map(({ severity, state }) => `${severity} ${state}`)).toEqual([
    'warning raised',
    'critical raised',
    'critical over',
    'warning happened',
  ]);
  // No node had a quorum to report that beta was offline, so beta reports its own reboot.
  expect(person[3]).toMatchObject({ event: 'node-crashed', node: 'beta' });
  expect(person[2]!.text).toMatch(/^web is up on .* Not yet resolved: gamma is offline/);
  expect(program.map(({ event }) => event)).toEqual(expect.arrayContaining(['node-lost', 'no-quorum', 'node-crashed']));
});

test('an unrelated fault is not hidden by an open incident', async () => {
  const { person } = await messagesFor({ hasStandby: true }, [
    ['cut gamma.eth1', 10],
    ['cut beta.eth1', 25],
  ]);
  expect(person.map(({ event, node }) => `${event} ${node}`)).toEqual(['nic-down gamma', 'nic-down beta']);
});

const critical = (messages: NotificationMessage[]): NotificationMessage[] =>
  messages.filter(({ severity }) => severity === 'critical');
const unresolved = (messages: NotificationMessage[]): NotificationMessage[] =>
  messages.filter(({ id, state }) => state === 'raised' && !messages.some(({ ends }) => ends === id));

test.each([
  ['one after the other', 8],
  ['together', 14],
])('stopping all nodes %s is an outage', { tags: 'release' }, async (_, at) => {
  const { person, program } = await messagesFor(PAIR, [
    ['stop beta', at, 22],
    ['stop alpha', 14, 22],
  ]);
  for (const messages of [person, program]) {
    expect(critical(messages).map(({ event, state }) => `${event} ${state}`)).toEqual([
      'package-down raised',
      'package-down over',
    ]);
    expect(unresolved(messages)).toEqual([]);
  }
});

test(
  'the outage after the last node stopped is not over while the service stays dead',
  { tags: 'release' },
  async () => {
    const { program } = await messagesFor({ ...PAIR, web: { checks: CHECKS } }, [
      ['stop beta', 4, 12],
      ['stop alpha', 8, 12],
      ['service-off alpha web', 10],
      ['service-off beta web', 10],
    ]);
    expect(new Set(critical(program).map(({ state }) => state))).toEqual(new Set(['raised']));
  },
);

test('stopping the last node is no outage if the package is disabled', { tags: 'release' }, async () => {
  const { program } = await messagesFor({ ...PAIR, web: { enabled: false } }, [
    ['stop beta', 4],
    ['stop alpha', 8],
  ]);
  expect(program.at(-1)).toMatchObject({ event: 'node-stopped', node: 'alpha' });
  expect(critical(program)).toEqual([]);
});

test.each([
  ['a warning if the package fails over', ['alpha'], false],
  ['critical if it fails on every node', ['alpha', 'beta'], true],
])('a failing weighted check is %s', { tags: 'release' }, async (_, nodes, isCritical) => {
  const web = { nodePriorities: { alpha: 101, beta: 100 }, failback: 'automatic', checks: [{ tcp: 80, weight: 2 }] };
  const { person, program } = await messagesFor(
    { ...PAIR, web },
    nodes.map((node) => [`service-off ${node} web`, 8, 25]),
  );
  for (const messages of [person, program]) {
    expect(messages.flatMap(({ event, events }) => events ?? event)).toContain('check-failed');
    expect(critical(messages).length > 0).toBe(isCritical);
    expect(unresolved(messages)).toEqual([]);
  }
});

test('a node reports the return of its peer, even if that peer reports the next fault', async () => {
  // The second package keeps the role of the coordinator on alpha.
  const common = { nodes: PAIR.nodes, failback: 'automatic' };
  const packages = {
    web: { ...common, resources: [ADDRESS], checks: CHECKS },
    mail: { ...common, resources: [{ ...ADDRESS, address: '10.77.0.101' }] },
  };
  const { person } = await messagesFor({ ...PAIR, file: { ...PAIR.file, packages } }, [
    ['stop alpha', 10, 20],
    ['service-off alpha web', 50, 65],
  ]);
  const raised = person.filter(({ state }) => state === 'raised');
  expect(raised).toMatchObject([
    { event: 'node-stopped', sender: 'beta' },
    { event: 'check-failed', sender: 'alpha' },
  ]);
  expect(person.flatMap(({ ends }) => ends ?? []).sort()).toEqual(raised.map(({ id }) => id).sort());
});

const CABLED: Shape = { ...PAIR, hasPrivateNet: true };
const noCarrier = (from: number, to: number): Step[] => ['alpha', 'beta'].map((node) => [`cut ${node}.eth2`, from, to]);

test('a cut heartbeat cable is one problem, whose subject says that heartbeats were rerouted', async () => {
  const { person } = await messagesFor(CABLED, noCarrier(10, 30));
  expect(person.map(({ subject }) => subject)).toEqual([
    'Heartbeats rerouted: link back is down',
    expect.stringMatching(/^Heartbeats are no longer rerouted/),
  ]);
  expect(person[0]!.text.match(/Heartbeat link/g)).toHaveLength(1);
});

test('no receiver hears of the heartbeat cable of a server that is off', async () => {
  const { person, program } = await messagesFor(CABLED, [
    ['power-off beta', 10, 40],
    ['cut alpha.eth2', 10, 40],
  ]);
  expect(person[0]!.subject).toMatch(/^beta is offline/);
  expect([...person, ...program].map(({ text }) => text).join('\n')).not.toMatch(/eth2|Heartbeat/);
});

test('a cut heartbeat cable does not count as repaired while the other server is off', async () => {
  const { program } = await messagesFor(CABLED, [...noCarrier(10, 60), ['power-off beta', 20, 40]]);
  const ofAlpha = program.filter(({ event, node }) => event === 'nic-down' && node === 'alpha');
  expect(ofAlpha.map(({ state }) => state)).toEqual(['raised', 'over']);
});
