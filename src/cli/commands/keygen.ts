import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { Flags } from '@oclif/core';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { addRotationKey, dropOldKey, keyId, readClusterKeys, writeNewKeyFile } from '../../config/key.js';
import { readClusterFile } from '../../config/parse.js';
import { shellWord } from '../../config/shell-quote.js';
import { JOIN_COMMAND } from '../../config/tie-breaker-credentials.js';
import type { ClusterKeysStatus } from '../../core/status.js';
import { checkArbiterDisks } from '../../host/quorum/disk-readiness.js';
import { prepareTieBreakerForNewKey } from '../../host/quorum/tie-breaker-readiness.js';
import { BatonCommand, CommandFailure } from '../command.js';

const DEFAULT_KEY_PATH = '/etc/baton/cluster.key';

interface KeygenResult {
  file: string;
  made: boolean;
  /** The IDs of the keys in the file, with the newest last. */
  keys: string[];
}

export default class Keygen extends BatonCommand {
  static override summary = 'Create the cluster key, or rotate it without downtime';
  static override description = [
    'Writes a new key, one line of 64 hexadecimal digits, to a file with mode 0600. An existing file is never overwritten. Every node needs a copy of the file.',
    'To rotate the key, run "baton keygen --rotate", which adds a new key as a second line, and copy the file to all other nodes. Each batond reloads the file within a second, accepts both keys, and uses the new key with every node that has it. Once all nodes have the new key, the old key is retired.',
    'If the cluster has a tie-breaker, run "baton join NODE --tie-breaker" on it each time that you copy the key file.',
    'Then run "baton keygen --rotate --finish" on one node to remove the old key from the file, and copy the file to the other nodes again. A node that was offline during the rotation cannot rejoin until it has the new file.',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --out ./cluster.key',
    '<%= config.bin %> <%= command.id %> --rotate',
    '<%= config.bin %> <%= command.id %> --rotate --finish',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    out: Flags.string({
      description: `Path of the key file (default: the path set in the configuration file, or ${DEFAULT_KEY_PATH})`,
    }),
    rotate: Flags.boolean({ description: 'Start a key rotation by adding a new key to the file', default: false }),
    finish: Flags.boolean({
      description: 'Finish the rotation by removing the old key, once every node has the new key',
      dependsOn: ['rotate'],
      default: false,
    }),
    force: Flags.boolean({
      description: 'Finish even if some nodes lack the new key, which cuts those nodes off from the cluster',
      dependsOn: ['finish'],
      default: false,
    }),
    'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
  };

  async run(): Promise<KeygenResult> {
    const { flags } = await this.parse(Keygen);
    const file = flags.out ?? configuredKeyPath(flags.config) ?? DEFAULT_KEY_PATH;
    if (!flags.rotate) return this.make(file, flags['dry-run']);
    if (flags.finish && !flags.force) {
      await this.requireNewKeyOnAllNodes(file, flags['run-dir']);
      requireNewKeyOnDisks(flags.config, file);
      await requireNewKeyOnTieBreaker(flags.config, file);
    }
    const result = flags.finish ? this.finish(file, flags['dry-run']) : this.rotate(file, flags['dry-run'], flags.out);
    if (result.made && hasTieBreaker(flags.config)) {
      this.log(
        `The tie-breaker ${flags.finish ? 'still accepts the old key' : 'needs the new key too'}. Run on its host: ${JOIN_COMMAND}`,
      );
    }
    return result;
  }

  private make(file: string, dryRun: boolean): KeygenResult {
    if (dryRun) {
      if (existsSync(file)) {
        throw new CommandFailure(
          `${file} already exists and was not changed. Keep using that key, or choose another file with --out.`,
        );
      }
      this.log(`A new key would be written to ${file}.`);
      return { file, made: false, keys: [] };
    }
    withErrorsAsFailure(() => writeNewKeyFile(file));
    this.log(
      `Created ${file}. Copy it to every other node with mode 0600, or run "baton join ${hostname()}" there to fetch it.`,
    );
    return { file, made: true, keys: readClusterKeys(file).map(keyId) };
  }

  private rotate(file: string, dryRun: boolean, out: string | undefined): KeygenResult {
    const present = withErrorsAsFailure(() => readClusterKeys(file)).map(keyId);
    if (dryRun && present.length === 1) {
      this.log(`A new key would be added to ${file}, after the current key ${present[0]!}.`);
      return { file, made: false, keys: present };
    }
    const [older, newer] = withErrorsAsFailure(() => addRotationKey(file)) as [string, string];
    this.logLines(
      [
        `Added the new key ${newer} to ${file}, after the current key ${older}.`,
        `Now copy ${file} to every other node with mode 0600. You do not need to restart batond.`,
        `"baton status" shows which nodes still lack the new key. When all have it, run: baton keygen --rotate --finish${out === undefined ? '' : ` --out ${shellWord(out)}`}`,
      ].join('\n'),
    );
    return { file, made: true, keys: [older, newer] };
  }

  private finish(file: string, dryRun: boolean): KeygenResult {
    const present = withErrorsAsFailure(() => readClusterKeys(file)).map(keyId);
    if (dryRun && present.length > 1) {
      this.log(`The old key ${present[0]!} would be removed from ${file}, leaving ${present[1]!}.`);
      return { file, made: false, keys: present };
    }
    const kept = withErrorsAsFailure(() => dropOldKey(file));
    this.log(`${file} now contains only the key ${kept}. Copy it to every other node with mode 0600.`);
    return { file, made: true, keys: [kept] };
  }

  /** Asks the local daemon whether every node accepts the new key, and throws `CommandFailure` if not. */
  private async requireNewKeyOnAllNodes(file: string, runDir: string): Promise<void> {
    const { keys } = (await this.withDaemon(runDir, (control) => control.status())).status;
    const why = rotationBlocker(file, keys);
    if (why !== null) {
      throw new CommandFailure(`${why}\nTo finish anyway, for example because a node will never return, add --force.`);
    }
  }
}

/**
 * Throws `CommandFailure` if an arbiter disk's header was written with the old key. Without that key, no node could tell which
 * cluster owns the disk.
 */
function requireNewKeyOnDisks(config: string, file: string): void {
  if (!existsSync(config)) return;
  const { cluster } = readClusterFile(config);
  const old = checkArbiterDisks(
    cluster,
    withErrorsAsFailure(() => readClusterKeys(file)),
  ).find(({ what }) => what === 'old-key');
  if (old !== undefined) throw new CommandFailure(`${old.text}; ${old.fix}`);
}

/** Throws `CommandFailure` if the nodes could no longer use the tie-breaker without the old key. */
async function requireNewKeyOnTieBreaker(config: string, file: string): Promise<void> {
  if (!existsSync(config)) return;
  const keys = withErrorsAsFailure(() => readClusterKeys(file));
  const problem = await prepareTieBreakerForNewKey(readClusterFile(config).cluster, keys);
  if (problem !== null) {
    throw new CommandFailure(
      `${problem.text}; ${problem.fix}\nTo finish anyway, without the tie-breaker's vote, add --force.`,
    );
  }
}

/** With --out, the key can be rotated without a valid configuration file. */
function hasTieBreaker(config: string): boolean {
  try {
    return configuredArbiter(readClusterFile(config).cluster)?.kind === 'baton';
  } catch {
    return false;
  }
}

/** Returns the reason why the rotation cannot finish yet, or null if every node accepts the new key. */
function rotationBlocker(file: string, keys: ClusterKeysStatus): string | null {
  const present = withErrorsAsFailure(() => readClusterKeys(file)).map(keyId);
  if (present.length > 1 && present.join() !== keys.file.join()) {
    return `batond has not reloaded ${file} yet, and is still using ${keys.file.join(' and ')}. Retry in a second, or check "baton status".`;
  }
  if (keys.lacking.length > 0) {
    return `the new key ${present.at(-1)!} is missing on ${keys.lacking.join(', ')}. Copy ${file} there.`;
  }
  if (keys.unheard.length > 0) {
    return `no heartbeat has arrived from ${keys.unheard.join(', ')}, which may have only the old key. Copy ${file} there, and wait until every node is online.`;
  }
  return null;
}

function withErrorsAsFailure<T>(act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw new CommandFailure((error as Error).message);
  }
}

/**
 * Returns the key path from the configuration file, or null if that file does not exist. Throws `ClusterFileError` if
 * it is invalid.
 */
function configuredKeyPath(config: string): string | null {
  return existsSync(config) ? readClusterFile(config).cluster.key : null;
}
