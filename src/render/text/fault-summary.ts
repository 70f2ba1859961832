/** Lists the faults of several networks together, each once and with the name of its network. */
import { silentNodesOf } from '../../core/health/quality/dead-parts.js';
import type { FaultyPathState, LinkFaultStatus } from '../../core/reporting/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import { isNodeOnline } from '../alarm/heard.js';
import { isOwnProblem } from '../diagnosis/path-findings.js';
import { configuredNics } from '../host-nics.js';
import { linksByNic } from './connectivity.js';
import { networkFaultSentence } from './fault-text.js';
import { unlocatedLoss } from './loss-findings.js';

export interface FaultSummary {
  state: FaultyPathState;
  /** Full sentences that say what is observed, and where to look. */
  text: string;
}

/** Returns the faults of the networks that `names` lists, or of all networks. Absent nodes come first. */
export function summarizeFaults(status: NodeStatus, names?: readonly string[]): FaultSummary[] {
  const nets = status.nets.filter(({ name }) => names?.includes(name) ?? true);
  const links = linksByNic(status);
  const offline = new Set<string>();
  // Networks that share a standby report the same faults, which count for the first of them.
  const found = new Map<string, FaultSummary>();
  const add = (key: string, summary: FaultSummary): void => void found.set(key, found.get(key) ?? summary);
  for (const { name, quality } of nets) {
    for (const fault of quality?.faults ?? []) {
      const nodes = offlineNodesBehind(status, fault);
      for (const node of nodes) offline.add(node);
      if (nodes.length === 0)
        add(JSON.stringify(fault), { state: fault.state ?? 'lossy', text: networkFaultSentence(name, fault, links) });
    }
    const loss = quality && unlocatedLoss(quality);
    if (loss) add(loss, { state: 'lossy', text: `On network ${name}, ${loss}` });
  }
  const members = configuredNics(status).filter(({ net }) => nets.some(({ name }) => name === net));
  // The paths of a node whose batond is stopped are unknown, so the locator has nothing to explain.
  const stopped = status.peers.filter(
    ({ node, health }) => health === 'left' && members.some((it) => it.node === node),
  );
  const absences = [
    ...[...offline].map((node) => `${node} is offline. Check its power, its cables and its batond.`),
    ...stopped.map(({ node }) => `Nothing is received from ${node}, because its batond is stopped.`),
  ];
  return [...absences.map((text): FaultSummary => ({ state: 'dead', text })), ...found.values()];
}

/** Returns the offline nodes that explain the fault, or none if the fault says more than that they are silent. */
function offlineNodesBehind(status: NodeStatus, fault: LinkFaultStatus): string[] {
  if (fault.kind === 'trunk' || isOwnProblem(status, fault)) return [];
  const nodes = silentNodesOf(fault);
  return nodes.some((node) => isNodeOnline(status, node)) ? [] : nodes;
}
