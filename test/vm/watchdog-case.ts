/** batond and the kernel's software watchdog, which is told to say so instead of resetting the machine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { demand, type Case } from './case.js';
import { GuestDaemon } from './guest-daemon.js';

const TIMEOUT_S = 8;
const WITHIN_MS = 200_000;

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

export const WATCHDOG_CASE: Case = {
  name: 'watchdog',
  title: 'the watchdog is fed, disarmed at a stop, and bites when a holder is killed',
  run: async (stand) => {
    const machine = await stand.boot('guest');
    await machine.must('busybox rmmod softdog && insmod /modules/*softdog* soft_noboot=1 && chmod 755 /');
    await machine.must('ip link add d0 type dummy && ip link set d0 up');
    const bites = async (): Promise<boolean> => {
      await sleep((TIMEOUT_S + 2) * 1000);
      return (await machine.must('dmesg')).includes('softdog: Triggered');
    };
    for (const signal of ['TERM', 'KILL']) {
      const daemon = await GuestDaemon.start(machine, 'guest', CLUSTER);
      await daemon.until(({ event, to }) => event === 'package' && to === 'running', 'running', WITHIN_MS);
      demand(!(await bites()), 'it was not fed');
      await machine.must(`kill -${signal} $(cat /tmp/batond.pid)`);
      if (signal === 'TERM') await daemon.until(({ msg }) => msg === 'batond ends', 'stopped', WITHIN_MS);
      const hasBitten = await bites();
      stand.tell(`after ${signal}: ${hasBitten ? 'reset' : 'no reset'}`);
      demand(hasBitten === (signal === 'KILL'), `wrong after ${signal}`);
    }
  },
};
