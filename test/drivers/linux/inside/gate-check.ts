/** A test case that gate-kernel.test.ts runs inside a network namespace. */

import { execFileSync } from 'node:child_process';
import type { GateConfig } from '../../../../drivers/linux/gate/gate-port.js';
import { GateTableWriter } from '../../../../drivers/linux/gate/gatekeeper.js';
import { NftablesSession } from '../../../../drivers/linux/netlink/nftables-session.js';

/** Flushes the ruleset before each request of a check in turn, and returns the result of each of these checks. */
export async function checkDuringFlush(config: GateConfig): Promise<(string | null)[]> {
  let requestsBeforeFlush = Infinity;
  // eslint-disable-next-line @typescript-eslint/unbound-method -- The replacement calls it with the same `this`.
  const { dump } = NftablesSession.prototype;
  NftablesSession.prototype.dump = function <T>(...args: Parameters<typeof dump<T>>): Promise<T[]> {
    if (requestsBeforeFlush-- === 0) execFileSync('nft', ['flush', 'ruleset']);
    return (dump<T>).apply(this, args);
  };
  const writer = new GateTableWriter(config);
  const results: (string | null)[] = [];
  for (;;) {
    requestsBeforeFlush = Infinity;
    await writer.establish('closed');
    requestsBeforeFlush = results.length;
    const result = await writer.check();
    if (requestsBeforeFlush >= 0) break;
    results.push(result);
  }
  writer.close();
  return results;
}
