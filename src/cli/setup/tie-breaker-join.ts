/** `baton join --tie-breaker`: fetches this host's credentials from a node, starts the service and has the cluster use it. */

import { existsSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { KeyError } from '../../config/key.js';
import { MIB } from '../../config/reading/bounded-file.js';
import { shellWord } from '../../config/shell-quote.js';
import {
  DEFAULT_CREDENTIALS_PATH,
  parseCredentials,
  readCredentials,
  serializeCredentials,
  type TieBreakerCredentials,
} from '../../config/tie-breaker-credentials.js';
import { parseAddress } from '../../config/values/address.js';
import { formatTieBreakerAddress } from '../../config/values/tie-breaker-address.js';
import { DEFAULT_PATHS } from '../../host/default-paths.js';
import { readFileOrNull } from '../../host/host-files.js';
import { listHostNics } from '../../host/host.js';
import { CommandFailure, EXIT } from '../command.js';
import { hasSystemd } from '../cutover/system.js';
import { replaceFileWithBackup } from '../generate-config-command.js';
import { whyConfigPlanIsBlocked } from '../plan.js';
import type { RemoteShell } from '../remote-shell.js';
import { applyOnNode, batonCommandLine, describeOtherEdits, planOnNode, type RemoteNode } from './remote-apply.js';
import { enableService } from './service.js';
import { stableAddressFor } from './stable-address.js';
import { APPLY_ADVICE, requireTieBreakerAddress } from './tie-breaker-config.js';

export const TIE_BREAKER_UNIT = 'baton-tie-breaker.service';
export const CREDENTIALS_BY_HAND =
  'Without SSH, run "baton arbiter credentials" on a node, and pass its output to "baton join - --tie-breaker" on this host.';

export interface TieBreakerJoinOptions {
  /** The SSH destination of a node, or `-` to read the credentials from standard input. */
  host: string;
  shell: RemoteShell;
  /** The path of the configuration file on the node. */
  config: string;
  stateDir: string;
  address: string | undefined;
  credentials: string | undefined;
  force: boolean;
  dryRun: boolean;
}

export interface TieBreakerJoinResult {
  cluster: string;
  address: string;
  /** The path of the credentials. It is null in a dry run. */
  written: string | null;
  started: boolean;
  /** Whether a running cluster is known to use this tie-breaker. */
  active: boolean;
}

type Log = (line: string) => void;

export async function joinAsTieBreaker(options: TieBreakerJoinOptions, log: Log): Promise<TieBreakerJoinResult> {
  const { host, shell } = options;
  if (options.address !== undefined) requireTieBreakerAddress(options.address);
  const path = resolve(options.credentials ?? DEFAULT_CREDENTIALS_PATH);
  if (options.credentials === undefined && process.geteuid?.() !== 0) {
    throw new CommandFailure(
      'only root can install the service. To run the tie-breaker as this user instead, add: --credentials FILE',
    );
  }
  const node = host === '-' ? null : { host, shell, config: resolve(options.config) };
  const credentials = node === null ? await readFromInput(options) : await fetchFromNode(options, node, log);
  const { cluster } = credentials;
  const address = formatTieBreakerAddress(credentials);
  const present = presentCredentials(path);
  if (present !== null && !options.force) assertSameCluster(present, credentials);
  if (options.dryRun) {
    log(`This host would become the tie-breaker of cluster ${cluster}, at ${address}.`);
    return { cluster, address, written: null, started: false, active: false };
  }
  const text = serializeCredentials(credentials);
  const isChanged = present === null || serializeCredentials(present) !== text;
  if (isChanged) installCredentials(path, text);
  log(`${isChanged ? 'Wrote' : 'Kept'} ${path}, the credentials of the tie-breaker ${address} for cluster ${cluster}.`);
  const started = options.credentials === undefined && hasSystemd();
  if (started) {
    // A running service is restarted only if it has to load new credentials.
    enableService(TIE_BREAKER_UNIT, isChanged ? 'restart' : 'start');
    log(`${TIE_BREAKER_UNIT} is enabled and started.`);
  } else {
    const ownStateDir = options.credentials === undefined ? '/var/lib/baton-tie-breaker' : `${path}.state`;
    const stateDir = options.stateDir === DEFAULT_PATHS['state-dir'].preset ? ownStateDir : options.stateDir;
    log('Unless it already runs with these credentials, start or restart the tie-breaker.');
    // With another directory, the tie-breaker would lose its record.
    log(
      `If it has run before, keep its state directory. Otherwise, run: baton arbiter serve --credentials ${shellWord(path)} --state-dir ${shellWord(stateDir)}`,
    );
  }
  if (node === null) log(`When it is running, run on a node: baton arbiter set ${shellWord(address)}`);
  else await addToConfiguration(node, address, started, log);
  return { cluster, address, written: path, started, active: node !== null && (await activate(node, started, log)) };
}

async function runArbiterCommand(node: RemoteNode, ...args: string[]): Promise<string> {
  return (await node.shell.run(batonCommandLine(node, 'arbiter', ...args))).toString();
}

async function fetchFromNode(
  options: TieBreakerJoinOptions,
  node: RemoteNode,
  log: Log,
): Promise<TieBreakerCredentials> {
  const { host, address } = options;
  if (address !== undefined) {
    return requireCredentials(await runArbiterCommand(node, 'credentials', '--address', address), host);
  }
  const source = await addressSeenByNode(node, log);
  const output = await runArbiterCommand(
    node,
    'credentials',
    ...(source === undefined ? [] : ['--default-address', source]),
  );
  const credentials = requireCredentials(output, host);
  if (source !== undefined && source !== credentials.host && parseAddress(credentials.host) !== null) {
    log(
      `The configuration names ${credentials.host} as the tie-breaker, but ${host} reaches this host at ${source}. To move the tie-breaker to that address, run this command with: --address ${source}`,
    );
  }
  return credentials;
}

/** Returns the source address of the SSH connection, or a more stable one in its subnet. */
async function addressSeenByNode(node: RemoteNode, log: Log): Promise<string | undefined> {
  const connection = (await node.shell.run('echo "$SSH_CONNECTION"')).toString();
  const source = parseAddress(connection.split(' ')[0]!)?.address;
  if (source === undefined) return undefined;
  // A tie-breaker does not need the native module or the ip command otherwise, so they may be missing.
  const tagged = await import('../../host/network/tagged-addresses.js')
    .then((it) => it.listTaggedIpv6Addresses())
    .catch(() => []);
  const stable = stableAddressFor(source, await listHostNics().catch(() => []), tagged);
  switch (stable.kind) {
    case 'static':
      return stable.address;
    case 'assigned':
      log(`This host's address ${stable.address} is assigned automatically. Make sure that it does not change.`);
      return stable.address;
    case 'none':
      log(
        `${node.host} sees this host as ${source}, a temporary address, and this host has no other in that subnet that is sure to stay.`,
      );
      return undefined;
  }
}

async function readFromInput({ address }: TieBreakerJoinOptions): Promise<TieBreakerCredentials> {
  if (address !== undefined) {
    throw new CommandFailure(
      'the credentials contain the address, so pass --address to "baton arbiter credentials" instead',
      EXIT.usage,
    );
  }
  let text = '';
  if (!process.stdin.isTTY) for await (const chunk of process.stdin) if ((text += String(chunk)).length > MIB) break;
  return requireCredentials(text, 'standard input');
}

function requireCredentials(output: string, source: string): TieBreakerCredentials {
  // A login script may have printed other lines first.
  const credentials = parseCredentials(output.trim().split('\n').at(-1)!);
  if (credentials === null) {
    throw new CommandFailure(
      `${source} did not provide credentials; expected the output of: baton arbiter credentials`,
    );
  }
  return credentials;
}

/** Returns null if the file does not exist. A file that cannot be used is not overwritten, because it may be something else. */
function presentCredentials(path: string): TieBreakerCredentials | null {
  try {
    return readCredentials(path);
  } catch (error) {
    if (!(error instanceof KeyError)) throw error;
    if (existsSync(path)) {
      throw new CommandFailure(`${error.message}\nIf no cluster needs that file, remove it and retry.`);
    }
    return null;
  }
}

/** Returns whether the credentials of this host's service are known to belong to that cluster. */
export function isServiceTieBreakerOf(cluster: string): boolean {
  return parseCredentials(readFileOrNull(DEFAULT_CREDENTIALS_PATH) ?? '')?.cluster === cluster;
}

function assertSameCluster(present: TieBreakerCredentials, next: TieBreakerCredentials): void {
  if (present.cluster !== next.cluster) {
    throw new CommandFailure(
      `this host is already the tie-breaker of cluster ${present.cluster}, and serves only one cluster. Use another host for ${next.cluster}, or etcd for both.\nIf ${present.cluster} no longer needs this tie-breaker, add --force.`,
    );
  }
  if (!present.keys.some((key) => next.keys.includes(key))) {
    throw new CommandFailure(
      `this host is already the tie-breaker of a cluster named ${present.cluster} that has another key\nIf that is the same cluster with a new key, or no longer needs this tie-breaker, add --force.`,
    );
  }
}

function installCredentials(path: string, text: string): void {
  // No backup is kept, because it would preserve a key that was rotated out.
  if (replaceFileWithBackup(path, text, 0o600)) rmSync(`${path}.before`);
}

async function addToConfiguration(node: RemoteNode, address: string, started: boolean, log: Log): Promise<void> {
  const { host } = node;
  if (started) log(`Checking that ${host} reaches the tie-breaker ...`);
  let output: string;
  try {
    output = await runArbiterCommand(node, 'set', address, ...(started ? [] : ['--no-check']));
  } catch (error) {
    if (!(error instanceof CommandFailure) || !started) throw error;
    throw new CommandFailure(
      `${error.message}\nThe log of the service is in: journalctl -u baton-tie-breaker\nFix the problem and run this command again. If the nodes reach this host at another address, add --address.`,
    );
  }
  for (const line of output.trim().split('\n')) if (!line.startsWith(APPLY_ADVICE)) log(`${host}: ${line}`);
}

/** Applies the node's file if the cluster is running. Returns whether the running cluster now uses this tie-breaker. */
async function activate(node: RemoteNode, started: boolean, log: Log): Promise<boolean> {
  const plan = await planOnNode(node);
  if (plan === null) return false;
  if (!plan.changes.some(({ at }) => at === 'quorum' || at.startsWith('quorum.arbiter'))) {
    log('The running cluster already uses this tie-breaker.');
    return true;
  }
  if (!started && whyConfigPlanIsBlocked(plan).length > 0) {
    // The nodes cannot reach the tie-breaker yet, and their advice would be to set it up with this very command.
    log(`The cluster does not use the tie-breaker yet. When it is running, run on ${node.host}: baton apply`);
    return false;
  }
  const otherEdits = describeOtherEdits(node, plan, ['quorum']);
  if (otherEdits !== null) throw new CommandFailure(otherEdits);
  await applyOnNode(node, log);
  log('The cluster now uses this tie-breaker.');
  return true;
}
