/** Migrates what version 0.1.0 recorded. */

import type { NodeState } from '../../../core/node.js';
import type { SysctlChange } from '../../../core/takeover/host/settings.js';
import type { KernelChangeRequester, DaemonShutdownCleanup } from '../../../core/takeover/state.js';
import { move, take } from './fields.js';

/** Renames the fields that only 0.1.0 recorded under other names. */
export function renameFieldsOf010({ takeover, placement, membership }: NodeState): void {
  for (const net of Object.values(takeover.nets)) move(net, 'carrier', 'active');
  move(takeover.floating, 'trials', 'macTests');
  move(takeover.floating, 'stand', 'lastPermission');
  move(takeover.floating, 'posted', 'ordered');
  if ((takeover.stopping?.phase as string) === 'departing') takeover.stopping!.phase = 'leaving';
  if (placement.leaving) move(placement.leaving, 'departed', 'mayGo');
  move(membership.election, 'beatAt', 'roundAt');
  move(membership.election, 'beatWanted', 'roundWanted');
}

/**
 * The state format of earlier versions, in which each component that waited for a kernel change stored that change's ID
 * itself instead of in one shared table.
 */
interface OldPendingChanges {
  settings: Record<number, SysctlChange[]>;
  nets: Record<string, { change: { id: number } | null; following: Waiting | null }>;
  floating: { changes: number[]; clearing?: number[]; macvlans: Record<string, Waiting> };
  stopping: { id: number | null; cleaned: DaemonShutdownCleanup | null } | null;
}

interface Waiting {
  change: number | null;
}

export function gatherPending(takeover: object): void {
  const { settings, nets, floating, stopping } = takeover as OldPendingChanges;
  const pending: Record<number, KernelChangeRequester> = {};
  const wait = (id: number | null | undefined, asker: KernelChangeRequester): void => {
    if (id != null) pending[id] = asker;
  };
  for (const [id, records] of Object.entries(settings)) wait(Number(id), { for: 'settings', records });
  for (const [net, { change, following }] of Object.entries(nets)) {
    wait(change && take(change, 'id'), { for: 'net', net });
    wait(following?.change, { for: 'mac', net });
    if (following) Object.assign(following, { isMoving: take(following, 'change') !== null });
  }
  const { changes, clearing = [], macvlans } = floating;
  for (const id of changes) wait(id, { for: 'floating' });
  for (const id of clearing) wait(id, { for: 'leftovers', of: 'former-file' });
  for (const [name, known] of Object.entries(macvlans)) {
    // Earlier versions used an empty name for the pending change that cleans up macvlans left over from a previous
    // configuration.
    wait(known.change, name === '' ? { for: 'leftovers', of: 'macvlans' } : { for: 'macvlan', name });
    Object.assign(known, { isChanging: take(known, 'change') !== null });
  }
  delete macvlans[''];
  if (stopping?.cleaned) wait(stopping.id, { for: 'stop', ...stopping.cleaned });
  Object.assign(takeover, { pending });
  take(takeover, 'settings');
  take(floating, 'changes');
  take(floating, 'clearing');
}
