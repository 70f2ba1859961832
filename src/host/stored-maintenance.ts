/** Reads from the state directory of a stopped batond whether its cluster was in maintenance mode. */

import { readDurableState } from '../../drivers/linux/storage/state-store.js';
import { parseDurableRecord } from '../core/membership/replication/durable.js';

export function wasInMaintenance(stateDir: string): boolean {
  return parseDurableRecord(readDurableState(stateDir).durable)?.document?.orders.kept?.phase === 'on';
}
