/** Suggests the next step while the cluster key is being rotated. */

import { keyRotationPhase } from '../../render/key-rotation.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

export function diagnoseKeyRotation({ daemon, cluster }: HostFacts): Diagnosis[] {
  if (!daemon) return [];
  const { keys } = daemon.status;
  const [older, newer = older] = keys.file;
  const note = (text: string, fix: string): Diagnosis[] => [{ what: 'key-rotation', severity: 'note', text, fix }];
  switch (keyRotationPhase(keys)) {
    case 'spreading':
      return note(
        `the cluster key is being rotated from ${older} to ${newer}, and ${[...keys.lacking, ...keys.unheard].join(', ')} may not have the new key`,
        `Copy ${cluster.key} there. A running batond reloads the file within a second.`,
      );
    case 'given-up':
      return note(
        `the new cluster key ${newer} has replaced ${older}, but the old key is still in the key file`,
        `Run "baton keygen --rotate --finish" on one node, then copy ${cluster.key} to the other nodes.`,
      );
    case 'none':
    case 'settling':
    case 'leaving':
      return [];
  }
}
