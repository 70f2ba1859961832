/** The catalog entries of the alarms about the configuration. */

import { shellWord } from '../../../config/shell-quote.js';
import type { AlarmFacts } from '../../../core/reporting/alarm.js';
import { type AlarmEntries, advised } from '../entry.js';

export const CONFIGURATION_ALARMS = {
  'other-file': {
    title: 'Configuration mismatch',
    news: ['{node} and {peer} have different configurations', 'The configuration mismatch with {peer} has ended'],
    scope: 'several',
    meaning:
      'Another node runs with a different configuration, usually because its file was edited by hand. The two nodes ignore each other.',
    effect: 'The other node counts as offline. Packages are down if that leaves the cluster without a quorum.',
    action:
      'Compare the digests that `baton check` prints on both nodes. Copy the correct file to the node that differs, and restart batond there.',
    page: 'docs/operating/changing-configuration.md',
    rootCause: { quorum: 3, node: 2, maintenance: 2 },
    explains: ['node', 'quorum'],
    text: ({ node }) =>
      `${node} has a different configuration file, so this node ignores it until both have the same configuration`,
  },
  'file-not-taken': {
    title: 'Configuration not loaded',
    news: ['{node} cannot load the configuration', '{node} has loaded the configuration'],
    meaning: 'This node cannot load the revision of the configuration that is active in the cluster.',
    effect: 'This node serves no packages until it has loaded the revision. Other nodes take them over if they can.',
    action:
      'Fix the problem that the alarm names on this node, or apply a configuration that works on every node with `baton apply`.',
    page: 'docs/operating/changing-configuration.md',
    rootCause: { quorum: 6 },
    explains: ['node', 'quorum'],
    text: (facts) => `this node ${describeUnloadable(facts)}`,
  },
  'file-outdated': {
    title: 'Outdated configuration in use',
    news: ['{node} runs an outdated configuration', '{node} runs the current configuration'],
    meaning:
      'This node serves with an older file, because it missed a configuration change and cannot load the newest revision. Usually, the nodes that have the revision are offline.',
    effect:
      'Packages run with the older settings. Virtual IPs and packages that only the newest revision has are down.',
    action:
      'Start a node that has the revision, which then comes back into force. If no such node will return, repeat the changes that you need in the file on this node, and run `baton apply`.',
    page: 'docs/operating/changing-configuration.md',
    text: (facts) =>
      advised(
        `this node serves with an older file, because it ${describeUnloadable(facts)}`,
        "Start a node that has the revision. To replace the revision with this node's file permanently, run",
        'baton apply',
      ),
  },
  'file-rejected': {
    title: 'Edited configuration file rejected',
    news: ['{node} rejected its edited configuration file', '{node} no longer has a rejected configuration file'],
    meaning:
      'When batond started, it found an edited file that fails the checks of hosts and arbiter that `baton apply` makes, or that the cluster keeps refusing to apply. The active configuration stays.',
    effect: 'Clients are not affected. The settings in the file are not in force.',
    action:
      'Fix the problem that the alarm names. Then run `baton apply` or, for a change that needs a restart, restart batond. To discard the edits, replace the file with the output of `baton file show`.',
    page: 'docs/operating/changing-configuration.md',
    text: ({ problems }) =>
      advised(
        `the edited configuration file on this node does not become active, because it was refused (${problems.join('; ')})`,
        'Fix that and run baton apply, or restore the file from the output of baton file show',
      ),
  },
  'file-stays': {
    title: 'Configuration not rolled back',
    news: ['A failed configuration was not rolled back', 'The failed rollback is resolved'],
    meaning: 'A new revision failed its probation period, but baton could not restore the previous configuration.',
    effect: 'The problem that the new configuration caused may still affect clients.',
    action:
      'Remove the obstacle that the alarm names. Then run `baton rollback`, or apply a corrected file with `baton apply`.',
    page: 'docs/operating/changing-configuration.md',
    explains: ['node', 'quorum', 'network', 'check', 'program', 'other'],
    text: ({ revision, why, refusal }) =>
      `revision ${revision} is still active, although ${why}. The previous configuration cannot be restored: ${refusal}`,
  },
  'file-not-written': {
    title: 'Configuration file not written',
    news: ['{node} cannot write its configuration file', '{node} has written its configuration file'],
    meaning:
      'A new revision is active, but batond could not write it to the configuration file on this node. batond still uses the revision after a restart.',
    effect: 'Clients are not affected. The file on this node is out of date, so applying it would undo the change.',
    action:
      'Make the file and its directory writable, or free some disk space. `baton file show` prints the active configuration.',
    page: 'docs/operating/changing-configuration.md',
    text: ({ error }) =>
      `batond cannot write the active configuration to its file (fix the cause, then run: baton apply --reload): ${error}`,
  },
  'file-unsafe': {
    title: 'Unsafe file permissions',
    news: ['A file on {node} has unsafe permissions', 'The file permissions on {node} are safe again'],
    meaning: 'A user other than root can change the configuration file, or a script that is named in it.',
    effect: 'Clients are not affected. The commands that are already active keep running, but new ones are refused.',
    action: 'Review the file for unauthorized changes, and correct its owner or mode.',
    suggestsDoctor: true,
    page: 'docs/operating/security.md',
    text: ({ error }) => error,
  },
  'file-not-applied': {
    title: 'Configuration file not in use',
    news: ['The configuration file of {node} is not in use', 'The configuration file of {node} is in use again'],
    meaning:
      'When batond started, its configuration file was missing, was invalid, or had edits that were never applied or were rolled back. The node runs the active configuration from its state directory instead.',
    effect: 'Clients are not affected. The settings in the file are not in force.',
    action:
      'Correct the file, and run `baton apply` if you want its edits. `baton file diff` shows the edits, and `baton file show` prints the active configuration.',
    page: 'docs/operating/changing-configuration.md',
    text: (facts) => {
      const [state, advice] = describeUnapplied(facts);
      return advised(
        `the configuration file ${facts.path} ${state}, so this node runs the active configuration from its state directory`,
        `${advice}. To restore the file, run`,
        `baton file show > ${shellWord(facts.path)}`,
      );
    },
  },
  'node-removed': {
    title: 'Node removed from the cluster',
    news: ['{node} was removed from the cluster', '{node} is a member of the cluster again'],
    meaning: 'The active revision of the configuration no longer contains this node.',
    effect: 'This node serves no packages. The remaining nodes are not affected.',
    action: 'Stop and disable batond on this node with `systemctl disable --now batond`.',
    page: 'docs/operating/changing-configuration.md',
    rootCause: { quorum: 1 },
    text: ({ revision }) =>
      advised(
        `revision ${revision} of the configuration removed this node from the cluster`,
        'You can stop batond on this node',
      ),
  },
} satisfies AlarmEntries;

function describeUnapplied({ problem, rollback }: AlarmFacts['file-not-applied']): [state: string, advice: string] {
  if (problem === 'unusable') return ['is missing or invalid', 'To see the error, run: baton check --host'];
  if (rollback === undefined) return ['has edits that were never applied', 'To activate the edits, run: baton apply'];
  const reason = rollback.why === undefined ? '' : ` (${rollback.why})`;
  return [
    `was tried as revision ${rollback.revision} and rolled back${reason}`,
    'Restarts ignore the file. To try it again, run: baton apply',
  ];
}

function describeUnloadable({ revision, problems }: AlarmFacts['file-not-taken']): string {
  return `cannot load revision ${revision} of the configuration: ${problems?.join('; ') ?? 'no online node has a copy of that revision'}`;
}
