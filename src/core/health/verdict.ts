/** What is decided of a NIC: entered only through `become`, which keeps the journal. */
import type { Cause } from '../cause.js';
import type { Net } from '../config/cluster.js';
import type { HealthReason, NicHealth } from '../status.js';
import { record } from '../journal.js';
import { countDown } from './flap.js';
import type { NicState, Verdict } from './nic-state.js';
import type { Context } from './state.js';

const RANK_SUSPECT = 3;
const RANK_DOWN = 4;

function rankOf(health: NicHealth, reason: HealthReason | undefined): number {
  if (health === 'down') return RANK_DOWN;
  if (health === 'suspect') return RANK_SUSPECT;
  if (reason === undefined) return 0;
  return reason === 'unproven' ? 1 : 2;
}

/** `up`, `up split`, `suspect missed`, `down carrier`. */
export function describe({ health, reason }: Pick<Verdict, 'health' | 'reason'>): string {
  return reason === undefined ? health : `${health} ${reason}`;
}

/** Returns whether anything changed. */
export function become(
  context: Context,
  net: Net,
  nic: NicState,
  health: NicHealth,
  reason: HealthReason | undefined,
  cause: Cause,
  evidence: Record<string, unknown>,
): boolean {
  const { now, out } = context;
  const old = nic.verdict;
  if (old.health === health && old.reason === reason) return false;
  const { holdUntil } = old;
  const since = old.health === health ? old.since : now;
  nic.verdict = { health, ...(reason === undefined ? {} : { reason }), since, rank: rankOf(health, reason), holdUntil };
  const from = describe(old);
  const to = describe(nic.verdict);
  const entry = { at: now, event: 'nic-health', net: nic.net, nic: nic.nic, from, to, cause, evidence } as const;
  out.push({ kind: 'journal', entry });
  record(context, nic.nic, `${nic.nic}: ${from} → ${to}`, cause, evidence);
  // One that was never up again has not failed again.
  const isRelapse = old.reason === 'waiting' && reason !== 'carrier';
  if (health === 'down' && old.health !== 'down' && !isRelapse) countDown(context, net, nic);
  return true;
}
