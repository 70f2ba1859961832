/**
 * A program for a scratch network namespace. It reads a `GateConfig` as JSON from standard input, creates that gate,
 * writes a lease and the rules of a relayed move, and prints a `GateTrialResult` as JSON.
 */

import { json } from 'node:stream/consumers';
import { NftTransactionError } from '../netlink/batch.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import type { GateConfig } from './gate-port.js';
import { GateTableWriter } from './gatekeeper.js';

/** `gate` and `relays` are the reasons for a refusal, or null. */
export interface GateTrialResult {
  gate: string | null;
  relays: string | null;
  /** Whether the kernel knows the rules of a relay, but does not permit them here. */
  areRelaysForbidden?: boolean;
}

/** These times are long, so that a busy host does not fail the trial. */
const TOKEN_MS = 10_000;
const LEASE_MS = 60_000;

const config = (await json(process.stdin)) as GateConfig;
const result: GateTrialResult = { gate: null, relays: null };
try {
  const writer = new GateTableWriter({ ...config, renewLateMaxMs: TOKEN_MS });
  await writer.establish();
  const outcome = await writer.write({ held: config.addresses, leaseEnd: monotonicMs() + LEASE_MS });
  result.gate = !outcome.ok && outcome.why === 'failed' ? outcome.text : await writer.check();
  await writer.relays.probe().catch((error: Error) => {
    result.relays = error.message;
    result.areRelaysForbidden = error instanceof NftTransactionError && error.has('EPERM');
  });
} catch (error) {
  result.gate = (error as Error).message;
}
process.stdout.write(JSON.stringify(result), () => process.exit(0));
