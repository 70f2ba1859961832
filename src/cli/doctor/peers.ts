/** Diagnoses each node from which no heartbeats arrive: it gives the likely reason, and what to do on that node. */

import { findPeerKeyOrConfigMismatchAlarm } from '../../core/health/sessions/ignored-peers.js';
import type { Alarm, NodeStatus } from '../../core/status.js';
import { networksRefusedTo } from '../../render/diagnosis/alarm-findings.js';
import { isUnreached } from '../../render/diagnosis/path-findings.js';
import { adviseOnSilence } from '../../render/diagnosis/path-findings.js';
import { foreignFrameCounts } from '../../render/text/foreign-frames.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

/**
 * Describes the evidence that another node is running although its heartbeats do not arrive. Returns undefined if there
 * is none.
 */
export function describeSignsOfSilentPeer({ daemon, signs }: HostFacts): string | undefined {
  if (!daemon) return undefined;
  const { status } = daemon;
  const apart = findPeerKeyOrConfigMismatchAlarm(status.alarms);
  if (apart !== undefined) return apart.text;
  const silent = status.peers.filter(({ health }) => health !== 'alive');
  const sign = silent.flatMap(({ node }) => {
    if (receivesPollFramesFrom(status, node)) return [`poll frames from ${node} are arriving`];
    return signs[node] === undefined ? [] : [`${node} is running (${signs[node]})`];
  });
  return sign[0];
}

function receivesPollFramesFrom({ nics }: NodeStatus, node: string): boolean {
  return nics.some(({ hears }) => Object.keys(hears).some((from) => from.startsWith(`${node}/`)));
}

/** Returns the likely reason why no heartbeats arrive from the node, or null if another diagnosis already reports it. */
export function diagnoseSilentPeer(node: string, evidence: HostFacts): Diagnosis | null {
  const { cluster, signs } = evidence;
  const { status } = evidence.daemon!;
  const found = (text: string, fix: string): Diagnosis => ({ what: 'unheard', severity: 'warning', text, fix });
  const about = (what: string): Alarm | undefined =>
    status.alarms.find((alarm) => alarm.what === what && alarm.about.node === node);
  const key = about('other-key');
  if (key !== undefined && foreignFrameCounts(status.dropped).some(({ who }) => who === 'other-key')) return null;
  if (key !== undefined) {
    return found(
      key.text,
      `Compare the output of "sha256sum ${cluster.key}" on both nodes, and copy the correct key to the other node.`,
    );
  }
  const file = about('other-file');
  if (file !== undefined) {
    return found(
      file.text,
      'Compare the digest that "baton check" prints on both nodes. Copy the correct configuration file to the other node, and restart batond there.',
    );
  }
  const ownFirewallFix =
    networksRefusedTo(status, node).length > 0
      ? `First allow outgoing UDP port ${cluster.port} on this node. Then run "baton doctor" on both nodes.`
      : undefined;
  const blocked = about('heartbeats-blocked');
  if (blocked !== undefined && isUnreached(status, node)) {
    return found(blocked.statement ?? blocked.text, 'Check the cables and switch ports between the nodes.');
  }
  if (blocked !== undefined || receivesPollFramesFrom(status, node)) {
    const text = blocked?.text ?? `poll frames from ${node} are arriving, but its heartbeats are not`;
    return found(
      text,
      ownFirewallFix ??
        `Run "baton doctor" on ${node} too. Check that "port" is the same in both configuration files. On both nodes, ${openPortAdvice(evidence)}`,
    );
  }
  const others = (status.dropped['heartbeat-version'] ?? 0) + (status.dropped['poll-version'] ?? 0);
  if (others > 0) {
    return found(
      `no heartbeats arrive from ${node}, but messages from an incompatible version of baton do`,
      'Compare the output of "baton --version" on both nodes, and install the same version.',
    );
  }
  if (signs[node] !== undefined) {
    return found(
      `${node} is running (${signs[node]}), but no heartbeats arrive from its batond`,
      ownFirewallFix ??
        `On ${node}, run "systemctl status batond" and "baton doctor". If batond is running there, ${openPortAdvice(evidence)}`,
    );
  }
  return found(
    `${node} is unreachable: it sends no heartbeats, and none of its addresses answers`,
    adviseOnSilence(status, node) ?? `Check the power and the network cables of ${node}.`,
  );
}

/**
 * Returns instructions for opening the heartbeat port on the other node. They are for this host's type of firewall,
 * because the other node often uses the same type.
 */
function openPortAdvice({ cluster: { port }, processes }: HostFacts): string {
  if (processes.some(({ args }) => args.some((arg) => arg.endsWith('/firewalld')))) {
    return `open the heartbeat port: firewall-cmd --permanent --add-port=${port}/udp && firewall-cmd --reload`;
  }
  return `allow incoming UDP port ${port}. With ufw, run "ufw allow ${port}/udp". With nftables, add "udp dport ${port} accept" to the input chain.`;
}
