/** Planted bugs in how programs are started, watched and halted. */
import type { Edit, Mutant } from './mutant.js';

const edit = (file: string, find: string, replace: string): Edit[] => [
  { file: `src/takeover/${file}.ts`, find, replace },
];

export const PROGRAMS: readonly Mutant[] = [
  {
    name: 'halt-in-file-order',
    plants: 'the program that was started first is halted first',
    edits: edit(
      'program/course',
      '    haltStep(context, course, stack.at(-1)!);',
      '    haltStep(context, course, stack[0]!);',
    ),
    caughtBy: ['S11', 'L7'],
    aim: 'halt-hangs',
    seed: 2,
  },
  {
    name: 'halt-beside-start',
    plants: 'a halt does not wait for the command that is under way',
    edits: edit('program/course', '  if (course.runs.some(isUnderWay)) return false;\n', ''),
    caughtBy: ['S11'],
    aim: 'start-called-off',
    seed: 16,
  },
  {
    name: 'starts-side-by-side',
    plants: 'a program starts before the one before it runs',
    edits: edit('program/course', '  if (course.runs.some(isUnderWay)) return;\n', ''),
    caughtBy: ['S11'],
    aim: 'halt-hangs',
    seed: 2,
  },
  {
    name: 'gate-before-program',
    plants: 'the address answers before the programs run',
    edits: edit('program/turns', ".answers === 'in-order'", ".name !== ''"),
    caughtBy: ['S11'],
    aim: 'programs-in-peace',
    seed: 3,
  },
  {
    name: 'let-go-before-halt',
    plants: 'a node says that it has let go when the addresses are off, whatever its programs do',
    edits: edit('floating/job', 'hasAny || holdsPrograms(context, name)', 'hasAny'),
    caughtBy: ['S11'],
    aim: 'programs-in-peace',
    seed: 1,
  },
  {
    name: 'programs-forgotten',
    plants: 'a daemon that starts does not ask what runs',
    edits: edit('program/told', 'input.runs ?? []', '[]'),
    caughtBy: ['S11', 'S13'],
    aim: 'programs-in-peace',
    seed: 1,
  },
  {
    name: 'halted-at-restart',
    plants: 'a daemon that starts halts programs before it can have a lease',
    edits: edit('program/course', 'return isUndecided ?', 'return false ?'),
    caughtBy: ['S13'],
    aim: 'programs-in-peace',
    seed: 2,
  },
  {
    name: 'processes-left',
    plants: 'a program counts as halted when its halt has ended, though its processes live',
    edits: edit(
      'program/stack',
      '  if (!isDead(course, start)) return false;',
      "  if (start.kind === 'service') return start.isGone;",
    ),
    caughtBy: ['L7'],
    aim: 'halt-hangs',
    seed: 1,
  },
  {
    name: 'restarts-uncounted',
    plants: 'a program that keeps dying is restarted for ever',
    edits: edit('program/review', '  course.restarts[program.id] = [...lately, now];\n', ''),
    caughtBy: ['L6'],
    aim: 'programs-die',
    seed: 3,
  },
  {
    name: 'monitor-ignored',
    plants: 'a monitor that fails changes nothing',
    edits: edit('program/watching', "finding === 'ill' || ", ''),
    caughtBy: ['L1'],
    aim: 'programs-die',
    seed: 1,
  },
  {
    name: 'drains-under-any-lease',
    plants: 'an address waits for a halt that hangs, and answers again with the next lease, though another node has it',
    edits: edit('floating/job', 'return isOurs && hasLease(context) && haltsInOrder', 'return haltsInOrder'),
    caughtBy: ['S1'],
    aim: 'halt-hangs',
    seed: 2,
  },
];
