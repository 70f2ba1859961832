/** What the locks of NICs, packages and nodes are given. */
import { Flags, type Interfaces } from '@oclif/core';
import { userInfo } from 'node:os';
import { parseDuration } from '../config/duration.js';
import type { LockWords } from '../request.js';
import { dryRunFlag } from './cluster-command.js';
import { EXIT, Failure } from './command.js';

export const lockFlags = {
  for: Flags.string({ description: 'how long, such as 2h (default: until unlocked)' }),
  reason: Flags.string({ description: 'why', default: 'no reason given' }),
  owner: Flags.string({ description: 'who (default: this user)' }),
  ...dryRunFlag,
};

export function lockWords(flags: Interfaces.InferredFlags<typeof lockFlags>): LockWords {
  const forMs = flags.for === undefined ? undefined : parseDuration(flags.for);
  if (forMs === null || forMs === 0)
    throw new Failure(`--for: found "${flags.for}"; expected a duration such as 30m or 2h`, EXIT.usage);
  return {
    owner: flags.owner ?? process.env['SUDO_USER'] ?? userInfo().username,
    reason: flags.reason,
    ...(forMs === undefined ? {} : { forMs }),
    dryRun: flags['dry-run'],
  };
}
