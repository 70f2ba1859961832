/** Decides whether an address still answers the clients of its service while one of its ports fails. */

import type { Ms } from '../../base/time.js';
import { isHostPort } from '../reporting/host-ports.js';
import { WINDOW_MS } from './client-counts.js';
import type { ProbedPackage } from './plan.js';
import { isDecisive, type PortState } from './port-state.js';

/** Leaves out the host's own ports, unless the package names them or has no others. */
export function withoutHostPorts(ports: readonly PortState[]): readonly PortState[] {
  const others = ports.filter((port) => !isHostPort(port));
  return others.length > 0 ? others : ports;
}

/** If the package has `ports`, only their clients count. */
export function answeringAddresses({ pkg }: ProbedPackage, ports: readonly PortState[]): string[] {
  return withoutHostPorts(ports)
    .filter(({ origin }) => pkg.ports === undefined || origin === 'configured')
    .filter(({ view }) => view?.verdict === 'fine' && view.isServed && !view.isSuspect)
    .map(({ address }) => address);
}

/** The clients' word stands while the port stays closed, so that a quiet night does not move the package. */
export function trackRetirement(port: PortState, answering: readonly string[], now: Ms): void {
  const { view, failure, address } = port;
  if (failure === null) port.isRetired &&= !view?.isServed;
  // An earlier answer may date from before the failure.
  else if (now - failure.since - failure.lagMs >= WINDOW_MS) port.isRetired ||= answering.includes(address);
}

/** Returns whether a fault of the port affects the package's state. The port of a check may have been closed on purpose. */
export function affectsPackage(probed: ProbedPackage, port: PortState, answering: readonly string[]): boolean {
  if (!isDecisive(probed, port)) return false;
  if (port.origin === 'configured' || probed.pkg.reachability?.failover === true) return true;
  return !port.isRetired && !answering.includes(port.address);
}
