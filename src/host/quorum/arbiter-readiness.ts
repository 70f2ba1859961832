/** Checks whether this node can ask the etcd that is the cluster's arbiter. */
import { X509Certificate } from 'node:crypto';
import { accessSync, constants, readFileSync } from 'node:fs';
import type { Refusal } from '../../drivers/arbiter/refusal.js';
import type { Arbiter, Cluster } from '../config/cluster.js';

export interface ArbiterFinding {
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}

type EtcdArbiter = Extract<Arbiter, { kind: 'etcd' }>;

function etcdOf({ quorum, packages }: Cluster): EtcdArbiter | null {
  const arbiter = packages.length === 0 || typeof quorum !== 'object' ? undefined : quorum.arbiter;
  return arbiter?.kind === 'etcd' ? arbiter : null;
}

/**
 * By the certificates alone. No reason to stay down: the nodes may be a majority without it, and files are read again with
 * each attempt.
 */
export function arbiterFindings(cluster: Cluster): ArbiterFinding[] {
  const arbiter = etcdOf(cluster);
  if (arbiter === null) return [];
  const files = (['ca', 'cert', 'key'] as const).flatMap((field) => {
    const path = arbiter[field];
    return path === undefined ? [] : [{ field, path }];
  });
  return files.flatMap(({ field, path }) => {
    try {
      accessSync(path, constants.R_OK);
      if (field === 'key') return [];
      const { validTo } = new X509Certificate(readFileSync(path));
      if (Date.parse(validTo) >= Date.now()) return [];
      const text = `the arbiter cannot be asked anew: quorum.arbiter.etcd.${field}: ${path} is over since ${validTo}`;
      return [{ severity: 'error', text, fix: 'renew it; batond reads it by itself' }];
    } catch (error) {
      const text = `the arbiter cannot be asked: quorum.arbiter.etcd.${field}: ${(error as Error).message}`;
      return [{ severity: 'error', text, fix: 'put it there, readable for root' }];
    }
  });
}

const ANSWERS_WITHIN_MS = 3000;

/** The same, and each endpoint is asked. One that is silent beside others that answer is a warning. */
export async function arbiterAsked(cluster: Cluster): Promise<ArbiterFinding[]> {
  const found = arbiterFindings(cluster);
  const arbiter = etcdOf(cluster);
  if (arbiter === null || found.length > 0) return found;
  const refusals = await Promise.all(arbiter.endpoints.map((endpoint) => refusalOf(cluster.name, arbiter, endpoint)));
  const silent = refusals.filter((refusal) => refusal !== null);
  const severity = silent.length === refusals.length ? 'error' : 'warning';
  const unanswered = silent.map(
    ({ text, fix = 'look there: does etcd run, and does a firewall let this node through?' }): ArbiterFinding => ({
      severity,
      text: `the arbiter cannot be asked: ${text}`,
      fix,
    }),
  );
  return [...unanswered, ...ofEachNode(cluster, arbiter.endpoints)];
}

/** If the address of the etcd means each node itself, each would ask an etcd of its own, get the arbiter's vote, and serve. */
export function ofEachNode({ nodes }: Pick<Cluster, 'nodes'>, endpoints: readonly string[]): ArbiterFinding[] {
  const local = endpoints.filter((endpoint) => /^(?:localhost|127\..*|\[::1\])$/.test(new URL(endpoint).hostname));
  if (nodes.length < 2) return [];
  return local.map((endpoint) => ({
    severity: 'warning',
    text: `the arbiter ${endpoint} is another etcd on each node, unless a proxy there leads to a common one: two nodes may serve`,
    fix: 'name an address by which all nodes reach the same etcd',
  }));
}

async function refusalOf(cluster: string, arbiter: EtcdArbiter, endpoint: string): Promise<Refusal | null> {
  // Loaded here, so that batond starts without HTTP and TLS.
  const { Etcd } = await import('../../drivers/arbiter/etcd.js');
  const etcd = new Etcd({ cluster, arbiter: { ...arbiter, endpoints: [endpoint] } });
  const refusal = await etcd.refusal(ANSWERS_WITHIN_MS);
  etcd.close();
  return refusal;
}
