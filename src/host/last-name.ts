/** Remembers the node name of batond's last run, so that a renamed host still starts. A clone has other MAC addresses. */

import { join } from 'node:path';
import type { ClusterNode } from '../base/cluster.js';
import { STORED_FORMAT } from '../config/reading/stored-format.js';
import { replaceFileSync } from '../config/replace-file.js';
import { readFileOrNull } from './host-files.js';

const FILE = 'node.json';

interface LastName {
  format: number;
  node: string;
  /** The MAC address of each configured interface. */
  macs: Record<string, string | undefined>;
}

const macOf = (nic: string): string | undefined => readFileOrNull(`/sys/class/net/${nic}/address`)?.trim();

/** Returns warnings for the log. */
export function recordNodeName(stateDir: string, { name, nets }: ClusterNode): string[] {
  const nics = nets.flatMap(({ primary, standby }) => [primary, ...standby]);
  const macs = Object.fromEntries(nics.map((nic) => [nic, macOf(nic)]));
  const text = JSON.stringify({ format: STORED_FORMAT, node: name, macs } satisfies LastName);
  const path = join(stateDir, FILE);
  try {
    if (readFileOrNull(path) !== text) replaceFileSync(path, text, { ignoreExisting: true });
    return [];
  } catch (error) {
    return [`batond cannot record its node name in ${stateDir}: ${(error as Error).message}`];
  }
}

/**
 * Returns the recorded name if the interfaces still have their MAC addresses. Interfaces that do not exist yet are
 * ignored, and so is a damaged record.
 */
export function readLastNodeName(stateDir: string): string | null {
  try {
    const { format, node, macs } = JSON.parse(readFileOrNull(join(stateDir, FILE)) ?? '') as LastName;
    // An interface failover can exchange the MAC addresses of two interfaces.
    const present = Object.keys(macs).flatMap((nic) => macOf(nic) ?? []);
    const isSameHost = present.length > 0 && present.every((mac) => Object.values(macs).includes(mac));
    return format === STORED_FORMAT && isSameHost ? node : null;
  } catch {
    return null;
  }
}
