/** Finds the line and column of a key path in the YAML text. */

import { isMap, isNode, isPair, isSeq, type Document, type LineCounter, type Node, type Pair } from 'yaml';
import type { ConfigKeyPath, ConfigFinding, LocatedConfigProblem } from '../problem.js';
import { formatKeyPath } from '../problem.js';

/** Each mapping is indexed once, because a file may have a finding for every one of its keys. */
const pairsByMapping = new WeakMap<object, Map<string, Pair>>();

function pairOf(node: unknown, key: string | number): Pair | undefined {
  if (!isMap(node)) return undefined;
  const keyOf = (pair: Pair): string => String(isNode(pair.key) ? (pair.key as { value?: unknown }).value : pair.key);
  const pairs = pairsByMapping.getOrInsertComputed(node, () => new Map(node.items.map((pair) => [keyOf(pair), pair])));
  return pairs.get(String(key));
}

/** Returns the YAML node at the path or, if that does not exist, its deepest existing ancestor. */
function deepest(document: Document, path: ConfigKeyPath, atKey: boolean): Node | null {
  let node: unknown = document.contents;
  let found: Node | null = document.contents;
  for (const [i, part] of path.entries()) {
    const pair = pairOf(node, part);
    const item = isSeq(node) && typeof part === 'number' ? node.items[part] : undefined;
    const next = pair ? pair.value : isPair(item) ? undefined : item;
    const last = i === path.length - 1;
    if (pair && isNode(pair.key) && ((last && atKey) || !isNode(next))) return pair.key;
    if (!isNode(next)) return found;
    node = found = next;
  }
  return found;
}

export function addLineAndColumnToFinding(
  document: Document,
  lines: LineCounter,
  finding: ConfigFinding,
): LocatedConfigProblem {
  const node = deepest(document, finding.path, finding.atKey ?? false);
  const offset = node?.range?.[0] ?? 0;
  const { line, col } = lines.linePos(offset);
  const position = {
    line: Math.max(1, line),
    column: Math.max(1, col),
    at: formatKeyPath(finding.shownPath ?? finding.path),
  };
  return {
    ...position,
    text: finding.text,
    ...(finding.hasNoEffect && { hasNoEffect: true as const }),
    ...(finding.failsCheck && { failsCheck: true as const }),
    ...(finding.failsApply && { failsApply: true as const }),
  };
}
