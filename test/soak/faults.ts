/** Defines the faults that a soak test injects. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../drivers/simulator/random.js';
import { pick } from '../../src/simulation/explorer/sampling.js';
import type { DebianMachine } from '../deb/machine.js';
import { waitUntil } from '../kit/wait.js';
import type { FaultClass, Service } from './judge.js';
import type { PowerSupply } from './power.js';
import { SERVICE_UNITS } from './setup.js';

export interface FaultTarget {
  machine: DebianMachine;
  power: PowerSupply;
  random: Random;
}

export interface Fault {
  class: FaultClass;
  /** The fault hits the node on which this service runs. Without a service, it hits a random node. */
  service?: Service;
  /** Resolves when the fault is over. May return a detail for the log. */
  inject: (target: FaultTarget) => Promise<string | void>;
}

/** Long enough for the slowest monitor to run, so that a wrong reaction is attributed to the right fault. */
const MONITOR_ROUND_MS = 11_000;

function command(line: string, waitMs = MONITOR_ROUND_MS): Fault['inject'] {
  return async ({ machine }) => {
    await machine.runAsync(line);
    await sleep(waitMs);
  };
}

/** The command may be cut short, because baton is allowed to fence the node. */
function nodeFailure(line: string): Fault {
  return {
    class: 'node',
    async inject({ machine, power }) {
      const { boots } = power;
      const { ok, text } = await machine.tryAsync(line);
      await sleep(5000);
      assert(ok || !machine.isOn || power.boots > boots, `${machine.name}# ${line}\n${text}`);
    },
  };
}

function kill(service: Service): Fault {
  return {
    class: 'service',
    service,
    async inject({ machine, random }) {
      const whom = pick(random, ['main', 'all']);
      const pids =
        whom === 'main' ? '$main' : `$(cat /sys/fs/cgroup$(sed -n 's/^0:://p' /proc/$main/cgroup)/cgroup.procs)`;
      await machine.runAsync(
        `main=$(systemctl show --value -p MainPID ${SERVICE_UNITS[service]}); [ $main != 0 ]; kill -KILL ${pids}`,
      );
      await sleep(2000);
      return whom === 'main' ? 'killed the main process' : 'killed all processes';
    },
  };
}

const restart = (service: Service): Fault => ({
  class: 'routine',
  service,
  inject: command(`systemctl restart ${SERVICE_UNITS[service]}`),
});

/** Replaces the C library as dpkg does, which makes every process on the machine outdated. */
async function needrestart({ machine }: FaultTarget): Promise<string> {
  const output = await machine.runAsync(`
    libc=$(realpath /lib/*-linux-gnu*/libc.so.6); cp -p $libc $libc.new; mv $libc.new $libc
    needrestart -r a -l`);
  const restarted = /systemctl restart (.*)/.exec(output)?.[1];
  assert(restarted?.includes(SERVICE_UNITS.haproxy), `needrestart did not notice the new library:\n${output}`);
  await sleep(MONITOR_ROUND_MS);
  return `restarted ${restarted}`;
}

export const SOAK_FAULTS: Record<string, Fault> = {
  'kill-haproxy': kill('haproxy'),
  'kill-redis': kill('redis'),
  'kill-postgresql': kill('postgresql'),
  // systemd restarts a killed HAProxy before the health check fails. Stopping it causes a failover.
  'stop-haproxy': {
    class: 'service',
    service: 'haproxy',
    inject: command('systemctl stop haproxy; sleep 15; systemctl start haproxy', 5000),
  },
  'kill-batond': nodeFailure('systemctl kill --signal=KILL --kill-whom=main batond'),
  'kill-keeper': {
    class: 'service',
    async inject({ machine }) {
      const { ok } = await machine.tryAsync('killall -KILL baton-keeper');
      await sleep(MONITOR_ROUND_MS);
      return ok ? undefined : 'no keeper was running';
    },
  },
  'restart-haproxy': restart('haproxy'),
  'restart-redis': restart('redis'),
  'restart-postgresql': restart('postgresql'),
  'restart-batond': { class: 'routine', inject: command('systemctl restart batond') },
  needrestart: { class: 'routine', inject: needrestart },
  'daemon-reexec': { class: 'routine', inject: command('systemctl daemon-reexec') },
  'restart-network': nodeFailure('systemctl restart networking'),
  reboot: {
    class: 'handover',
    async inject({ machine, power }) {
      const { boots } = power;
      // The shutdown may end the command before it returns.
      await machine.tryAsync('reboot');
      await waitUntil(`${machine.name} shuts down and boots again`, () => power.boots > boots);
    },
  },
  'power-loss': {
    class: 'node',
    async inject({ power, random }) {
      const offSeconds = pick(random, [3, 10, 25]);
      await power.cut(offSeconds * 1000);
      return `off for ${offSeconds} s`;
    },
  },
};
