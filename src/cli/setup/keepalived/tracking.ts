/** Finds what an instance or sync group tracks, and with which weight keepalived really tracks it. */

import type { NodeFile } from './node-file.js';
import { OWNER_PRIORITY, priorityOf } from './protocol.js';
import { statementText, type KeepalivedStatement } from './statement.js';

export const TRACKED_KINDS = ['script', 'process', 'file', 'interface'] as const;
type TrackedKind = (typeof TRACKED_KINDS)[number];

export interface Tracked {
  kind: TrackedKind;
  entry: KeepalivedStatement;
  /** The block that defines what is tracked. For an interface, it is the entry itself. */
  definition: KeepalivedStatement;
  weight: number;
  isReversed: boolean;
}

const DEFINING_KEYWORDS = {
  script: ['vrrp_script'],
  process: ['vrrp_track_process'],
  file: ['track_file', 'vrrp_track_file'],
};

/** `group` is the sync group of which `part` is a member. */
export function listTracked(file: NodeFile, part: KeepalivedStatement, group?: KeepalivedStatement): Tracked[] {
  const ignoresWeights =
    group !== undefined &&
    ['sync_group_tracking_weight', 'global_tracking'].every((it) => file.flag(group, it) === undefined);
  return TRACKED_KINDS.flatMap((kind) => {
    const seen = new Set<string>();
    return file.entries(part, `track_${kind}`).flatMap((entry): Tracked[] => {
      if (seen.has(entry.keyword)) return [];
      seen.add(entry.keyword);
      const definition = kind === 'interface' ? entry : findDefinition(file, kind, entry, part);
      if (definition === undefined) return [];
      const tracked = { kind, entry, definition, ...weightOf(file, kind, entry, definition) };
      if (kind === 'file' && tracked.weight === 1 && !ignoresWeights && priorityOf(file, part) === OWNER_PRIORITY) {
        file.note(
          entry,
          `${entry.keyword} became a required check, because keepalived ignores its weight at priority 255`,
        );
        return [{ ...tracked, weight: 0 }];
      }
      return ignoresWeights && tracked.weight !== 0 ? asMemberOfGroup(file, tracked) : [tracked];
    });
  });
}

function findDefinition(
  file: NodeFile,
  kind: keyof typeof DEFINING_KEYWORDS,
  entry: KeepalivedStatement,
  part: KeepalivedStatement,
): KeepalivedStatement | undefined {
  const keywords = DEFINING_KEYWORDS[kind];
  const found = keywords.flatMap((it) => file.peek(file.root, it)).find(({ words }) => words[0] === entry.keyword);
  const { block } = file.root;
  if (found === undefined) {
    file.skip(entry, `no ${keywords[0]} has that name, so keepalived ignores it too`);
  } else if (block.indexOf(found) > block.indexOf(part)) {
    file.skip(
      entry,
      `keepalived ignores a ${found.keyword} that is defined after the block that tracks it; to use it, move it up and import again`,
    );
  } else {
    file.count(
      'characters in references to scripts, files and processes',
      found.block.map(statementText).join().length,
    );
    file.handled.set(found, true);
    return found;
  }
  return undefined;
}

function weightOf(
  file: NodeFile,
  kind: TrackedKind,
  entry: KeepalivedStatement,
  definition: KeepalivedStatement,
): Pick<Tracked, 'weight' | 'isReversed'> {
  const found = { weight: kind === 'file' ? 1 : 0, isReversed: false };
  const limit = kind === 'file' ? 254 : 253;
  const inherited = kind === 'interface' ? undefined : file.last(definition, 'weight', 2);
  for (const statement of inherited ? [inherited, entry] : [entry]) {
    const words = statement === entry ? entry.words : ['weight', ...statement.words];
    if (words.length === 0) continue;
    const [, weight, direction] = /^weight ([+-]?\d+)(?: (reverse|no_?reverse))?$/.exec(words.join(' ')) ?? [];
    if (!(Math.abs(Number(weight)) <= limit)) {
      file.note(
        statement,
        `"${words.join(' ')}" was not imported, because it is not a weight from -${limit} to ${limit}`,
      );
      continue;
    }
    found.weight = Number(weight);
    if (direction !== undefined) found.isReversed = direction === 'reverse';
  }
  return found;
}

/** Without `sync_group_tracking_weight`, keepalived does not let the members of a group have weights of their own. */
function asMemberOfGroup(file: NodeFile, tracked: Tracked): Tracked[] {
  const { kind, entry, weight } = tracked;
  if (kind === 'process') return [tracked];
  if (kind === 'interface' || (kind === 'file' && weight === 1)) {
    file.note(entry, `${entry.keyword} became a required check, because keepalived ignores its weight in a sync group`);
    return [{ ...tracked, weight: 0 }];
  }
  file.handled.set(tracked.definition, false);
  file.skip(
    entry,
    `keepalived ignores a weighted ${kind} in a member of a sync group; to use it, track it in the vrrp_sync_group and import again`,
  );
  return [];
}
