/** Explains a request that names a node in the place of a package, or the reverse. */

import type { Cluster } from '../../../base/cluster.js';
import type { OperatorRequestTask } from '../state.js';

type Request = OperatorRequestTask['request'];

/** The command that does the same for the other kind of name. */
const COUNTERPARTS: Partial<Record<Request['ask'], string>> = {
  'package-halt': 'node halt',
  'package-start': 'node run',
  'package-lock': 'node lock',
  'package-unlock': 'node unlock',
  'node-halt': 'package halt',
  'node-run': 'package start',
  'node-lock': 'package lock',
  'node-unlock': 'package unlock',
};

/** `name`, `node` and `to` are the request's package, node and destination. Returns no line if none is confused. */
export function explainConfusedName(
  { packages, nodes }: Pick<Cluster, 'packages' | 'nodes'>,
  { ask, dryRun }: Request,
  { name, node, to }: Record<'name' | 'node' | 'to', string | undefined>,
): string[] {
  const isPackage = (word?: string): boolean => packages.some((it) => it.name === word);
  const isNode = (word?: string): boolean => nodes.some((it) => it.name === word);
  const run = (command: string): string => `run: baton ${command}${dryRun ? ' --dry-run' : ''}`;
  const explain = (word: string, kind: string): string[] => {
    const counterpart = COUNTERPARTS[ask];
    return [
      `${word} is a ${kind}.${counterpart ? ` If you meant that ${kind}, ${run(`${counterpart} ${word}`)}` : ''}`,
    ];
  };
  if (isNode(name) && !isPackage(name)) {
    if (ask !== 'package-move') return explain(name!, 'node');
    const onlyPackage = packages.length === 1 ? packages[0]!.name : 'PACKAGE';
    const command = `package move ${isPackage(to) ? to : onlyPackage} --to ${name}`;
    return [`${name} is a node. To move a package there, ${run(command)}`];
  }
  if (isPackage(node) && !isNode(node)) return explain(node!, 'package');
  return isPackage(to) && !isNode(to) ? [`${to} is a package.`] : [];
}
