/** Describes what clients get from the ports of a package. */

import type { ServicePort } from '../../core/io/probe-io.js';
import type { PortStatus } from '../../core/reporting/status-details.js';
import type { PackageStatus } from '../../core/status.js';
import { formatCount } from './words.js';

const PORTS_SHOWN = 8;

const STATES: Readonly<Record<PortStatus['state'], { rank: number; remark?: string }>> = {
  failing: { rank: 0, remark: 'failing' },
  doubtful: { rank: 1, remark: 'may be failing' },
  'never-answered': { rank: 2, remark: 'has never answered' },
  serving: { rank: 3 },
  idle: { rank: 4 },
  unknown: { rank: 5 },
};

/** Returns a text such as `10.0.0.100:80/tcp` or `[2001:db8::1]:53/udp`. */
export function portLabel({ address, port, protocol }: ServicePort): string {
  return `${address.includes(':') ? `[${address}]` : address}:${port}/${protocol}`;
}

/** Returns advice for a move that a port of a single call or transfer may have undone. */
export function adviseListingPorts(lasting: readonly Omit<ServicePort, 'address'>[]): string {
  const names = lasting.map(({ port, protocol }) => (protocol === 'udp' ? `${port}/udp` : port));
  const example = names.length === 0 ? 'under "ports"' : `as in "ports: [${names.join(', ')}]"`;
  return `Such a port may belong to one call or transfer. If so, list only the package's permanent ports, ${example}`;
}

function countsText({ state, attempts, answered, needsNoReply }: PortStatus): string {
  if (state === 'unknown') return 'not counted';
  if (attempts === 0) return state === 'serving' ? 'established connections only' : 'no attempts';
  if (needsNoReply) return `${formatCount(attempts)} arrived`;
  // A handshake can complete in the window although it began before it.
  return `${formatCount(Math.min(answered, attempts))} of ${formatCount(attempts)} answered`;
}

function portText(port: PortStatus): string {
  const remarks = [STATES[port.state].remark, port.fault === 'no-listener' && 'no listener'].filter(Boolean);
  return `${portLabel(port)} ${countsText(port)}${remarks.length > 0 ? ` (${remarks.join(', ')})` : ''}`;
}

/** Returns one text for each of the first few ports, the worst first. The counts cover the last ten seconds. */
export function portTexts(ports: readonly PortStatus[]): string[] {
  const sorted = [...ports].sort((a, b) => STATES[a.state].rank - STATES[b.state].rank || b.attempts - a.attempts);
  const more = ports.length - PORTS_SHOWN;
  return [...sorted.slice(0, PORTS_SHOWN).map(portText), ...(more > 0 ? [`and ${formatCount(more)} more`] : [])];
}

/** Returns one line for each package whose ports have clients or a fault. */
export function portNotes(packages: readonly PackageStatus[]): string[] {
  return packages.flatMap(({ name, ports = [] }) => {
    const shown = ports.filter(({ state, attempts }) => attempts > 0 || (state !== 'idle' && state !== 'unknown'));
    return shown.length === 0 ? [] : `clients of ${name} in the last 10 s: ${portTexts(shown).join('; ')}`;
  });
}
