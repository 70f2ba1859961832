/** Connects health checks to the HTTP servers that the kernel lab runs on each node. */

import type { CheckTarget } from '../../src/base/cluster.js';
import { processNameOfCheck } from '../../src/base/configured/check-kinds.js';
import { endpointOfCheck, loopbackAddresses } from '../../src/base/model/check-endpoint.js';
import { buildHealthCheckFromConfig, check as checkSchema } from '../../src/config/schema/check-schema.js';

/** The ports of the stand-ins lie above the kernel's ephemeral ports, where services rarely listen. */
const FIRST_STAND_IN_PORT = 61_100;

/** Returns the port on the loopback interface to which the check connects, if it does. */
export function localCheckPort(target: CheckTarget): number | undefined {
  const endpoint = endpointOfCheck(target);
  return endpoint && loopbackAddresses(endpoint.host) ? endpoint.port : undefined;
}

/**
 * Returns the keys that make a health check connect to the lab's server, or null if the check is invalid. `ports` collects
 * the ports that are given to checks without one, by `id`.
 */
export function standInForCheck(
  written: unknown,
  id: string,
  ports: Map<string, number>,
): Record<string, unknown> | null {
  const parsed = checkSchema.safeParse(written);
  if (!parsed.success) return null;
  const { target, everyMs, fall, rise } = buildHealthCheckFromConfig(parsed.data);
  const local = localCheckPort(target);
  if (local !== undefined) return { tcp: local };
  const tcp = ports.getOrInsertComputed(id, () => FIRST_STAND_IN_PORT + ports.size);
  // With its default timing, a check of a local port notices a crash at once. Of the others, only `process` does.
  return processNameOfCheck(target) !== null ? { tcp } : { tcp, every: `${everyMs}ms`, fall, rise };
}
