/**
 * Defines the input for planning an address move, and the plan under construction: its steps so far, each with the step
 * that undoes it.
 */

import type { IpPrefix } from '../../../base/cluster.js';
import type { KernelNetworkChange } from '../../action.js';
import type { NicObservation } from '../../input.js';
import type { OwnedResources } from '../host/owned-resources.js';
import type { NicConfig } from '../nic-config/nic-config.js';

export interface AddressMovePlanInput {
  /** The interface configuration to apply, with address and route lifetimes as of now. */
  nicConfig: NicConfig;
  /** The primary interface. The routes and labels in `nicConfig` are written as they would be on this interface. */
  home: string;
  target: NicObservation;
  /** The network's other interfaces on this node that currently exist. */
  others: readonly NicObservation[];
  /**
   * The network's interfaces that have disappeared, or were perhaps only renamed. The netlink worker deletes their
   * remaining addresses if it can still find them.
   */
  gone: readonly string[];
  /** All other observed interfaces, of any network. The plan must not affect their routes. */
  beside: readonly NicObservation[];
  /** The shared standby interfaces that carry another network, or are about to. */
  usedByOtherNets?: readonly string[];
  ownedResources: OwnedResources;
  /** The network's virtual IPs, which follow in a change of their own. */
  virtualIps?: readonly IpPrefix[];
  /** Whether the kernel should repeat duplicate address detection for IPv6 addresses that another host also used. */
  asksAgain: boolean;
  /**
   * Whether `ifup` may run on the primary. A standby then gets its routes with a higher metric, so that the script's
   * `ip route add` does not fail.
   */
  expectsIfup?: boolean;
}

export class KernelChangePlan {
  readonly steps: KernelNetworkChange[] = [];
  readonly undo: KernelNetworkChange[] = [];

  push(step: KernelNetworkChange, undo: KernelNetworkChange): void {
    this.steps.push(step);
    this.undo.push(undo);
  }
}
