/** Who is to blame on a net that polls lightly. Full polling ends when the culprit is found, but the page has to go on naming it. */
import { culprits, type Suspicion } from '../cli/output/culprit.js';
import type { Matrix } from '../cli/output/links-text.js';
import { isHeard } from '../client/heard.js';
import type { NodeStatus } from '../status.js';
import { nicVerdict } from './sight.js';
import { causeText } from './view/cause.js';

/** `name`: `node/nic`. */
function verdictOn(name: string, status: NodeStatus): { health: string; reason: string } {
  const [node = '', nic = ''] = name.split('/');
  const [health = '', reason = ''] = nicVerdict(status, node, nic).split(' ');
  return { health, reason };
}

/** Hearing that falls into blocks accuses a trunk only if a NIC's own verdict says that it is cut off. */
export function splitOf({ nics, heard }: Matrix, status: NodeStatus): Suspicion[] {
  if (!nics.some((name) => /^(?:split|unreachable)$/.test(verdictOn(name, status).reason))) return [];
  return culprits(nics, heard).filter(({ what }) => what === 'trunk');
}

/** Nodes that are not heard, and NICs that are down. */
export function verdictsOn(nics: readonly string[], status: NodeStatus): Suspicion[] {
  const lost = status.peers.flatMap(({ node }): Suspicion[] => {
    const theirs = nics.filter((nic) => nic.startsWith(`${node}/`));
    if (theirs.length === 0 || isHeard(status, node)) return [];
    return [{ what: 'node', nics: theirs, text: `${node} is not heard at all: it is off, stopped or cut off` }];
  });
  const down = nics.flatMap((name): Suspicion[] => {
    const { health, reason } = verdictOn(name, status);
    const what = reason === 'deaf' || reason === 'mute' ? reason : 'silent';
    return health === 'down' ? [{ what, nics: [name], text: `${name} is down: ${causeText(reason)}` }] : [];
  });
  return [...lost, ...down];
}
