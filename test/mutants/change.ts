/** Planted bugs in changes of the cluster file, and in restarts that are given time. */
import type { Mutant } from './mutant.js';

const KEEPS_LEASE = '  return applied?.before?.digest === before.digest && runs(file, applied);';

export const CHANGE: readonly Mutant[] = [
  {
    name: 'no-bar',
    plants: 'an address is raised under its new package at once',
    edits: [
      {
        file: 'src/membership/cluster-file.ts',
        find: 'return (isOfOwnFile(world, document) && document?.file?.barred) || NONE;',
        replace: 'return NONE;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 3,
  },
  {
    name: 'bar-not-in-document',
    plants: 'the document that brings a file bars nothing',
    edits: [{ file: 'src/change/proposal.ts', find: 'barred: change.barred,', replace: 'barred: [],' }],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 3,
  },
  {
    name: 'bar-lifted-on-majority',
    plants: 'the bar is lifted when most nodes have let go',
    edits: [{ file: 'src/change/trial.ts', find: '[...nodes].every(isSilent)', replace: '[...nodes].some(isSilent)' }],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 9,
  },
  {
    name: 'said-before-dropped',
    plants: 'a node says that nothing of the file before is left as soon as it runs the new one',
    edits: [
      {
        file: 'src/change/following.ts',
        find: 'does && isClearOfFormerFile(world, takeover, membership.document(met));',
        replace: 'does;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 8,
  },
  {
    name: 'old-coordinator-forgotten',
    plants: 'a new coordinator lifts the bar without the nodes that it has never heard',
    edits: [
      {
        file: 'src/change/trial.ts',
        find: '  const areAll = now >= post.oldLeasesEnd && isClear',
        replace: '  post = { ...post, oldLeasesEnd: 0 };\n  const areAll = isClear',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 3,
  },
  {
    name: 'old-lease-forgotten',
    plants: 'with a faster timing the longer leases of the file before are forgotten',
    edits: [
      {
        file: 'src/change/proposal.ts',
        find: 'Math.max(membership.grantedOverMs(world, document), change.overMs);',
        replace: 'change.overMs;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'owner-changes',
    seed: 26,
  },
  {
    name: 'taken-uncommitted',
    plants: 'a file is taken as soon as it is proposed',
    edits: [
      {
        file: 'src/change/trial.ts',
        find: '  if (post.committed.term !== met.record.term || compareVersions(post.committed, applied.since) < 0) return;\n',
        replace: '',
      },
    ],
    caughtBy: ['S16', 'S1'],
    aim: 'file-missed',
    seed: 1,
  },
  {
    name: 'digest-not-revision',
    plants: 'a proposal that was lost counts as committed when the same text is',
    edits: [
      {
        file: 'src/change/following.ts',
        find: '  if (order > 0) learn(context, word.revision, word.isOnTrial);',
        replace:
          '  const own = membership.document(context.membership)?.file;\n  if (order > 0) learn(context, own?.id === word.revision.id ? own : word.revision, word.isOnTrial);',
      },
    ],
    caughtBy: ['S16', 'S1'],
    aim: 'file-missed',
    seed: 1,
  },
  {
    name: 'lease-under-any-file',
    plants: 'a lease outlasts every change of the file, whatever document the node has',
    edits: [{ file: 'src/membership/next-file.ts', find: KEEPS_LEASE, replace: '  return true;' }],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'file-missed',
    seed: 3,
  },
  {
    name: 'lease-under-an-older-file',
    plants: 'a lease outlasts a change of the file if the document names the file that ran so far',
    edits: [
      {
        file: 'src/membership/next-file.ts',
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
    plants: 'a coordinator waits without end for the text of a file that it knows from the arbiter alone',
    edits: [{ file: 'src/change/following.ts', find: '    met.forgone = revision;\n', replace: '' }],
    caughtBy: ['L1', 'L3', 'L5'],
    aim: 'file-missed',
    seed: 2,
  },
  {
    name: 'held-by-position',
    plants: 'a node tells what it holds by the places that the packages had in the file before',
    edits: [
      {
        file: 'src/membership/words.ts',
        find: 'encodeStanding(standing, packageNames(world)),',
        replace: 'encodeStanding(standing, Object.keys(world.jobs)),',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11', 'S15', 'L1', 'L3', 'L5'],
    aim: 'apply',
    seed: 2,
  },
  {
    name: 'gate-forgets-first',
    plants: 'the gate forgets an address that has left the file before that is off the NIC',
    edits: [
      {
        file: 'drivers/simulator/gate-hand.ts',
        find: 'this.#options.host.gate.raise(floating);',
        replace: 'this.#options.host.gate.mind(this.#floating);',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9'],
    aim: 'owner-changes',
    seed: 9,
  },
  {
    name: 'sequences-from-0',
    plants: 'heartbeats are counted from 0 again under a new file',
    edits: [{ file: 'src/health/next-file.ts', find: '...known, paths,', replace: '...known, sequence: 0, paths,' }],
    caughtBy: ['S15', 'L3', 'S5'],
    aim: 'apply',
    seed: 1,
  },
  {
    name: 'lease-ends-with-file',
    plants: 'no lease outlasts a change of the file',
    edits: [
      {
        file: 'src/membership/next-file.ts',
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
    plants: 'a trial that does not end well goes on for ever',
    edits: [
      {
        file: 'src/change/trial.ts',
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
    plants: 'the MAC of a barred address is tried while another node has it',
    edits: [
      {
        file: 'src/takeover/mac/mac-test.ts',
        find: '    if (barred.includes(floating.prefix.address)) continue;\n',
        replace: '',
      },
    ],
    caughtBy: ['S8'],
    aim: 'owner-changes',
    seed: 7,
  },
  {
    name: 'restart-not-awaited',
    plants: 'a coordinator does not wait for a node that was given time to restart',
    edits: [
      {
        file: 'src/membership/restart.ts',
        find: 'leaseBound(post, node) + WAITED_MS',
        replace: 'leaseBound(post, node)',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'given-time',
    seed: 2,
  },
  {
    name: 'time-taken-unasked',
    plants: 'a daemon that restarts keeps its gate open before the cluster knows of that',
    edits: [
      {
        file: 'src/membership/restart.ts',
        find: '  if (restart?.until !== null || document?.restarts?.[world.self.name] !== world.incarnation) return;\n  if (!isCommitted || lease.end <= now) return;',
        replace: '  if (restart?.until !== null || document === null || lease.end <= now) return;',
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'given-time',
    seed: 6,
  },
  {
    name: 'restart-over-early',
    plants: 'a restart counts as over when the next daemon is heard, whatever its gate is like',
    edits: [
      {
        file: 'src/membership/restart.ts',
        find: 'if (!peer?.standing || peer.incarnation === run) return false;',
        replace:
          "if (peer === undefined || peer.incarnation === run) return false;\n  if (peer.health === 'alive' || !peer.standing) return true;",
      },
    ],
    caughtBy: ['S1', 'S8', 'S11'],
    aim: 'given-time',
    seed: 5,
  },
];
