/** `baton join --tie-breaker`: fetches this host's credentials from a node, starts the service and has the node test it. */
import { existsSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { KeyError } from '../../config/key.js';
import { MIB } from '../../config/reading/bounded-file.js';
import {
  DEFAULT_CREDENTIALS_PATH,
  parseCredentials,
  readCredentials,
  serializeCredentials,
  type TieBreakerCredentials,
} from '../../config/tie-breaker-credentials.js';
import { parseAddress } from '../../config/values/address.js';
import { formatTieBreakerAddress } from '../../config/values/tie-breaker-address.js';
import { shellQuote } from '../../host/shell-quote.js';
import { CommandFailure, EXIT } from '../command.js';
import { hasSystemd } from '../cutover/system.js';
import { replaceFileWithBackup } from '../generate-config-command.js';
import { createRemoteShell } from '../remote-shell.js';
import { requireTieBreakerAddress } from './tie-breaker-config.js';
import { runToolSync } from '../../../drivers/host-tool.js';

const UNIT = 'baton-tie-breaker.service';

export interface TieBreakerJoinOptions {
  /** The SSH destination of a node, or `-` to read the credentials from standard input. */
  host: string;
  ssh: string;
  sudo: boolean;
  /** The path of the configuration file on the node. */
  config: string;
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
}

type Log = (line: string) => void;
/** Runs `baton arbiter` with these arguments on the node, and returns its output. */
type NodeCommand = (...args: string[]) => string;

export async function joinAsTieBreaker(options: TieBreakerJoinOptions, log: Log): Promise<TieBreakerJoinResult> {
  const { host } = options;
  if (options.address !== undefined) requireTieBreakerAddress(options.address);
  const path = resolve(options.credentials ?? DEFAULT_CREDENTIALS_PATH);
  if (options.credentials === undefined && process.geteuid?.() !== 0)
    throw new CommandFailure(
      'only root can install the service. To run the tie-breaker as this user instead, add: --credentials FILE',
    );
  const onNode = host === '-' ? null : nodeCommand(options);
  const credentials = onNode === null ? await readFromInput(options) : fetchFromNode(options, onNode, log);
  const { cluster } = credentials;
  const address = formatTieBreakerAddress(credentials);
  const present = presentCredentials(path);
  if (present !== null && !options.force) assertSameCluster(present, credentials);
  if (options.dryRun) {
    log(`This host would become the tie-breaker of cluster ${cluster}, at ${address}.`);
    return { cluster, address, written: null, started: false };
  }
  const text = serializeCredentials(credentials);
  const isChanged = present === null || serializeCredentials(present) !== text;
  if (isChanged) installCredentials(path, text);
  log(`${isChanged ? 'Wrote' : 'Kept'} ${path}, the credentials of the tie-breaker ${address} for cluster ${cluster}.`);
  const started = options.credentials === undefined && hasSystemd();
  if (started) {
    startService(isChanged);
    log(`${UNIT} is enabled and started.`);
  } else
    log(
      `Next, start or restart the tie-breaker: baton arbiter serve --credentials ${shellQuote(path)} --state-dir DIRECTORY`,
    );
  if (onNode === null) log(`When it is running, run on a node: baton arbiter set ${shellQuote(address)}`);
  else addToConfiguration(host, onNode, address, started, log);
  return { cluster, address, written: path, started };
}

function nodeCommand(options: TieBreakerJoinOptions): NodeCommand {
  const remote = createRemoteShell(options.host, options);
  return (...args) =>
    remote(['baton', 'arbiter', ...args, '--config', resolve(options.config)].map(shellQuote).join(' ')).toString();
}

function fetchFromNode(options: TieBreakerJoinOptions, onNode: NodeCommand, log: Log): TieBreakerCredentials {
  const { host, ssh, address } = options;
  if (address !== undefined) return requireCredentials(onNode('credentials', '--address', address), host);
  // This runs without sudo, which would remove the variable.
  const connection = createRemoteShell(host, { ssh, sudo: false })('echo "$SSH_CONNECTION"').toString();
  const source = parseAddress(connection.trim().split('\n').at(-1)!.split(' ')[0]!)?.address;
  const output = onNode('credentials', ...(source === undefined ? [] : ['--default-address', source]));
  const credentials = requireCredentials(output, host);
  if (source !== undefined && source !== credentials.host && parseAddress(credentials.host) !== null)
    log(
      `The configuration names ${credentials.host} as the tie-breaker, but ${host} sees this host as ${source}. To move the tie-breaker to that address, run this command with: --address ${source}`,
    );
  return credentials;
}

async function readFromInput({ address }: TieBreakerJoinOptions): Promise<TieBreakerCredentials> {
  if (address !== undefined)
    throw new CommandFailure(
      'the credentials contain the address, so pass --address to "baton arbiter credentials" instead',
      EXIT.usage,
    );
  let text = '';
  if (!process.stdin.isTTY) for await (const chunk of process.stdin) if ((text += String(chunk)).length > MIB) break;
  return requireCredentials(text, 'standard input');
}

function requireCredentials(output: string, source: string): TieBreakerCredentials {
  // A login script may have printed other lines first.
  const credentials = parseCredentials(output.trim().split('\n').at(-1)!);
  if (credentials === null)
    throw new CommandFailure(
      `${source} did not provide credentials; expected the output of: baton arbiter credentials`,
    );
  return credentials;
}

/** Returns null if the file does not exist. A file that cannot be used is not overwritten, because it may be something else. */
function presentCredentials(path: string): TieBreakerCredentials | null {
  try {
    return readCredentials(path);
  } catch (error) {
    if (!(error instanceof KeyError)) throw error;
    if (existsSync(path))
      throw new CommandFailure(`${error.message}\nIf no cluster needs that file, remove it and retry.`);
    return null;
  }
}

function assertSameCluster(present: TieBreakerCredentials, next: TieBreakerCredentials): void {
  if (present.cluster !== next.cluster)
    throw new CommandFailure(
      `this host is already the tie-breaker of cluster ${present.cluster}, and serves only one cluster. Use another host for ${next.cluster}, or etcd for both.\nIf ${present.cluster} no longer needs this tie-breaker, add --force.`,
    );
  if (!present.keys.some((key) => next.keys.includes(key)))
    throw new CommandFailure(
      `this host is already the tie-breaker of a cluster named ${present.cluster} that has another key\nIf that is the same cluster with a new key, or no longer needs this tie-breaker, add --force.`,
    );
}

function installCredentials(path: string, text: string): void {
  // No backup is kept, because it would preserve a key that was rotated out.
  if (replaceFileWithBackup(path, text, 0o600)) rmSync(`${path}.before`);
}

/** A running service is restarted only if it has to load new credentials. */
function startService(isChanged: boolean): void {
  for (const verb of ['enable', isChanged ? 'restart' : 'start']) {
    const { failure, stderr } = runToolSync('systemctl', [verb, UNIT], { timeoutMs: 60_000 });
    if (failure !== null)
      throw new CommandFailure(
        `systemctl ${verb} ${UNIT} failed: ${stderr.trim() || `systemctl ${failure}`}\nIf baton was not installed from a package, copy docs/${UNIT} to /etc/systemd/system. Then run this command again.`,
      );
  }
}

function addToConfiguration(host: string, onNode: NodeCommand, address: string, started: boolean, log: Log): void {
  if (started) log(`Checking that ${host} reaches the tie-breaker ...`);
  let output: string;
  try {
    output = onNode('set', address, ...(started ? [] : ['--no-check']));
  } catch (error) {
    if (!(error instanceof CommandFailure) || !started) throw error;
    throw new CommandFailure(
      `${error.message}\nThe log of the service is in: journalctl -u baton-tie-breaker\nFix the problem and run this command again. If the nodes reach this host at another address, add --address.`,
    );
  }
  for (const line of output.trim().split('\n')) log(`${host}: ${line}`);
}
