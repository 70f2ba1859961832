/** Planted bugs in configuration changes, and in announced restarts that the cluster waits for. */

import type { Mutant } from './mutant.js';

const KEEPS_LEASE = '  return applied?.before?.digest === before.digest && runsRevision(file, applied);';

export const CHANGE_MUTANTS: readonly Mutant[] = [
  {
    name: 'quorum-without-promise',
    plants: 'the coordinator switches to a quorum before its peer has promised not to lead alone',
    edits: [
      {
        file: 'src/core/membership/voters/quorum-switch.ts',
        find: 'hasStoredVersion(coordinator, node, version) && ',
        replace: '',
      },
    ],
    caughtBy: ['S1'],
    aim: 'quorum-begins',
    seed: 20,
  },
  {
    name: 'no-bar',
    plants: 'an address that is reassigned to another package is added there immediately',
    edits: [
      {
        file: 'src/core/membership/leases/lease-config.ts',
        find: 'return (matchesLocalConfig(env, clusterState) && clusterState?.file?.barred) || NONE;',
        replace: 'return NONE;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 3,
  },
  {
    name: 'bar-not-in-document',
    plants: 'the cluster state that introduces a new configuration does not block reassigned addresses',
    edits: [{ file: 'src/core/reconfig/proposal.ts', find: 'barred: change.barred,', replace: 'barred: [],' }],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 3,
  },
  {
    name: 'bar-lifted-on-majority',
    plants: 'a reassigned address is unblocked as soon as a majority of nodes has released it',
    edits: [
      {
        file: 'src/core/reconfig/probation.ts',
        find: '[...nodes].every(isSilent)',
        replace: '[...nodes].some(isSilent)',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 5,
  },
  {
    name: 'said-before-dropped',
    plants: 'a node reports that it has released everything from the old configuration as soon as it runs the new one',
    edits: [
      {
        file: 'src/core/reconfig/activation.ts',
        find: 'runsKnownRevision && hasReleasedOldConfigResources(env, takeover, membership.storedClusterState(membershipState));',
        replace: 'runsKnownRevision;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 3,
  },
  {
    name: 'old-coordinator-forgotten',
    plants: 'a new coordinator unblocks a reassigned address without waiting for nodes that it has never heard from',
    edits: [
      {
        file: 'src/core/reconfig/probation.ts',
        find: '  const areAll =\n    now >= coordinator.oldLeasesEnd && hasLeftPreviousConfig',
        replace: '  coordinator = { ...coordinator, oldLeasesEnd: 0 };\n  const areAll = hasLeftPreviousConfig',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 6,
  },
  {
    name: 'old-lease-forgotten',
    plants: 'after a change to faster timing, the longer leases of the old configuration are ignored',
    edits: [
      {
        file: 'src/core/reconfig/proposal.ts',
        find: 'Math.max(membership.maxLeaseExpiryMs(env, clusterState), change.overMs);',
        replace: 'change.overMs;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 7,
  },
  {
    name: 'taken-uncommitted',
    plants: 'a configuration is activated as soon as it is proposed',
    edits: [
      {
        file: 'src/core/reconfig/probation.ts',
        find: '  if (\n    coordinator.committed.term !== membershipState.record.term ||\n    compareVersions(coordinator.committed, applied.since) < 0\n  ) {\n    return;\n  }\n',
        replace: '',
      },
    ],
    caughtBy: ['S16', 'S1'],
    aim: 'file-missed',
    seed: 1,
  },
  {
    name: 'digest-not-revision',
    plants: 'a lost proposal counts as committed when another proposal with the same text is committed',
    edits: [
      {
        file: 'src/core/reconfig/activation.ts',
        find: '  if (order > 0) recordCommittedRevision(context, report.revision, report.isOnProbation);',
        replace:
          '  const own = membership.storedClusterState(context.membership)?.file;\n  if (order > 0) recordCommittedRevision(context, own?.id === report.revision.id ? own : report.revision, report.isOnProbation);',
      },
    ],
    caughtBy: ['S16', 'S1'],
    aim: 'file-missed',
    seed: 1,
  },
  {
    name: 'lease-under-any-file',
    plants: 'a lease survives every configuration change, regardless of the cluster state on the node',
    edits: [{ file: 'src/core/membership/apply-config.ts', find: KEEPS_LEASE, replace: '  return true;' }],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'file-missed',
    seed: 3,
  },
  {
    name: 'lease-under-an-older-file',
    plants: 'a lease survives a configuration change if the cluster state still names the old configuration',
    edits: [
      {
        file: 'src/core/membership/apply-config.ts',
        find: KEEPS_LEASE,
        replace:
          '  return applied !== undefined && [applied.before?.digest, record.document.digest].includes(before.digest);',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'file-missed',
    seed: 3,
  },
  {
    name: 'text-missing-at-the-arbiter',
    plants: 'a coordinator waits forever for the text of a configuration that it knows only from the arbiter',
    edits: [
      {
        file: 'src/core/reconfig/activation.ts',
        find: '    if (isOverdue) gaveUpFetchingRevision(membershipState.fitness, revision);\n',
        replace: '',
      },
    ],
    caughtBy: ['L1', 'L3', 'L5'],
    aim: 'file-missed',
    seed: 2,
  },
  {
    name: 'draft-unchecked',
    plants: 'a file that failed its checks becomes active once enough nodes have restarted with it (rule F9)',
    edits: [
      {
        file: 'src/core/reconfig/draft-check.ts',
        find: '  return problems.length === 0;',
        replace: '  return true;',
      },
    ],
    caughtBy: ['S28'],
    aim: 'files-left',
    seed: 1,
  },
  {
    name: 'older-file-becomes-revision',
    plants: 'a node that returns alone with an older file makes it the next revision (rule F15)',
    edits: [
      {
        file: 'src/core/membership/leases/lease-config.ts',
        find: '  if (hasOlderFile(env, clusterState)) return withRevisionSuspended(clusterState, adapted);\n',
        replace: '',
      },
    ],
    caughtBy: ['S29'],
    aim: 'files-left',
    seed: 2,
  },
  {
    name: 'held-by-position',
    plants: 'a node reports its packages by their positions in the old configuration',
    edits: [
      {
        file: 'src/core/membership/peers/heartbeat-header.ts',
        find: 'encodeHeartbeatHeader(header, packageNames(env)),',
        replace: 'encodeHeartbeatHeader(header, Object.keys(env.jobs)),',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11', 'S15', 'S24', 'L1', 'L3', 'L5'],
    aim: 'apply',
    seed: 2,
  },
  {
    name: 'gate-forgets-first',
    plants: 'the gate stops blocking a removed address before that address is deleted from the interface',
    edits: [
      {
        file: 'drivers/simulator/daemon/gate-worker.ts',
        find: 'this.#options.host.gate.install(floating);',
        replace: 'this.#options.host.gate.setFloatingAddresses(this.#floating);',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9'],
    aim: 'owner-changes',
    seed: 142,
  },
  {
    name: 'sequences-from-0',
    plants: 'heartbeat sequence numbers restart from 0 after a configuration change',
    edits: [
      { file: 'src/core/health/apply-config.ts', find: '...known, paths,', replace: '...known, sequence: 0, paths,' },
    ],
    caughtBy: ['S15', 'L3', 'S5'],
    aim: 'apply',
    seed: 1,
  },
  {
    name: 'lease-ends-with-file',
    plants: 'every configuration change ends all leases',
    edits: [
      {
        file: 'src/core/membership/apply-config.ts',
        find: KEEPS_LEASE,
        replace: '  return false;',
      },
    ],
    caughtBy: ['S15'],
    aim: 'apply',
    seed: 1,
  },
  {
    name: 'endless-trial',
    plants: 'a probation period that does not succeed never ends',
    edits: [
      {
        file: 'src/core/reconfig/probation.ts',
        find: 'if (now - watch.since >= trial.confirmMs) fail(',
        replace: 'if (false) fail(',
      },
    ],
    caughtBy: ['L5'],
    aim: 'apply',
    seed: 4,
  },
  {
    name: 'barred-mac-tried',
    plants: 'the virtual MAC of a blocked address is tested while another node is using it',
    edits: [
      {
        file: 'src/core/takeover/mac/mac-test.ts',
        find: '    if (barred.includes(floating.id)) continue;\n',
        replace: '',
      },
    ],
    caughtBy: ['S8'],
    aim: 'owner-changes',
    seed: 5,
  },
  {
    name: 'restart-not-awaited',
    plants: 'the coordinator does not wait for a node that has announced a restart',
    edits: [
      {
        file: 'src/core/membership/leases/restart.ts',
        find: 'latestPossibleLeaseExpiry(coordinator, node) + OBSERVER_WAIT_MS',
        replace: 'latestPossibleLeaseExpiry(coordinator, node)',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'given-time',
    seed: 2,
  },
  {
    name: 'time-taken-unasked',
    plants: 'a restarting daemon keeps its gate open before the cluster has acknowledged the restart',
    edits: [
      {
        file: 'src/core/membership/leases/restart.ts',
        find: '  if (restart?.until !== null || clusterState?.restarts?.[env.self.name] !== env.incarnation) return;\n  if (!isCommitted || lease.end <= now) return;',
        replace: '  if (restart?.until !== null || clusterState === null || lease.end <= now) return;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'given-time',
    seed: 6,
  },
  {
    name: 'restart-over-early',
    plants: 'a restart counts as complete when the new daemon sends a heartbeat, regardless of the state of its gate',
    edits: [
      {
        file: 'src/core/membership/leases/restart.ts',
        find: 'if (!peer?.header || peer.incarnation === run) return false;',
        replace:
          "if (peer === undefined || peer.incarnation === run) return false;\n  if (peer.health === 'alive' || !peer.header) return true;",
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'given-time',
    seed: 5,
  },
];
