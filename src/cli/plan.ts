/** What applying a cluster file would do, as `plan` shows it and `apply` before it begins. */
import type { Control } from '../client/control.js';
import { changeBetween, hasOtherPrograms } from '../config/change.js';
import type { Cluster } from '../config/cluster.js';
import { differences, type Difference } from '../config/difference.js';
import type { ClusterFile } from '../config/parse.js';
import { textWithoutSecrets } from '../daemon/shown-file.js';
import type { AddressOutlook } from '../drill/foresight/file-change.js';
import { situationOfFile, situationOfNode, type Situation } from '../drill/foresight/situation.js';
import type { FileSurvey, FileVerdict } from '../revision.js';
import type { NodeStatus } from '../status.js';

export interface Plan {
  file: string;
  /** The one in force. */
  revision: number;
  /** Passwords and the words of commands are hidden, so that a change of those alone is not listed. */
  changes: Difference[];
  /** What each node that is heard says. */
  nodes: Record<string, FileVerdict>;
  /** Of the file in force: they take the new one when they return. */
  away: string[];
  /** Of the new file alone: they get it by `baton join`. */
  joining: string[];
  /** Keys for which all daemons have to restart. */
  cold: string[];
  /** Packages that may not stay on their node, and where each goes first; null: where the coordinator sees fit. */
  moves: { package: string; from: string; to: string | null }[];
  /** Running packages whose programs are halted or started. */
  restarted: string[];
  /** Exclusive ones among those: an operator halts them first. */
  toHalt: string[];
  /** From the simulator. Null: it was not asked, or could not tell, and why. */
  addresses: AddressOutlook[] | null;
  unrehearsed?: string;
}

export async function makePlan(
  control: Control,
  runDir: string,
  name: string,
  { text }: ClusterFile,
  rehearses: boolean,
): Promise<Plan> {
  const [running, { status }] = await Promise.all([control.clusterFile(), control.status()]);
  const now = situationOfNode(running.text, running.path, status);
  const next = situationOfFile(textWithoutSecrets(text), name);
  const answer = await control.file(runDir, { does: 'plan', text });
  const { verdicts, away } = (answer.data as FileSurvey | undefined) ?? { verdicts: {}, away: [] };
  const { cold, halts } = changeBetween(now.cluster, next.cluster);
  const isRunning = (one: string): boolean =>
    status.packages.some((it) => it.name === one && it.state !== 'halted' && it.node !== null);
  const plan: Plan = {
    file: name,
    revision: status.file?.number ?? 1,
    changes: differences(now.file, next.file),
    nodes:
      answer.data === undefined && !answer.ok ? { [status.node]: { problems: [answer.text], warnings: [] } } : verdicts,
    away: away.filter((node) => hasNode(next.cluster, node)),
    joining: next.cluster.nodes.map((node) => node.name).filter((node) => !hasNode(now.cluster, node)),
    cold,
    moves: movesFirst(status, now.cluster, next.cluster, away),
    restarted: now.cluster.packages
      .filter(
        (one) =>
          isRunning(one.name) &&
          one.exclusive !== undefined &&
          hasOtherPrograms(
            one,
            next.cluster.packages.find((it) => it.name === one.name),
          ),
      )
      .map((one) => one.name),
    toHalt: halts.filter(isRunning),
    addresses: null,
  };
  return rehearses && problemsOf(plan).length === 0 && plan.changes.length > 0 ? rehearsed(plan, now, next) : plan;
}

async function rehearsed(plan: Plan, now: Situation, next: Situation): Promise<Plan> {
  const { rehearseChange } = await import('../drill/foresight/file-change.js');
  const moves = plan.moves.map((move) => [
    'package',
    'move',
    move.package,
    ...(move.to === null ? [] : ['--to', move.to]),
  ]);
  try {
    return { ...plan, addresses: await rehearseChange(now, next, moves) };
  } catch (error) {
    return { ...plan, unrehearsed: (error as Error).message };
  }
}

const hasNode = ({ nodes }: Cluster, node: string): boolean => nodes.some(({ name }) => name === node);

/** Where both files allow it a package leaves beforehand. From a node that leaves the cluster it has to: nobody hears that one let go. */
function movesFirst({ packages }: NodeStatus, now: Cluster, next: Cluster, away: readonly string[]): Plan['moves'] {
  return packages.flatMap(({ name, node, state }) => {
    const [was, is] = [now, next].map((cluster) => cluster.packages.find((one) => one.name === name));
    if (node === null || state === 'halted' || away.includes(node) || !was || !is || is.nodes.includes(node)) return [];
    const to = is.nodes.find((other) => was.nodes.includes(other) && !away.includes(other)) ?? null;
    return to === null && hasNode(next, node) ? [] : { package: name, from: node, to };
  });
}

/** Why it cannot be applied as things are. */
export function problemsOf({ nodes, toHalt }: Plan): string[] {
  return [
    ...Object.entries(nodes).flatMap(([node, { problems }]) => problems.map((text) => `${node}: ${text}`)),
    ...toHalt.map((name) => `${name} is exclusive, and has to be halted for this change: baton package halt ${name}`),
  ];
}
