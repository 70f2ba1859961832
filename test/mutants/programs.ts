/** Planted bugs in how programs are started, monitored and stopped. */

import type { SourceEdit, Mutant } from './mutant.js';

const edit = (file: string, find: string, replace: string): SourceEdit[] => [
  { file: `src/core/takeover/${file}.ts`, find, replace },
];

export const PROGRAM_MUTANTS: readonly Mutant[] = [
  {
    name: 'halt-in-file-order',
    plants: 'programs are stopped in their start order instead of in reverse order',
    edits: edit(
      'program/lifecycle',
      '    haltStep(context, programState, stack.at(-1)!);',
      '    haltStep(context, programState, stack[0]!);',
    ),
    caughtBy: ['S11', 'L7'],
    aim: 'halt-hangs',
    seed: 2,
  },
  {
    name: 'halt-beside-start',
    plants: 'a stop command does not wait for the command that is still running',
    edits: edit('program/lifecycle', '  if (programState.runs.some(isRunInProgress)) return false;\n', ''),
    caughtBy: ['S11'],
    aim: 'start-called-off',
    seed: 6,
  },
  {
    name: 'starts-side-by-side',
    plants: 'a program starts before the preceding program is running',
    edits: edit('program/lifecycle', '  if (programState.runs.some(isRunInProgress)) return;\n', ''),
    caughtBy: ['S11'],
    aim: 'halt-hangs',
    seed: 2,
  },
  {
    name: 'gate-before-program',
    plants: 'the virtual IP answers before the programs are running',
    edits: edit('program/start-order', ".answers === 'in-order'", ".name !== ''"),
    caughtBy: ['S11'],
    aim: 'programs-in-peace',
    seed: 3,
  },
  {
    name: 'let-go-before-halt',
    plants: 'a node reports a package as released once its addresses are removed, even if its programs still run',
    edits: edit('floating/job', '!hasAddresses && mayPackageHaveProgramsRunning(context, name)', 'false'),
    caughtBy: ['S11'],
    aim: 'programs-in-peace',
    seed: 1,
  },
  {
    name: 'programs-forgotten',
    plants: 'a starting daemon does not check which programs are already running',
    edits: edit('program/inputs', 'input.runs ?? []', '[]'),
    caughtBy: ['S11', 'S13'],
    aim: 'programs-in-peace',
    seed: 1,
  },
  {
    name: 'halted-at-restart',
    plants: 'a starting daemon stops programs before it has had time to obtain a lease',
    edits: edit('program/lifecycle', "job.state !== 'suspended' && !isUndecided", "job.state !== 'suspended'"),
    caughtBy: ['S13'],
    aim: 'programs-in-peace',
    seed: 2,
  },
  {
    name: 'processes-left',
    plants: 'a program counts as stopped when its stop command exits, even if its processes are still alive',
    edits: edit(
      'program/stack',
      '  if (!areProcessesGone(programState, run)) return false;',
      "  if (run.kind === 'service') return run.isGone;",
    ),
    caughtBy: ['L7'],
    aim: 'halt-hangs',
    seed: 1,
  },
  {
    name: 'restarts-uncounted',
    plants: 'a program that keeps crashing is restarted forever',
    edits: edit('program/review', '  programState.restarts[program.id] = [...recentRestarts, now];\n', ''),
    caughtBy: ['L6'],
    aim: 'programs-die',
    seed: 2,
  },
  {
    name: 'monitor-ignored',
    plants: 'a failed monitor command is ignored',
    edits: edit('program/monitoring', "finding !== 'ill' && run.silences", 'run.silences'),
    caughtBy: ['L1'],
    aim: 'programs-die',
    seed: 1,
  },
  {
    name: 'drains-under-any-lease',
    plants:
      'a virtual IP stays configured while a stop command hangs, and answers again under the next lease although it has moved',
    edits: edit(
      'floating/job',
      'return isOurs && hasValidLease(context) && hasProgramsToStopInOrder',
      'return hasProgramsToStopInOrder',
    ),
    caughtBy: ['S1'],
    aim: 'halt-hangs',
    seed: 2,
  },
  {
    name: 'monitor-blocks-others',
    plants: 'a monitor that hangs blocks the other monitors of its package',
    edits: edit('program/monitoring', ' && now < (programState.monitorsWaitUntil ?? 0)', ''),
    caughtBy: ['L8'],
    aim: 'hung-monitor',
    seed: 2,
  },
];
