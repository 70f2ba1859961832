/** Lists the faults of several networks together, each once and with the name of its network. */

import { silentNodesOf } from '../../core/health/quality/dead-parts.js';
import { nodeOf } from '../../core/health/state.js';
import type { FaultyPathState, LinkFaultStatus, LinkQualityStatus } from '../../core/reporting/link-status.js';
import type { NodeStatus, PeerStatus } from '../../core/status.js';
import { isNodeOnline } from '../alarm/heard.js';
import { isOwnProblem } from '../diagnosis/path-findings.js';
import { networkFaultSentence } from './fault-text.js';
import { unlocatedLoss } from './loss-findings.js';

export interface FaultSummary {
  state: FaultyPathState;
  /** Full sentences that say what is observed, and where to look. */
  text: string;
}

interface MeasuredNet {
  net: string;
  quality?: LinkQualityStatus | undefined;
}

/** Returns the faults of `nets`, which are by default all networks of this node. Absent nodes come first. */
export function summarizeFaults(
  status: NodeStatus,
  nets: readonly MeasuredNet[] = status.nets.map(({ name, quality }) => ({ net: name, quality })),
): FaultSummary[] {
  const offline = new Set<string>();
  // Networks that share a standby report the same faults, which count for the first of them.
  const found = new Map<string, FaultSummary>();
  const add = (key: string, summary: FaultSummary): void => void found.set(key, found.get(key) ?? summary);
  for (const { net, quality } of nets) {
    for (const fault of quality?.faults ?? []) {
      const nodes = offlineNodesBehind(status, fault);
      for (const node of nodes) offline.add(node);
      if (nodes.length === 0) {
        add(JSON.stringify(fault), { state: fault.state ?? 'lossy', text: networkFaultSentence(net, fault) });
      }
    }
    const loss = quality && unlocatedLoss(quality);
    if (loss) add(loss, { state: 'lossy', text: `On network ${net}, ${loss}` });
  }
  const members = status.configuredNics.filter(({ net }) => nets.some((it) => it.net === net));
  // The paths of a node that is stopped or was never heard are unknown, so the locator has nothing to explain.
  const peers = status.peers.filter(({ node }) => offline.has(node) || members.some((it) => it.node === node));
  const senders = nets.flatMap(({ quality }) => quality?.paths ?? []).map(({ from }) => nodeOf(from));
  const absent = peers.filter(
    ({ node, health }) => offline.has(node) || health === 'left' || (health === 'unheard' && !senders.includes(node)),
  );
  return [...absent.map((peer): FaultSummary => ({ state: 'dead', text: absenceText(peer) })), ...found.values()];
}

function absenceText({ node, health }: PeerStatus): string {
  if (health === 'left') return `Nothing is received from ${node}, because its batond is stopped.`;
  if (health === 'unheard') return `No heartbeat has arrived from ${node} since batond started on this node.`;
  return `${node} is offline. Check its power, its cables and its batond.`;
}

/** Returns the offline nodes that explain the fault, or none if the fault says more than that they are silent. */
function offlineNodesBehind(status: NodeStatus, fault: LinkFaultStatus): string[] {
  if (fault.kind === 'trunk' || isOwnProblem(status, fault)) return [];
  const nodes = silentNodesOf(fault);
  return nodes.some((node) => isNodeOnline(status, node)) ? [] : nodes;
}
