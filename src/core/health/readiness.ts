/** Updates whether each standby NIC would work if it were needed now and, if not, the reasons. */
import type { NodeNet } from '../../config/cluster.js';
import type { NicObservation } from '../input.js';
import type { NodeEnvironment } from '../environment.js';
import { clearAlarm, raiseAlarm } from '../journal.js';
import { isMovableAddress } from '../movable-address.js';
import type { NetState, NicState } from './nic-state.js';
import { isLinkLocal } from './target-frames.js';
import { verdictLabel, describeNicHealth } from './verdict.js';
import type { HealthContext } from './state.js';

export function updateStandbyNicReadiness(context: HealthContext, net: NetState): void {
  const { env, state, now, out } = context;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic.role === 'primary' || nic.link === 'unseen') continue;
    const why = notReadyReasons(env, nic);
    if (why.join() === nic.readiness.join()) continue;
    const from = describeReadiness(nic.readiness);
    nic.readiness = why;
    const about = { net: net.name, nic: name };
    const to = describeReadiness(why);
    const cause = why.length === 0 ? 'ready' : 'unfit';
    out.push({ kind: 'journal', entry: { at: now, event: 'readiness', ...about, from, to, cause, evidence: { why } } });
    const key = `unfit ${name}`;
    const problems = why.map((it) =>
      it === verdictLabel(nic.verdict) ? `it is ${describeNicHealth(nic.verdict)}` : it,
    );
    if (why.length === 0) clearAlarm(context, key);
    else
      raiseAlarm(
        context,
        key,
        'standby-unfit',
        `standby interface ${name} is not ready: ${problems.join('; ')}`,
        about,
      );
  }
}

function describeReadiness(why: string[]): string {
  return why.length === 0 ? 'ready' : why.join(', ');
}

/** Returns the reasons why a standby is not ready, across all networks that it serves. */
function notReadyReasons(env: NodeEnvironment, nic: NicState): string[] {
  const { health, reason } = nic.verdict;
  // One missed test frame does not make the standby unready, because the fast testing that follows decides within one
  // measurement window whether the NIC has failed.
  const why = health === 'up' || reason === 'missed' ? [] : [verdictLabel(nic.verdict)];
  const standby = env.host[nic.nic];
  if (standby === undefined) return why;
  const served = env.self.nets.filter((part) => part.standby.includes(nic.nic));
  for (const part of served) why.push(...mismatchesWithPrimary(env, part, standby));
  // An address is unexpected only if it belongs to none of the networks that the standby serves.
  const [first = [], ...rest] = served.map((part) => foreignAddresses(part, env.host[part.primary], standby));
  const foreign = first.filter((address) => rest.every((each) => each.includes(address)) && !isVirtualIp(env, address));
  if (foreign.length > 0) why.push(`it has an unexpected address (${foreign.join(', ')})`);
  return [...new Set(why)];
}

/**
 * Returns whether the address is a virtual IP. Those are not reported as unexpected on a standby NIC, because baton
 * adds and removes them itself, and during a failback one stays there a moment longer than the node's own address.
 */
function isVirtualIp({ cluster }: NodeEnvironment, address: string): boolean {
  return cluster.packages.some(({ resources }) =>
    resources.some((it) => it.kind === 'address' && it.address.address === address),
  );
}

function mismatchesWithPrimary(env: NodeEnvironment, file: NodeNet, standby: NicObservation): string[] {
  const why: string[] = [];
  const primary = env.host[file.primary];
  if (primary !== undefined) why.push(...differences(primary, standby));
  const carried = [...(primary?.addresses ?? []), ...file.addresses.map((it) => ({ ...it, local: it.address }))];
  if (carried.some(({ family, local }) => family === 6 && !isLinkLocal(local))) why.push(...withoutIpv6(standby));
  return why;
}

function differences(primary: NicObservation, standby: NicObservation): string[] {
  const why: string[] = [];
  if (standby.mtu !== primary.mtu) why.push(`its MTU is ${standby.mtu} instead of ${primary.mtu}`);
  if (standby.linkType !== primary.linkType)
    why.push(`its link type is ${standby.linkType} instead of ${primary.linkType}`);
  if (standby.master !== primary.master)
    why.push(
      standby.master === undefined ? `it is not a member of ${primary.master}` : `it is a member of ${standby.master}`,
    );
  return why;
}

function withoutIpv6(standby: NicObservation): string[] {
  const off = Object.entries(standby.settings).some(
    ([name, value]) => name.endsWith('disable_ipv6') && value.trim() === '1',
  );
  if (off) return ['disable_ipv6 is set'];
  const linkLocal = standby.addresses.some(({ family, local }) => family === 6 && isLinkLocal(local));
  return linkLocal ? [] : ['it has no IPv6 link-local address'];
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
