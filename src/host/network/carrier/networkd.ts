/** Reads what systemd-networkd does with the host's interfaces, from its state files and its configuration. */

import { statSync } from 'node:fs';
import { uptime } from 'node:os';
import { basename, join } from 'node:path';
import { readProcessStat } from '../../../../drivers/process-stat.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../../host-files.js';
import { valuesOf } from '../../systemd-file.js';
import type { NetworkdInterface } from './managed-interface.js';

export const NETWORKD_FOLDER = '/etc/systemd/network';
/** The administrator's own drop-ins sort later, and so take precedence. */
export const NETWORKD_DROP_IN = '00-baton-carrier.conf';

/** If several drop-ins have one name, networkd reads the one in the last of these directories. */
const FOLDERS = ['/usr/lib/systemd/network', '/run/systemd/network', NETWORKD_FOLDER];
const TRUE = /^(?:yes|true|on|1|infinite|infinity)$/i;
const FALSE = /^(?:no|false|off|0|none)?$/i;
const TICKS_PER_SECOND = 100;

export const dropInPath = (file: string): string => join(NETWORKD_FOLDER, `${file}.d`, NETWORKD_DROP_IN);

/** Returns the paths of a `.network` file and of its drop-ins, in the order in which networkd reads them. */
function withDropIns(root: string, path: string): string[] {
  const dropIns = new Map<string, string>();
  for (const folder of FOLDERS.map((it) => join(it, `${basename(path)}.d`))) {
    for (const name of listDirectoryOrEmpty(join(root, folder))) {
      if (name.endsWith('.conf')) dropIns.set(name, join(folder, name));
    }
  }
  return [path, ...[...dropIns.keys()].sort().map((name) => dropIns.get(name)!)];
}

function readInterface(root: string, nic: string): NetworkdInterface | null {
  const ifindex = readFileOrNull(join(root, 'sys/class/net', nic, 'ifindex'))?.trim();
  const state = readFileOrNull(join(root, `run/systemd/netif/links/${ifindex}`)) ?? '';
  const stateValue = (key: string): string | undefined => valuesOf(state, key)[0]?.replaceAll('"', '');
  const path = stateValue('NETWORK_FILE');
  if (!path || stateValue('ADMIN_STATE') === 'unmanaged') return null;
  const textOf = (paths: string[]): string => paths.map((it) => readFileOrNull(join(root, it)) ?? '').join('\n');
  const paths = withDropIns(root, path);
  const text = textOf(paths);
  const ownText = textOf(paths.filter((it) => basename(it) !== NETWORKD_DROP_IN));
  const last = (key: string): string | undefined => valuesOf(text, key).at(-1);
  return {
    manager: 'systemd-networkd',
    nic,
    file: basename(path),
    usesDhcp: !FALSE.test(last('DHCP') ?? ''),
    hasPolicyRules: /^[ \t]*\[RoutingPolicyRule\]/m.test(text),
    // ConfigureWithoutCarrier keeps the configuration after a loss too, unless IgnoreCarrierLoss says otherwise.
    ignoresCarrier: TRUE.test(last('IgnoreCarrierLoss') ?? last('ConfigureWithoutCarrier') ?? ''),
    hasOwnCarrierSetting: valuesOf(ownText, 'ConfigureWithoutCarrier').length > 0,
    hasIpv4Gateway: valuesOf(text, 'Gateway').some((gateway) => /^[\d.]+$/.test(gateway)),
    hasCarrier: stateValue('CARRIER_STATE') !== 'no-carrier',
    loadedDropIns: stateValue('NETWORK_FILE_DROPINS')?.split(':') ?? null,
  };
}

/** Lists the interfaces that networkd has matched with a file. `root` is the root directory of the host. */
export function listNetworkdInterfaces(root = '/'): NetworkdInterface[] {
  if (listDirectoryOrEmpty(join(root, 'run/systemd/netif/links')).length === 0) return [];
  return listDirectoryOrEmpty(join(root, 'sys/class/net')).flatMap((nic) => readInterface(root, nic) ?? []);
}

/** Returns the time at which networkd started. If its process is hidden, this is the time of the boot. */
function networkdStartedAt(root: string): number {
  const pids = listDirectoryOrEmpty(join(root, 'proc')).filter((name) => /^\d+$/.test(name));
  const processes = pids.flatMap((pid) => readProcessStat(pid, root) ?? []);
  // The kernel truncates the name to 15 characters.
  const ticks = processes.filter(({ name }) => name === 'systemd-network').map(({ startTicks }) => startTicks);
  const secondsAfterBoot = ticks.length === 0 ? 0 : Math.min(...ticks) / TICKS_PER_SECOND;
  return Date.now() - 1000 * (uptime() - secondsAfterBoot);
}

/** Returns whether baton's drop-in for the interface exists, but the running networkd is not known to have read it. */
export function isDropInPending({ file, loadedDropIns }: NetworkdInterface, root = '/'): boolean {
  const stats = statSync(join(root, dropInPath(file)), { throwIfNoEntry: false });
  if (stats === undefined) return false;
  if (loadedDropIns !== null) return !loadedDropIns.includes(dropInPath(file));
  return stats.mtimeMs > networkdStartedAt(root);
}
