/** Tests a gateway pair of which one node shares a switch with its hypervisor, behind an uplink that fails. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { nodesView } from '../../../../src/companion/console/view/nodes.js';
import { diagnose } from '../../../../src/render/diagnosis/diagnose.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { snapshotOf } from '../../../companion/console/simulated-page.js';
import { SimulatedNotifiers } from '../../../companion/notify/simulated-delivery.js';
import { startLab } from '../../../kit/simulator.js';

const UPLINK = 'trunk lan-host';
const heal = (fault: string) => `-${fault}`;

async function start(guest = 'alpha', lan: object = {}) {
  const scenario = structuredClone(loadScenario('gateway-silent-port'));
  const { topology } = scenario;
  topology.switches.push('host');
  topology.trunks.push('lan-host');
  topology.nodes[guest]!['eth0'] = 'host';
  topology.clients['hypervisor'] = { ...topology.clients['printer']!, switch: 'host', addresses: ['10.77.0.60/24'] };
  Object.assign((scenario.cluster['nets'] as { lan: object }).lan, lan);
  const lab = await startLab(scenario);
  /** Plays the faults and the waits in seconds. */
  const play = async (...steps: (string | number)[]) => {
    for (const step of steps) {
      if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
      else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
      else await lab.injectFault(parseFault(step));
    }
  };
  const status = (node: string) => lab.network.daemons.get(node)!.status()!;
  await play(4);
  return {
    lab,
    play,
    status,
    problems: (node: string, ...others: string[]) =>
      diagnose(status(node), others.map(status)).map(({ kind, severity }) => `${severity} ${kind}`),
    raised: () => lab.journal().filter(({ event, cause }) => event === 'alarm-raised' && cause === 'net-split'),
    active: () => lab.watcher.answering('10.77.0.100'),
  };
}

test.each(['alpha', 'beta'])('a split that cuts off %s is one critical problem until its repair', async (guest) => {
  const { play, problems, raised, active, lab } = await start(guest);
  const notifiers = new SimulatedNotifiers(lab, ['alpha', 'beta']);
  await play(10);
  await play(UPLINK, 45);
  for (const seen of [problems('alpha'), problems('beta'), problems('alpha', 'beta')]) {
    expect(seen).toEqual(['critical net-split']);
  }
  const { person, program } = notifiers.delivered;
  expect(person.filter(({ severity }) => severity !== 'info')).toMatchObject([
    { severity: 'critical', subject: expect.stringContaining('lan is split') as string },
  ]);
  // Each side reports once, and only one of them reaches the mail server.
  const senders = program.filter(({ event }) => event === 'net-split').map(({ sender }) => sender);
  expect(senders).toEqual(['alpha', 'beta']);
  await play(heal(UPLINK), 5);
  expect(problems('alpha', 'beta')).toEqual([]);
  expect(raised()).toHaveLength(2);
  expect(active()).toEqual(['alpha']);
});

test('a split is still reported after a daemon restarts', async () => {
  const { play, problems } = await start();
  await play(UPLINK, 10, 'restart beta', 15);
  expect([problems('alpha'), problems('beta')]).toEqual([['critical net-split'], ['critical net-split']]);
});

test('the advised move works during the split', async () => {
  const { play, lab, active } = await start();
  await play(UPLINK, 10);
  const answer = await lab.runCommand('beta', ['package', 'move', 'gateway', '--to', 'beta']);
  expect(answer).toMatchObject({ code: 0 });
  await play(10);
  expect(active()).toEqual(['beta']);
});

test.each(['alpha', 'beta'])('a ping target decides a split that cuts off %s', async (guest) => {
  const { play, raised, active } = await start(guest, { targets: ['10.77.0.50'] });
  await play(UPLINK, 10);
  expect(raised()).toEqual([]);
  expect(active()).toEqual([guest === 'alpha' ? 'beta' : 'alpha']);
});

test('a dead ping target decides nothing', async () => {
  const { play, problems } = await start('alpha', { targets: ['10.77.0.50'] });
  await play('client-off client', 5, UPLINK, 10);
  expect(problems('beta')).toContain('critical net-split');
});

test.each([
  ['a dead port of the active node', ['drop both alpha.eth0']],
  ['a dead port of the standby', ['drop both beta.eth0']],
  ['a port that only receives', ['drop out alpha.eth0']],
  ['a dead peer', ['power-off beta']],
  ['a peer that cannot confirm', ['cut beta.eth1', UPLINK]],
  ['a short interruption', [UPLINK, 1.5, heal(UPLINK)]],
  ['a reboot of a switch', ['switch-mute lan', 8, heal('switch-mute lan')]],
])('%s is not reported as a split', async (_, steps) => {
  const { play, raised } = await start();
  await play(...steps, 10);
  expect(raised()).toEqual([]);
});

test('the hosts that were heard during an earlier split prove nothing', async () => {
  const { play, raised } = await start();
  await play(UPLINK, 10, heal(UPLINK), 5, 'switch-mute lan', 'switch-mute host', 10);
  expect(raised()).toHaveLength(2);
});

test('the console shows that a dead port sends but receives nothing', async () => {
  const { play, lab, status } = await start();
  await play('drop in alpha.eth0', 4);
  const { source } = nodesView(snapshotOf(lab.clusterOf('alpha'), status('alpha')));
  expect(source).toMatch(/packets\/s: 0 received, [1-9].*packets\/s: [1-9]/s);
});
