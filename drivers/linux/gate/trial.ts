/**
 * A program for a scratch network namespace. It reads a `GateConfig` as JSON from standard input, creates that gate,
 * writes a lease and the rules of a relayed move, and prints a `GateTrialResult` as JSON.
 */
import { json } from 'node:stream/consumers';
import type { GateConfig } from '../gate-port.js';
import { monotonicMs } from '../wake-timer.js';
import { GateTableWriter } from './gatekeeper.js';

/** Each field is the reason for a refusal, or null. */
export type GateTrialResult = Record<'gate' | 'relays', string | null>;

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
  await writer.relays.probe().catch(({ message }: Error) => (result.relays = message));
} catch (error) {
  result.gate = (error as Error).message;
}
process.stdout.write(JSON.stringify(result), () => process.exit(0));
