/** Plays faults and repairs on a pair with a heartbeat cable, and checks that the verdicts follow the evidence. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import { startLab } from '../../../kit/simulator.js';
import { scenarioText, SITES, VIRTUAL_IP } from '../../../matrix/sites.js';

const ROUTER = 'client-off router';

/** A step is a fault, its repair with a leading dash, or a wait in seconds. */
async function play(steps: readonly (string | number)[], netSettings: object = {}) {
  const file = JSON.parse(scenarioText(SITES['cable']!, { faults: [{ kind: 'router-off' }] })) as {
    cluster: { nets: { lan: object } };
  };
  Object.assign(file.cluster.nets.lan, netSettings);
  const lab = await startLab(parseScenario(JSON.stringify(file), 'pair.yaml'));
  for (const step of [4, ...steps]) {
    if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
    else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
    else await lab.injectFault(parseFault(step));
  }
  const status = (node: string) => lab.network.daemons.get(node)!.status()!;
  const verdicts = (node: string) =>
    lab.journal().flatMap((it) => (it.event === 'nic-health' && it.node === node && it.nic === 'eth0' ? it.to! : []));
  return { lab, status, verdicts };
}

test.each([
  {
    why: 'a heartbeat reports that the target answers the standby',
    steps: ['drop both beta.eth0', 2, 'drop both alpha.eth0', 6, '-drop both beta.eth0'],
  },
  {
    why: 'the target answers a lone node',
    steps: ['drop out beta.eth0', 12, 'power-off alpha', 12, '-drop out beta.eth0'],
  },
  {
    why: "only the client's frames show the repair",
    steps: ['drop both beta.eth0', 2, ROUTER, 2, 'power-off alpha', 12, '-drop both beta.eth0'],
  },
  {
    why: 'only the peer hears the repaired port',
    steps: ['drop out beta.eth0', 2, ROUTER, 4, '-drop out beta.eth0', 3, 'cut alpha.eth0'],
  },
])('the repaired standby serves when $why', async ({ steps }) => {
  const { lab } = await play([...steps, 6]);
  expect(lab.watcher.answering(VIRTUAL_IP)).toEqual(['beta']);
});

test.each([
  ['drop out beta.eth0', ROUTER],
  ['drop in beta.eth0', ROUTER],
  ['drop both beta.eth0', 'power-off alpha'],
])('after "%s", the silence of "%s" does not clear the verdict', async (fault, silence) => {
  const { verdicts } = await play([fault, 2, silence, 6]);
  expect(verdicts('beta').at(-1)).toBe('down unreachable');
});

test.each([
  { why: 'returns', steps: [ROUTER, 6, `-${ROUTER}`, 4] },
  { why: 'comes and goes', steps: [1, 4.1, 0.7, 3.3].flatMap((away) => [ROUTER, away, `-${ROUTER}`, 1.1]) },
  { why: 'limits pings', steps: ['limit-pings router 1', 12] },
])('a router that $why blames no interface', async ({ steps }) => {
  const { verdicts } = await play(steps);
  expect([...verdicts('alpha'), ...verdicts('beta')].filter((it) => it.startsWith('down'))).toEqual([]);
});

test.each([
  ['drop both beta.eth0', 'inonly_or_inout'],
  ['drop both beta.eth0', 'inout'],
  ['drop out beta.eth0', 'inout'],
  ['drop in beta.eth0', 'inout'],
])('a lasting "%s" does not keep up full polling with %s', async (fault, failureDetection) => {
  const { lab, status, verdicts } = await play([fault, 12], { failureDetection });
  expect(verdicts('beta').at(-1)).toMatch(/ unreachable$/);
  expect(status('beta').nets.map(({ polling }) => polling)).toEqual(['light', 'light']);
  expect(lab.journal().filter(({ event, at }) => event === 'polling' && at > lab.now() - 7000)).toEqual([]);
});
