/** Stores the driver's readings of the local NICs, and derives their load and the details that the status shows. */

import { retainEntries } from '../../../base/configured/removed-names.js';
import { isDeepEqual } from '../../../base/equality.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { DeviceReading, LinksReadInput } from '../../io/link-reading.js';
import { isMovableAddress } from '../../io/movable-address.js';
import type { LinkDetails, SwitchPort } from '../../reporting/link-status.js';
import { CANDIDATES_MAX, type SharedLinkDetails } from '../../wire/link-details-report.js';
import { bondStatus } from '../bonds/bond.js';
import { isTestingLinks } from '../quality/link-facts.js';
import { nicKey, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { reportLinkDetailsSoon } from './reports.js';
import { updateSpeedAlarms } from './speed-alarm.js';
import type { DeviceState, OwnLinkState } from './state.js';

const READ_WHILE_TESTING_MS: Ms = 1000;
/** Many NICs update their counters on a timer, so a rate over a shorter time would be noise. */
const RATE_INTERVAL_MIN_MS: Ms = 500;

/** Asks for a reading every second while a loss test runs. At other times, the driver's own schedule is enough. */
export function requestLinkReadingIfDue(context: HealthContext): void {
  const { state, now, out } = context;
  if (now - (state.links.askedAt ?? NEVER) < READ_WHILE_TESTING_MS || !isTestingLinks(context)) return;
  state.links.askedAt = now;
  out.push({ kind: 'read-links' });
}

export function handleLinksRead(context: HealthContext, { readAt, links }: LinksReadInput): void {
  const { state } = context;
  const { own } = state.links;
  for (const { nic, device, ports } of links) {
    if (state.nics[nic] === undefined) continue;
    const known = own[nic];
    const before = known === undefined ? [] : [known.device, ...(known.ports ?? [])];
    const update = (reading: DeviceReading): DeviceState => {
      const same = before.find((it) => it.reading.ifindex === reading.ifindex);
      return nextDeviceState(same, withSwitchPort(context, reading), readAt);
    };
    own[nic] = {
      device: update(device ?? { name: nic, ifindex: 0 }),
      ...(ports && { ports: ports.map(update) }),
      shared: known?.shared ?? {},
    };
    updateSharedLinkDetails(context, nic);
  }
  updateSpeedAlarms(context);
}

function nextDeviceState(before: DeviceState | undefined, reading: DeviceReading, readAt: Ms): DeviceState {
  const highestMbps = Math.max(before?.highestMbps ?? 0, reading.speedMbps ?? 0);
  const { bytes } = reading;
  if (bytes === undefined) return { reading, highestMbps };
  const next = { reading, highestMbps, counted: { ...bytes, readAt } };
  const last = before?.counted;
  // Some drivers reset their counters when the link is set down.
  if (last === undefined || bytes.rx < last.rx || bytes.tx < last.tx) return next;
  const elapsedMs = readAt - last.readAt;
  if (elapsedMs < RATE_INTERVAL_MIN_MS) return { ...before, reading, highestMbps };
  const rate = (way: 'rx' | 'tx'): number => (8000 * (bytes[way] - last[way])) / elapsedMs;
  return { ...next, bitsPerSecond: { rx: rate('rx'), tx: rate('tx') } };
}

/**
 * Names a neighbor as the switch only if it is the sole candidate. A node of the cluster is none, although its lldpd is
 * heard over a direct cable or an unmanaged switch.
 */
function withSwitchPort(context: HealthContextWithoutActions, reading: DeviceReading): DeviceReading {
  const { neighbor, neighbors = neighbor ? [neighbor] : [], ...rest } = reading;
  const candidates = neighbors.filter((it) => !isClusterNode(context, it));
  if (candidates.length === 0) return rest;
  if (candidates.length === 1) return { ...rest, neighbor: candidates[0]! };
  const names = [...new Set(candidates.map((it) => it.switch))].sort();
  return { ...rest, candidates: names.slice(0, CANDIDATES_MAX) };
}

function isClusterNode({ env, state }: HealthContextWithoutActions, neighbor: SwitchPort): boolean {
  const isNamed = ({ name }: { name: string }): boolean => `${neighbor.switch}.`.startsWith(`${name}.`);
  return env.cluster.nodes.some(isNamed) || Object.values(state.macs).includes(neighbor.chassisId);
}

/** Updates the details of a local NIC that peers receive, after a reading or a change of its addresses. */
export function updateSharedLinkDetails(context: HealthContextWithoutActions, nic: string): void {
  const { env, state } = context;
  const link = state.links.own[nic];
  if (link === undefined) return;
  const shared: SharedLinkDetails = describeLink(link, false);
  const addresses = env.host[nic]?.addresses ?? [];
  if (addresses.some(isMovableAddress)) shared.isActive = true;
  const { bond, ports } = bondStatus(env, state.nics[nic]!);
  if (bond && ports) {
    shared.bond = {
      name: bond.name,
      mode: bond.mode,
      ...(bond.minLinks && { minLinks: bond.minLinks }),
      members: ports,
    };
  }
  if (isDeepEqual(shared, link.shared)) return;
  link.shared = shared;
  reportLinkDetailsSoon(context);
}

/** Passes the latest states of the bonds' ports on to the peers. */
export function shareBondPorts(context: HealthContextWithoutActions, nics: readonly string[]): void {
  for (const nic of nics) {
    if (context.env.host[nic]?.bond === undefined) continue;
    // The verdicts do not depend on the driver's readings, and so do not wait for one.
    context.state.links.own[nic] ??= { device: { reading: { name: nic, ifindex: 0 }, highestMbps: 0 }, shared: {} };
    updateSharedLinkDetails(context, nic);
  }
}

export function describeLink({ device, ports }: OwnLinkState, withErrors: boolean): LinkDetails {
  const describe = ({ reading: { speedMbps, duplex, errors, neighbor, candidates } }: DeviceState): LinkDetails => ({
    ...(speedMbps !== undefined && { speedMbps }),
    ...(duplex && { duplex }),
    ...(withErrors && errors && { errors }),
    ...(neighbor && { neighbor }),
    ...(candidates && { candidates }),
  });
  return {
    ...describe(device),
    ...(ports && { ports: Object.fromEntries(ports.map((port) => [port.reading.name, describe(port)])) }),
  };
}

/** Forgets the NICs and nodes that a new configuration no longer has. */
export function retainConfiguredLinks(context: HealthContext): void {
  const { state } = context;
  const { own, peers, schedules } = state.links;
  retainEntries(own, (nic) => nic in state.nics);
  for (const byNode of [peers, schedules]) retainEntries<unknown>(byNode, (node) => node in state.peers);
  for (const [node, nics] of Object.entries(peers)) retainEntries(nics, (nic) => nicKey(node, nic) in state.netOf);
  updateSpeedAlarms(context);
}
