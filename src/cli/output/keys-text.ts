/** Formats the progress of a cluster key rotation. */

import type { ClusterKeysStatus } from '../../core/status.js';
import { keyRotationPhase } from '../../render/key-rotation.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';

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
