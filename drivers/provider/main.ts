/**
 * The program behind the provider commands that baton ships. Its argument names the provider, and it follows the same
 * contract as a user's own commands (src/core/io/provider-command.ts).
 *
 * For `baton check --host`, it also has the action `check`, which looks up the address and the IDs in
 * BATON_PROVIDER_IDS. It prints a line `missing=TEXT` or `unchecked=TEXT` for each problem.
 */

import type { ShippedProvider } from '../../src/base/model/provider-address.js';
import { RATE_LIMITED_EXIT_CODE } from '../../src/core/io/provider-command.js';
import { readEnvironmentFile } from './environment-file.js';
import { NotFoundError, RateLimitedError } from './provider-cli.js';
import { SHIPPED_COMMANDS } from './shipped.js';

const commands = SHIPPED_COMMANDS[process.argv[2] as ShippedProvider];
const { BATON_ACTION, BATON_ENVIRONMENT_FILE, BATON_PROVIDER_IDS = '' } = process.env;
const { BATON_ADDRESS: address = '', BATON_PROVIDER_ID: id = '', BATON_ROUTE_TABLE: routeTable = '' } = process.env;

function check(): void {
  try {
    commands.checkAddress({ address, id, routeTable });
  } catch (error) {
    if (!(error instanceof NotFoundError)) throw error;
    process.stdout.write(`missing=${error.message}\n`);
  }
  for (const each of BATON_PROVIDER_IDS.match(/\S+/g) ?? []) {
    try {
      commands.checkId(each);
    } catch (error) {
      const kind = error instanceof NotFoundError ? 'missing' : 'unchecked';
      process.stdout.write(`${kind}=the ID ${each}: ${(error as Error).message}\n`);
    }
  }
  process.stdout.write('holder=\n');
}

try {
  if (BATON_ENVIRONMENT_FILE !== undefined) Object.assign(process.env, readEnvironmentFile(BATON_ENVIRONMENT_FILE));
  if (BATON_ACTION === 'claim') commands.claim({ address, id, routeTable });
  else if (BATON_ACTION === 'check') check();
  else process.stdout.write(`holder=${commands.holder({ address, id, routeTable })}\n`);
} catch (error) {
  if (error instanceof RateLimitedError) process.stdout.write(`retry-after=${commands.cli.retryAfterS}\n`);
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = error instanceof RateLimitedError ? RATE_LIMITED_EXIT_CODE : 1;
}
