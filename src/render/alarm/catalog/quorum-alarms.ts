/** The catalog entries of the alarms about quorum, the arbiter and fencing. */

import type { AlarmFacts } from '../../../core/reporting/alarm.js';
import type { AlarmWords } from '../../../core/status.js';
import { quorumWaitWords } from '../../wording/status-details.js';
import { type AlarmEntries, advised } from '../entry.js';

export const QUORUM_ALARMS = {
  'no-quorum': {
    title: 'No quorum',
    news: ['{node} has no quorum', '{node} has a quorum again'],
    scope: 'several',
    isOneProblem: true,
    causeRank: 1,
    meaning:
      'This node is not in contact with a coordinator, the node that a majority of the cluster elects to assign packages. The alarm text says what the node is waiting for.',
    effect:
      'This node serves no packages. If the nodes that it cannot reach have a quorum, they serve the packages. Otherwise all packages are down.',
    action:
      'Bring the missing nodes or the arbiter back online. Only if you are certain that the missing nodes are powered off, run `baton cluster run --force`.',
    suggestsDoctor: true,
    page: 'docs/configuring/quorum.md',
    isOutage: true,
    explains: ['quorum'],
    // A cluster with `quorum: none` has no quorum that it could lack.
    text: (wait, { cluster }) =>
      quorumWaitWords(
        wait,
        cluster.quorum === 'none' ? 'this node cannot serve yet: it is ' : 'the cluster has no quorum: this node is ',
      ),
  },
  dual: {
    title: 'Split brain',
    news: ['Split brain: both nodes were coordinator', 'The split brain has ended'],
    meaning:
      'In a cluster with `quorum: none`, both nodes acted as coordinator while they could not reach each other. One of them steps down when they are in contact again. With a quorum, two coordinators of the same term met after a forced quorum, and the cluster elects a new one.',
    effect: 'Clients may have reached different nodes, and data that was written during that time may have diverged.',
    action:
      'Check the data of your services on both nodes. To prevent split brain in a pair without a quorum, add an arbiter or a third node.',
    page: 'docs/configuring/quorum.md',
    danger: 'Both nodes may have served the same virtual IPs and run the same programs at the same time.',
    text: () => 'split brain occurred: both nodes acted as coordinator at the same time',
  },
  'ran-twice': {
    title: 'An exclusive package may have run twice',
    news: ['{package} may have run on two nodes at once', 'The alarm that {package} ran twice is cleared'],
    scope: 'several',
    meaning:
      'A node that was declared powered off, with `baton cluster run --force` or `baton node fenced`, ran the package while another node had it too. The alarm stays until an operator clears it.',
    effect: 'Only one node runs the package now, but its data may be damaged or may have diverged.',
    action: 'Check the file systems and the data of the package. Then run `baton package reset-failed PACKAGE`.',
    page: 'docs/configuring/quorum.md',
    danger: 'Two nodes may have written to the same storage at the same time.',
    text: ({ package: name, nodes }) =>
      advised(
        `${name} may have run on ${nodes.join(' and ')} at the same time`,
        'Check its data, and then run',
        `baton package reset-failed ${name}`,
      ),
  },
  'arbiter-unreachable': {
    title: 'Arbiter unreachable',
    news: ['{node} cannot reach the arbiter', '{node} can reach the arbiter again'],
    scope: 'several',
    isOneProblem: true,
    selfReportMs: 600_000,
    meaning:
      'The tie-breaker, etcd server or shared disk that acts as the arbiter does not answer, or cannot be written.',
    effect:
      'Clients are not affected while the nodes have a quorum without the arbiter. If a node fails as well, the cluster may lose its quorum.',
    action:
      'Check the service baton-tie-breaker on the tie-breaker, the etcd server and its certificates, or the arbiter disk, and the connection to it from this node.',
    page: 'docs/configuring/quorum.md',
    explains: ['quorum'],
    text: ({ isReadable, error }) => {
      if (isReadable) return `the arbiter can be read but not written, so it cannot vote: ${error}`;
      return error === null ? 'the arbiter does not answer' : `the arbiter is unreachable: ${error}`;
    },
  },
  'arbiter-foreign': {
    title: 'Arbiter belongs to another cluster',
    news: ['The arbiter is not set up for this cluster', 'The arbiter is set up for this cluster'],
    scope: 'several',
    isOneProblem: true,
    selfReportMs: 600_000,
    meaning:
      'The arbiter holds the data of another cluster or of an earlier cluster with the same name, was set up with another cluster key, or is a disk that is not initialized. baton does not write to it.',
    effect: "A new cluster cannot form. A running cluster continues without the arbiter's vote.",
    action:
      'Check that the configuration names the right arbiter. If the earlier cluster no longer exists, run `baton arbiter clear`. Initialize an arbiter disk with `baton arbiter init`. To give a tie-breaker the current key, run `baton join NODE --tie-breaker --force` on it.',
    page: 'docs/configuring/quorum.md',
    rootCause: { quorum: 8 },
    explains: ['quorum'],
    text: (facts) =>
      'error' in facts
        ? `the configured arbiter cannot be used by this cluster: ${facts.error}`
        : advised(
            `the arbiter still holds the data of an earlier cluster with the same name (nodes ${facts.nodes.join(', ')})`,
            'If that cluster no longer exists, run',
            facts.command,
          ),
  },
  'arbiter-lost': {
    title: 'Arbiter lost its data',
    news: ['The arbiter has lost its data', 'The arbiter has its data again'],
    scope: 'several',
    isOneProblem: true,
    selfReportMs: 600_000,
    meaning:
      "The arbiter answers, but no longer has this cluster's data. It cannot vote until the coordinator has added it again.",
    effect: 'Clients are not affected while the nodes have a quorum without the arbiter.',
    action:
      'Bring all nodes online, and the coordinator adds the arbiter again automatically. Then find out why the data was lost.',
    page: 'docs/configuring/quorum.md',
    explains: ['quorum'],
    text: () => 'the arbiter has lost its data, and cannot vote until the coordinator has added it again',
  },
  'arbiter-restored': {
    title: 'Arbiter restored from a backup',
    news: ['The arbiter returns outdated data', 'The arbiter no longer returns outdated data'],
    scope: 'several',
    isOneProblem: true,
    selfReportMs: 600_000,
    meaning:
      'The tie-breaker or etcd arbiter returns older data than it did before. It could vote twice in the same election, so baton does not count its vote.',
    effect: 'Clients are not affected while the nodes have a quorum without the arbiter.',
    action:
      "Delete the cluster's record from the arbiter with the command that the alarm shows. The coordinator then adds the arbiter again.",
    page: 'docs/configuring/quorum.md',
    rootCause: { quorum: 9 },
    explains: ['quorum'],
    text: ({ error, command }) =>
      advised(`the arbiter was restored from an older backup and cannot vote (${error})`, 'Run', command),
  },
  'state-lost': {
    title: 'Node lost its saved state',
    news: ['{node} has lost its saved state', '{node} has a saved state again'],
    meaning:
      'This node has lost the contents of its state directory, for example after a reinstallation. It can run packages, but cannot vote until the coordinator has added it again.',
    effect: 'Clients are not affected while the other voters have a quorum.',
    action:
      'No action is normally needed. If the alarm stays, run `baton status` to check that the cluster has a quorum.',
    page: 'docs/configuring/quorum.md',
    explains: ['quorum'],
    text: () =>
      'this node has lost its saved state. It can run packages, but cannot vote until the coordinator has added it again',
  },
  'state-not-stored': {
    title: 'Cluster state cannot be saved',
    news: ['{node} cannot save the cluster state', '{node} can save the cluster state again'],
    meaning:
      'batond cannot write the cluster state to its state directory, so this node cannot vote or accept packages.',
    effect:
      'The packages of this node fail over to other nodes. They are down if the other nodes have no quorum or cannot run them.',
    action:
      'Free some space in the state directory (by default `/var/lib/baton`), or repair its file system. batond retries automatically.',
    page: 'docs/operating/troubleshooting.md',
    rootCause: { quorum: 7 },
    explains: ['quorum'],
    text: ({ error }) =>
      `the cluster state cannot be written to the state directory (${error}), so this node cannot vote or accept packages`,
  },
  'disk-test-failed': {
    title: 'State directory fails its test',
    news: ['The state directory of {node} fails its test', 'The state directory of {node} passes its test'],
    meaning:
      'batond tests its state directory with an empty write and a sync every 10 s, and with real data every five minutes. The last test failed, or took more than 5 s.',
    effect:
      'The packages of this node keep running until the cluster state next changes. The node could not vote or take over a package.',
    action:
      'Repair the disk or file system of the state directory (by default `/var/lib/baton`). Look for I/O errors in `dmesg`.',
    page: 'docs/operating/troubleshooting.md',
    text: ({ error }) =>
      `a test write to the state directory failed (${error}), so this node could not take part in a failover`,
  },
  'fencing-failed': {
    title: 'Fencing failed',
    news: ['{peer} could not be fenced', 'Fencing of {peer} no longer fails'],
    scope: 'several',
    isOneProblem: true,
    meaning:
      'No fence agent succeeded in fencing an offline node. baton keeps retrying, at intervals that grow to one minute.',
    effect: "Packages that require fencing stay down. Other packages fail over when the node's lease expires.",
    action:
      'Check the fence device and its credentials. Only if you are certain that NODE is powered off, run `baton node fenced NODE`.',
    page: 'docs/configuring/fencing.md',
    explains: ['node'],
    text: describeFailedFencing,
  },
  'unfencing-failed': {
    title: 'Unfencing failed',
    news: ['{peer} could not be unfenced', 'Unfencing of {peer} no longer fails'],
    scope: 'several',
    isOneProblem: true,
    meaning: 'A fence agent failed to restore the network or storage access of a node that was fenced.',
    effect: 'Clients are not affected, but the node may be unable to run packages.',
    action: 'Check the fence device, then run `baton node unfence NODE`.',
    page: 'docs/configuring/fencing.md',
    text: ({ failures }) => failures.map(({ node, error }) => `${node} could not be unfenced: ${error}`).join('; '),
  },
} satisfies AlarmEntries;

function describeFailedFencing(facts: AlarmFacts['fencing-failed']): AlarmWords {
  if ('nodes' in facts) {
    return advised(
      `fencing of ${facts.nodes.join(', ')} has not succeeded yet`,
      `To see why, run baton status on the coordinator (${facts.coordinator ?? 'none at present'})`,
    );
  }
  const parts = facts.failures.map(({ node, error, waiting }): AlarmWords => {
    const text = `${node} could not be fenced: ${error}`;
    if (waiting.length === 0) return { text };
    return advised(
      `${text}. Until it is fenced, ${waiting.join(', ')} cannot fail over`,
      `If you are certain that ${node} is powered off, run`,
      `baton node fenced ${node}`,
    );
  });
  const text = parts.map((it) => it.text).join('; ');
  const statement = parts.map((it) => it.statement ?? it.text).join('; ');
  return { ...parts.at(-1), text, ...(statement !== text && { statement }) };
}
