import { Args, Flags } from '@oclif/core';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseCluster } from '../../config/parse.js';
import { decodeTextFile } from '../../config/reading/text-file.js';
import { addNodeToConfig, type ConfigDraft } from '../setup/draft.js';
import { joinRunningCluster } from '../setup/node-join.js';
import { joinAsTieBreaker, type TieBreakerJoinResult } from '../setup/tie-breaker-join.js';
import { DEFAULT_CREDENTIALS_PATH } from '../../config/tie-breaker-credentials.js';
import { shellQuote, shellWord } from '../../config/shell-quote.js';
import { EXIT, CommandFailure } from '../command.js';
import {
  GenerateConfigCommand,
  nodeFlag,
  replaceFileWithBackup,
  type GeneratedConfigResult,
} from '../generate-config-command.js';
import { createRemoteShell } from '../remote-shell.js';
import { readRegularFileSync } from '../../config/reading/bounded-file.js';
import { isKeepalivedRunning, startClusterAdvice } from '../setup/start-advice.js';

const COPY_BY_HAND =
  'Without SSH, copy the configuration file and the key manually, and add this host to the file as "baton discover" prints it.';

export default class Join extends GenerateConfigCommand {
  static override summary = 'Add this host to an existing cluster, as a node or as its tie-breaker';
  static override description = [
    'Copies the configuration file and the cluster key from another node over SSH. If this host is not yet listed in the file, it is added with the interfaces that "baton discover" finds, and the updated file is also written back to the other node. If the cluster is running without this node, the command also starts batond here and applies the file, which does not interrupt clients.',
    'With --tie-breaker, this host becomes the arbiter instead of a node. It receives neither the configuration file nor the cluster key, but only credentials of its own. The command starts baton-tie-breaker.service, checks that the node reaches it, adds it to the configuration file on the node and, if the cluster is running, applies that file without interrupting clients. Run the command again during a key rotation.',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %> alpha',
    '<%= config.bin %> <%= command.id %> admin@alpha --sudo',
    '<%= config.bin %> <%= command.id %> root@10.77.0.1 --node beta --ssh "ssh -p 2222" --dry-run',
    '<%= config.bin %> <%= command.id %> alpha --tie-breaker',
    '<%= config.bin %> <%= command.id %> alpha --tie-breaker --address gamma.example.com:7788',
  ];
  static override args = {
    host: Args.string({
      description:
        'SSH destination of an existing node. Log in as root, or use --sudo. With --tie-breaker, - reads the output of "baton arbiter credentials" from standard input',
      required: true,
    }),
  };
  static override flags = {
    node: nodeFlag,
    ssh: Flags.string({ description: 'SSH command to use, including its options', default: 'ssh' }),
    sudo: Flags.boolean({ description: 'Use sudo to become root on the other node', default: false }),
    'tie-breaker': Flags.boolean({ description: "Make this host the cluster's tie-breaker instead of a node" }),
    address: Flags.string({
      description:
        'HOST[:PORT] at which the nodes reach the tie-breaker (default: the configured address, or else the source address of the SSH connection)',
      dependsOn: ['tie-breaker'],
    }),
    credentials: Flags.string({
      description: `Write the tie-breaker's credentials to this file instead of ${DEFAULT_CREDENTIALS_PATH}, and do not start the service`,
      dependsOn: ['tie-breaker'],
    }),
    force: Flags.boolean({
      description: "Replace the tie-breaker's credentials even if they belong to another cluster or key",
      dependsOn: ['tie-breaker'],
    }),
    'dry-run': Flags.boolean({
      description: "Print the resulting configuration file, or the tie-breaker's address, without writing anything",
      default: false,
    }),
  };

  async run(): Promise<GeneratedConfigResult | TieBreakerJoinResult> {
    const { args, flags } = await this.parse(Join);
    const { host } = args;
    if (host.startsWith('-') && !(host === '-' && flags['tie-breaker']))
      throw new CommandFailure(`${host} is not a valid host name`, EXIT.usage);
    if (flags['tie-breaker'])
      return joinAsTieBreaker({ ...flags, host, stateDir: flags['state-dir'], dryRun: flags['dry-run'] }, (line) =>
        this.log(line),
      );
    const path = resolve(flags.config);
    const remote = createRemoteShell(host, { ...flags, withoutSsh: COPY_BY_HAND });
    const remoteFile = remote(readFileScript(path, 'baton discover --write'));
    const text = decodeTextFile(remoteFile);
    const cluster = parseCluster(text, `${host}:${path}`);
    const isNew = !cluster.nodes.some(({ name }) => name === flags.node);
    const draft: ConfigDraft | null = isNew
      ? addNodeToConfig(text, cluster, flags.node, await this.surveyHost())
      : { text, notes: [] };
    if (draft === null)
      throw new CommandFailure(
        `this host shares no subnet with the nodes of cluster ${cluster.name}. Give it an address in one of their subnets, then retry. To make it the cluster's tie-breaker instead, add --tie-breaker.`,
      );
    if (flags['dry-run']) return this.writeOrPrint(draft, null);
    this.assertValid(draft);
    installKey(cluster.key, remote(readFileScript(cluster.key, 'baton keygen')).toString());
    if (isNew) remote(replaceFileScript(path, remoteFile), draft.text);
    const done = this.writeOrPrint(draft, path);
    if (isNew) this.log(`Also updated the file on ${host}.`);
    const self = { name: flags.node, runDir: flags['run-dir'], cluster: parseCluster(draft.text, path) };
    if (await joinRunningCluster({ host, shell: remote, config: path }, self, (line) => this.log(line))) return done;
    if (isNew && cluster.nodes.length > 1)
      this.log(
        `To copy it to the other nodes, run on each of them: baton join ${shellWord(host)}${flags.sudo ? ' --sudo' : ''}`,
      );
    const hasKeepalived = isKeepalivedRunning();
    if (cluster.packages.length === 0 && (isNew || hasKeepalived)) {
      const step = hasKeepalived
        ? `import keepalived's configuration (see "baton import --help")`
        : 'add your packages to the file';
      this.log(`Next, ${step} on ${host}, and run this command again to copy it here.`);
    } else for (const line of startClusterAdvice(hasKeepalived)) this.log(line);
    return done;
  }
}

/** Writes the cluster key to `path`. Throws `CommandFailure` if a different key is already there. */
function installKey(path: string, key: string): void {
  if (!existsSync(path)) replaceFileWithBackup(path, key, 0o600);
  else if (readRegularFileSync(path).toString() !== key)
    throw new CommandFailure(
      `${path} already exists and differs from the key of the cluster. If no other cluster needs it, remove it and retry.`,
    );
}

/**
 * Returns a shell script that prints the file, or explains why it cannot. `createCommand` is the command to suggest if
 * the file is missing.
 */
function readFileScript(path: string, createCommand: string): string {
  const refuse = (why: string): string => `{ echo ${shellQuote(why)} >&2; exit 1; }`;
  const denied = refuse(`this user cannot read ${path}. Log in as root, or add --sudo.`);
  return [
    `f=${shellQuote(path)}; d=${shellQuote(dirname(path))}`,
    `[ ! -d "$d" ] || [ -x "$d" ] || ${denied}`,
    `[ -e "$f" ] || ${refuse(`${path} does not exist yet. Run on that host: ${createCommand}`)}`,
    `[ -r "$f" ] || ${denied}`,
    'cat "$f"',
  ].join('; ');
}

/**
 * Returns a shell script that replaces the file with its standard input, provided that the file is unchanged. Like
 * `replaceFile`, it follows a symbolic link and keeps the mode, owner and group.
 */
function replaceFileScript(path: string, before: Buffer): string {
  const digest = createHash('sha256').update(before).digest('hex');
  return [
    `f=${shellQuote(path)}`,
    `{ sha256sum < "$f" | grep -q ${digest} || { echo "$f was changed while baton join was running. Run the command again." >&2; exit 1; }; }`,
    'cp -p "$f" "$f.before"',
    'f=$(readlink -f "$f")',
    'rm -f "$f.new"',
    '{ cp -p "$f" "$f.new" && cat > "$f.new" && sync "$f.new" && mv "$f.new" "$f" || { rm -f "$f.new"; exit 1; }; }',
  ].join(' && ');
}
