/** Parses the command line of the soak test. */

import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { PackagingError } from '../../packaging/packaging-error.js';
import { SOAK_FAULTS } from './faults.js';

export interface SoakOptions {
  minutes: number;
  seed: number;
  faults: string[];
  /** The path of a prebuilt Debian package. Without it, the package is built from this checkout. */
  deb: string | undefined;
  /** The directory for the logs. Without it, logs are kept only if the run fails. */
  logs: string | undefined;
}

const USAGE = 'npm run test:soak -- [--minutes N] [--seed N] [--only FAULT,...] [--deb FILE] [--logs DIRECTORY]';

function refuse(reason: string): never {
  throw new PackagingError(`${reason}\nusage: ${USAGE}`);
}

function flagsOf(args: string[]): Partial<Record<'minutes' | 'seed' | 'only' | 'deb' | 'logs', string>> {
  const text = { type: 'string' } as const;
  try {
    return parseArgs({ args, options: { minutes: text, seed: text, only: text, deb: text, logs: text } }).values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

/** npm runs a script in the project's directory, and passes the user's directory in INIT_CWD. */
const pathOf = (path: string | undefined): string | undefined => path && resolve(process.env['INIT_CWD'] ?? '.', path);

export function parseOptions(args: string[]): SoakOptions {
  const flags = flagsOf(args);
  const known = Object.keys(SOAK_FAULTS);
  const options = {
    minutes: Number(flags.minutes ?? 15),
    seed: Number(flags.seed ?? randomInt(1_000_000)),
    faults: flags.only?.split(',') ?? known,
    deb: pathOf(flags.deb),
    logs: pathOf(flags.logs),
  };
  if (!(options.minutes > 0)) refuse('--minutes must be a positive number');
  if (!Number.isInteger(options.seed)) refuse('--seed must be an integer');
  const unknown = options.faults.find((name) => !known.includes(name));
  if (unknown !== undefined) refuse(`unknown fault "${unknown}"; choose from ${known.join(', ')}`);
  if (options.deb !== undefined && !existsSync(options.deb)) refuse(`${options.deb} does not exist`);
  return options;
}
