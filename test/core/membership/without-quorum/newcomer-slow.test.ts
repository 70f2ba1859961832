/** Tests which node serves after a reunion with `quorum: none` and no ping target. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { startLab } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';
const PORT_BLOCKED = 'drop both alpha.eth0';

/** A number is a wait in seconds. A fault that begins with a minus sign is healed. */
type Step = string | number;

/** Starts a pair in which alpha serves. */
async function startPair() {
  const scenario = structuredClone(loadScenario('newcomer-yields'));
  // A ping in every millisecond would take most of the time.
  scenario.topology.clients['client']!.probes = [];
  const lab = await startLab(scenario);
  const play = async (...steps: Step[]): Promise<void> => {
    for (const step of steps) {
      if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
      else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
      else await lab.injectFault(parseFault(step));
    }
  };
  const leaderByTerm = async (): Promise<string> => {
    const [alpha, beta] = await Promise.all(['alpha', 'beta'].map((node) => lab.status(node)));
    return alpha!.membership!.term > beta!.membership!.term ? 'alpha' : 'beta';
  };
  await play(3);
  expect(lab.watcher.answering(VIP)).toEqual(['alpha']);
  return { lab, play, leaderByTerm };
}

const ALPHA_BOOTS: Step[] = ['power-off alpha', 3, PORT_BLOCKED, '-power-off alpha', 4];
const ALPHA_RESTARTS: Step[] = ['restart alpha', 4];
const BOTH_OFF: Step[] = ['power-off alpha', 3, 'power-off beta', PORT_BLOCKED];

test.each<[string, Step[], Step[]?]>([
  ['has booted', ALPHA_BOOTS],
  ['has rebooted before the failover was over', ['power-off alpha', PORT_BLOCKED, 0.1, '-power-off alpha', 4]],
  ['has booted and restarted its daemon', [...ALPHA_BOOTS, ...ALPHA_RESTARTS]],
  ['has booted before both daemons restarted', [...ALPHA_BOOTS, 'restart beta', ...ALPHA_RESTARTS]],
  ['has booted after beta', [...BOTH_OFF, '-power-off beta', 6, '-power-off alpha', 4, ...ALPHA_RESTARTS]],
  ['boots again with the term that it used alone', [...ALPHA_BOOTS, 'power-off alpha'], ['-power-off alpha']],
  [
    'has booted, and its heartbeats follow its poll frames',
    [...ALPHA_BOOTS, 'close-port beta'],
    [1, '-close-port beta'],
  ],
  [
    'has booted after beta, and its heartbeats follow its poll frames',
    [...BOTH_OFF, '-power-off beta', 6, '-power-off alpha', 4, ...ALPHA_RESTARTS, 'close-port beta'],
    [1, '-close-port beta'],
  ],
  ['has booted with a firewall that blocks heartbeats', [...ALPHA_BOOTS, 'close-port alpha', 'close-port beta']],
])('O9: beta keeps serving without a gap if alpha %s', async (_, apart, afterward = []) => {
  const { lab, play, leaderByTerm } = await startPair();
  await play(...apart);
  if (!apart.at(-1)!.toString().startsWith('power-off')) expect(await leaderByTerm()).toBe('alpha');
  const reunitedAt = lab.now();
  await play(`-${PORT_BLOCKED}`, ...afterward, 5);
  expect(lab.watcher.answering(VIP)).toEqual(['beta']);
  const changes = lab
    .journal()
    .filter(({ node, event, at }) => node === 'beta' && event === 'package' && at > reunitedAt);
  expect(changes).toEqual([]);
});

test.each<[string, Step[]]>([
  ['only its daemon has restarted', ['stop alpha', 3, PORT_BLOCKED, '-stop alpha', 4]],
  ['it has met beta since its boot', ['power-off alpha', 3, '-power-off alpha', 3, PORT_BLOCKED, 3, ...ALPHA_RESTARTS]],
  ['both have booted together', [...BOTH_OFF, '-power-off beta', '-power-off alpha', 4, ...ALPHA_RESTARTS]],
  [
    'beta began to serve only after its boot',
    ['stop beta', 1, 'power-off alpha', PORT_BLOCKED, '-power-off alpha', 5, '-stop beta', 4],
  ],
])('O9: alpha still wins with the higher term if %s', async (_, apart) => {
  const { lab, play, leaderByTerm } = await startPair();
  await play(...apart);
  expect([lab.watcher.answering(VIP).length, await leaderByTerm()]).toEqual([2, 'alpha']);
  await play(`-${PORT_BLOCKED}`, 5);
  expect(lab.watcher.answering(VIP)).toEqual(['alpha']);
});
