/** Draws the programs of a package, and what befalls them. */
import type { Random } from '../../../drivers/simulator/random.js';
import { chance, pick, spanOf } from './dice.js';

const PROGRAM = '/lab/program';

/** The keys of a package that has these addresses, with programs among them. */
export function drawPrograms(random: Random, name: string, addresses: readonly unknown[]): Record<string, unknown> {
  const resources = [...addresses];
  for (let n = pick(random, [1, 2, 2, 3]); n > 0; n--) {
    const program = { ...drawProgram(random, `${name}${n}`), ...(chance(random, 0.15) && { deferred: true }) };
    resources.splice(Math.floor(random.unit() * (resources.length + 1)), 0, program);
  }
  return {
    exclusive: false,
    ...(chance(random, 0.2) && { answers: 'in-order' }),
    ...(chance(random, 0.25) && { onFailure: 'kill' }),
    // A node where a program failed is barred for so long, and all has to be well soon after the last blow.
    movesWindow: '4s',
    resources,
  };
}

function drawProgram(random: Random, name: string): Record<string, unknown> {
  const timeout = `${spanOf(random, [200, 1500])}ms`;
  const restarted = { timeout, restarts: pick(random, [0, 1, 2]) };
  const watched = { ...restarted, every: `${spanOf(random, [200, 1500])}ms` };
  return pick<Record<string, unknown>>(random, [
    { exec: { start: [PROGRAM, name], stop: PROGRAM, monitor: PROGRAM, ...watched } },
    { service: { command: [PROGRAM, 'serve', name], ...restarted } },
    { systemd: { unit: `${name}.service`, ...watched } },
    { script: { path: PROGRAM, timeout } },
  ]);
}

/** A fault of the commands of a package, to be healed. `where`: `alpha web`. */
export function drawTrouble(random: Random, where: string): string {
  const command = pick(random, ['start', 'start', 'halt', 'halt', 'monitor']);
  return pick(random, [
    `program-fail ${where} ${command} ${pick(random, ['1', '2', '2', 'killed'])}`,
    `program-hang ${where} ${command}`,
    `program-slow ${where} ${command} ${spanOf(random, [50, 1500])}ms`,
  ]);
}
