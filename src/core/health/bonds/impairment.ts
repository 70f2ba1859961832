/** Compares an LACP bond that has a dead member with the peers. With `bondPorts: steer`, the packages may then leave the node. */

import type { PortVerdict } from '../../reporting/bond-status.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import type { LossyNet } from '../quality/state.js';
import type { HealthContextWithoutActions, HealthState } from '../state.js';
import { freshSenders } from './member-polls.js';
import { portsInRole } from './state.js';

/** Returns null unless every usable NIC of this node on the network is an impaired bond. */
export function lossByBondMembers(context: HealthContextWithoutActions, net: NetState): LossyNet | null {
  const { env, state } = context;
  const { bondPorts, quality } = bridgedNetConfig(env, net.name);
  if (bondPorts !== 'steer' || quality?.reportOnly) return null;
  const usable = net.nics.map((name) => state.nics[name]!).filter(({ verdict }) => verdict.health !== 'down');
  if (usable.length === 0 || !usable.every(isImpairedBond)) return null;
  const clean = net.members.filter((it) => it.node !== env.self.name && hasShownToBeClean(context, net, usable, it));
  return { isLossy: true, cleaner: [...new Set(clean.map(({ node }) => node))] };
}

function isImpairedBond({ bond }: NicState): boolean {
  if (bond?.observed.mode !== 'lacp') return false;
  return portsInRole(bond, 'active').some(({ verdict }) => dropsData(verdict));
}

function dropsData(verdict: PortVerdict | undefined): boolean {
  return verdict?.reason === 'mute' || verdict?.reason === 'deaf';
}

/** Returns whether a member of this node drops data, or is about to get that verdict, while a peer's bond on that network is clean. */
export function hasWorseBondThanPeer({ nics }: HealthState): boolean {
  return Object.values(nics).some(({ bond }) => {
    if (bond?.polls === undefined || !freshSenders(bond.polls).some(({ isClean }) => isClean)) return false;
    return portsInRole(bond, 'active').some(
      ({ verdict, pending }) => dropsData(verdict) || dropsData(pending?.finding),
    );
  });
}

/**
 * One switch can break a member of every node, and the nodes find that at different times. It is therefore not enough that a
 * peer's LACP bond has no failed member. Its polls must say that it is clean.
 */
function hasShownToBeClean(
  { env, state }: HealthContextWithoutActions,
  net: NetState,
  bonds: readonly NicState[],
  { node, nic, key }: NetState['members'][number],
): boolean {
  const details = state.links.peers[node]?.[nic];
  if (state.peers[node]?.health !== 'alive') return false;
  if (details?.bond?.mode === 'lacp' || bonds.some(({ bond }) => bond?.polls?.senders[key] !== undefined)) {
    const senders = bonds.flatMap(({ bond }) => (bond?.polls ? freshSenders(bond.polls) : []));
    return senders.some((it) => it.node === node && it.nic === nic && it.isClean);
  }
  return bridgedNetConfig(env, net.name).targets.length > 0 && net.reports[key]?.target === 'answers';
}
