/** Words the command that ends a problem, together with the condition under which it may be run. */
import type { NodeStatus, PackageStatus } from '../../core/status.js';

export interface Fix {
  /** A shell command line without placeholders. */
  command: string;
  /** The node on which to run the command. If it is absent, any node that has a quorum will do. */
  node?: string;
  /** What must be true first, as the beginning of a sentence. The command is never shown without it. */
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
 * Adds a condition to a fix that returns a node to service. A node may have been halted because its replica is stale, as
 * DRBD's fence handler does. baton cannot see that, and any program may be the one that promotes a replica.
 */
export function withReplicaCondition({ packages }: NodeStatus, fix: Fix): Fix {
  const nodes = [...fix.command.matchAll(/baton node run (\S+)/g)].map(([, node]) => node);
  if (nodes.length === 0 || packages.every(({ programs = [] }) => programs.length === 0)) return fix;
  const isCurrent = `any replicated data (such as DRBD) on ${nodes.join(' and ')} is up to date`;
  return { ...fix, condition: fix.condition === undefined ? `If ${isCurrent}` : `${fix.condition} and ${isCurrent}` };
}

/** Returns the commands that let the cluster place the package again, if there are any. */
export function placementFix(status: NodeStatus, pkg: PackageStatus): Fix | undefined {
  const fix = obstacleFix(status, pkg);
  return fix && withReplicaCondition(status, fix);
}

function obstacleFix(status: NodeStatus, pkg: PackageStatus): Fix | undefined {
  const { obstacle } = pkg;
  if (obstacle === undefined || status.membership?.quorum === false || pkg.state === 'unclean') return undefined;
  const { commands, nodes } = obstacle;
  if (commands === null)
    return startDaemonFix(
      status,
      nodes.filter((node) => !status.halted.includes(node)),
    );
  const failedFences = (status.membership?.fences ?? []).filter(
    ({ node, state }) => node === pkg.node && state === 'failed',
  );
  const unconfirmed = [...new Set([...obstacle.unconfirmed, ...failedFences.map(({ node }) => node)])];
  if (unconfirmed.length > 0) {
    if (status.peers.some(({ node, isRestarting }) => isRestarting && unconfirmed.includes(node))) return undefined;
    const command = [...unconfirmed.map((node) => `baton node fenced ${node}`), ...commands].join(' && ');
    return startDaemonFix(status, unconfirmed) ?? { command, condition: poweredOffCondition(unconfirmed) };
  }
  const command = commands.join(' && ');
  if (hasFailingPrograms(pkg) && !pkg.isStopped)
    return {
      command: command || `baton package reset-failed ${pkg.name}`,
      condition: 'When you have fixed the program',
    };
  if (commands.length === 0) return undefined;
  const undoesOrder = command.includes(' unlock ') || (/ run\b/.test(command) && !pkg.isStopped);
  return { command, ...(undoesOrder && { condition: 'If the maintenance work allows it' }) };
}
