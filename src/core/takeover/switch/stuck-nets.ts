/** Decides which networks cannot leave their failed interface, although another of their interfaces works. */

import type { NodeNet } from '../../../base/cluster.js';
import type { TakeoverContext } from '../context.js';
import { primaryAndStandbyNics } from '../host/own-nets.js';
import { FAILED_NIC_RETRY_DELAY_MS, reasonNicCannotTakeAddresses } from './nic-selection.js';
import { isNetBusy } from './progress.js';
import type { NetState } from './state.js';

/** Returns the failed interface of each such network. `wasStuck` gives the previous answer for a network. */
export function findStuckNets(context: TakeoverContext, wasStuck: (net: string) => boolean): Record<string, string> {
  const failedNics: Record<string, string> = {};
  for (const own of context.env.self.nets) {
    const net = context.state.nets[own.net];
    if (net !== undefined && isStuck(context, own, net, wasStuck)) failedNics[own.net] = net.active;
  }
  return failedNics;
}

function isStuck(context: TakeoverContext, own: NodeNet, net: NetState, wasStuck: (net: string) => boolean): boolean {
  if (context.verdict(net.active).health !== 'down') return false;
  const working = primaryAndStandbyNics(own).filter((nic) => context.verdict(nic).health !== 'down');
  if (working.length === 0) return false;
  if (net.evaluation.unsuitable !== null) return true;
  // The operator has asked that the addresses stay on this very interface.
  if (net.evaluation.refused === 'locked') return false;
  // Another attempt at a move that has failed proves nothing until it succeeds.
  if (isNetBusy(net) && wasStuck(own.net)) return true;
  if (context.now < net.outcomes.retryAt) return true;
  return working.every((nic) => reasonNicCannotTakeAddresses(context, own, nic, FAILED_NIC_RETRY_DELAY_MS) !== null);
}
