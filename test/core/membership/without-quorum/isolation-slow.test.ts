/** Tests which node of a pair without a quorum serves its client while ping targets, links or the peer are away. */

import { describe, expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { arpRequest } from '../../../../src/core/wire/arp.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { startLab } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';
const ROUTER = 'client-off router';
/** From this step on, the client asks for the router's MAC address every second. */
const CHATTER = 'chatter';
const QUIET = 'drop both client.eth0';
const NO_TARGETS = { nets: { public: { heartbeat: 'public' } } };
const SURRENDER = { onTargetLoss: 'surrender' };
const silent = (node: string) => `drop both ${node}.eth0`;
const heal = (fault: string) => `-${fault}`;

/** A number is a wait in seconds. */
type Step = string | number;

/** Starts a pair in which alpha serves. `keys` replace those of the configuration file. */
async function startPair(keys: object = {}) {
  const scenario = structuredClone(loadScenario('router-and-node-off'));
  Object.assign(scenario.cluster, keys);
  const lab = await startLab(scenario);
  const { host, nic, probes } = lab.network.clients.get('client')!;
  const lostMs = () => probes[0]!.report().gaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const chatter = () => {
    nic.transmitBytes(arpRequest(nic.mac, '10.77.0.50', '10.77.0.254'));
    host.sim.clock.after(1000, chatter);
  };
  /** Plays the steps, and returns the client's outage and the nodes on which the package started or stopped. */
  const play = async (...steps: Step[]) => {
    const [since, before] = [lab.now(), lostMs()];
    for (const step of steps) {
      if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
      else if (step === CHATTER) chatter();
      else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
      else await lab.injectFault(parseFault(step));
    }
    const events = lab
      .journal()
      .filter(({ event, at, from, to }) => event === 'package' && at >= since && [from, to].includes('running'));
    const changed = [...new Set(events.map(({ node }) => node))];
    return { lostMs: lostMs() - before, changed, holders: lab.watcher.answering(VIP) };
  };
  expect((await play(4)).holders).toEqual(['alpha']);
  return { lab, play };
}

const UNDISTURBED = { lostMs: 0, changed: [], holders: ['alpha'] };
const LOSSES = ['power-off NODE', 'cut NODE.eth0', silent('NODE'), 'freeze NODE'];

describe.each([0, 4])('O11: %d s after the router has gone', (seconds) => {
  test.each(LOSSES)('the standby is lost and returns unnoticed: %s', async (loss) => {
    const { play } = await startPair();
    const fault = loss.replace('NODE', 'beta');
    expect(await play(ROUTER, seconds, fault, 4, heal(fault), 4)).toEqual(UNDISTURBED);
  });

  test.each(LOSSES)('the active node is replaced, and returns unnoticed: %s', async (loss) => {
    const { play } = await startPair();
    const fault = loss.replace('NODE', 'alpha');
    await play(CHATTER, ROUTER, seconds, fault, 3);
    expect(await play(1, heal(fault), 4)).toMatchObject({ lostMs: 0, holders: ['beta'] });
  });
});

test('O11: the active node keeps the address on a network that has fallen completely quiet', async () => {
  const { play } = await startPair();
  expect(await play(QUIET, ROUTER, 'power-off beta', 10)).toMatchObject({ changed: [], holders: ['alpha'] });
});

test('O11: a node that boots alone on a quiet network serves its first client', async () => {
  const { play } = await startPair();
  await play(QUIET, ROUTER, 'power-off alpha', 'power-off beta', 1);
  expect((await play(heal('power-off beta'), 5)).holders).toEqual([]);
  await play(heal(QUIET), 2);
  expect(await play(1)).toMatchObject({ lostMs: 0, holders: ['beta'] });
});

test('O11: without targets, a failover on a quiet network waits for no frame', async () => {
  const { play } = await startPair(NO_TARGETS);
  expect((await play(QUIET, 'power-off alpha', 1.5)).holders).toEqual(['beta']);
});

describe.each<[string, object, Step[]]>([
  ['with the router', {}, []],
  ['while the router is away', {}, [CHATTER, ROUTER, 4]],
  ['without targets', NO_TARGETS, []],
])('O11 and O12: one-way faults %s', (_, keys, before) => {
  test.each(['in', 'out'])('the active node keeps its clients if the standby drops frames: %s', async (way) => {
    const { play } = await startPair(keys);
    const fault = `drop ${way} beta.eth0`;
    const { lostMs, changed, holders } = await play(...before, fault, 35, heal(fault), 4);
    expect([changed.includes('alpha'), holders]).toEqual([false, ['alpha']]);
    // Without targets, a deaf standby announces the address, and the active node corrects that.
    expect(lostMs).toBeLessThanOrEqual(keys === NO_TARGETS && way === 'in' ? 50 : 0);
  });

  test.each(['in', 'out'])(
    'the standby takes the clients for good if the active node drops frames: %s',
    async (way) => {
      const { play } = await startPair(keys);
      const fault = `drop ${way} alpha.eth0`;
      await play(...before, fault, 3);
      expect(await play(35, heal(fault), 4)).toMatchObject({ lostMs: 0, holders: ['beta'] });
    },
  );
});

test.each<[string, Step[]]>([
  ['has lost power', ['power-off beta']],
  ['is cut off in turn', [silent('beta')]],
  ['has lost power with the router', ['power-off beta', ROUTER, CHATTER]],
])('O11: a node that was cut off wins its clients back from a peer that %s', async (_, steps) => {
  const { play } = await startPair();
  await play(silent('alpha'), 5, ...steps, 1, heal(silent('alpha')), 2.5);
  expect((await play(1)).lostMs).toBe(0);
});

test('O11: a node that was cut off leaves the clients to a peer whose daemon hangs', async () => {
  const { play } = await startPair();
  await play(silent('alpha'), 5, 'freeze beta', 1);
  expect(await play(heal(silent('alpha')), 15)).toMatchObject({ lostMs: 0, holders: ['beta'] });
});

test.each<[string, Step[], Step[]]>([
  ['the router stays', [], []],
  ['the router has gone since', [ROUTER, 3], []],
  [
    'heartbeats follow the poll frames',
    ['close-port alpha', 'close-port beta'],
    [1, '-close-port alpha', '-close-port beta'],
  ],
])('O12: the node that reached its target keeps the address despite its lower term, if %s', async (_, apart, later) => {
  const { lab, play } = await startPair();
  const term = async (node: string) => (await lab.status(node))!.membership!.term;
  await play(silent('beta'), 3);
  expect((await lab.runCommand('beta', ['cluster', 'run', '--force'])).code).toBe(0);
  expect((await play(3, ...apart)).holders).toEqual(['alpha', 'beta']);
  expect(await term('beta')).toBeGreaterThan(await term('alpha'));
  const reunion = await play(heal(silent('beta')), ...later, 4);
  expect(reunion).toMatchObject({ changed: ['beta'], holders: ['alpha'] });
  // If a periodic probe finds the other node before the heartbeats do, both defend the address for a moment.
  expect(reunion.lostMs).toBeLessThan(50);
});

test.each([[['alpha']], [['beta']], [['alpha', 'beta']]])(
  'O12: a router that comes and goes moves nothing while a firewall on %j blocks heartbeats',
  async (nodes) => {
    const { play } = await startPair();
    const outages = [4, 4.3, 4.6].flatMap((seconds) => [ROUTER, seconds, heal(ROUTER), 4]);
    expect(await play(...nodes.map((node) => `close-port ${node}`), 3, ...outages)).toEqual(UNDISTURBED);
  },
);

test.each<[string, object]>([
  ['with targets', {}],
  ['without targets', NO_TARGETS],
  ['with targets and surrender', SURRENDER],
  ['without targets and with surrender', { ...NO_TARGETS, ...SURRENDER }],
])('O10: a node whose cable returns starts nothing beside its peer, but serves alone, %s', async (_, keys) => {
  const { play } = await startPair(keys);
  expect(await play('cut beta.eth0', 5, '-cut beta.eth0', 8)).toEqual(UNDISTURBED);
  await play('cut alpha.eth0', 5);
  expect(await play('-cut alpha.eth0', 8)).toEqual({ ...UNDISTURBED, holders: ['beta'] });
  await play('cut alpha.eth0', 3, 'power-off beta', 3);
  expect((await play('-cut alpha.eth0', 1.5)).holders).toEqual(['alpha']);
});

test.each<[string, object]>([
  ['by default', SURRENDER],
  ['with fence agents', { fenceAgents: [{ command: ['/usr/sbin/fence'] }] }],
])('O1: a node that loses its peer and its targets stops until it is forced, %s', async (_, keys) => {
  const { lab, play } = await startPair(keys);
  const force = async (...flags: string[]) =>
    (await lab.runCommand('alpha', ['cluster', 'run', '--force', ...flags])).code;
  expect((await play(ROUTER, 2, 'power-off beta', 4)).holders).toEqual([]);
  expect([await force('--dry-run'), (await play(2)).holders]).toEqual([0, []]);
  expect([await force(), (await play(3)).holders]).toEqual([0, ['alpha']]);
});

test.each([[['cut alpha.eth0']], [[ROUTER, 'close-port alpha', 'close-port beta']]])(
  'O1: a forced start is refused after %j',
  async (faults) => {
    const { lab, play } = await startPair(SURRENDER);
    await play(...faults, 4);
    expect((await lab.runCommand('alpha', ['cluster', 'run', '--force'])).code).not.toBe(0);
    expect((await play(2)).holders).not.toContain('alpha');
  },
);
