/** Finds and runs a provider's own command-line program, which does the authentication and speaks the API. */

import { existsSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { isSecret, redactSecrets } from '../../src/base/configured/secret.js';
import { whyProgramIsUnsafeToRun } from '../agent/trust.js';
import { runToolSync } from '../host-tool.js';

/** This is only a last resort, because batond ends the command after the provider's configured `timeout`. */
const TIMEOUT_MS = 24 * 3_600_000;
/** Masking a shorter value would garble the message. */
const SECRET_LENGTH_MIN = 8;

export interface ProviderCli {
  name: string;
  debianPackage: string;
  /** Matches the program's error output if the provider has limited the request rate. */
  rateLimit: RegExp;
  retryAfterS: number;
  /** Matches the program's error output if the provider does not know an ID or an address. */
  notFound: RegExp;
}

/** The address or route to claim or query. `id` identifies this node at the provider. */
export interface ProviderRequest {
  address: string;
  id: string;
  routeTable: string;
}

export interface ProviderCommands {
  cli: ProviderCli;
  claim(request: ProviderRequest): void;
  /** Returns the ID of the holder in the same form as `request.id`, or '' if there is none. */
  holder(request: ProviderRequest): string;
  /** Throws `NotFoundError` if something that a claim needs, apart from the node itself, does not exist. */
  checkAddress(request: ProviderRequest): void;
  /** Throws `NotFoundError` if the provider has nothing with this ID. */
  checkId(id: string): void;
}

export class RateLimitedError extends Error {}
export class NotFoundError extends Error {}

/** Returns the program's path. Throws if it is not in `searchPath`, or if root must not run it. */
export function findCli({ name, debianPackage }: ProviderCli, searchPath: string): string {
  const folders = searchPath.split(':').filter((folder) => isAbsolute(folder));
  const path = folders.map((folder) => join(folder, name)).find((candidate) => existsSync(candidate));
  if (path === undefined) throw new Error(`${name} is not installed (the Debian package is ${debianPackage})`);
  const refusal = whyProgramIsUnsafeToRun(path);
  if (refusal !== null) throw new Error(`${name} cannot be run as root: ${refusal}`);
  return path;
}

/** Returns the program's standard output. Throws an error with a one-line message if the program fails. */
export function runCli(cli: ProviderCli, args: readonly string[], env: NodeJS.ProcessEnv = process.env): string {
  const { failure, stdout, stderr } = runToolSync(findCli(cli, env['PATH'] ?? ''), args, {
    env,
    timeoutMs: TIMEOUT_MS,
  });
  if (failure === null) return stdout;
  const secrets = Object.entries(env).flatMap(([name, value = '']) =>
    isSecret(name) && value.length >= SECRET_LENGTH_MIN ? value : [],
  );
  const text = redactSecrets(stderr, secrets).replace(/\s+/g, ' ').trim();
  if (cli.notFound.test(text)) throw new NotFoundError(text);
  throw cli.rateLimit.test(text) ? new RateLimitedError(text) : new Error(text || `${cli.name} ${failure}`);
}
