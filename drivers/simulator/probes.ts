/**
 * Sends a daemon's reachability probes through the simulated network. A check is reduced to its TCP handshake: the host
 * that receives the SYN accepts it if its service runs.
 */
import type { Package } from '../../src/config/cluster.js';
import { endpointOfCheck } from '../../src/config/model/check-endpoint.js';
import type { CheckFailure, Ms } from '../../src/core/input.js';
import type { ProbeAction, ProbeInput } from '../../src/core/probe-io.js';
import { ipFamily } from '../../src/core/wire/ip.js';
import type { HealthCheckResultInput, RunHealthCheckAction } from '../agent/agent-port.js';
import type { Host } from './host.js';
import { isLinkLocal } from './prefix.js';
import type { Packet } from './wire.js';

const ROUND_TRIP_MS: Ms = 0.1;
/** The initial TCP retransmission timeout (RFC 6298 section 2.1). */
const RETRANSMIT_MS: Ms = 1000;

interface Endpoint {
  address: string;
  port: number;
}

/** Returns the addresses at which clients use the package. */
export function clientAddressesOf({ resources, providerAddresses = [] }: Package): string[] {
  const virtual = resources.flatMap((it) => (it.kind === 'address' ? it.address.address : []));
  return [...new Set([...virtual, ...providerAddresses.map(({ address }) => address)])];
}

export function performProbeAction(host: Host, action: ProbeAction, deliver: (input: ProbeInput) => void): void {
  if (action.kind === 'watch-clients') return;
  if (action.kind === 'watch-handshakes') return watchHandshakes(host, action, deliver);
  const { source, target, nic } = action;
  if (!host.owns(source)) return;
  const answered = (): void =>
    void host.sim.clock.after(ROUND_TRIP_MS, () => deliver({ kind: 'ping-answered', source, target }));
  const trace = { answered, chance: null, counted: [] };
  const packet: Packet = { family: ipFamily(target), source, destination: target, what: 'echo', isProbe: true, trace };
  host.send(packet, isLinkLocal(target) ? host.nics.get(nic) : undefined);
}

function watchHandshakes(
  host: Host,
  { id, address, port, forMs }: Extract<ProbeAction, { kind: 'watch-handshakes' }>,
  deliver: (input: ProbeInput) => void,
): void {
  const seen = { requested: false, accepted: false };
  // The connections of simulated clients have no port, and count for every service.
  const tap = ({ source, destination, segment, check }: Packet): void => {
    if (segment?.flag !== 'syn' || (check?.port ?? port) !== port) return;
    if (segment.isFromServer) seen.accepted ||= source === address;
    else seen.requested ||= destination === address;
  };
  host.taps.add(tap);
  host.sim.clock.after(forMs, () => {
    host.taps.delete(tap);
    deliver({ kind: 'handshakes-watched', id, ...seen });
  });
}

/**
 * Returns where an outside check connects, or null for one of the package's health checks. The simulator resolves no
 * names and runs no commands, so such a check goes to the package's first address.
 */
export function outsideEndpoint(pkg: Package, { id, check }: RunHealthCheckAction): Endpoint | null {
  if (id >= 0 || pkg.checks?.some(({ target }) => target === check)) return null;
  const [named, addresses] = [endpointOfCheck(check), clientAddressesOf(pkg)];
  const address = addresses.find((it) => it === named?.host) ?? addresses[0];
  return address === undefined ? null : { address, port: named?.port ?? 0 };
}

/** Runs an outside check. It tests the same service as the package's first health check of that port. */
export function runOutsideCheck(
  host: Host,
  { id, withinMs, pkg, address, port }: RunHealthCheckAction & Endpoint & { pkg: Package },
  deliver: (input: HealthCheckResultInput) => void,
): void {
  const { clock } = host.sim;
  const nth = (pkg.checks ?? []).findIndex(({ target }) => endpointOfCheck(target)?.port === port) + 1;
  let isDone = false;
  const finish = (failure: CheckFailure | null): void => {
    if (!isDone)
      deliver({ kind: 'check-answered', id, result: failure ? 'fails' : 'passes', ...(failure && { failure }) });
    isDone = true;
  };
  const onAnswer = (isAccepted: boolean): void =>
    void clock.after(ROUND_TRIP_MS, () => finish(isAccepted ? null : { code: 'refused' }));
  const connect = (retransmitMs: Ms): void => {
    if (isDone) return;
    clock.after(retransmitMs, () => connect(2 * retransmitMs));
    if (host.owns(address)) {
      if (host.gate.acceptsNewTraffic(address)) onAnswer(host.services.stateForCheck(pkg.name, nth).isOn);
      return;
    }
    const route = host.routes.lookup(address);
    const source = route && host.sourceOn(route.nic, route.gateway);
    if (source === null) return void clock.after(0, () => finish({ code: 'error', detail: 'ENETUNREACH' }));
    host.send({
      family: ipFamily(address),
      source,
      destination: address,
      what: 'segment',
      segment: { connection: `${host.name}:${id}`, flag: 'syn', isFromServer: false },
      isProbe: true,
      check: { package: pkg.name, nth, port, onAnswer },
      trace: { answered: () => {}, chance: null, counted: [] },
    });
  };
  clock.after(withinMs, () => finish({ code: 'timed-out', withinMs }));
  connect(RETRANSMIT_MS);
}
