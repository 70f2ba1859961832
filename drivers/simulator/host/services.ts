/**
 * Simulates the services that the health checks of packages test on a host. A fault stops all services of a package, or
 * a single one.
 */

import type { CheckTarget } from '../../../src/base/cluster.js';
import type { Ms } from '../../../src/base/time.js';
import type { Nic } from '../kernel/nic.js';
import type { ServiceAnswer } from '../wire.js';

export interface ServiceState {
  isOn: boolean;
  since: Ms;
}

const ALWAYS_ON: ServiceState = { isOn: true, since: -Infinity };

/**
 * Combines service states into one that is on only if all are on. `since` is the time at which the first went off, or
 * the last came on.
 */
export function combineServiceStates(states: readonly ServiceState[]): ServiceState {
  const off = states.filter(({ isOn }) => !isOn);
  if (off.length > 0) return { isOn: false, since: Math.min(...off.map(({ since }) => since)) };
  return { isOn: true, since: Math.max(...states.map(({ since }) => since)) };
}

/**
 * Returns the state of the link that an `interface` check tests. An interface that the simulated host lacks is not part
 * of the configured networks, and is treated like any other service.
 */
export function checkedLinkState(nics: ReadonlyMap<string, Nic>, target: CheckTarget): ServiceState {
  const nic = target.kind === 'interface' ? nics.get(target.name) : undefined;
  return nic === undefined ? ALWAYS_ON : { isOn: nic.admin && nic.carrier, since: nic.linkChangedAt };
}

export class SimulatedCheckedServices {
  /** If set, a service that is off lets its checks time out instead of refusing them. */
  hangs = false;
  /** If set, the services pass their health checks, but do not listen on the virtual IPs. */
  isUnbound = false;
  /** The ports on which nothing listens, those whose service never replies, and those that DNAT leads to such a service. */
  readonly unboundPorts = new Set<number>();
  readonly mutePorts = new Set<number>();
  readonly forwardedPorts = new Set<number>();
  /** If set, the services give their health URLs only to the loopback interface. */
  deniesHealthUrl = false;
  readonly #now: () => Ms;
  /** The key is the name of a package, followed by the number of a check if only that check is affected. */
  readonly #states = new Map<string, ServiceState>();
  /** For each package, the callbacks of its watched checks by their number. */
  readonly #watches = new Map<string, Map<number, () => void>>();

  constructor(now: () => Ms) {
    this.#now = now;
  }

  set(name: string, isOn: boolean, nth?: number): void {
    this.#states.set(nth === undefined ? name : `${name} ${nth}`, { isOn, since: this.#now() });
    if (isOn) return;
    for (const [watched, onStop] of this.#watches.get(name) ?? []) if ((nth ?? watched) === watched) onStop();
  }

  /** Calls `onStop` when the service behind the package's n-th check stops. It replaces an earlier watch of that check. */
  watch(name: string, nth: number, onStop: () => void): void {
    this.#watches.getOrInsert(name, new Map()).set(nth, onStop);
  }

  listensForClients(name: string, nth: number, port: number): boolean {
    return this.answer(name, nth, port) !== 'refused' && !this.forwardedPorts.has(port);
  }

  isOneWay(port: number): boolean {
    return this.mutePorts.has(port) || this.forwardedPorts.has(port);
  }

  /** Returns how the service answers a request to one of the package's addresses. */
  answer(name: string, nth: number, port: number): ServiceAnswer {
    if (this.isUnbound || this.unboundPorts.has(port) || !this.stateForCheck(name, nth).isOn) return 'refused';
    return this.deniesHealthUrl ? 'denied' : 'accepted';
  }

  /** Returns the state of the service behind the package's n-th check (from 1). */
  stateForCheck(name: string, nth: number): ServiceState {
    return combineServiceStates([name, `${name} ${nth}`].map((key) => this.#states.get(key) ?? ALWAYS_ON));
  }
}
