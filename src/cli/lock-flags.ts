/** The flags of the commands that lock a NIC, a package or a node. */

import { Flags, type Interfaces } from '@oclif/core';
import { parseDurationWithDays } from '../config/values/duration.js';
import type { LockParameters } from '../core/request.js';
import { dryRunFlag } from './cluster-command.js';
import { EXIT, CommandFailure } from './command.js';
import { currentUserName } from './current-user.js';

export const lockFlags = {
  for: Flags.string({ description: 'How long the lock lasts, such as 30m, 2h or 2d (default: until it is unlocked)' }),
  reason: Flags.string({ description: 'Reason for the lock, shown in baton status', default: 'no reason given' }),
  owner: Flags.string({ description: 'Name to record as the owner of the lock (default: the current user)' }),
  ...dryRunFlag,
};

export function parseLockFlags(flags: Interfaces.InferredFlags<typeof lockFlags>): LockParameters {
  const forMs = flags.for === undefined ? undefined : parseDurationWithDays(flags.for);
  if (forMs === null || forMs === 0) {
    throw new CommandFailure(`--for: found "${flags.for}"; expected a duration such as 30m, 2h or 2d`, EXIT.usage);
  }
  return {
    owner: flags.owner ?? currentUserName(),
    reason: flags.reason,
    ...(forMs === undefined ? {} : { forMs }),
    dryRun: flags['dry-run'],
  };
}
