/** Formats the progress of a cluster key rotation. */
import type { ClusterKeysStatus } from '../../core/status.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';

/**
 * The phase of a key rotation:
 * - `none`: There is one key, both in the file and in memory.
 * - `spreading`: Some nodes do not accept the new key yet.
 * - `settling`: All nodes accept the new key, and are retiring the old one.
 * - `given-up`: The old key is retired, and stays in the file until `baton keygen --rotate --finish`.
 * - `leaving`: The old key is out of the file, but is still accepted from nodes that have not switched yet.
 */
export type KeyRotationPhase = 'none' | 'spreading' | 'settling' | 'given-up' | 'leaving';

export function keyRotationPhase({ file, taken, lacking, unheard, leaving }: ClusterKeysStatus): KeyRotationPhase {
  if (file.length < 2) return leaving.length > 0 ? 'leaving' : 'none';
  if (taken.length < 2) return 'given-up';
  return lacking.length + unheard.length > 0 ? 'spreading' : 'settling';
}

function summary(keys: ClusterKeysStatus, paint: Colorizer): string {
  const [older, newer = older] = keys.file;
  switch (keyRotationPhase(keys)) {
    case 'none':
      return '';
    case 'spreading': {
      const who = [
        ...keys.lacking.map((node) => `${node} does not have it`),
        ...keys.unheard.map((node) => `${node} has not been reached`),
      ];
      return `rotating from ${older} to the new key ${newer}, but ${paint.warn(who.join(', '))}. Copy the key file there.`;
    }
    case 'settling':
      return `every node has the new key ${newer}, and the old key ${older} is being retired.`;
    case 'given-up':
      return `${newer} has replaced ${older}. Run "baton keygen --rotate --finish" on one node, then copy the key file to the others.`;
    case 'leaving':
      return `${older} has replaced ${keys.leaving.join(', ')}, which is still accepted for a few seconds.`;
  }
}

/** Formats the key status of all nodes. The result is empty while every node has the same single key. */
export function keyRotationText(keys: ClusterKeysStatus, self: string, paint: Colorizer): string[] {
  const [key] = keys.file;
  const isOther = keys.peers.some(({ takes }) => takes.some((it) => it !== key));
  if (keyRotationPhase(keys) === 'none' && !isOther) return [];
  const columns = [{ title: 'NODE' }, { title: 'ACCEPTS' }, { title: 'SIGNS WITH' }, { title: 'KEY USED TO REACH IT' }];
  const rows = keys.peers.map(({ node, takes, sends, spokenTo }) => [
    ...[node, takes.join(' ') || paint.dim('unknown'), sends ?? paint.dim('-'), spokenTo],
  ]);
  const own = [self, [...keys.leaving, ...keys.taken].join(' '), keys.speaks, paint.dim('-')];
  const summaryText = summary(keys, paint);
  return [
    '',
    ...(summaryText === '' ? [] : [`cluster key: ${summaryText}`]),
    ...formatTable(columns, [own, ...rows], paint.dim),
  ];
}
