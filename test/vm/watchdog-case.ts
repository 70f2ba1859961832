/**
 * Tests batond with the kernel's software watchdog, which is configured to log a message instead of resetting the
 * machine.
 */

import { assertThat, type VmCase } from './case.js';
import { GuestDaemon } from './guest-daemon.js';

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

export const WATCHDOG_CASE: VmCase = {
  name: 'watchdog',
  title: 'the watchdog is fed, is disarmed on a clean stop, and fires when batond on the active node is killed',
  run: async (fixture) => {
    const machine = await fixture.boot('guest');
    await machine.runOrThrow('modprobe softdog soft_noboot=1');
    await machine.runOrThrow('ip link add d0 type dummy && ip link set d0 up');
    const fires = async (): Promise<boolean> => {
      return (await machine.runOrThrow(`sleep ${TIMEOUT_S + 2}; dmesg`)).includes('softdog: Triggered');
    };
    for (const signal of ['TERM', 'KILL']) {
      const daemon = await GuestDaemon.start(machine, 'guest', CLUSTER);
      await daemon.until(({ event, to }) => event === 'package' && to === 'running', 'running', WITHIN_MS);
      assertThat(!(await fires()), 'it was not fed');
      await machine.runOrThrow(`kill -${signal} $(cat /tmp/batond.pid)`);
      if (signal === 'TERM') await daemon.until(({ msg }) => msg === 'batond ends', 'stopped', WITHIN_MS);
      const hasFired = await fires();
      fixture.report(`after ${signal}: ${hasFired ? 'reset' : 'no reset'}`);
      assertThat(hasFired === (signal === 'KILL'), `wrong after ${signal}`);
    }
  },
};
