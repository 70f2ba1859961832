/** Turns the networks of this host into those of a link monitor. The functions are pure. */

import type { DiscoveredNet, HostNetworkSurvey } from './survey.js';

/** A network that the file already has. `primary` is this host's interface there, if it has one. */
export interface NamedNet {
  net: string;
  primary?: string;
}

/** Names the networks `net1`, `net2` and so on. An interface that is in `present` keeps its network, and no other takes that name. */
export function nameWatchedNets(nets: readonly DiscoveredNet[], present: readonly NamedNet[]): DiscoveredNet[] {
  const names = Array.from({ length: present.length + nets.length }, (_, i) => `net${i + 1}`);
  const free = names.filter((name) => !present.some(({ net }) => net === name));
  return nets.map((net) => ({
    ...net,
    watchedAs: present.find(({ primary }) => primary === net.primary)?.net ?? free.shift()!,
  }));
}

/** Removes what would let batond change the host: the steering of bonds and, unless they are wanted, the standby interfaces. */
export function forMonitor(
  { nets, notes }: HostNetworkSurvey,
  takesSpares: boolean,
  present: readonly NamedNet[] = [],
): HostNetworkSurvey {
  const passive = nets.map(({ steering: _, standby, ...net }) => ({ ...net, standby: takesSpares ? standby : [] }));
  return { nets: nameWatchedNets(passive, present), notes };
}
