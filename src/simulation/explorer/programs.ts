/** Generates the programs of a package and the faults that affect them. */

import type { Random } from '../../../drivers/simulator/random.js';
import { chance, pick, randomDuration } from './sampling.js';

const PROGRAM = '/lab/program';

/** Returns the configuration keys of a package whose resources are the given addresses mixed with random programs. */
export function generatePrograms(random: Random, name: string, addresses: readonly unknown[]): Record<string, unknown> {
  const resources = [...addresses];
  for (let n = pick(random, [1, 2, 2, 3]); n > 0; n--) {
    const program = { ...generateProgram(random, `${name}${n}`), ...(chance(random, 0.15) && { deferred: true }) };
    resources.splice(Math.floor(random.unit() * (resources.length + 1)), 0, program);
  }
  return {
    exclusive: false,
    ...(chance(random, 0.2) && { answers: 'in-order' }),
    ...(chance(random, 0.25) && { onFailure: 'kill' }),
    // A node where a program failed is banned for this long. The window is short because the cluster must recover soon
    // after the last fault.
    movesWindow: '4s',
    resources,
  };
}

function generateProgram(random: Random, name: string): Record<string, unknown> {
  const timeout = `${randomDuration(random, [200, 1500])}ms`;
  const restarted = { timeout, restarts: pick(random, [0, 1, 2]) };
  const watched = { ...restarted, every: `${randomDuration(random, [200, 1500])}ms` };
  return pick<Record<string, unknown>>(random, [
    { exec: { start: [PROGRAM, name], stop: PROGRAM, monitor: PROGRAM, ...watched } },
    { service: { command: [PROGRAM, 'serve', name], ...restarted } },
    { systemd: { unit: `${name}.service`, ...watched } },
    { script: { path: PROGRAM, timeout } },
  ]);
}

/**
 * Generates a fault of a package's commands, which must be healed later. `where` is a node and package, such as `alpha
 * web`.
 */
export function generateProgramFault(random: Random, where: string): string {
  const command = pick(random, ['start', 'start', 'halt', 'halt', 'monitor']);
  return pick(random, [
    `program-fail ${where} ${command} ${pick(random, ['1', '2', '2', 'killed'])}`,
    `program-hang ${where} ${command}`,
    `program-slow ${where} ${command} ${randomDuration(random, [50, 1500])}ms`,
  ]);
}
