/** Ends, disables and starts keepalived for a cutover. */

import { existsSync } from 'node:fs';
import type { Cluster } from '../../base/cluster.js';
import { parseAddress } from '../../config/values/address.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import {
  KEEPALIVED_CONFIG,
  keepalivedConfigHas,
  keepalivedConfigPath,
  type KeepalivedProcess,
  listKeepalivedProcesses,
  readKeepalivedConfig,
  runsVrrp,
} from '../../host/keepalived-processes.js';
import { hasSystemd, run, succeeds, waitUntilClear, writeDropIn } from './system.js';

export const UNIT = 'keepalived.service';
const IPVS_ONLY_FILE = `/etc/systemd/system/${UNIT}.d/baton-ipvs-only.conf`;
const NO_RESTART_FILE = `/run/systemd/system/${UNIT}.d/baton-no-restart.conf`;

export interface KeepalivedState {
  /** Whether a keepalived that may move addresses is running. */
  isRunning: boolean;
  hasUnit: boolean;
  /** Whether keepalived would move addresses after the next boot. */
  isEnabled: boolean;
  /** Whether its configuration has a `virtual_server`, for which it must keep running. */
  managesIpvs: boolean;
  config: string;
}

export async function inspectKeepalived(): Promise<KeepalivedState> {
  const all = listKeepalivedProcesses();
  const config = all[0] === undefined ? KEEPALIVED_CONFIG : keepalivedConfigPath(all[0]);
  const hasUnit = hasSystemd() && (await succeeds('systemctl', 'cat', UNIT));
  const startsAtBoot = hasUnit && (await succeeds('systemctl', 'is-enabled', UNIT));
  return {
    isRunning: all.some(runsVrrp),
    hasUnit,
    isEnabled: startsAtBoot && !existsSync(IPVS_ONLY_FILE) && keepalivedConfigHas(config, 'vrrp_instance') === true,
    managesIpvs: keepalivedConfigHas(config, 'virtual_server') === true,
    config,
  };
}

/** Returns the cluster's virtual IPs that a keepalived which is stopped but still enabled will claim at the next boot. */
export async function findAddressesClaimedAtBoot(cluster: Cluster): Promise<string[]> {
  const { isRunning, isEnabled, config } = await inspectKeepalived();
  if (isRunning || !isEnabled) return [];
  const blocks = (readKeepalivedConfig(config) ?? '').match(/virtual_ipaddress(?:_excluded)?\s*\{[^}]*/g) ?? [];
  const claimed = blocks.flatMap((block) => block.split(/[\s{/]+/)).map((word) => parseAddress(word)?.address);
  return floatingAddresses(cluster).flatMap(({ prefix: { address } }) => (claimed.includes(address) ? address : []));
}

function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/**
 * Kills keepalived. An orderly stop would remove the addresses, hand them to the other node and run the notify scripts,
 * which often stop the service.
 */
export async function killKeepalived({ hasUnit }: KeepalivedState): Promise<void> {
  if (hasUnit && (await run('systemctl', 'show', '--value', '--property=Restart', UNIT)) !== 'no') {
    await writeDropIn(NO_RESTART_FILE, 'Restart=no');
  }
  await killProcesses(() => listKeepalivedProcesses().filter(runsVrrp));
}

async function killProcesses(list: () => KeepalivedProcess[]): Promise<void> {
  const all = list();
  const isChild = ({ parentPid }: KeepalivedProcess): boolean => all.some(({ pid }) => pid === parentPid);
  const parents = all.filter((one) => !isChild(one));
  // A parent restarts a child that dies, and a child stops in order when its parent dies.
  for (const { pid } of parents) sendSignal(pid, 'SIGSTOP');
  for (const { pid } of [...all.filter(isChild), ...parents]) sendSignal(pid, 'SIGKILL');
  const obstacle = (): string | null =>
    list().some(({ pid }) => all.some((one) => one.pid === pid)) ? 'keepalived is still running' : null;
  await waitUntilClear(obstacle, { withinMs: 5000 });
}

/** Keeps a killed keepalived from moving addresses again, now and after a reboot. */
export async function retireKeepalived({ hasUnit, managesIpvs }: KeepalivedState): Promise<void> {
  // These tables hold keepalived's rules for no_accept and use_vmac, which it had no chance to delete.
  for (const family of ['ip', 'ip6']) await succeeds('nft', 'delete', 'table', family, 'keepalived');
  if (!hasUnit) return;
  await run('systemctl', 'stop', UNIT);
  await succeeds('systemctl', 'reset-failed', UNIT);
  await writeDropIn(NO_RESTART_FILE, null);
  if (!managesIpvs) return void (await run('systemctl', 'disable', UNIT));
  const command = await keepalivedCommand();
  if (!existsSync(IPVS_ONLY_FILE)) await writeDropIn(IPVS_ONLY_FILE, `ExecStart=\nExecStart=${command} --check`);
  await run('systemctl', 'start', UNIT);
}

/** Returns the command line of keepalived's unit. */
export async function keepalivedCommand(): Promise<string> {
  return /argv\[\]=(.*?) ;/.exec(await run('systemctl', 'show', '--value', '--property=ExecStart', UNIT))![1]!;
}

/** Starts keepalived with its VRRP instances, now and at every boot. `prepare` runs once its unit is restored. */
export async function startKeepalived(prepare?: () => Promise<void>): Promise<void> {
  await writeDropIn(NO_RESTART_FILE, null);
  await writeDropIn(IPVS_ONLY_FILE, null);
  await run('systemctl', 'enable', UNIT);
  if (listKeepalivedProcesses().some(runsVrrp)) return;
  // A keepalived that manages IPVS would empty the IPVS table in an orderly stop.
  const unitPid = Number(await run('systemctl', 'show', '--value', '--property=MainPID', UNIT));
  await killProcesses(() =>
    listKeepalivedProcesses().filter(({ pid, parentPid }) => unitPid > 0 && [pid, parentPid].includes(unitPid)),
  );
  await prepare?.();
  await run('systemctl', 'restart', UNIT);
}
