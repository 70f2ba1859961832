/** Answers the loss diagnosis's questions about a local NIC's load and cabling. */

import type { HealthContextWithoutActions } from '../state.js';

export interface NicLoad {
  bitsPerSecond: number;
  /** That rate as a fraction of the link speed, or null if the speed is unknown. */
  utilization: number | null;
}

/**
 * Returns the NIC's load in one direction between the last two readings, or null if it is unknown. A VLAN has the load of the device
 * under it. A bond has the utilization of its busiest port, because one connection can saturate a port.
 */
export function nicLoad({ state }: HealthContextWithoutActions, nic: string, way: 'rx' | 'tx'): NicLoad | null {
  const link = state.links.own[nic];
  if (link?.device.bitsPerSecond === undefined) return null;
  const shares = [link.device, ...(link.ports ?? [])].flatMap(({ bitsPerSecond, reading: { speedMbps } }) =>
    bitsPerSecond === undefined || speedMbps === undefined ? [] : bitsPerSecond[way] / (speedMbps * 1e6),
  );
  return { bitsPerSecond: link.device.bitsPerSecond[way], utilization: shares.length > 0 ? Math.max(...shares) : null };
}

/**
 * Returns the NIC's switch port as in `switch sw-a, port Gi1/0/7`, or null if it is unknown. `key` is `node/nic`. The
 * ports of a bond are separated by semicolons.
 */
export function describeSwitchPort({ env, state }: HealthContextWithoutActions, key: string): string | null {
  const [node = '', nic = ''] = key.split('/');
  const link = node === env.self.name ? state.links.own[nic]?.shared : state.links.peers[node]?.[nic];
  const neighbors = [link, ...Object.values(link?.ports ?? {})].flatMap((it) => it?.neighbor ?? []);
  return neighbors.map((it) => `switch ${it.switch}, port ${it.port}`).join('; ') || null;
}

/** Returns whether a loss test is running, during which the load must be read every second. */
export function isTestingLinks({ state }: HealthContextWithoutActions): boolean {
  return Object.keys(state.quality?.testing ?? {}).length > 0;
}
