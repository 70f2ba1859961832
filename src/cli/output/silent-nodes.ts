/** Shortens the text of `baton status` when many nodes fall silent together. Everything else keeps one problem for each node. */

import { nodeOf } from '../../core/health/state.js';
import type { NodeStatus } from '../../core/status.js';
import type { Problem } from '../../render/diagnosis/diagnose.js';
import { joinWithAnd } from '../../render/text/words.js';

const MERGED_MIN = 3;
/** The nodes behind one fault are declared offline within this time of each other. */
const TOGETHER_MS = 5000;
const SHARED_ADVICE =
  'Check any switch or trunk that they share and their power, and run `systemctl status batond` there.';

/** Replaces the problems of nodes that fell silent together with one problem, in the place of the first. */
export function mergeSilentNodes(status: NodeStatus, problems: readonly Problem[]): Problem[] {
  const groups: Problem[][] = [];
  for (const problem of problems.filter((it) => isSilenceAtUnknownSwitch(status, it))) {
    const group = groups.find(([first]) => beganTogether(first!, problem));
    if (group === undefined) groups.push([problem]);
    else group.push(problem);
  }
  return problems.flatMap((problem) => {
    const group = groups.find((it) => it.length >= MERGED_MIN && it.includes(problem));
    if (group === undefined) return problem;
    return problem === group[0] ? merge(group) : [];
  });
}

/** If a node's switch is known, its problem has advice of its own, or is already folded under that switch. */
function isSilenceAtUnknownSwitch({ nets }: NodeStatus, { kind, about, isOrdered }: Problem): boolean {
  if ((kind !== 'node-lost' && kind !== 'node-unheard') || isOrdered) return false;
  const attached = nets.flatMap(({ quality }) => Object.keys(quality?.attachments ?? {}));
  return !attached.some((nic) => nodeOf(nic) === about.node);
}

function beganTogether(a: Problem, b: Problem): boolean {
  const isAlike = a.kind === b.kind && a.severity === b.severity && a.effect === b.effect;
  return isAlike && Math.abs(a.since! - b.since!) <= TOGETHER_MS;
}

function merge(group: readonly Problem[]): Problem {
  const first = group[0]!;
  const nodes = group.map(({ about }) => about.node!).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const text =
    first.kind === 'node-lost'
      ? `${joinWithAnd(nodes)} are offline: no heartbeats arrive from them on any network.`
      : `No heartbeat has arrived from ${joinWithAnd(nodes)} since batond started on this node.`;
  // The locator's advice is the same for all, and may say that this node is the one that is cut off.
  const hasOneAction = group.every(({ action }) => action === first.action);
  return {
    ...first,
    text,
    action: hasOneAction ? first.action : SHARED_ADVICE,
    covers: group.flatMap(({ covers = [] }) => covers),
    related: group.flatMap(({ related }) => related),
  };
}
