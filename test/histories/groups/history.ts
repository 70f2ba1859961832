/** Defines a history of a group of packages (`dependsOn`), in which programs fail and an operator gives commands. */

import type { Ms } from '../../../src/base/time.js';
import type { Period } from '../../../src/simulation/downtime/periods.js';

/** Maps each package of a group to its dependencies. Every group has the database `db`, whose own program never fails. */
export type Group = Readonly<Record<string, readonly string[]>>;

export const SHAPES = {
  pair: { db: [], app: ['db'] },
  chain: { fs: [], db: ['fs'], app: ['db'] },
  'two-dependents': { db: [], app: ['db'], job: ['db'] },
  'two-dependencies': { db: [], fs: [], app: ['db', 'fs'] },
} satisfies Record<string, Group>;

export type Shape = keyof typeof SHAPES;

/** The program dies at the start of the period. Its starts then fail or hang, or it dies again after each `uptimeMs`. */
export type ProgramFault = Period & { package: string; node: string } & (
    | { is: 'fails' | 'hangs' }
    | { is: 'crash-loop'; uptimeMs: Ms }
  );

export type NodeAbsence = Period & { is: 'power-off' | 'node-halt'; node: string };

/** Each event can be left out without the others, which is how a history is shortened. */
export type GroupEvent =
  | ProgramFault
  | NodeAbsence
  /** The starts of `app` fail until the database has run for this long on their node. */
  | { is: 'warm-up'; lastsMs: Ms }
  | { is: 'slow'; package: string; command: 'start' | 'halt'; lastsMs: Ms }
  | { is: 'crash' | 'reset-failed'; package: string; atMs: Ms }
  | { is: 'move'; packages: string[]; to: string; atMs: Ms }
  | (Period & { is: 'halt'; package: string });

export interface GroupHistory {
  seed: number;
  shape: Shape;
  nodes: string[];
  nodeTimeoutMs: Ms;
  startTimeoutMs: Ms;
  failback: 'manual' | 'automatic';
  endMs: Ms;
  events: GroupEvent[];
}

/** A period in which a package's program ran on a node. */
export type Run = Period & { package: string; node: string };

export const isDuring = ({ fromMs, toMs }: Period, atMs: Ms): boolean => fromMs <= atMs && atMs < toMs;

export const isProgramFault = (event: GroupEvent): event is ProgramFault =>
  event.is === 'fails' || event.is === 'hangs' || event.is === 'crash-loop';

export const isNodeAbsence = (event: GroupEvent): event is NodeAbsence =>
  event.is === 'power-off' || event.is === 'node-halt';

export const packagesOf = (shape: Shape): string[] => Object.keys(SHAPES[shape]);

export const dependenciesOf = (shape: Shape, name: string): readonly string[] => (SHAPES[shape] as Group)[name]!;

/** Returns the package and all that it depends on, directly or not. */
export function needsOf(shape: Shape, name: string): string[] {
  return [name, ...dependenciesOf(shape, name).flatMap((it) => needsOf(shape, it))];
}

/** An application is a member on which nothing depends. */
export function applicationsOf(shape: Shape): string[] {
  const packages = packagesOf(shape);
  return packages.filter((name) => !packages.some((other) => dependenciesOf(shape, other).includes(name)));
}

/** Returns the faults that keep the package from running, which include those of its dependencies. */
export function faultsOf({ shape, events }: GroupHistory, name: string): ProgramFault[] {
  return events.filter(isProgramFault).filter((it) => needsOf(shape, name).includes(it.package));
}

export function describeGroupHistory({ events, seed: _, ...site }: GroupHistory): string {
  const describe = (fields: object): string =>
    Object.entries(fields)
      .map(([key, value]) => `${key}=${String(value)}`)
      .join(' ');
  return [describe(site), ...events.map(({ is, ...fields }) => `${is} ${describe(fields)}`)].join('; ');
}

export function describeRuns(runs: readonly Run[]): string {
  const describe = ({ node, fromMs, toMs }: Run): string =>
    `${node} ${Math.round(fromMs / 1000)}-${Math.round(toMs / 1000)} s`;
  const runsOf = (name: string): string[] => runs.filter((it) => it.package === name).map(describe);
  return [...new Set(runs.map((it) => it.package))].map((name) => `${name} on ${runsOf(name).join(', ')}`).join('; ');
}
