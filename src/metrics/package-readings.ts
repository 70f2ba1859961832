/** The metrics of packages, with their checks and programs. Every node tells of all packages, but of its own programs only. */
import type { PlacementCause } from '../cause.js';
import type { PackageStatus, ProgramStatus } from '../status.js';
import { oneOf, type Labels, type Reading, type Sample } from './reading.js';

const PACKAGE_STATES = ['running', 'starting', 'halting', 'halted', 'failed', 'unclean'] as const;
const PROGRAM_STATES = [...PACKAGE_STATES, 'degraded'] as const;
const ON_PURPOSE: readonly string[] = ['package-halted', 'cluster-halted', 'locked'] satisfies PlacementCause[];

function ofPackages(samplesOf: (one: PackageStatus, labels: Labels) => Sample[]): Reading['samples'] {
  return ({ status }) => status.packages.flatMap((one) => samplesOf(one, { package: one.name }));
}

function ofPrograms(samplesOf: (program: ProgramStatus, labels: Labels) => Sample[]): Reading['samples'] {
  return ofPackages(({ programs = [] }, labels) =>
    programs.flatMap((program) => samplesOf(program, { ...labels, program: program.name })),
  );
}

/** A package that has failed everywhere is disabled by baton, and not because anybody wants it down. */
function isWanted({ state, enabled, reasons }: PackageStatus): boolean {
  if (state === 'failed' || state === 'running') return true;
  return enabled && !ON_PURPOSE.includes(reasons?.[0]?.cause ?? '');
}

export const PACKAGE_READINGS: readonly Reading[] = [
  {
    name: 'baton_package_state',
    help: '1 for the state that the package is in, wherever it is placed.',
    samples: ofPackages(({ state }, labels) => oneOf(labels, 'state', PACKAGE_STATES, state)),
  },
  {
    name: 'baton_package_held',
    help: 'Whether the package runs on this node.',
    samples: ({ status }) =>
      status.packages.map(({ name, node, state }) => [{ package: name }, node === status.node && state === 'running']),
  },
  {
    name: 'baton_package_wanted',
    help: 'Whether the package should run: 0 when it is down because an operator halted or disabled it.',
    samples: ofPackages((one, labels) => [[labels, isWanted(one)]]),
  },
  {
    name: 'baton_package_locked',
    help: 'Whether an operator has locked the package.',
    samples: ofPackages(({ locked }, labels) => [[labels, locked]]),
  },
  {
    name: 'baton_package_ready',
    help: 'Whether the package would run elsewhere if its node died now.',
    samples: ofPackages(({ ready }, labels) => [[labels, ready?.ok]]),
  },
  {
    name: 'baton_package_checks_pass',
    help: 'Whether all checks of the package pass on this node.',
    samples: ({ status }) =>
      status.packages.map(({ name, checks }) => [{ package: name }, checks?.[status.node]?.passes]),
  },
  {
    name: 'baton_program_state',
    help: '1 for the state that the program is in on this node.',
    samples: ofPrograms(({ state }, labels) => oneOf(labels, 'state', PROGRAM_STATES, state)),
  },
  {
    name: 'baton_program_restarts',
    help: 'Restarts of the program on this node within its restartWindow.',
    samples: ofPrograms(({ restarts }, labels) => [[labels, restarts]]),
  },
];
