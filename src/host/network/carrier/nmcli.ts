/** Asks NetworkManager what it does with the host's interfaces. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { commandOutput } from '../../command-output.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../../host-files.js';
import type { ManagedInterface } from './managed-interface.js';

export const NETWORK_MANAGER_FOLDER = '/etc/NetworkManager/conf.d';

const PROFILE_FIELDS = ['connection.uuid', 'connection.interface-name', 'ipv4.method', 'ipv6.method'] as const;
type Profile = Partial<Record<(typeof PROFILE_FIELDS)[number], string>>;

/** Returns the interface names in the `match-device` lists of a configuration file. */
export function namedInterfaces(text: string): string[] {
  return Array.from(text.matchAll(/interface-name:([^\s;,]+)/g), ([, nic]) => nic!);
}

async function askNmcli(...args: string[]): Promise<string[]> {
  return (await commandOutput('nmcli', ['--terse', ...args]))?.split('\n').filter(Boolean) ?? [];
}

async function listProfiles(): Promise<Profile[]> {
  const uuids = await askNmcli('--fields', 'UUID', 'connection', 'show');
  if (uuids.length === 0) return [];
  const profiles: Profile[] = [];
  for (const line of await askNmcli('--fields', PROFILE_FIELDS.join(), 'connection', 'show', ...uuids)) {
    const [, field = '', value = ''] = /^([^:]*):(.*)/.exec(line) ?? [];
    if (field === 'connection.uuid') profiles.push({});
    Object.assign(profiles.at(-1) ?? {}, { [field]: value });
  }
  return profiles;
}

function listIgnoringCarrier(): string[] {
  return listDirectoryOrEmpty(NETWORK_MANAGER_FOLDER)
    .map((file) => readFileOrNull(join(NETWORK_MANAGER_FOLDER, file)) ?? '')
    .flatMap((text) => {
      if (/^\s*ignore-carrier\s*=\s*\*\s*$/m.test(text)) return '*';
      return /^\s*ignore-carrier\s*=\s*(?:yes|true|on|1)\s*$/im.test(text) ? namedInterfaces(text) : [];
    });
}

/** Lists the interfaces that NetworkManager manages. The list is empty if it does not answer. */
export async function listNetworkManagerInterfaces(): Promise<ManagedInterface[]> {
  if (!existsSync('/run/NetworkManager')) return [];
  const devices = await askNmcli('--fields', 'DEVICE,STATE,CON-UUID', 'device');
  const profiles = devices.length === 0 ? [] : await listProfiles();
  if (profiles.length === 0) return [];
  const ignoring = listIgnoringCarrier();
  return devices.flatMap((line): ManagedInterface[] => {
    const [nic = '', state, activeUuid] = line.split(':');
    if (state === 'unmanaged') return [];
    const own = profiles.filter((profile) =>
      activeUuid ? profile['connection.uuid'] === activeUuid : profile['connection.interface-name'] === nic,
    );
    const isLeasing = (it: Profile): boolean => it['ipv4.method'] === 'auto' || it['ipv6.method'] === 'dhcp';
    return [
      {
        manager: 'NetworkManager',
        nic,
        // NetworkManager makes up a profile with DHCP for an interface that has none.
        usesDhcp: own.length === 0 || own.some(isLeasing),
        ignoresCarrier: ignoring.includes(nic) || ignoring.includes('*'),
      },
    ];
  });
}

/** Makes NetworkManager read its configuration files again, which leaves its connections as they are. */
export async function reloadNetworkManagerSettings(): Promise<void> {
  await commandOutput('nmcli', ['general', 'reload', 'conf']);
}
