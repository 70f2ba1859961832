/**
 * Looks up this node's configured networks and NICs. It also determines the local NIC on which a network's virtual
 * IPs belong.
 */

import type { ClusterNode, Net, NodeNet } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Input, NicObservation } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { addressKey } from '../nic-config/identity.js';
import { nextActiveNic } from '../switch/progress.js';

export const primaryAndStandbyNics = memoizeByObject((own: NodeNet): readonly string[] => [
  own.primary,
  ...own.standby,
]);
const netsByNic = memoizeByObject(({ nets }: ClusterNode) => {
  const byNic = new Map<string, NodeNet[]>();
  for (const own of nets) {
    for (const nic of primaryAndStandbyNics(own)) byNic.getOrInsert(nic, []).push(own);
  }
  return byNic;
});

/** Returns the networks that a NIC belongs to. Two networks may share a standby. */
export function netsOfNic(self: ClusterNode, nic: string): readonly NodeNet[] {
  return netsByNic(self).get(nic) ?? [];
}

/**
 * Returns the networks that an input may affect. Frames and echo replies are frequent, and affect only the networks of
 * their NIC.
 */
export function netsAffectedByInput(self: ClusterNode, input: Input): readonly NodeNet[] {
  return input.kind === 'frame-received' || input.kind === 'echo-answered' ? netsOfNic(self, input.nic) : self.nets;
}

export function primaryNicNames(self: ClusterNode): string[] {
  return self.nets.map((own) => own.primary);
}

export function findNetConfig(env: NodeEnvironment, name: string): Net | undefined {
  return env.cluster.nets.find((net) => net.name === name);
}

/** Returns the observations of the network's existing NICs, except `target`. */
export function otherObservedNics(env: NodeEnvironment, own: NodeNet, target: string): NicObservation[] {
  return primaryAndStandbyNics(own)
    .filter((nic) => nic !== target)
    .flatMap((nic) => env.host[nic] ?? []);
}

/**
 * Describes a NIC that is a port of a bridge, bond or team, and so cannot hold usable addresses. Returns null for any
 * other NIC, including one in a VRF.
 */
export function describePortMembership(observed: NicObservation): string | null {
  if (observed.master === undefined || observed.masterKind === 'vrf') return null;
  return `is a port of the ${observed.masterKind ?? 'device'} ${observed.master}`;
}

/**
 * Returns the local NIC on which the network's virtual IPs belong. During an interface failover, it is the
 * destination NIC.
 */
export function activeNicForNet({ env, state }: Pick<TakeoverContext, 'env' | 'state'>, net: string): string | null {
  const known = state.nets[net];
  if (known === undefined) return null;
  const nic = nextActiveNic(known);
  const observed = env.host[nic];
  return observed !== undefined && describePortMembership(observed) === null ? nic : null;
}

/** Returns the keys (`addressKey`) of the addresses that the configuration gives this node on the network. */
export function configuredAddressKeys({ addresses }: NodeNet): string[] {
  return addresses.map(({ family, address: local, prefixLength }) =>
    addressKey({ family, local, prefixLength, scope: 0, flags: 0 }),
  );
}
