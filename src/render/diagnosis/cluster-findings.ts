/** Finds the problems of nodes, heartbeat paths and quorum that have no alarm, and the restrictions that operators have set. */
import { startDaemonFix } from '../alarm/fix.js';
import { alarmSubject } from '../alarm/subject.js';
import type { NodeStatus } from '../../core/status.js';
import { nodeStateLabel } from '../events/states.js';
import { formatTimeSpan } from '../text/words.js';
import { causesOfPathFailure, causesOfSilence } from './alarm-findings.js';
import type { Finding } from './finding.js';

function hasAlarm(status: NodeStatus, code: string, subject?: string): boolean {
  return status.alarms.some(
    (it) => it.what === code && (subject === undefined || alarmSubject(it, status) === subject),
  );
}

export function clusterFindings(status: NodeStatus): Finding[] {
  return [...quorumFindings(status), ...nodeFindings(status), ...pathFindings(status), ...restrictionFindings(status)];
}

function quorumFindings(status: NodeStatus): Finding[] {
  const { node, membership } = status;
  if (membership?.quorum !== false || hasAlarm(status, 'no-quorum')) return [];
  const title = `Node ${node} has no quorum`;
  const text = `${title}${membership.waiting === undefined ? '' : ` (${membership.waiting})`}.`;
  const action = 'Check that the other nodes are running and can be reached.';
  return [{ severity: 'warning', title, text, action, topic: 'quorum' }];
}

function nodeFindings(status: NodeStatus): Finding[] {
  return status.peers
    .filter(
      ({ node, health }) => health !== 'alive' && !status.halted.includes(node) && !hasAlarm(status, 'node-lost', node),
    )
    .map(({ node, health, isRestarting }): Finding => {
      const title = `Node ${node} is ${isRestarting ? 'restarting' : nodeStateLabel(health)}`;
      const fix = startDaemonFix(status, [node]);
      const check = `Check that ${node} is up, and run \`systemctl status batond\` there.`;
      return {
        severity: 'warning',
        title,
        text:
          health === 'unheard'
            ? `No heartbeat has arrived from ${node} since batond started on this node.`
            : `${title}.`,
        ...(fix ? { fix } : { action: isRestarting ? 'Wait for the restart to finish.' : check }),
        topic: `node ${node}`,
        causedBy: health === 'left' ? [] : causesOfSilence(status, node),
      };
    });
}

function pathFindings(status: NodeStatus): Finding[] {
  const isAlive = (peer: string): boolean =>
    status.peers.some(({ node, health }) => node === peer && health === 'alive');
  return status.paths
    .filter(({ peer, net, state }) => state === 'down' && isAlive(peer) && !hasAlarm(status, 'path-down', net))
    .map(({ peer, net }) => ({
      severity: 'warning',
      title: 'Heartbeat path down',
      text: `The heartbeat path to ${peer} over network ${net} is down.`,
      action: 'Check the cables and the firewalls on that network.',
      causedBy: causesOfPathFailure(status, peer, net),
    }));
}

/** Describes maintenance mode if it is on, and the locks on packages and nodes. */
function restrictionFindings({ now, locks = [], maintenance }: NodeStatus): Finding[] {
  const condition = 'When the work is done';
  const found = locks.map(({ what, name, owner, reason, until }): Finding => {
    const left = until === undefined ? '' : `, ${formatTimeSpan(Math.max(0, until - now))} left`;
    return {
      severity: 'warning',
      title: `${what === 'node' ? 'Node' : 'Package'} ${name} is locked`,
      text: `${what} ${name} is locked by ${owner} (${reason}${left})`,
      fix: { command: `baton ${what} unlock ${name}`, condition },
      topic: `lock ${what} ${name}`,
    };
  });
  const paused: Finding = {
    severity: 'warning',
    title: 'Maintenance mode',
    text: 'The cluster is in maintenance mode, so packages are not monitored and do not fail over.',
    fix: { command: 'baton cluster run', condition },
    topic: 'maintenance',
  };
  return maintenance ? [paused, ...found] : found;
}
