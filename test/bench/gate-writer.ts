/**
 * Usage: `gate-writer.js OPTIONS`. Renews the gate in its network namespace repeatedly and prints how long each write
 * took.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { encodePortKey } from '../../drivers/linux/clients/port-key.js';
import { GateTableWriter } from '../../drivers/linux/gate/gatekeeper.js';
import { monotonicMs } from '../../drivers/linux/runtime/wake-timer.js';

export interface GateWriterOptions {
  addresses: string[];
  writes: number;
  /** The interval between the starts of two consecutive writes. */
  everyMs: number;
  /** The lease duration that each write sets. */
  leaseMs: number;
  /** The port whose clients are counted, as if the loopback interface led to them. */
  countedPort?: number;
}
export interface GateWriteSample {
  tookMs: number;
  ok: boolean;
  leaseEnd: number;
}

const RENEW_LATE_MAX_MS = 20;
/** The number of unmeasured writes that let V8 compile the hot code. */
const WARM_UP = 50;

const options = JSON.parse(process.argv[2]!) as GateWriterOptions;
const { addresses, countedPort: port } = options;
const keeper = new GateTableWriter({ addresses, nics: [port ? 'lo' : 'eth0'], renewLateMaxMs: RENEW_LATE_MAX_MS });
await keeper.establish();
if (port) {
  const watched = addresses.map((address) => encodePortKey({ address, protocol: 'tcp', port }));
  await keeper.clientRules.write({ watched, ignored: [] });
}

async function write(): Promise<GateWriteSample> {
  const begin = monotonicMs();
  const leaseEnd = begin + options.leaseMs;
  const { ok } = await keeper.write({ held: options.addresses, leaseEnd });
  return { tookMs: monotonicMs() - begin, ok, leaseEnd };
}

const written: GateWriteSample[] = [];
for (let i = -WARM_UP; i < options.writes; i++) {
  const next = monotonicMs() + options.everyMs;
  const made = await write();
  if (i >= 0) written.push(made);
  await sleep(Math.max(0, next - monotonicMs()));
}
console.log(JSON.stringify({ written, refusals: keeper.refusals }));
keeper.close();
