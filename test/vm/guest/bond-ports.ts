/** Usage, in the guest: `bond-ports.js [SITE...]`. It tests the ports of real bonds, and prints a line for each case that passes. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DaemonProcess } from '../../../drivers/namespaces/daemon-process.js';
import { runIpBatch, runOrThrow } from '../../../drivers/namespaces/shell.js';
import { poll } from '../../kit/wait.js';
import {
  ACTIVE_BACKUP,
  activeNodes,
  activePortOf,
  dropFrames,
  LACP,
  NODES,
  observeClient,
  PATIENCE,
  PORT_FAULTS,
  PORTS,
  repairSwitches,
  restoreActivePorts,
  withBaton,
  withBondSite,
  type BatonOptions,
  type Daemons,
  type Layout,
  type PortFault,
} from './bond-site.js';
import { advertiseSwitchPorts } from './cluster.js';

/** This is longer than any verdict on a port takes while a peer runs. */
const QUIET_MS = 4000;
const SWITCH_PORTS = NODES.flatMap((node) => PORTS.map((port) => `${node}-${port}`));
const STEER: BatonOptions = { bondPorts: 'steer' };

type Case = (daemons: Daemons) => Promise<void>;

/** Waits until the health of eth0 and eth1, such as `up failed`, matches the pattern. Returns the time that this took. */
async function expectPorts(daemon: DaemonProcess, pattern: RegExp): Promise<number> {
  const from = performance.now();
  let health = '';
  await poll(async () => {
    health = ((await daemon.status())?.nics[0]?.ports ?? []).map((port) => port.health).join(' ');
    return pattern.test(health);
  }, PATIENCE);
  assert.match(health, pattern);
  return Math.round(performance.now() - from);
}

function portEvents({ journal }: DaemonProcess): unknown[] {
  return journal.filter(({ event }) => event === 'port-health' || event === 'port-steered');
}

function leavesActivePort(fault: PortFault): Case {
  return async ({ alpha, beta }) => {
    await expectPorts(alpha, /up up/);
    const { outageMs, keptConnection } = await observeClient(() => dropFrames(['alpha-eth0'], fault));
    assert.ok(
      outageMs !== null && keptConnection,
      `${fault} port: the connection broke, with an outage of ${outageMs} ms`,
    );
    assert.deepEqual([await activeNodes(), await activePortOf('alpha'), portEvents(beta)], [['alpha'], 'eth1', []]);
    await expectPorts(alpha, /failed up/);
    console.log(`  a ${fault} active port is left, with an outage of ${outageMs} ms`);
    await restoreActivePorts();
  };
}

function namesSecondPort(fault: PortFault): Case {
  return async ({ alpha, beta }) => {
    await expectPorts(alpha, /^(?!.*failed).*up/);
    await dropFrames(['alpha-eth1'], fault);
    const tookMs = await expectPorts(alpha, /(up|untested) failed/);
    await repairSwitches();
    await expectPorts(alpha, /^(?!.*failed).*up/);
    assert.deepEqual(portEvents(beta), []);
    console.log(`  a ${fault} eth1 is named after ${tookMs} ms, and cleared after its repair`);
  };
}

function blamesNoPort(when: string, inject: Case, repair: Case = repairSwitches): Case {
  return async (daemons) => {
    const read = (): Promise<unknown> =>
      Promise.all(NODES.map(async (node) => [await activePortOf(node), portEvents(daemons[node])]));
    await expectPorts(daemons.alpha, /up up/);
    const before = await read();
    await inject(daemons);
    await sleep(QUIET_MS);
    await repair(daemons);
    await sleep(QUIET_MS / 2);
    assert.deepEqual(await read(), before, `a port was blamed or changed when ${when}`);
    console.log(`  no port is blamed or changed when ${when}`);
  };
}

/** The uplink's end on `core` is isolated too, so that each port still reaches the router, but no other port. */
function isolatePorts(state: 'on' | 'off'): Promise<void> {
  return runIpBatch(
    'switch',
    [...SWITCH_PORTS, 'downlink'].map((port) => `link set dev ${port} type bridge_slave isolated ${state}`),
  );
}

const routerDies = blamesNoPort('the router dies', () => dropFrames(['router-eth0'], 'dead'));
const pollsAreFiltered = blamesNoPort('the switch filters polls', () =>
  dropFrames(SWITCH_PORTS, 'dead', 'meta protocol { 0x88b5, 0x88b6 }'),
);
const portsAreIsolated = blamesNoPort(
  'the switch isolates its ports',
  () => isolatePorts('on'),
  () => isolatePorts('off'),
);
const peerDies = blamesNoPort('the peer dies', async ({ beta }) => {
  await beta.end('SIGKILL');
  await dropFrames(['beta-eth0', 'beta-eth1'], 'dead');
});

async function showsSwitchPorts({ alpha }: Daemons): Promise<void> {
  advertiseSwitchPorts();
  await sleep(2500);
  const ports = (await alpha.status())!.nics[0]!.link?.ports;
  assert.deepEqual(
    PORTS.map((port) => ports?.[port]?.neighbor?.port),
    ['alpha-eth0', 'alpha-eth1'],
  );
  console.log('  each port has its switch port from LLDP');
}

async function namesPortOutsideAggregate({ alpha }: Daemons): Promise<void> {
  await dropFrames(['alpha-eth1'], 'dead', 'ether type 0x8809');
  const isNamed = async (): Promise<boolean> => (await alpha.status())!.nics[0]!.ports![1]!.reason === 'not-aggregated';
  assert.ok(await poll(isNamed, PATIENCE), 'a port without an LACP partner is not named');
  await repairSwitches();
  await expectPorts(alpha, /up up/);
  console.log('  a port that loses its LACP partner is named, and cleared after its repair');
}

async function survivesKilledDaemon({ alpha }: Daemons): Promise<void> {
  await dropFrames(['alpha-eth0'], 'dead');
  await expectPorts(alpha, /failed up/);
  await alpha.end('SIGKILL');
  const pingAlpha = (): Promise<string> => runOrThrow('ip', 'netns exec client ping -c 1 -w 3 10.77.0.1'.split(' '));
  await pingAlpha();
  await repairSwitches();
  await runIpBatch('switch', ['link set alpha-eth1 down']);
  await pingAlpha();
  assert.equal(await activePortOf('alpha'), 'eth0');
  console.log('  a steered bond keeps working, and fails over by itself, after batond is killed');
}

const STEERING = PORT_FAULTS.map(leavesActivePort);
const SITES: Record<string, [bond: string, Layout, BatonOptions, Case[]]> = {
  plain: [ACTIVE_BACKUP, 'plain', STEER, [...STEERING, routerDies]],
  vlan: [ACTIVE_BACKUP, 'vlan', STEER, [...STEERING, survivesKilledDaemon]],
  bridge: [
    ACTIVE_BACKUP,
    'bridge',
    { ...STEER, mac: '02:ba:73:00:00:64' },
    [...STEERING, showsSwitchPorts, pollsAreFiltered, portsAreIsolated, peerDies],
  ],
  lacp: [
    LACP,
    'plain',
    {},
    [...PORT_FAULTS.map(namesSecondPort), routerDies, pollsAreFiltered, namesPortOutsideAggregate, peerDies],
  ],
};

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SITES)) {
  const [bond, layout, options, cases] = SITES[name]!;
  const runCases: Case = async (daemons) => {
    for (const run of cases) await run(daemons);
  };
  console.log(`${name}:`);
  try {
    await withBondSite(bond, layout, (nic) => withBaton(nic, options, runCases));
  } catch (error) {
    console.log(`FAILED ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
