/** Formats the measurements and details of links, for both the terminal and the web console. */

import type { Ms } from '../../base/time.js';
import type { LinkDetails, SwitchPort } from '../../core/reporting/link-status.js';
import { formatCount } from './words.js';

/** Formats a fraction as `0%`, `0.4%`, `5.2%` or `20%`. Any loss is distinguishable from none. */
export function formatLoss(ratio: number): string {
  const percent = ratio * 100;
  if (percent > 0 && percent < 0.05) return '<0.1%';
  return `${Number(percent.toFixed(percent < 10 ? 1 : 0))}%`;
}

/** Formats a round-trip time or jitter as `0.21 ms`, `3.4 ms` or `120 ms`. */
export function formatLatency(ms: Ms): string {
  return `${ms.toFixed(ms < 0.995 ? 2 : ms < 9.95 ? 1 : 0)} ms`;
}

/** Formats the speed and duplex mode, as in `10 Gbit/s` or `100 Mbit/s, half duplex`. It is empty if both are unknown. */
export function formatSpeed({ speedMbps, duplex }: LinkDetails): string {
  const parts = duplex === 'half' ? ['half duplex'] : [];
  if (speedMbps !== undefined) parts.unshift(speedMbps < 1000 ? `${speedMbps} Mbit/s` : `${speedMbps / 1000} Gbit/s`);
  return parts.join(', ');
}

/** Formats a port with both its ID and its description, as in `Gi1/0/7 (rack 7)` or `ge-0/0/1 (ID 523)`. */
export function formatPort({
  port,
  portId = port,
  portDescription = port,
}: Pick<SwitchPort, 'port' | 'portId' | 'portDescription'>): string {
  if (portId !== port) return `${port} (ID ${portId})`;
  return portDescription === port ? port : `${port} (${portDescription})`;
}

export function formatSwitchPort(neighbor: SwitchPort): string {
  return `switch ${neighbor.switch}, port ${formatPort(neighbor)}`;
}

type Counters = NonNullable<LinkDetails['errors']>;

function listCounters(counters: readonly [count: number, name: string][]): string {
  const counted = counters.filter(([count]) => count > 0);
  return counted.map(([count, name]) => `${formatCount(count)} ${name}`).join(', ');
}

/** Lists the error counters that are not zero. */
export function formatErrors({ rx, tx, rxCrc }: Counters): string {
  return (
    listCounters([
      [rx, 'receive'],
      [rxCrc, 'CRC'],
      [tx, 'send'],
    ]) || 'none'
  );
}

/**
 * Lists the frames that the kernel dropped, or returns '' if there are none. They are no errors, because the kernel also
 * counts every frame of a protocol that no program listens to.
 */
export function formatDropped({ rxDropped, txDropped }: Counters): string {
  return listCounters([
    [rxDropped, 'incoming'],
    [txDropped, 'outgoing'],
  ]);
}

/** Returns the switch ports of a NIC. A bond has one for each of its ports. */
export function switchPortsOf({ neighbor, ports = {} }: LinkDetails = {}): SwitchPort[] {
  const ofPorts = Object.values(ports).flatMap((port) => port.neighbor ?? []);
  return ofPorts.length > 0 || neighbor === undefined ? ofPorts : [neighbor];
}
