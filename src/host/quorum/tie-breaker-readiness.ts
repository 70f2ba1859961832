/** Checks whether this node can use the cluster's tie-breaker. */

import { TieBreakerArbiter } from '../../../drivers/arbiter/tie-breaker/client.js';
import {
  describeTieBreaker,
  unreadableRecordFailure,
  type TieBreakerFailure,
} from '../../../drivers/arbiter/tie-breaker/failures.js';
import type { Cluster } from '../../base/cluster.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import type { Ms } from '../../base/time.js';
import { KeyError, keyId, readClusterKeys } from '../../config/key.js';
import { JOIN_COMMAND } from '../../config/tie-breaker-credentials.js';
import type { TieBreakerAddress } from '../../config/values/tie-breaker-address.js';
import type { ArbiterFinding } from './arbiter-finding.js';

const ANSWERS_WITHIN_MS: Ms = 3000;

/**
 * Returns no findings if the cluster has no tie-breaker, or if the cluster key is unusable, which another check reports.
 * `foreignRecord` is the severity of a record that was written with another cluster key.
 */
export async function checkTieBreaker(
  cluster: Cluster,
  foreignRecord: ArbiterFinding['severity'] = 'error',
): Promise<ArbiterFinding[]> {
  const address = configuredArbiter(cluster);
  if (address?.kind !== 'baton') return [];
  let keys: Uint8Array[];
  try {
    keys = readClusterKeys(cluster.key);
  } catch (error) {
    if (error instanceof KeyError) return [];
    throw error;
  }
  return withClient(cluster, address, keys, async (client) => {
    const contents = await client.inspect(ANSWERS_WITHIN_MS);
    if ('text' in contents) return [finding('error', contents)];
    // The fastest of three requests counts, because one of them may have been delayed on a busy host.
    let roundTripMs = Infinity;
    for (let i = 0; i < 3; i++) {
      const sentAt = performance.now();
      await client.inspect(ANSWERS_WITHIN_MS);
      roundTripMs = Math.min(roundTripMs, performance.now() - sentAt);
    }
    return [
      ...(contents.found === 'unreadable' ? [finding(foreignRecord, unreadableRecordFailure(address))] : []),
      ...(contents.hasNewestKey ? [] : [finding('warning', lacksNewKey(address, keys))]),
      ...checkRoundTrip(address, roundTripMs, cluster.timing.nodeTimeoutMs),
      ...checkLoopback(address, cluster),
    ];
  });
}

/** Prepares for the end of a key rotation. Returns null if the nodes can then use the tie-breaker without the old key. */
export async function prepareTieBreakerForNewKey(
  cluster: Cluster,
  keys: readonly Uint8Array[],
): Promise<TieBreakerFailure | null> {
  const address = configuredArbiter(cluster);
  if (address?.kind !== 'baton' || keys.length < 2) return null;
  return withClient(cluster, address, keys, async (client) => {
    const contents = await client.inspect(ANSWERS_WITHIN_MS);
    if ('text' in contents) return contents;
    return contents.hasNewestKey ? client.prepareForNewestKey(ANSWERS_WITHIN_MS) : lacksNewKey(address, keys);
  });
}

async function withClient<T>(
  { name }: Cluster,
  address: TieBreakerAddress,
  keys: readonly Uint8Array[],
  use: (client: TieBreakerArbiter) => Promise<T>,
): Promise<T> {
  const client = new TieBreakerArbiter({ cluster: name, address, keys: () => keys });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

function finding(severity: ArbiterFinding['severity'], { text, fix }: TieBreakerFailure): ArbiterFinding {
  return { severity, text, fix };
}

function lacksNewKey(address: TieBreakerAddress, keys: readonly Uint8Array[]): TieBreakerFailure {
  return {
    text: `${describeTieBreaker(address)} is not set up for the new key ${keyId(keys.at(-1)!)} yet`,
    fix: `run on its host: ${JOIN_COMMAND}`,
  };
}

/** A lease must last for two writes in a row, each of which also syncs the record. */
export function checkRoundTrip(address: TieBreakerAddress, roundTripMs: Ms, nodeTimeoutMs: Ms): ArbiterFinding[] {
  if (roundTripMs <= 0.3 * nodeTimeoutMs) return [];
  const text = `${describeTieBreaker(address)} takes ${Math.round(roundTripMs)} ms to answer, which is more than 30% of timing.nodeTimeout (${nodeTimeoutMs} ms), so its vote may come too late`;
  return [{ severity: 'warning', text, fix: 'use a closer host, or increase timing.nodeTimeout' }];
}

function checkLoopback(address: TieBreakerAddress, { nodes }: Cluster): ArbiterFinding[] {
  if (nodes.length < 2 || !/^(?:localhost|127\.[\d.]+|::1)$/.test(address.host)) return [];
  const text = `${describeTieBreaker(address)} has a loopback address, so unless it is a tunnel, each node uses a different tie-breaker`;
  return [{ severity: 'warning', text, fix: 'use an address at which all nodes reach the same host' }];
}
