import { existsSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { runUnchecked } from '../../../drivers/namespaces/shell.js';
import { isProgramInPath } from '../../../drivers/program.js';
import { parseFault, scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { asRoot } from '../linux/inside.js';

const cannotRun = !asRoot || !existsSync(new URL('../../../dist/src/cli/commands', import.meta.url));

function scenario(cluster: Record<string, unknown> = {}): Scenario {
  const parsed = scenarioSchema.parse({
    title: 'one node',
    topology: { switches: ['left'], nodes: { alpha: { eth0: 'left', eth1: 'left' } } },
    cluster: {
      nets: { public: {} },
      nodes: { alpha: { public: { primary: 'eth0', standby: ['eth1'], address: '10.77.0.1/24' } } },
      ...cluster,
    },
    steps: [],
    until: '10s',
  });
  return { ...parsed, name: 'one-node' };
}

/** Returns the PIDs of the processes that are still running in alpha's namespace. */
async function daemonsOf(lab: NamespacesLab): Promise<string[]> {
  return (await runUnchecked('ip', ['netns', 'pids', lab.namespaceOf('alpha')])).stdout.split(/\s+/).filter(Boolean);
}

describe.skipIf(cannotRun)('a daemon in the network namespace lab (needs root and a built dist)', () => {
  let lab: NamespacesLab;
  const inject = (fault: string): Promise<void> => lab.injectFault(parseFault(fault));
  const heal = (fault: string): Promise<void> => lab.clearFault(parseFault(fault));
  const starts = (): number => lab.journal().filter((entry) => entry.event === 'node-started').length;
  const untilStarts = async (n: number): Promise<void> => {
    const deadline = performance.now() + 5000;
    while (starts() < n && performance.now() < deadline) await lab.runUntil(lab.now() + 20);
    expect(starts()).toBe(n);
  };

  beforeEach(() => {
    lab = new NamespacesLab();
  });
  afterEach(() => lab.destroy());

  it('the lab can start, query, kill, stop, restart and freeze a daemon, and collects each event log entry once', async () => {
    await lab.build(scenario());
    await lab.startDaemon('alpha');
    lab.begin();
    expect(await lab.status('alpha')).toMatchObject({ node: 'alpha', cluster: 'drill' });
    await untilStarts(1);
    // The daemon started before the scenario run did, and both use the same clock.
    expect(lab.journal()[0]!.at).toBeLessThanOrEqual(0);
    expect(lab.journal()[0]!.at).toBeGreaterThan(-30_000);

    await inject('kill alpha');
    expect([await lab.status('alpha'), await daemonsOf(lab)]).toEqual([null, []]);
    await heal('kill alpha');
    await untilStarts(2);
    await inject('restart alpha');
    await untilStarts(3);
    expect(await lab.status('alpha')).not.toBeNull();
    await inject('stop alpha');
    expect([await lab.status('alpha'), await daemonsOf(lab)]).toEqual([null, []]);
    await heal('stop alpha');
    await untilStarts(4);

    await inject('freeze alpha');
    expect((await runUnchecked('ps', ['-o', 'state=', '-p', (await daemonsOf(lab))[0]!])).stdout.trim()).toBe('T');
    await heal('freeze alpha');
    expect(await lab.status('alpha')).not.toBeNull();
  });

  it.skipIf(!isProgramInPath('strace'))(
    'the `kill-at` fault kills the daemon at a given netlink message, and reports if that message was never sent',
    async () => {
      await lab.build(scenario());
      await lab.startDaemon('alpha');
      await inject('kill-at alpha 1');
      await inject('remove-address alpha 10.77.0.1');
      const deadline = performance.now() + 5000;
      while ((await lab.status('alpha')) !== null && performance.now() < deadline) await lab.runUntil(lab.now() + 50);
      expect(await daemonsOf(lab)).toEqual([]);
      await heal('kill-at alpha 1');
      await inject('kill-at alpha 99');
      await expect(heal('kill-at alpha 99')).rejects.toThrow(
        'batond on alpha was not killed, because it sent fewer than 99 netlink messages',
      );
      expect(await lab.status('alpha')).not.toBeNull();
    },
  );

  it('the lab runs operator commands against a daemon, and reports why a daemon fails to start', async () => {
    await lab.build(scenario());
    await lab.startDaemon('alpha');
    expect(await lab.runCommand('alpha', ['status', '--json'])).toMatchObject({ code: 0, stderr: '' });
    expect(await lab.runCommand('alpha', ['no-such-word'])).not.toMatchObject({ code: 0 });
    await lab.destroy();
    lab = new NamespacesLab();
    await lab.build(scenario({ colour: 'blue' }));
    await expect(lab.startDaemon('alpha')).rejects.toThrow(/alpha: batond exited during startup\n[^]*colour/);
  });
});
