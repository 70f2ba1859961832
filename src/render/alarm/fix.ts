/** Words the command that ends a problem, together with the condition under which it may be run. */

import { commandLine, type ClusterRequest } from '../../core/request.js';
import type { NodeStatus, PackageStatus } from '../../core/status.js';
import { describeReason } from '../wording/reasons.js';
import { isNodeOnline } from './heard.js';

export interface Fix {
  /** A shell command line without placeholders. */
  command: string;
  /** The requests that `command` makes of the cluster, if it consists of them. */
  requests?: readonly ClusterRequest[];
  /** The node on which to run the command. If it is absent, any node that has a quorum will do. */
  node?: string;
  /**
   * The precondition of the command, written as the beginning of a sentence. Complete sentences may precede it. The
   * command is never shown without it.
   */
  condition?: string;
}

/** Returns a sentence that ends with the command, so that no period is copied with it. */
export function fixSentence({ command, node, condition }: Fix): string {
  return `${condition === undefined ? 'Run' : `${condition}, run`}${node === undefined ? '' : ` on ${node}`}: ${command}`;
}

export function poweredOffCondition(nodes: readonly string[]): string {
  return `Only if you are certain that ${nodes.join(' and ')} ${nodes.length === 1 ? 'is' : 'are'} powered off`;
}

/** Returns the command that starts batond on the first of these nodes on which it was stopped. */
export function startDaemonFix({ peers }: NodeStatus, nodes: readonly string[]): Fix | undefined {
  const stopped = peers.find(
    ({ node, health, isRestarting }) => nodes.includes(node) && health === 'left' && !isRestarting,
  );
  return stopped && { command: 'systemctl start batond', node: stopped.node };
}

/** Returns whether the package is down because its programs fail, including the moments in which baton retries them. */
export function hasFailingPrograms({ state, node, barred = [], obstacle }: PackageStatus): boolean {
  return (
    state === 'failed' || obstacle?.cause === 'program-failed' || (state !== 'running' && barred.includes(node ?? ''))
  );
}

/**
 * Returns the fix that makes these requests. One that returns a node to service gets a further condition: the node may
 * have been halted because its replica is stale, as DRBD's fence handler does. baton cannot see that, and any program
 * may be the one that promotes a replica.
 */
export function fixByRequests({ packages }: NodeStatus, requests: readonly ClusterRequest[], condition?: string): Fix {
  const nodes = requests.flatMap((request) => (request.ask === 'node-run' ? request.node : []));
  if (nodes.length > 0 && packages.some(({ programs = [] }) => programs.length > 0)) {
    condition = `${condition ? `${condition} and` : 'If'} any replicated data (such as DRBD) on ${nodes.join(' and ')} is up to date`;
  }
  return { command: requests.map(commandLine).join(' && '), requests, ...(condition && { condition }) };
}

/**
 * Returns the fix if its requests lift the lock or the halt of a node. A script may have set either because that node's
 * replica is stale, so the fix first points to the offline ones among `nodes`, which may have the current data.
 */
function fixThatMayServeStaleData(
  status: NodeStatus,
  nodes: readonly string[],
  requests: readonly ClusterRequest[],
  condition: string | undefined,
): Fix | undefined {
  const restrictions = requests.flatMap((request) => describeNodeRestriction(status, request) ?? []);
  if (restrictions.length === 0) return undefined;
  const offline = nodes.filter((node) => !isNodeOnline(status, node) && !status.removed?.includes(node));
  const first = offline.length === 0 ? [] : [`First try to bring ${offline.join(' or ')} back online`];
  const sentences = [
    ...first,
    ...restrictions,
    `${condition ? `${condition}, and only` : 'Only'} if that reason no longer applies`,
  ];
  return { command: requests.map(commandLine).join(' && '), requests, condition: sentences.join('. ') };
}

/** Returns the lock or the halt that the request lifts, with its reason. baton does not know the reason for a halt. */
function describeNodeRestriction({ locks = [] }: NodeStatus, request: ClusterRequest): string | undefined {
  if (request.ask === 'node-run') {
    return `An operator or a script took ${request.node} out of service, for a reason such as maintenance or stale data`;
  }
  if (request.ask !== 'node-unlock') return undefined;
  const lock = locks.find(({ what, name }) => what === 'node' && name === request.node);
  return lock && `Node ${describeReason({ code: 'locked', ...lock })}`;
}

/** Returns the commands that let the cluster place the package again, if there are any. */
export function placementFix(status: NodeStatus, pkg: PackageStatus): Fix | undefined {
  const { obstacle } = pkg;
  if (obstacle === undefined || status.membership?.quorum === false || pkg.state === 'unclean') return undefined;
  const { requests, nodes } = obstacle;
  if (requests === null) {
    return startDaemonFix(
      status,
      nodes.filter((node) => !status.halted.includes(node)),
    );
  }
  const failedFences = (status.membership?.fences ?? []).filter(
    ({ node, state }) => node === pkg.node && state === 'failed',
  );
  const fixIf = (steps: readonly ClusterRequest[], condition?: string): Fix =>
    fixThatMayServeStaleData(status, nodes, steps, condition) ?? fixByRequests(status, steps, condition);
  const unconfirmed = [...new Set([...obstacle.unconfirmed, ...failedFences.map(({ node }) => node)])];
  if (unconfirmed.length > 0) {
    if (status.peers.some(({ node, isRestarting }) => isRestarting && unconfirmed.includes(node))) return undefined;
    const confirmations = unconfirmed.map((node) => ({ ask: 'node-fenced', node }) as const);
    const fix = fixIf([...confirmations, ...requests], poweredOffCondition(unconfirmed));
    return startDaemonFix(status, unconfirmed) ?? fix;
  }
  if (hasFailingPrograms(pkg) && !pkg.isStopped) {
    const retry = requests.length > 0 ? requests : [{ ask: 'package-reset-failed', package: pkg.name } as const];
    return fixIf(retry, 'When you have fixed the program');
  }
  if (requests.length === 0) return undefined;
  const undoesOrder = ({ ask }: ClusterRequest): boolean =>
    ask === 'package-unlock' || (ask === 'cluster-run' && !pkg.isStopped);
  return fixIf(requests, requests.some(undoesOrder) ? 'If the maintenance work allows it' : undefined);
}
