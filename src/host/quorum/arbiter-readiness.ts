/** Checks whether this node can reach the cluster's tie-breaker or etcd arbiter. */

import { X509Certificate } from 'node:crypto';
import { accessSync, constants } from 'node:fs';
import type { EtcdFailure } from '../../../drivers/arbiter/etcd-errors.js';
import type { Arbiter, Cluster } from '../../base/cluster.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { PEM_FILE_MAX_BYTES, readRegularFileSync } from '../../config/reading/bounded-file.js';
import type { ArbiterFinding } from './arbiter-finding.js';

export type { ArbiterFinding };

type EtcdArbiter = Extract<Arbiter, { kind: 'etcd' }>;

function configuredEtcdArbiter({ quorum, packages }: Cluster): EtcdArbiter | null {
  const arbiter = packages.length === 0 || typeof quorum !== 'object' ? undefined : quorum.arbiter;
  return arbiter?.kind === 'etcd' ? arbiter : null;
}

/**
 * Checks only the arbiter's certificate files. A finding does not prevent startup, because the nodes may have a
 * majority without the arbiter, and the files are reread on each attempt.
 */
export function checkArbiterCertificates(cluster: Cluster): ArbiterFinding[] {
  const arbiter = configuredEtcdArbiter(cluster);
  if (arbiter === null) return [];
  const files = (['ca', 'cert', 'key'] as const).flatMap((field) => {
    const path = arbiter[field];
    return path === undefined ? [] : [{ field, path }];
  });
  return files.flatMap(({ field, path }) => {
    try {
      accessSync(path, constants.R_OK);
      if (field === 'key') return [];
      const { validTo } = new X509Certificate(readRegularFileSync(path, PEM_FILE_MAX_BYTES));
      if (Date.parse(validTo) >= Date.now()) return [];
      const text = `new connections to the etcd arbiter will fail, because the certificate ${path} (quorum.arbiter.etcd.${field}) expired on ${validTo}`;
      return [{ severity: 'error', text, fix: 'renew the certificate (batond reloads it automatically)' }];
    } catch (error) {
      const text = `the etcd arbiter cannot be used, because the file in quorum.arbiter.etcd.${field} cannot be loaded: ${(error as Error).message}`;
      return [{ severity: 'error', text, fix: 'install a valid PEM file at that path, readable by root' }];
    }
  });
}

const ANSWERS_WITHIN_MS = 3000;

/**
 * Checks the certificates and then queries each endpoint. An unreachable endpoint is only a warning if another one
 * answers.
 */
export async function checkArbiterEndpoints(cluster: Cluster): Promise<ArbiterFinding[]> {
  if (configuredArbiter(cluster)?.kind === 'baton') {
    return (await import('./tie-breaker-readiness.js')).checkTieBreaker(cluster);
  }
  const found = checkArbiterCertificates(cluster);
  const arbiter = configuredEtcdArbiter(cluster);
  if (arbiter === null || found.length > 0) return found;
  const failures = await Promise.all(
    arbiter.endpoints.map((endpoint) => probeEndpoint(cluster.name, arbiter, endpoint)),
  );
  const silent = failures.filter((refusal) => refusal !== null);
  const severity = silent.length === failures.length ? 'error' : 'warning';
  const unanswered = silent.map(
    ({ text, fix = 'check that etcd is running and that no firewall blocks this node' }): ArbiterFinding => ({
      severity,
      text: `the etcd arbiter cannot be reached: ${text}`,
      fix,
    }),
  );
  return [...unanswered, ...checkLoopbackArbiterEndpoints(cluster, arbiter.endpoints)];
}

/**
 * Warns about loopback endpoints. With these, each node would reach its own etcd, get the arbiter's vote and serve,
 * which is split brain.
 */
export function checkLoopbackArbiterEndpoints(
  { nodes }: Pick<Cluster, 'nodes'>,
  endpoints: readonly string[],
): ArbiterFinding[] {
  const local = endpoints.filter((endpoint) => /^(?:localhost|127\..*|\[::1\])$/.test(new URL(endpoint).hostname));
  if (nodes.length < 2) return [];
  return local.map((endpoint) => ({
    severity: 'warning',
    text: `the arbiter endpoint ${new URL(endpoint).origin} is a loopback address, so unless it is a proxy, each node uses a different etcd and split brain is possible`,
    fix: 'use an address at which all nodes reach the same etcd',
  }));
}

async function probeEndpoint(cluster: string, arbiter: EtcdArbiter, endpoint: string): Promise<EtcdFailure | null> {
  // The module is loaded on demand, so that batond starts without loading HTTP and TLS.
  const { EtcdArbiter: Etcd } = await import('../../../drivers/arbiter/etcd.js');
  const etcd = new Etcd({ cluster, arbiter: { ...arbiter, endpoints: [endpoint] } });
  const refusal = await etcd.checkConnection(ANSWERS_WITHIN_MS);
  etcd.close();
  return refusal;
}
