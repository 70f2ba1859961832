/**
 * Tests batond with the kernel's software watchdog, which is configured to log a message instead of resetting the
 * machine.
 */

import { assertThat, type VmCase } from './case.js';
import { GuestDaemon, type LogLine } from './guest-daemon.js';
import type { VirtualMachine } from './machine.js';

const TIMEOUT_S = 8;
const WITHIN_MS = 900_000;

const CLUSTER = {
  timing: { heartbeat: '2s', nodeTimeout: '20s', poll: '2s' },
  fence: 'none',
  watchdog: { timeout: `${TIMEOUT_S}s` },
  nets: { public: {} },
  nodes: { guest: { public: { primary: 'd0', address: '10.77.0.1/24' } } },
  packages: {
    db: { nodes: ['guest'], exclusive: true, onLeaseLoss: 'reboot', resources: [{ service: ['/bin/sleep', '999'] }] },
  },
};

/** The same cluster after the watchdog and the package have been removed from the file. */
const WITHOUT_WATCHDOG = { ...CLUSTER, watchdog: undefined, packages: {} };

const isRunning = ({ event, to }: LogLine): boolean => event === 'package' && to === 'running';

async function fires(machine: VirtualMachine): Promise<boolean> {
  return (await machine.runOrThrow(`sleep ${TIMEOUT_S + 2}; dmesg`)).includes('softdog: Triggered');
}

export const WATCHDOG_REMOVED_CASE: VmCase = {
  name: 'watchdog-removed',
  title: 'a restarted batond whose file has no watchdog disarms the old one, or feeds it if that is impossible',
  run: async (fixture) => {
    const machine = await fixture.boot('guest');
    await machine.runOrThrow('ip link add d0 type dummy && ip link set d0 up');
    for (const nowayout of [0, 1]) {
      await machine.runOrThrow(`rm -rf /tmp/run /tmp/state; modprobe softdog soft_noboot=1 nowayout=${nowayout}`);
      const first = await GuestDaemon.start(machine, 'guest', CLUSTER);
      await first.until(isRunning, 'running', WITHIN_MS);
      await machine.runOrThrow('kill -KILL $(cat /tmp/batond.pid)');
      await GuestDaemon.start(machine, 'guest', WITHOUT_WATCHDOG);
      // The emulated start may outlast the timeout, and the watchdog then only logs a message.
      await machine.runOrThrow(`sleep ${TIMEOUT_S}; dmesg -c`);
      assertThat(!(await fires(machine)), `it fired with nowayout=${nowayout}`);
      const state = await machine.runOrThrow('cat /sys/class/watchdog/watchdog0/state');
      fixture.report(`with nowayout=${nowayout}: ${state.trim()}`);
      assertThat(state.trim() === (nowayout ? 'active' : 'inactive'), `it is ${state} with nowayout=${nowayout}`);
      await machine.runOrThrow('kill -KILL $(cat /tmp/batond.pid)');
      if (nowayout) assertThat(await fires(machine), 'batond was not what fed it');
      else await machine.runOrThrow('busybox rmmod softdog');
    }
  },
};

export const WATCHDOG_CASE: VmCase = {
  name: 'watchdog',
  title: 'the watchdog is fed, is disarmed on a clean stop, and fires when batond on the active node is killed',
  run: async (fixture) => {
    const machine = await fixture.boot('guest');
    await machine.runOrThrow('modprobe softdog soft_noboot=1');
    await machine.runOrThrow('ip link add d0 type dummy && ip link set d0 up');
    for (const signal of ['TERM', 'KILL']) {
      const daemon = await GuestDaemon.start(machine, 'guest', CLUSTER);
      await daemon.until(isRunning, 'running', WITHIN_MS);
      assertThat(!(await fires(machine)), 'it was not fed');
      await machine.runOrThrow(`kill -${signal} $(cat /tmp/batond.pid)`);
      if (signal === 'TERM') await daemon.until(({ msg }) => msg === 'batond ends', 'stopped', WITHIN_MS);
      const hasFired = await fires(machine);
      fixture.report(`after ${signal}: ${hasFired ? 'reset' : 'no reset'}`);
      assertThat(hasFired === (signal === 'KILL'), `wrong after ${signal}`);
    }
  },
};
