/** The summary with which `baton init` and `baton join` end: what protects the virtual IPs, what does not, and the next step. */

import type { Cluster, Package } from '../../base/cluster.js';
import { keepsServingWithoutTarget } from '../../base/configured/target-loss.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { warnChecksOfOneNode } from '../../config/rules/check-rules.js';
import { shellWord } from '../../config/shell-quote.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import type { NodeStatus } from '../../core/status.js';
import { joinWithAnd } from '../../render/text/words.js';
import { wrapWords } from '../../render/text/wrap.js';
import { describeCheck } from '../../render/wording/checks.js';

export interface ProtectionFacts {
  cluster: Cluster;
  node: string;
  /** It is null if batond is not running on this host. */
  status: NodeStatus | null;
  startsAtBoot: boolean;
  daemonFlags: string[];
  /** This node's own address, if it comes from DHCP. */
  leasedAddress: string | null;
}

export interface ProtectionSummary {
  state: string[];
  protected: string[];
  unprotected: string[];
  next: string;
}

export function summarizeProtection(facts: ProtectionFacts): ProtectionSummary {
  const { cluster, node, status } = facts;
  const summary: ProtectionSummary = { state: [], protected: [], unprotected: [], next: nextStep(facts) };
  if (status === null) return { ...summary, state: [`batond is not running, so ${node} protects no address yet.`] };
  const packages = cluster.packages.filter(({ nodes }) => nodes.includes(node));
  if (packages.length === 0) summary.state.push(`${node} is in no package, so it protects no address yet.`);
  for (const pkg of packages) addPackage(summary, cluster, pkg, status);
  if (packages.length > 0) addSplitBrain(summary, cluster);
  addHost(summary, facts);
  return { ...summary, protected: [...new Set(summary.protected)], unprotected: [...new Set(summary.unprotected)] };
}

function addPackage(summary: ProtectionSummary, cluster: Cluster, pkg: Package, status: NodeStatus): void {
  const current = status.packages.find(({ name }) => name === pkg.name);
  const subject = current?.addresses.length ? joinWithAnd(current.addresses) : `package ${pkg.name}`;
  if (current?.state !== 'running') {
    summary.state.push(`No server has ${subject} at present. For the reason, run: baton why ${pkg.name}`);
    return;
  }
  summary.state.push(`${current.node} now serves ${subject}.`);
  const checks = joinWithAnd((pkg.checks ?? []).map(({ target }) => describeCheck(target, pkg)));
  const failing = Object.entries(current.checks ?? {}).filter(([, it]) => it.passes === false && !it.isReplica);
  if (pkg.nodes.length === 1) {
    summary.unprotected.push(`A failure of ${current.node} or of its service, because no other server can take over.`);
  } else if (current.ready?.ok === false) {
    summary.unprotected.push(`A failure of ${current.node}: ${current.ready.why.join('; ')}.`);
  } else {
    const time = formatConfigDuration(cluster.timing.nodeTimeoutMs);
    const needsRouter =
      cluster.quorum === 'none' &&
      !keepsServingWithoutTarget(cluster) &&
      cluster.nets.some(({ targets }) => targets.length > 0);
    const condition = needsRouter ? ', if it reaches the router' : '';
    summary.protected.push(`A failed server. Another one takes over ${subject} after about ${time}${condition}.`);
    const [mistake] = warnChecksOfOneNode(cluster, pkg);
    if (mistake) {
      summary.unprotected.push(`A failed service: ${mistake.text}.`);
    } else if (checks !== '' && failing.length === 0) {
      summary.protected.push(`A failed service. The address moves to a server that passes the check ${checks}.`);
    }
  }
  for (const [node, { fails }] of failing) {
    summary.unprotected.push(
      `The service on ${node}, where the check ${fails} fails now. For the reason, run: baton why ${pkg.name}`,
    );
  }
  if (checks === '' && pkg.resources.every(({ kind }) => kind === 'address')) {
    summary.unprotected.push(`A failed service on a running server, because ${subject} has no health check.`);
  }
}

const hasThirdVote = (cluster: Cluster): boolean => cluster.nodes.length > 2 || Boolean(configuredArbiter(cluster));

function addSplitBrain(summary: ProtectionSummary, cluster: Cluster): void {
  if (cluster.nodes.length === 1) return;
  if (hasThirdVote(cluster)) {
    summary.protected.push('Split brain. A server answers only while a majority agrees.');
  } else {
    summary.unprotected.push(
      'Split brain. Without a tie-breaker, a server cannot tell a failed peer from a lost connection. If the two lose contact, both may answer for the address.',
    );
  }
}

function addHost(summary: ProtectionSummary, { cluster, node, startsAtBoot, leasedAddress }: ProtectionFacts): void {
  for (const { primary, standby } of cluster.nodes.find(({ name }) => name === node)!.nets) {
    if (standby.length > 0) {
      summary.protected.push(`A failed interface. ${joinWithAnd(standby)} can replace ${primary} on ${node}.`);
    }
  }
  if (!startsAtBoot) {
    summary.unprotected.push(
      `A reboot of ${node} or a crash of batond there, because batond.service is not enabled for this node. Have your init system run "baton daemon".`,
    );
  }
  if (leasedAddress !== null && !hasThirdVote(cluster)) {
    summary.unprotected.push(
      `An expired DHCP lease, after which the virtual IP can stay on ${node} and be down. A reservation does not prevent that. Give ${node} a static address, or add a tie-breaker.`,
    );
  }
  if (leasedAddress !== null) {
    summary.unprotected.push(
      `A change by DHCP. On the DHCP server, reserve ${leasedAddress} for ${node}, and keep the virtual IP out of the pool.`,
    );
  }
}

export function adviseStartingDaemon({ daemonFlags }: ProtectionFacts): string {
  return `Next, have your init system or container start: ${['baton daemon', ...daemonFlags.map(shellWord)].join(' ')}`;
}

/** Returns the argument of `baton join`. It is an address, because other machines may be unable to resolve the node's name. */
export function hostToJoin({ cluster, node }: ProtectionFacts): string {
  return cluster.nodes.find(({ name }) => name === node)!.nets[0]?.addresses[0]?.address ?? node;
}

function nextStep(facts: ProtectionFacts): string {
  const { cluster, node, status } = facts;
  if (status === null) return adviseStartingDaemon(facts);
  if (status.halted.includes(node)) return `Next, put this node back into service. Run: baton node run ${node}`;
  const host = hostToJoin(facts);
  if (cluster.nodes.length === 1) {
    return `Next, add the second server, and after it a tie-breaker. Run on that server: baton join ${host}`;
  }
  if (hasThirdVote(cluster)) return 'Next, to find the remaining single points of failure, run: baton audit';
  return `Next, add a tie-breaker. Run on any third machine: baton join ${host} --tie-breaker`;
}

export function protectionText({ state, protected: safe, unprotected, next }: ProtectionSummary): string[] {
  const section = (title: string, items: readonly string[]): string[] =>
    items.length === 0 ? [] : [title, ...items.flatMap(listItem)];
  return [
    '',
    ...state,
    ...section('Protected against:', safe),
    ...section('Not protected against:', unprotected),
    next,
  ];
}

/** A suggested command stays on one line, so that it can be copied. */
function listItem(text: string): string[] {
  return (text.includes('run: ') ? [text] : wrapWords(text, 96)).map(
    (line, i) => `${i === 0 ? '  - ' : '    '}${line}`,
  );
}
