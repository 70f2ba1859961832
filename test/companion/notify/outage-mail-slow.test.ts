/**
 * Lists the mail that an administrator gets from the whole cluster for each outage of the advice test, and for common faults.
 *
 * In CI, test/companion/notify/outage.test.ts and test/companion/notify/mail-slow.test.ts cover this feature.
 * @module-tag release
 */

import { expect, test } from 'vitest';
import { messageHeadline } from '../../../src/companion/notify/message.js';
import { mailBody, mailSubject } from '../../../src/companion/notify/transport/mail.js';
import { plainNetwork, scenario } from '../../bench/network.js';
import { ADDRESS, OUTAGES, outageScenario, VIRTUAL_IP, type Outage } from '../../render/diagnosis/outages.js';
import { Mailbox, subjectsOf } from './mailbox.js';
import type { TimedMessage } from './simulated-delivery.js';

const ALPHA_DEAD = 'CRITICAL web is DOWN: alpha is offline';
const ALPHA_UNPLUGGED = 'CRITICAL web is DOWN: eth0 on alpha is down';
const UNREACHABLE = 'CRITICAL web is DOWN';
const upOn = (node: string): string => `OK web is up on ${node} after an outage of N s`;

/** For each outage, the subjects until it is repaired, and those that follow. Operators' other commands are left out. */
const SUBJECTS: Record<string, [outage: string[], recovery: string]> = {
  'the active node is dead and the standby is halted': [[ALPHA_DEAD], upOn('beta')],
  'the program fails on all nodes': [['CRITICAL web is DOWN: alpha failed to run web'], upOn('beta')],
  'a failure has disabled the package': [['CRITICAL web is DOWN'], upOn('beta')],
  'stopAfterMoves is reached': [
    ['WARNING web failed over to beta', 'CRITICAL web is DOWN: beta is offline'],
    upOn('alpha'),
  ],
  'failover is manual and the node is dead': [[ALPHA_DEAD], upOn('beta')],
  'failover is manual and the node is unplugged': [[ALPHA_UNPLUGGED], upOn('beta')],
  'the package is disabled and its node is dead': [[ALPHA_DEAD], upOn('beta')],
  'the standby is locked': [[ALPHA_DEAD], upOn('beta')],
  'the package is stopped and locked': [['INFO An operator stopped web'], 'INFO web started on alpha'],
  'the cluster is stopped': [['INFO An operator stopped all packages'], 'INFO web started on alpha'],
  'storage waits for manual fencing': [[ALPHA_DEAD], upOn('beta')],
  'a stop was unclean': [['CRITICAL web is DOWN'], upOn('alpha')],
  'the node dies in maintenance mode': [['CRITICAL web may be DOWN: alpha is offline'], upOn('beta')],
  'the quorum is lost': [['CRITICAL web may be DOWN: beta has no quorum'], upOn('beta')],
  'the standby interface is locked': [[ALPHA_UNPLUGGED], upOn('alpha')],
  'an interface is administratively down': [[ALPHA_UNPLUGGED], upOn('alpha')],
  'a package with programs is unreachable': [[UNREACHABLE], upOn('beta')],
  'the package is unreachable on every node': [[UNREACHABLE], upOn('alpha')],
  'both nodes are unplugged': [[ALPHA_UNPLUGGED], upOn('alpha')],
  'the only node is dead': [[ALPHA_DEAD], upOn('alpha')],
  'the halted standby is unplugged too': [[ALPHA_DEAD], upOn('alpha')],
  'the node that is asked has lost every cable': [[ALPHA_DEAD], upOn('alpha')],
};

/** Returns the steps that end the outage: the advised command if there is one, and otherwise the repair of the faults. */
function repairOf({ steps, command, on = 'beta', repair = [] }: Outage): string[] {
  if (command?.startsWith('baton ')) {
    return [...repair, ...command.split(' && ').map((it) => it.replace('baton', `${on}:`))];
  }
  return steps.filter((step) => !/^wait |^\w+:/.test(step)).map((fault) => `heal ${fault}`);
}

function expectReadable(messages: readonly TimedMessage[]): void {
  for (const message of messages) {
    expect(mailSubject(message)).toBe(messageHeadline(message, message.subject));
    expect(mailSubject(message)).toMatch(/^.{1,80}(?<!\.\.\.)$/);
    if (message.state === 'over') expect(mailBody(message)).not.toContain('DOWN');
  }
  expect(new Set(messages.map(({ id }) => id)).size).toBe(messages.length);
}

const news = (messages: TimedMessage[]): string[] =>
  subjectsOf(messages).filter((it) => !/^INFO An operator (?!stopped)/.test(it));

test.each(OUTAGES)('an outage and its recovery each get one mail if $title', async (outage) => {
  const [subjects, recovery] = SUBJECTS[outage.title]!;
  const mailbox = await Mailbox.open(outageScenario(outage.web));
  const during = await mailbox.after([...outage.steps, 'wait 8']);
  expect(await mailbox.isServed()).toBe(false);
  expect(news(during)).toEqual(subjects);
  const afterwards = await mailbox.after([...repairOf(outage), 'wait 10']);
  expect(await mailbox.isServed()).toBe(true);
  expect(news(afterwards)).toEqual([recovery]);
  expect(recovery).toContain(` on ${mailbox.lab.currentOwner(VIRTUAL_IP)}`);
  expectReadable([...during, ...afterwards]);
});

const NODES = ['alpha', 'beta'];
const CHECKS = [{ tcp: 80, every: '1s', fall: 3, rise: 2 }];
/** Each node has a single interface. */
const cluster = (nodes: string[], web: object = {}, file: object = {}) =>
  plainNetwork(nodes, [], {
    cluster: 'shop',
    packages: { web: { nodes: NODES, resources: [ADDRESS], ...web } },
    ...file,
  });
const pair = (web?: object) => cluster(NODES, web, { quorum: 'none' });
const trio = (web?: object) => cluster([...NODES, 'gamma'], web);

const FAILED_OVER = 'WARNING alpha is offline; web failed over to beta';
const ALPHA_BACK = 'OK alpha is online again after N s';
const lasting = (fault: string, ...during: string[]): string[] => [
  fault,
  'wait 12',
  ...during,
  `heal ${fault}`,
  'wait 14',
  'quiet',
];

test.each<[string, () => ReturnType<typeof pair>, string[], string[]]>([
  ['the active node loses power', trio, lasting('power-off alpha'), [FAILED_OVER, ALPHA_BACK]],
  ['the only cable of the active node is pulled', trio, lasting('cut alpha.eth0'), [FAILED_OVER, ALPHA_BACK]],
  [
    'the only cable of the active node of a pair is pulled for minutes',
    pair,
    lasting('cut alpha.eth0', 'quiet', 'wait 1', 'quiet'),
    [FAILED_OVER, ALPHA_BACK],
  ],
  [
    'a cable is pulled, and a standby interface takes over',
    outageScenario,
    lasting('cut alpha.eth0'),
    ['WARNING eth0 on alpha is down', 'OK eth0 on alpha is up again after N s'],
  ],
  [
    'a cable is pulled and replaced while the mail server is unreachable',
    pair,
    ['mail off', ...lasting('cut alpha.eth0'), 'mail on', 'wait 1'],
    [ALPHA_BACK],
  ],
  [
    'an outage begins and ends while the mail server is unreachable',
    () => trio({ nodes: ['alpha'] }),
    ['mail off', ...lasting('cut alpha.eth0'), 'mail on', 'wait 1'],
    [upOn('alpha')],
  ],
  [
    'the mail server returns during an outage',
    () => trio({ nodes: ['alpha'] }),
    ['mail off', ...lasting('cut alpha.eth0', 'mail on', 'wait 1')],
    [ALPHA_DEAD, upOn('alpha')],
  ],
  [
    'a second outage follows within seconds',
    () => pair({ checks: CHECKS }),
    [
      ...['service-off beta web', 'service-off alpha web', 'wait 10'],
      ...['heal service-off alpha web', 'wait 9'],
      ...['service-off alpha web', 'wait 10'],
      ...['heal service-off alpha web', 'heal service-off beta web', 'wait 9', 'quiet'],
    ],
    [
      ...['CRITICAL web is DOWN: alpha fails the health check of web', upOn('alpha')],
      ...['CRITICAL web is DOWN: alpha fails the health check of web', upOn('alpha')],
    ],
  ],
])('the cluster sends the listed mail if %s', async (_, scenario, steps, subjects) => {
  const mailbox = await Mailbox.open(scenario());
  const messages = await mailbox.after(steps);
  expect(subjectsOf(messages)).toEqual(subjects);
  expectReadable(messages);
});

test('patching both nodes as the manual describes sends four mails, and nothing above info', async () => {
  const mailbox = await Mailbox.open(pair({ checks: CHECKS }));
  const patch = (node: string): string[] => [
    ...[`${node}: node halt ${node}`, 'wait 1', `service-off ${node} web`, 'wait 8'],
    ...[`stop ${node}`, 'wait 7', `heal stop ${node}`, 'wait 4', `heal service-off ${node} web`, 'wait 3'],
    ...[`${node}: node run ${node}`, 'wait 1'],
  ];
  const messages = await mailbox.after([...patch('beta'), 'quiet', ...patch('alpha'), 'quiet']);
  const cycle = (node: string): string[] =>
    ['halt', 'run'].map((verb) => `INFO An operator ran baton node ${verb} ${node}`);
  expect(subjectsOf(messages)).toEqual([...cycle('beta'), ...cycle('alpha')]);
  const all = Object.values(mailbox.notifiers.delivered).flat();
  expect(new Set(all.map(({ severity }) => severity))).toEqual(new Set(['info']));
  expectReadable(messages);
});

test('a power cut of both nodes is reported as an outage afterwards', async () => {
  const mailbox = await Mailbox.open(pair());
  const cuts = NODES.map((node) => `power-off ${node}`);
  const messages = await mailbox.after([...cuts, 'wait 60', ...cuts.map((it) => `heal ${it}`), 'wait 20', 'quiet']);
  expect(subjectsOf(messages)).toEqual(['WARNING web had an outage: alpha restarted unexpectedly']);
});

/** A link monitor with two hosts on each side of a trunk. The mail server is the ping target, on the side of h1. */
function racks(variant: string): ReturnType<typeof scenario> {
  const each = (of: (n: number) => object) => Object.fromEntries([1, 2, 3, 4].map((n) => [`h${n}`, of(n)]));
  const [hasPrivateNet, hasStandby] = [variant === 'a private network', variant === 'standby interfaces'];
  const topology = {
    switches: ['a', 'b', 'back'],
    trunks: ['a-b'],
    nodes: each((n) => ({
      eth0: n < 3 ? 'a' : 'b',
      ...(hasStandby && { eth1: n < 3 ? 'b' : 'a' }),
      ...(hasPrivateNet && { hb0: 'back' }),
    })),
    clients: { client: { switch: 'a', addresses: ['10.77.0.254/24'] } },
    routes: each(() => ['default via 10.77.0.254 dev eth0']),
  };
  return scenario('racks', topology, {
    nets: {
      public: { heartbeat: 'public', targets: ['10.77.0.254'] },
      ...(hasPrivateNet && { back: { heartbeat: 'private' } }),
    },
    nodes: each((n) => ({
      public: { primary: 'eth0', standby: hasStandby ? ['eth1'] : [], address: `10.77.0.${n}/24` },
      ...(hasPrivateNet && { back: { primary: 'hb0', address: `10.78.0.${n}/24` } }),
    })),
    ...(variant === 'named switches' && { switches: { a: ['h1.eth0', 'h2.eth0'], b: ['h3.eth0', 'h4.eth0'] } }),
  });
}

test.each(['unnamed switches', 'named switches', 'a private network', 'standby interfaces'])(
  'a cut trunk gets at most one mail and one recovery from each side, with %s',
  async (variant) => {
    const mailbox = await Mailbox.open(racks(variant));
    const messages = await mailbox.after(['wait 4', 'trunk a-b', 'wait 70', 'heal trunk a-b', 'wait 20', 'quiet']);
    const story = subjectsOf(messages)
      .map((subject, i) => `${messages[i]!.at} ${messages[i]!.sender} ${subject}`)
      .join('\n');
    const sent = messages.map(({ sender, state }) => `${sender < 'h3' ? 'near' : 'far'} ${state}`);
    expect(
      sent.filter((it) => it !== 'far over'),
      story,
    ).toEqual(['near raised', 'near over']);
    expect(sent.length, story).toBeLessThanOrEqual(3);
    expect(messages[0]!.subject, story).toContain('trunk');
  },
);
