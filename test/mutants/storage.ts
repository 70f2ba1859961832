/** Planted bugs by which two nodes use one disk. */
import type { Mutant } from './mutant.js';

export const STORAGE: readonly Mutant[] = [
  {
    name: 'lease-is-enough',
    plants: 'an exclusive package goes on when the lease of its holder is over',
    edits: [{ file: 'src/membership/proposal.ts', find: ' || mayUseStorage(context, post, node, name)', replace: '' }],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 11,
  },
  {
    name: 'left-is-enough',
    plants: 'a node that has said goodbye counts as having no storage',
    edits: [
      {
        file: 'src/membership/proposal.ts',
        find: '|| isCutOff(state, node))',
        replace: "|| isCutOff(state, node) || state.peers[node]?.health === 'left')",
      },
    ],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 242,
  },
  {
    name: 'ports-are-enough',
    plants: 'closed network ports count as having cut the storage',
    edits: [
      {
        file: 'src/membership/fence-agent.ts',
        find: "cuts === 'ports' ? undefined",
        replace: "cuts === 'ports' ? 'power'",
      },
    ],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 32,
  },
  {
    name: 'failed-is-halted',
    plants: 'a halt that failed counts as done',
    edits: [
      { file: 'src/takeover/program/remains.ts', find: 'if (!start.exclusive || ', replace: 'if (!start.isStale || ' },
    ],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 20,
  },
  {
    name: 'said-before-look',
    plants: 'a daemon that starts says that it holds nothing before it has looked',
    edits: [
      {
        file: 'src/takeover/program/remains.ts',
        find: '{ runs, unseen }: Course): boolean {\n  return unseen.length > 0',
        replace: '{ runs, unseen, looks }: Course): boolean {\n  return unseen.some((id) => id in looks)',
      },
    ],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 87,
  },
  {
    name: 'ledger-alone',
    plants: 'what has no record is not looked for',
    edits: [{ file: 'src/takeover/program/looking.ts', find: 'course.unseen.push(id)', replace: 'continue' }],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 153,
  },
  {
    name: 'ledger-late',
    plants: 'a start has its record only when it has ended',
    edits: [
      {
        file: 'src/takeover/program/told.ts',
        find: 'input.runs ?? []',
        replace: "(input.runs ?? []).filter((it) => it.does !== 'start' || it.outcome)",
      },
    ],
    caughtBy: ['S11', 'S14'],
    aim: 'late-mount',
    seed: 3,
  },
  {
    name: 'no-lease-needed',
    plants: 'a node without a lease starts what its document places there',
    edits: [
      {
        file: 'src/takeover/mandate.ts',
        find: '  if (!hasLease(context) || isSurrendering',
        replace:
          '  if (!hasLease(context) && isPlacedHere(context, name)) return context.mandate.document.placements[name].epoch;\n  if (isSurrendering',
      },
    ],
    caughtBy: ['S11', 'S14'],
    aim: 'storage',
    seed: 11,
  },
  {
    name: 'any-document',
    plants: 'a lease is good under whatever document is on the disk',
    edits: [
      { file: 'src/membership/lease.ts', find: 'compareVersions(durable, need) < 0', replace: 'false' },
      {
        file: 'src/membership/lease.ts',
        find: 'const newest = state.record.document;',
        replace: 'const newest = durable;',
      },
      { file: 'src/membership/lease.ts', find: 'lease.term === durable.version.term && ', replace: '' },
    ],
    caughtBy: ['S11', 'S14'],
    aim: 'storage',
    seed: 48,
  },
  {
    name: 'dog-fed-blindly',
    plants: 'the watchdog is fed whatever the node holds without a lease',
    edits: [
      {
        file: 'src/takeover/program/watchdog.ts',
        find: 'const holds = holdsAnyExclusive(state.programs);',
        replace: 'const holds = false;',
      },
    ],
    caughtBy: ['S14'],
    aim: 'late-mount',
    seed: 1,
  },
  {
    name: 'dog-sees-mounts',
    plants: 'the watchdog is fed while a mount is under way',
    edits: [
      {
        file: 'src/takeover/program/watchdog.ts',
        find: 'const holds = holdsAnyExclusive(state.programs);',
        replace:
          'const holds = Object.values(state.programs).some(({ runs }) => runs.some((it) => it.exclusive && it.outcome));',
      },
    ],
    caughtBy: ['S14'],
    aim: 'late-mount',
    seed: 1,
  },
  {
    name: 'stale-reopened',
    plants: 'a node that is heard again gets its disks back with its old mount',
    edits: [
      {
        file: 'src/membership/fencing.ts',
        find: 'standing.jobs[name]?.held === false || placed.includes(name)',
        replace: 'true',
      },
    ],
    caughtBy: ['S14'],
    aim: 'storage',
    seed: 47,
  },
];
