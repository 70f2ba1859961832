/**
 * Keeps the addresses off a standby interface on which the host's firewall would not block what it blocks on the primary.
 * The node then behaves like one without that standby. The verdict can be needless, so it applies only if another node can
 * take over, and it never takes the addresses off an interface that has them.
 */

import type { NodeNet } from '../../../base/cluster.js';
import type { NodeEnvironment } from '../../environment.js';
import { configuredNicNames } from '../../health/interfaces/nic-index.js';
import type { FirewallGap } from '../../input.js';
import type { AlarmFacts } from '../../reporting/alarm.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';

export function recordFirewallGaps({ state }: TakeoverContext, gaps: FirewallGap[]): void {
  state.firewallGaps = gaps;
  for (const net of Object.values(state.nets)) net.dirty = true;
}

/** Returns whether the network's addresses must not move to that interface. */
export function isExcludedByFirewall(context: TakeoverContext, own: NodeNet, nic: string): boolean {
  return findGap(context, own, nic) !== undefined && useOfStandby(context, own, nic) === 'excluded';
}

/** Raises an alarm for each standby with a gap, and clears the others. */
export function reportFirewallGaps(context: TakeoverContext): void {
  const { env, state } = context;
  if (state.firewallGaps === undefined) return;
  for (const nic of configuredNicNames(env.self)) {
    const own = env.self.nets.find((it) => findGap(context, it, nic) !== undefined);
    if (own === undefined) {
      clearTakeoverAlarm(context, `standby-firewall ${nic}`);
      continue;
    }
    const { primary, rule } = findGap(context, own, nic)!;
    const facts = { net: own.net, nic, primary, rule, use: useOfStandby(context, own, nic) };
    raiseTakeoverAlarm(context, `standby-firewall ${nic}`, 'standby-firewall', facts);
  }
  if (state.firewallGaps.length === 0) delete state.firewallGaps;
}

/** A gap may have been found under an earlier configuration. */
function findGap({ state }: TakeoverContext, own: NodeNet, nic: string): FirewallGap | undefined {
  return state.firewallGaps?.find(
    (it) => it.primary === own.primary && it.standby === nic && own.standby.includes(nic),
  );
}

function useOfStandby(
  { env, state }: TakeoverContext,
  own: NodeNet,
  nic: string,
): AlarmFacts['standby-firewall']['use'] {
  if (state.nets[own.net]?.active === nic) return 'active';
  return isReplaceable(env) ? 'excluded' : 'kept';
}

function isReplaceable({ cluster, self }: NodeEnvironment): boolean {
  const packages = cluster.packages.filter(({ nodes }) => nodes.includes(self.name));
  return packages.length > 0 && packages.every(({ nodes }) => nodes.length > 1);
}
