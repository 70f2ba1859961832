/** Updates whether each standby NIC would work if it were needed now and, if not, the reasons. */

import type { NodeNet } from '../../../base/cluster.js';
import { isDeepEqual } from '../../../base/equality.js';
import { isLinkLocal } from '../../../base/ip.js';
import type { NodeEnvironment } from '../../environment.js';
import type { CarrierDependence, NicObservation } from '../../input.js';
import { hidesAdvertisedGateway } from '../../io/advertised-gateway.js';
import { isMovableAddress } from '../../io/movable-address.js';
import { clearAlarm, logEvent, raiseAlarm } from '../../reporting/journal.js';
import type { StandbyFault } from '../../reporting/status-details.js';
import type { HealthContext } from '../state.js';
import type { NetState, NicState } from './nic-state.js';

type Host = Pick<NodeEnvironment, 'cluster' | 'self' | 'host'>;

export function updateStandbyNicReadiness(context: HealthContext, net: NetState): void {
  const { env, state } = context;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic.role === 'primary' || nic.link === 'unseen') continue;
    const faults = [...findStandbyFaults(env, nic), ...carrierFaults(context, name)];
    if (isDeepEqual(faults, nic.readiness)) continue;
    const [before, why] = [nic.readiness.map(env.wording.standbyFault), faults.map(env.wording.standbyFault)];
    nic.readiness = faults;
    const about = { net: net.name, nic: name };
    const [from, to] = [before.join(', ') || 'ready', why.join(', ') || 'ready'];
    logEvent(context, {
      event: 'readiness',
      ...about,
      from,
      to,
      cause: why.length === 0 ? 'ready' : 'unfit',
      evidence: { why },
    });
    if (faults.length === 0) clearAlarm(context, `unfit ${name}`);
    else raiseAlarm(context, `unfit ${name}`, 'standby-unfit', { ...about, faults });
  }
}

export function recordCarrierDependences(context: HealthContext, dependences: CarrierDependence[]): void {
  context.state.carrierDependences = dependences;
  for (const net of Object.values(context.state.nets)) updateStandbyNicReadiness(context, net);
}

function carrierFaults({ env, state }: HealthContext, nic: string): StandbyFault[] {
  return (state.carrierDependences ?? [])
    .filter(({ primary }) => env.self.nets.some((own) => own.primary === primary && own.standby.includes(nic)))
    .map((dependence) => ({ code: 'needs-carrier', ...dependence }));
}

/** Returns the reasons why a standby is not ready, across all networks that it serves. */
export function findStandbyFaults(env: Host, nic: NicState): StandbyFault[] {
  const { health, reason } = nic.verdict;
  // One missed test frame does not make the standby unready, because the fast testing that follows decides within one
  // measurement window whether the NIC has failed.
  const why: StandbyFault[] =
    health === 'up' || reason === 'missed' ? [] : [{ code: 'health', health, ...(reason && { reason }) }];
  const standby = env.host[nic.nic];
  if (standby === undefined) return why;
  const served = env.self.nets.filter((part) => part.standby.includes(nic.nic));
  for (const part of served) why.push(...mismatchesWithPrimary(env, part, standby));
  // An address is unexpected only if it belongs to none of the networks that the standby serves.
  const [first = [], ...rest] = served.map((part) => foreignAddresses(part, env.host[part.primary], standby));
  const foreign = first.filter((address) => rest.every((each) => each.includes(address)) && !isVirtualIp(env, address));
  if (foreign.length > 0) why.push({ code: 'unexpected-address', addresses: foreign });
  return why.filter((fault, i) => why.findIndex((it) => isDeepEqual(it, fault)) === i);
}

/**
 * Returns whether the address is a virtual IP. Those are not reported as unexpected on a standby NIC, because baton
 * adds and removes them itself, and during a failback one stays there a moment longer than the node's own address.
 */
function isVirtualIp({ cluster }: Host, address: string): boolean {
  return cluster.packages.some(({ resources }) =>
    resources.some((it) => it.kind === 'address' && it.address.address === address),
  );
}

function mismatchesWithPrimary(env: Host, file: NodeNet, standby: NicObservation): StandbyFault[] {
  const why: StandbyFault[] = [];
  const primary = env.host[file.primary];
  if (primary !== undefined) why.push(...differences(primary, standby));
  if (primary?.routes.some(hidesAdvertisedGateway)) why.push({ code: 'hidden-gateway' });
  const carried = [...(primary?.addresses ?? []), ...file.addresses.map((it) => ({ ...it, local: it.address }))];
  if (carried.some(({ family, local }) => family === 6 && !isLinkLocal(local))) why.push(...withoutIpv6(standby));
  return why;
}

function differences(primary: NicObservation, standby: NicObservation): StandbyFault[] {
  const why: StandbyFault[] = [];
  if (standby.mtu !== primary.mtu) why.push({ code: 'mtu', found: standby.mtu, expected: primary.mtu });
  if (standby.linkType !== primary.linkType) {
    why.push({ code: 'link-type', found: standby.linkType, expected: primary.linkType });
  }
  if (standby.master !== primary.master) {
    why.push(
      standby.master === undefined
        ? { code: 'not-member', master: primary.master! }
        : { code: 'member', master: standby.master },
    );
  }
  return why;
}

function withoutIpv6(standby: NicObservation): StandbyFault[] {
  const off = Object.entries(standby.settings).some(
    ([name, value]) => name.endsWith('disable_ipv6') && value.trim() === '1',
  );
  if (off) return [{ code: 'ipv6-disabled' }];
  const linkLocal = standby.addresses.some(({ family, local }) => family === 6 && isLinkLocal(local));
  return linkLocal ? [] : [{ code: 'no-link-local' }];
}

/**
 * Returns the standby's addresses that should not be there. After an interface failover it rightly has the network's
 * configured and learned addresses, and the primary then has none.
 */
function foreignAddresses(file: NodeNet, primary: NicObservation | undefined, standby: NicObservation): string[] {
  const own = new Set(file.addresses.map(({ address }) => address));
  const global = (nic: NicObservation | undefined): string[] =>
    (nic?.addresses ?? []).filter(isMovableAddress).map(({ local }) => local);
  const here = global(standby);
  const carriesNet = global(primary).length === 0 && (own.size === 0 || here.some((local) => own.has(local)));
  return carriesNet ? [] : here.filter((local) => !own.has(local));
}
