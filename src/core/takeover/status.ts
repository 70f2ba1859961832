/**
 * Builds the takeover stage's part of the node status: each network's active NIC, the addresses on each NIC, and the
 * state of the gate.
 */

import { heldNic, type Avoidance } from '../../base/avoidance.js';
import type { Package } from '../../base/cluster.js';
import { withZone } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import { configuredNicNames } from '../health/interfaces/nic-index.js';
import type { ClusterState } from '../membership/replication/cluster-state.js';
import type { LocalServiceFacts } from '../reporting/availability.js';
import type {
  Alarm,
  DecisionExplanation,
  NetStatus,
  NicStatus,
  NodeStatus,
  PackageStatus,
  ProgramStatus,
} from '../status.js';
import { floatingAddressesOnNic } from './floating/floating.js';
import { gateStatus, isGateRefused } from './floating/gate-request.js';
import { isUnanswerable } from './floating/reply-route.js';
import { primaryAndStandbyNics } from './host/own-nets.js';
import { addressKey } from './nic-config/identity.js';
import { buildProgramStatuses, programStatuses } from './program/status.js';
import { lastDrainStatuses } from './relay/drain-result.js';
import { drainStatuses } from './relay/drain.js';
import type { TakeoverState } from './state.js';
import { pendingChange } from './switch/progress.js';

type MovedNic = Pick<NicStatus, 'carrying' | 'locked' | 'macs'>;

export interface TakeoverStatus {
  alarms: Alarm[];
  avoided: Avoidance[];
  decisions: DecisionExplanation[];
  nics: Record<string, MovedNic>;
  nets: Record<string, Pick<NetStatus, 'carrier' | 'switching' | 'switches'>>;
  dropped: Record<string, number>;
  gate: NodeStatus['gate'];
  programs: Record<string, ProgramStatus[]>;
  drains: Record<string, PackageStatus['drain']>;
  lastDrains: Record<string, PackageStatus['lastDrain']>;
}

export function status(
  env: NodeEnvironment,
  state: TakeoverState,
  now: Ms,
  clusterState: ClusterState | null,
): TakeoverStatus {
  return {
    alarms: Object.values(state.alarms),
    avoided: Object.entries(state.unfit).flatMap(([nic, hold]) =>
      heldNic('switch-failed', { node: env.self.name, nic }, hold, now),
    ),
    decisions: state.decisions,
    nics: Object.fromEntries(configuredNicNames(env.self).map((nic) => [nic, nicStatus(env, state, nic)])),
    nets: Object.fromEntries(
      Object.values(state.nets).map((net) => [
        net.net,
        { carrier: net.active, switching: pendingChange(net)?.kind === 'switch', switches: net.outcomes.switches },
      ]),
    ),
    dropped: { ...state.dropped, ...state.announcer.dropped },
    programs: buildProgramStatuses(env, state.programs, now),
    drains: drainStatuses(env, state.relays, clusterState, now),
    lastDrains: lastDrainStatuses(state, clusterState, now),
    gate: gateStatus({ env, state }, now),
  };
}

function nicStatus(env: NodeEnvironment, state: TakeoverState, nic: string): MovedNic {
  const nets = env.self.nets.filter((own) => primaryAndStandbyNics(own).includes(nic));
  const keys = new Set(nets.flatMap((own) => state.nets[own.net]?.nicConfig.addresses.map(addressKey) ?? []));
  const there = env.host[nic]?.addresses.filter((address) => keys.has(addressKey(address))) ?? [];
  const own = there.map(({ local, prefixLength }) => `${local}/${prefixLength}`);
  const floating = floatingAddressesOnNic(
    { env },
    nic,
    nets.map(({ net }) => net),
  );
  const carrying = [...own, ...floating];
  const locked = state.locks[nic];
  const macs = macsOn(env, state, nic);
  return { carrying, ...(locked && { locked }), ...(macs.length > 0 && { macs }) };
}

/** Returns the movable MAC addresses that are on this NIC or belong there. */
function macsOn(env: NodeEnvironment, state: TakeoverState, nic: string): NonNullable<NicStatus['macs']> {
  const tests = Object.values(state.floating.macTests.own).filter((test) => test.nic === nic);
  const floating = tests
    .filter(({ of }) => of === 'floating')
    .map(({ mac, use }) => ({ mac, of: 'floating', use }) as const);
  const observed = env.host[nic];
  const nets = Object.entries(state.nets).filter(
    ([, net]) => nic in net.mac.originals && net.mac.originals[nic]?.mac !== observed?.mac,
  );
  const moved = nets.flatMap(([name]) =>
    observed ? ({ mac: observed.mac, of: 'net', net: name, use: 'mac' } as const) : [],
  );
  return [...floating, ...moved];
}

/** Returns what only the active node knows about a package's service. It is much cheaper than `status`. */
export function localServiceFacts(
  env: NodeEnvironment,
  state: TakeoverState,
  now: Ms,
  pkg: Package,
): Omit<LocalServiceFacts, 'lacksDefaultRoute' | 'isProbablyCutOff'> {
  const ids = pkg.resources.flatMap((it) => (it.kind === 'address' ? withZone(it.address.address, it.net) : []));
  const programState = state.programs[pkg.name];
  return {
    isGateBlocked: ids.length > 0 && isGateRefused(state.floating.gate) && gateStatus({ env, state }, now) === 'closed',
    cannotAnswer: ids.some((id) => isUnanswerable(state, id, now)),
    isContested: ids.some((id) => state.floating.rivals[id]?.involvesForeignHost),
    programs: programState && programStatuses(env, pkg, programState, now),
  };
}
