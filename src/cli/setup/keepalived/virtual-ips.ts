/** Finds keepalived's virtual IPs before there is a cluster to import them into, so that none is taken for a node's own. */

import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { parsePrefix } from '../../../config/values/address.js';
import type { HostNic } from '../../../host/host.js';
import { keepalivedConfigPath, listKeepalivedProcesses, runsVrrp } from '../../../host/keepalived-processes.js';
import { OWNER_PRIORITY } from './protocol.js';
import { KeepalivedError, type KeepalivedStatement } from './statement.js';
import { parseKeepalivedFile } from './syntax.js';

export interface KeepalivedVirtualIp {
  address: string;
  nic: string | undefined;
  /** The interface on which the instance sends its advertisements. */
  vrrpNic: string | undefined;
  /** VRRP lets the node with the highest priority use its real address as the virtual one. */
  mayBeOwn: boolean;
}

/** Reads the given files and those of the running keepalived. It skips a faulty file, which the import reports. */
export function findKeepalivedVirtualIps(files: readonly string[] = []): KeepalivedVirtualIp[] {
  const running = listKeepalivedProcesses().filter(runsVrrp).map(keepalivedConfigPath);
  return [...new Set([...files, ...running])].flatMap((path) => {
    try {
      // A pipe can be read only once, and the import needs it.
      if (!statSync(path).isFile()) return [];
      return parseKeepalivedFile(path, { configId: hostname().split('.')[0]! }).flatMap(virtualIpsOf);
    } catch (error) {
      if (error instanceof KeepalivedError || (error as NodeJS.ErrnoException).errno !== undefined) return [];
      throw error;
    }
  });
}

function virtualIpsOf({ block }: KeepalivedStatement): KeepalivedVirtualIp[] {
  const valueOf = (name: string): string | undefined => block.findLast(({ keyword }) => keyword === name)?.words[0];
  const vrrpNic = valueOf('interface');
  const entries = block.filter(({ keyword }) => keyword.startsWith('virtual_ipaddress')).flatMap((it) => it.block);
  return entries.flatMap(({ keyword, words }) => {
    const address = parsePrefix(keyword, true)?.address;
    const nic = words.find((_, i) => words[i - 1] === 'dev') ?? vrrpNic;
    const mayBeOwn = nic === vrrpNic && Number(valueOf('priority')) === OWNER_PRIORITY;
    return address === undefined ? [] : { address, nic, vrrpNic, mayBeOwn };
  });
}

export function withoutVirtualIps(host: readonly HostNic[], virtualIps: readonly KeepalivedVirtualIp[]): HostNic[] {
  const virtual = new Set(virtualIps.filter(({ mayBeOwn }) => !mayBeOwn).map(({ address }) => address));
  return host.map((nic) => ({ ...nic, addresses: nic.addresses.filter(({ address }) => !virtual.has(address)) }));
}
