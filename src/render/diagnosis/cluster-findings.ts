/** Finds the problems of nodes, heartbeat paths and quorum that have no alarm, and the restrictions that operators have set. */

import { nodeOf } from '../../core/health/state.js';
import type { NodeStatus } from '../../core/status.js';
import { startDaemonFix } from '../alarm/fix.js';
import { lostQuorumPhrase } from '../alarm/service-state.js';
import { nodeStateLabel } from '../events/states.js';
import { formatTimeSpan } from '../text/words.js';
import { causesOfPathFailure, causesOfSilence } from './alarm-findings.js';
import { createFact } from './fact.js';
import type { Finding } from './finding.js';

function hasAlarm({ alarms }: NodeStatus, code: string, name?: string): boolean {
  return alarms.some(({ what, about }) => what === code && (name === undefined || (about.net ?? about.node) === name));
}

export function clusterFindings(status: NodeStatus): Finding[] {
  return [...quorumFindings(status), ...nodeFindings(status), ...pathFindings(status), ...restrictionFindings(status)];
}

function quorumFindings(status: NodeStatus): Finding[] {
  const { node, membership } = status;
  if (membership?.quorum !== false || hasAlarm(status, 'no-quorum')) return [];
  const title = `Node ${node} ${lostQuorumPhrase(status)}`;
  const text = `${title}${membership.waiting === undefined ? '' : ` (${membership.waiting})`}.`;
  const action = 'Check that the other nodes are running and can be reached.';
  return [{ ...createFact(node, 'no-quorum', { node }, text), title, action, topic: 'quorum' }];
}

const NODE_KINDS = {
  alive: 'node-suspect',
  suspect: 'node-suspect',
  lost: 'node-lost',
  left: 'node-stopped',
  unheard: 'node-unheard',
} as const;

function nodeFindings(status: NodeStatus): Finding[] {
  return status.peers
    .filter(
      ({ node, health }) => health !== 'alive' && !status.halted.includes(node) && !hasAlarm(status, 'node-lost', node),
    )
    .map(({ node, health, since, isRestarting }): Finding => {
      const title = `Node ${node} is ${isRestarting ? 'restarting' : nodeStateLabel(health)}`;
      const fix = startDaemonFix(status, [node]);
      const check = `Check that ${node} is up, and run \`systemctl status batond\` there.`;
      const text =
        health === 'unheard' ? `No heartbeat has arrived from ${node} since batond started on this node.` : `${title}.`;
      return {
        ...createFact(status.node, isRestarting ? 'node-restarting' : NODE_KINDS[health], { node }, text),
        since,
        title,
        ...(fix ? { fix } : { action: isRestarting ? 'Wait for the restart to finish.' : check }),
        topic: `node ${node}`,
        causedBy: health === 'left' ? [] : causesOfSilence(status, node),
      };
    });
}

/** Loss can drop several heartbeats in a row. It is reported as loss, and a path that stays down soon has an alarm. */
function losesFrames({ node: self, nets }: NodeStatus, peer: string, net: string): boolean {
  const paths = nets.find(({ name }) => name === net)?.quality?.paths ?? [];
  return paths.some(({ from, to, state }) => {
    const ends = [nodeOf(from), nodeOf(to)];
    return state === 'lossy' && ends.includes(self) && ends.includes(peer);
  });
}

function pathFindings(status: NodeStatus): Finding[] {
  const isAlive = (peer: string): boolean =>
    status.peers.some(({ node, health }) => node === peer && health === 'alive');
  return status.paths
    .filter(({ peer, net, state }) => state === 'down' && isAlive(peer) && !hasAlarm(status, 'path-down', net))
    .filter(({ peer, net }) => !losesFrames(status, peer, net))
    .map(({ peer, net }) => ({
      ...createFact(
        status.node,
        'path-down',
        { node: status.node, peer, net },
        `The heartbeat path to ${peer} over network ${net} is down.`,
      ),
      title: 'Heartbeat path down',
      action: 'Check the cables and the firewalls on that network.',
      causedBy: causesOfPathFailure(status, peer, net),
    }));
}

/** Describes maintenance mode if it is on, and the locks on packages and nodes. */
function restrictionFindings({ node, now, locks = [], maintenance }: NodeStatus): Finding[] {
  const condition = 'When the work is done';
  const found = locks.map(({ what, name, owner, reason, until }): Finding => {
    const left = until === undefined ? '' : `, ${formatTimeSpan(Math.max(0, until - now))} left`;
    const text = `${what} ${name} is locked by ${owner} (${reason}${left})`;
    return {
      ...createFact(node, `${what}-locked`, { [what]: name }, text),
      title: `${what === 'node' ? 'Node' : 'Package'} ${name} is locked`,
      // A script may have locked a node because its replica is stale.
      fix: {
        command: `baton ${what} unlock ${name}`,
        condition: what === 'node' ? 'Only if that reason no longer applies' : condition,
      },
      topic: `lock ${what} ${name}`,
    };
  });
  const text = 'The cluster is in maintenance mode, so packages are not monitored and do not fail over.';
  const paused: Finding = {
    ...createFact(node, 'maintenance', {}, text),
    title: 'Maintenance mode',
    fix: { command: 'baton cluster run', condition },
    topic: 'maintenance',
  };
  return maintenance ? [paused, ...found] : found;
}
